package io.bop.vxc.vertx.node;

import io.bop.vxc.VxcClient;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Function;

/**
 * Moves results from the dispatcher or the I/O thread to the Vert.x context of the caller. Further processing happens
 * there, so that a value that is slow to decode does not delay other results.
 *
 * @hidden
 */
public final class Contexts {
    private static final OrderedThread ORPHANS = new OrderedThread("orphans", failure -> {
        Thread thread = Thread.currentThread();
        thread.getUncaughtExceptionHandler().uncaughtException(thread, failure);
    });

    private Contexts() {
    }

    /** Returns a future that completes on the caller's context. As in Vert.x, a thread without a context gets one. */
    public static <T> Future<T> future(Vertx vertx, CompletionStage<T> stage) {
        return future(vertx, stage, result -> result);
    }

    /** @param read converts the stage's result; it runs on the context and may be slow */
    public static <T, R> Future<R> future(Vertx vertx, CompletionStage<T> stage, Function<T, R> read) {
        return future(vertx.getOrCreateContext(), stage, read);
    }

    /** The same for a call on shared data, whose callbacks {@linkplain #continueOn continue} the caller. */
    public static <T, R> Future<R> future(ClusterNode node, CompletionStage<T> stage, Function<T, R> read) {
        Context context = node.vertx().getOrCreateContext();
        continueOn(node, context);
        return future(context, stage, read);
    }

    private static <T, R> Future<R> future(Context context, CompletionStage<T> stage, Function<T, R> read) {
        return Future.fromCompletionStage(Stages.unwrapped(on(context, stage).thenApply(read)), context);
    }

    /**
     * Makes the callbacks on the context of a result part of the caller's critical sections and of its verticle.
     *
     * @param context may be {@code null}
     */
    public static void continueOn(ClusterNode node, Context context) {
        if (context != null && context != Vertx.currentContext()) {
            node.holders.continuesOn(context);
            node.owners.continuesOn(context);
        }
    }

    /**
     * Returns the context whose verticle owns what the caller opens. That verticle may belong to another Vert.x
     * instance.
     *
     * @param receiver the context of the call's result, which is returned for a caller without a verticle
     */
    public static Context ofOwner(ClusterNode node, Context receiver) {
        return node.owners.ofCaller(receiver);
    }

    private static <T> CompletionStage<T> on(Context context, CompletionStage<T> stage) {
        CompletableFuture<T> there = new CompletableFuture<>();
        Stages.whenDone(stage, (result, failure) -> run(context, () -> Stages.complete(there, result, failure)));
        return there;
    }

    /**
     * Schedules the task on the context. If the context has closed, the task runs immediately, except on a client's
     * I/O thread, which application code must not block.
     */
    public static void run(Context context, Runnable task) {
        try {
            context.runOnContext(none -> task.run());
        } catch (RejectedExecutionException ended) {
            if (VxcClient.isIoThread()) {
                ORPHANS.execute(task);
            } else {
                task.run();
            }
        }
    }
}
