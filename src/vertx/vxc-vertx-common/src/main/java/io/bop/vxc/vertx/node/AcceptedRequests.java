package io.bop.vxc.vertx.node;

import io.vertx.core.eventbus.EventBus;
import io.vertx.core.eventbus.Message;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/** The event bus requests that this node's consumers have received and not answered. Thread-safe. */
final class AcceptedRequests {
    /** Milliseconds without activity that show that no further request is queued for a busy consumer. */
    private static final long QUIET_MS = 50;

    private final long drainMs;
    private final AtomicBoolean tracking = new AtomicBoolean();
    private final Map<String, Long> unanswered = new ConcurrentHashMap<>(); // arrival in ns, by reply address
    private final Set<String> own = ConcurrentHashMap.newKeySet(); // sent during the drain, so they may never cease
    private volatile boolean finishing;
    private volatile boolean active; // since the last check
    private volatile long prunedNs = System.nanoTime();

    /** @param drainMs the time of the slowest handler; an older request will not be answered */
    AcceptedRequests(long drainMs) {
        this.drainMs = drainMs;
    }

    /** May be repeated. */
    void track(EventBus bus) {
        if (tracking.compareAndSet(false, true)) {
            bus.addInboundInterceptor(delivery -> {
                received(delivery.message().replyAddress());
                delivery.next();
            });
            bus.addOutboundInterceptor(delivery -> {
                sent(delivery.message());
                delivery.next();
            });
        }
    }

    private void received(String replyAddress) {
        if (replyAddress != null && !own.remove(replyAddress)) {
            long nowNs = System.nanoTime();
            unanswered.put(replyAddress, nowNs);
            if (isOld(prunedNs, nowNs)) {
                prune(nowNs);
            }
        }
    }

    private void sent(Message<?> message) {
        boolean answered = unanswered.remove(message.address()) != null;
        if (finishing && answered) {
            active = true;
        } else if (finishing && message.replyAddress() != null) {
            own.add(message.replyAddress());
        }
    }

    private void prune(long nowNs) {
        prunedNs = nowNs;
        unanswered.values().removeIf(arrivalNs -> isOld(arrivalNs, nowNs));
    }

    private boolean isOld(long sinceNs, long nowNs) {
        return TimeUnit.NANOSECONDS.toMillis(nowNs - sinceNs) >= drainMs;
    }

    /** Completes when all requests are answered, between {@code minMs} and {@code drainMs}. */
    CompletableFuture<Void> finish(long minMs) {
        if (minMs == 0 && unanswered.isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        finishing = true;
        CompletableFuture<Void> finished = Threads.delay(drainMs);
        Stages.then(finished, () -> finishing = false);
        Threads.after(minMs, () -> check(finished));
        return finished;
    }

    private void check(CompletableFuture<Void> finished) {
        prune(System.nanoTime());
        if (unanswered.isEmpty() && !active) {
            finished.complete(null);
        } else if (!finished.isDone()) {
            active = false;
            Threads.after(QUIET_MS, () -> check(finished));
        }
    }
}
