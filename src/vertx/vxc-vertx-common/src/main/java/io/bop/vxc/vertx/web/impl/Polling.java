package io.bop.vxc.vertx.web.impl;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** Waits for a write of another request, with a fixed number of reads. Immutable. */
final class Polling {
    /** How long a write may take. The stock store waits as long for an unknown session. */
    static final long SLOW_WRITE_MS = 5000;

    private final Vertx vertx;
    private final long totalMs;
    /** The delays, as percentages of the total. */
    private final int[] percentages;

    private Polling(Vertx vertx, long totalMs, int... percentages) {
        this.vertx = vertx;
        this.totalMs = totalMs;
        this.percentages = percentages;
    }

    /** For a write that is unlikely to come. */
    static Polling once(Vertx vertx, long totalMs) {
        return new Polling(vertx, totalMs, 100);
    }

    /** For a write that is expected. The first delay is short, because most writes take a few milliseconds. */
    static Polling dense(Vertx vertx, long totalMs) {
        return new Polling(vertx, totalMs, 1, 2, 4, 8, 10, 15, 15, 15, 15, 15);
    }

    /** Repeats an attempt that has given this result. Returns the first accepted result, or the last one. */
    <T> Future<T> until(T result, Supplier<Future<T>> attempt, Predicate<T> accepted) {
        return until(result, attempt, accepted, 0);
    }

    private <T> Future<T> until(T result, Supplier<Future<T>> attempt, Predicate<T> accepted, int retries) {
        if (retries == percentages.length || accepted.test(result)) {
            return Future.succeededFuture(result);
        }
        Promise<Long> elapsed = Promise.promise();
        vertx.setTimer(Math.max(1, (long) (totalMs / 100.0 * percentages[retries])), elapsed::complete);
        return elapsed.future().compose(timer -> attempt.get())
                .compose(next -> until(next, attempt, accepted, retries + 1));
    }
}
