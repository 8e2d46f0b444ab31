package io.bop.vxc.junit5;

import io.vertx.core.Context;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * The waits of one blocking operation. Each fails with an IllegalStateException that names the operation.
 *
 * <p>It never blocks in a CompletableFuture, for which JUnit's ForkJoinPool would start more tests in parallel.
 */
final class Deadline {
    /** Seconds that an operation may take. It detects a hang, and is far above what a busy machine needs. */
    static final int SECONDS_MAX = 60;

    /** Milliseconds between checks of a condition. */
    private static final int POLL_MS = 2;

    private final String operation;
    private final BooleanSupplier canceled;
    private final long endNs = System.nanoTime() + TimeUnit.SECONDS.toNanos(SECONDS_MAX);

    /**
     * @param operation completes "cannot …"
     * @param canceled whether the test has ended, as it has for a thread that outlives the test's timeout
     */
    Deadline(String operation, BooleanSupplier canceled) {
        this.operation = operation;
        this.canceled = canceled;
        if (Context.isOnEventLoopThread()) {
            throw failure("the call blocks, and this is an event loop thread; call it from the test's thread", null);
        }
        checkCanceled();
    }

    /** Returns the result of the stage. */
    <T> T get(String awaited, CompletionStage<T> stage) {
        CompletableFuture<T> future = stage.toCompletableFuture();
        CountDownLatch done = new CountDownLatch(1);
        future.whenComplete((result, failure) -> done.countDown());
        while (!future.isDone()) {
            pause(awaited, done);
        }
        try {
            return future.join();
        } catch (CompletionException e) {
            Throwable cause = e.getCause();
            throw failure(cause.getMessage() != null ? cause.getMessage() : cause.toString(), cause);
        }
    }

    void until(String awaited, BooleanSupplier condition) {
        while (!condition.getAsBoolean()) {
            pause(awaited, new CountDownLatch(1));
        }
    }

    private void pause(String awaited, CountDownLatch wakeUp) {
        checkCanceled();
        if (System.nanoTime() - endNs > 0) {
            throw failure("timed out after " + SECONDS_MAX + " s waiting for " + awaited, null);
        }
        try {
            wakeUp.await(POLL_MS, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw failure("interrupted while waiting for " + awaited, e);
        }
    }

    void checkCanceled() {
        if (canceled.getAsBoolean()) {
            throw failure("its test has ended; use the TestCluster parameter of the current test", null);
        }
    }

    IllegalStateException failure(String reason, Throwable cause) {
        return new IllegalStateException("cannot " + operation + ": " + reason, cause);
    }
}
