package io.bop.vxc.vertx.data;

import java.util.concurrent.CompletionStage;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Tracks how current the near caches of a node are. Thread-safe.
 *
 * <p>A linearizable read observes every write that was acknowledged before it was sent, and the events of those writes
 * are delivered before its stage completes. A successful read therefore proves that the caches were current when it was
 * sent. This needs only the local monotonic clock, and holds through partitions, event backlogs and JVM pauses.
 */
final class Freshness {
    private final LongSupplier clockNs;
    private volatile long confirmedNs; // when the latest successful read was sent
    private volatile long barrierNs; // reads that were sent until then do not count

    Freshness(LongSupplier clockNs) {
        this.clockNs = clockNs;
        barrierNs = clockNs.getAsLong();
        confirmedNs = barrierNs;
    }

    /** Sends a linearizable read on the connection that has the watches, and records its success. */
    <T> CompletionStage<T> track(Supplier<CompletionStage<T>> read) {
        long sentNs = clockNs.getAsLong();
        return read.get().thenApply(result -> {
            confirm(sentNs);
            return result;
        });
    }

    private synchronized void confirm(long sentNs) {
        if (sentNs - confirmedNs > 0) {
            confirmedNs = sentNs;
        }
    }

    /** Makes {@link #isWithin} false until a read that is sent from now on has succeeded. */
    synchronized void barrier() {
        barrierNs = clockNs.getAsLong();
    }

    /** Whether all writes that are older than this, or older than the last barrier, have invalidated their entries. */
    boolean isWithin(long stalenessNs) {
        long sentNs = confirmedNs;
        return sentNs - barrierNs > 0 && clockNs.getAsLong() - sentNs <= stalenessNs;
    }

    /** Whether a read that was sent after this time has succeeded. */
    boolean isConfirmedAfter(long timeNs) {
        return confirmedNs - timeNs > 0;
    }
}
