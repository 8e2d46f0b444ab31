package io.bop.vxc.vertx.node;

import io.bop.vxc.VxcError;
import io.bop.vxc.VxcException;
import java.util.Arrays;
import java.util.Iterator;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Utilities for completion stages.
 *
 * @hidden
 */
public final class Stages {
    private static volatile Log log; // the same for all nodes; null before the first

    private Stages() {
    }

    static void logTo(Log target) {
        log = target;
    }

    /** Runs a task whose exception no caller would see, and logs that exception. */
    static void guarded(Runnable task) {
        try {
            task.run();
        } catch (RuntimeException | Error e) {
            if (log == null) {
                throw e;
            }
            log.error("a continuation of a cluster call threw an exception", e);
        }
    }

    public static <T> CompletableFuture<T> failed(Throwable failure) {
        CompletableFuture<T> stage = new CompletableFuture<>();
        stage.completeExceptionally(failure);
        return stage;
    }

    /** Returns the original failure, without the wrapper that dependent stages add. */
    public static Throwable unwrap(Throwable failure) {
        return failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
    }

    /** Calls the action with the result or the unwrapped failure. An exception from the action is logged. */
    public static <T> void whenDone(CompletionStage<T> stage, BiConsumer<T, Throwable> action) {
        stage.whenComplete((result, failure) -> guarded(() -> action.accept(result, unwrap(failure))));
    }

    /** The same, but the action runs on the executor. */
    static <T> void whenDone(CompletionStage<T> stage, Executor executor, BiConsumer<T, Throwable> action) {
        whenDone(stage, (result, failure) -> executor.execute(() -> action.accept(result, failure)));
    }

    /** Runs the task when the stage has completed or failed. */
    static void then(CompletionStage<?> stage, Runnable task) {
        whenDone(stage, (result, failure) -> task.run());
    }

    /** Returns a future with the same result or the unwrapped failure. */
    public static <T> CompletableFuture<T> unwrapped(CompletionStage<T> stage) {
        CompletableFuture<T> plain = new CompletableFuture<>();
        into(plain, stage);
        return plain;
    }

    /** The one ends as the other does, with the failure itself. */
    static <T> void into(CompletableFuture<T> target, CompletionStage<T> stage) {
        whenDone(stage, (result, failure) -> complete(target, result, failure));
    }

    /** @param failure the failure, or {@code null} to complete with the result */
    public static <T> void complete(CompletableFuture<T> stage, T result, Throwable failure) {
        if (failure == null) {
            stage.complete(result);
        } else {
            stage.completeExceptionally(failure);
        }
    }

    /** Returns the stage of the call, or a failed stage if the call throws. */
    public static <T> CompletionStage<T> of(Supplier<CompletionStage<T>> call) {
        try {
            return call.get();
        } catch (RuntimeException | Error e) {
            return failed(e);
        }
    }

    /** Was it refused for want of a session, and so has not taken effect? */
    static boolean isSessionLost(Throwable failure) {
        return failure instanceof VxcException
                && ((VxcException) failure).error() == VxcError.ESESSION && !((VxcException) failure).isUnknown();
    }

    /** Did it end with its session, whether it took effect or not? The client asks again for all that it can ask. */
    static boolean isSessionOver(Throwable failure) {
        return is(failure, VxcError.ESESSION, VxcError.EUNKNOWN) && !((VxcException) failure).isRetryRefused();
    }

    static boolean isDenied(Throwable failure) {
        return failure instanceof VxcException && ((VxcException) failure).isDenied();
    }

    /** Whether a retry will fail too until a credential, a permission or a limit changes. */
    public static boolean isDeniedOrLimited(Throwable failure) {
        return isDenied(failure) || is(failure, VxcError.ELIMIT);
    }

    /** Whether the call failed because the cluster did not answer it. False for {@code null}. */
    static boolean isUnavailable(Throwable failure) {
        return is(failure, VxcError.ETIMEOUT, VxcError.ENOTPRIMARY, VxcError.ENOQUORUM, VxcError.ECLOSED,
                VxcError.EBUSY, VxcError.ESESSION, VxcError.EUNKNOWN);
    }

    /** The same, or the cluster lacks a resource for now, or a credential awaits its renewal. */
    static boolean isTemporary(Throwable failure) {
        return isUnavailable(failure) || isDenied(failure) || is(failure, VxcError.ENOSPC, VxcError.ENOMEM);
    }

    /** Whether the failure is a {@link VxcException} with one of these codes. False for {@code null}. */
    public static boolean is(Throwable failure, VxcError... errors) {
        return failure instanceof VxcException && Arrays.asList(errors).contains(((VxcException) failure).error());
    }

    /**
     * Makes a call per item, at most so many at a time. Completes when all have, with the first failure if there was
     * one; behind a failure no further call is made. Calls must complete on one thread, where this is called too.
     */
    static <T> CompletionStage<Void> forEach(Iterable<T> items, int width, Function<T, CompletionStage<?>> call) {
        Window<T> window = new Window<>(items.iterator(), width, call);
        window.advance();
        return window.all;
    }

    private static final class Window<T> {
        private final CompletableFuture<Void> all = new CompletableFuture<>();
        private final Iterator<T> rest;
        private final int width;
        private final Function<T, CompletionStage<?>> call;
        private int underWay;
        private boolean advancing;
        private Throwable firstFailure;

        Window(Iterator<T> items, int width, Function<T, CompletionStage<?>> call) {
            this.rest = items;
            this.width = width;
            this.call = call;
        }

        void advance() {
            if (advancing) {
                return; // a call that was complete at once
            }
            advancing = true;
            while (underWay < width && firstFailure == null && rest.hasNext()) {
                underWay++;
                whenDone(call.apply(rest.next()), (result, failure) -> {
                    underWay--;
                    firstFailure = firstFailure == null ? failure : firstFailure;
                    advance();
                });
            }
            advancing = false;
            if (underWay > 0) {
                return;
            }
            if (firstFailure == null) {
                all.complete(null);
            } else {
                all.completeExceptionally(firstFailure);
            }
        }
    }
}
