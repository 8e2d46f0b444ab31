package io.bop.vxc.vertx.node;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Keeps the removal of consumers from delaying a verticle that must stop before its session expires. Vert.x waits for
 * each removal before it stops a parent, and the cluster is unreachable at that time. The removal takes effect locally
 * and is retried in the background regardless. The same applies while Vert.x closes. Thread-safe.
 */
final class UrgentStops {
    private final Set<CompletableFuture<Void>> removals = new HashSet<>();
    private int stops;

    /** Until the stage completes, no removal waits for the cluster. */
    void add(CompletableFuture<?> stopped) {
        if (stopped.isDone()) {
            return;
        }
        List<CompletableFuture<Void>> waiting;
        synchronized (this) {
            stops++;
            waiting = new ArrayList<>(removals);
        }
        waiting.forEach(removal -> removal.complete(null));
        stopped.whenComplete((done, failure) -> {
            synchronized (this) {
                stops--;
            }
        });
    }

    /** Returns the outcome of the removal, or success as soon as a stop is urgent. */
    CompletionStage<Void> unlessUrgent(CompletionStage<Void> removal) {
        CompletableFuture<Void> result = Stages.unwrapped(removal);
        synchronized (this) {
            if (stops > 0) {
                return CompletableFuture.completedFuture(null);
            }
            removals.add(result);
        }
        result.whenComplete((done, failure) -> {
            synchronized (this) {
                removals.remove(result);
            }
        });
        return result;
    }
}
