package io.bop.vxc.vertx.node;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/** Answers the event bus from local knowledge while the cluster is unreachable. Used on the dispatcher alone. */
final class Outage {
    /** Milliseconds without a connection that count as an outage. A failover is shorter, and lookups wait for it. */
    private static final long DISCONNECTED_MS = 1500;

    private final Sessions sessions;
    private final Set<Runnable> fallbacks = new LinkedHashSet<>(); // of the calls in flight
    private Object disconnection; // identifies the current one; null while connected
    private boolean active;

    Outage(Sessions sessions) {
        this.sessions = sessions;
    }

    void disconnected() {
        sessions.assertDispatcher();
        if (disconnection == null) {
            Object current = new Object();
            disconnection = current;
            sessions.dispatchAfter(DISCONNECTED_MS, () -> {
                if (disconnection == current) {
                    begin();
                }
            });
        }
    }

    void begin() {
        active = true;
        new ArrayList<>(fallbacks).forEach(Runnable::run);
    }

    void end() {
        active = false;
        disconnection = null;
    }

    /**
     * Returns the result of the call, or that of the fallback if the cluster does not answer or denies it.
     *
     * @param fallback returns {@code null} if it has no answer
     */
    <T> CompletionStage<T> withFallback(Supplier<CompletionStage<T>> call, Supplier<T> fallback) {
        sessions.assertDispatcher();
        CompletableFuture<T> result = new CompletableFuture<>();
        Runnable useFallback = () -> {
            T answer = result.isDone() ? null : fallback.get();
            if (answer != null) {
                result.complete(answer);
            }
        };
        if (active) {
            useFallback.run();
        }
        if (!result.isDone()) {
            fallbacks.add(useFallback);
            Stages.whenDone(Stages.of(call), (answer, failure) -> {
                fallbacks.remove(useFallback);
                if (Stages.isUnavailable(failure) || Stages.isDenied(failure)) {
                    useFallback.run();
                }
                Stages.complete(result, answer, failure);
            });
        }
        return result;
    }
}
