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
        Context context = vertx.getOrCreateContext();
        return Future.fromCompletionStage(Stages.unwrapped(on(context, stage).thenApply(read)), context);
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
