package io.bop.vxc.vertx.node;

import io.vertx.core.Context;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryContext;
import io.vertx.core.eventbus.Message;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;

/**
 * Observes the consumers of this node, and decides when they have handled what was sent to them. Thread-safe.
 *
 * <p>Quiet time is counted in checks on the event loop that reads the other nodes' messages. A pause of that loop or of
 * the JVM therefore does not count.
 */
final class Drain {
    /** Milliseconds between checks. One without a reply shows that no request is queued for a busy consumer. */
    private static final long CHECK_MS = 50;
    /** Milliseconds without a message that show that every sender has learned of the withdrawal. */
    private static final long QUIET_MS = 500;

    /** Completes when the accepted requests are answered, or with {@link #quiet}. */
    final CompletableFuture<Void> answered = new CompletableFuture<>();
    /** Completes when the drain is over. */
    final CompletableFuture<Void> quiet = new CompletableFuture<>();

    private final long limitMs;
    private final Map<String, Long> unanswered = new ConcurrentHashMap<>(); // arrival in ns, by reply address
    private final Set<String> own = ConcurrentHashMap.newKeySet(); // sent during the drain, so they may never cease
    private final LongAdder handlersRunning = new LongAdder();
    private final AtomicBoolean replied = new AtomicBoolean(); // since the last check
    private final AtomicBoolean arrived = new AtomicBoolean(); // the same
    private volatile Context reader;
    private volatile Set<String> withdrawn; // null unless the drain is in progress
    private volatile long prunedNs = System.nanoTime();

    /** @param limitMs the longest drain, and so the age at which a request is no longer expected to be answered */
    Drain(long limitMs) {
        this.limitMs = limitMs;
        Stages.then(quiet, () -> {
            withdrawn = null;
            answered.complete(null);
        });
    }

    /** Called on the context of the event bus when it starts. May be repeated. */
    synchronized void track(Vertx vertx) {
        if (reader == null) {
            reader = vertx.getOrCreateContext();
            vertx.eventBus().addInboundInterceptor(this::deliver).addOutboundInterceptor(this::send);
        }
    }

    /** Runs when the consumer takes the message from its queue, which can be long after the message was read. */
    private void deliver(DeliveryContext<Object> delivery) {
        Message<?> message = delivery.message();
        String replyAddress = message.replyAddress();
        Set<String> addresses = withdrawn;
        boolean ownRequest = addresses != null && replyAddress != null && own.remove(replyAddress);
        if (replyAddress != null && !ownRequest) {
            accept(replyAddress);
        }
        if (addresses != null && !ownRequest && addresses.contains(message.address())) {
            arrived.set(true);
        }
        handlersRunning.increment();
        try {
            delivery.next();
        } finally {
            handlersRunning.decrement();
        }
    }

    private void accept(String replyAddress) {
        long nowNs = System.nanoTime();
        unanswered.put(replyAddress, nowNs);
        if (isOld(prunedNs, nowNs)) {
            prune(nowNs);
        }
    }

    private void send(DeliveryContext<Object> delivery) {
        Message<?> message = delivery.message();
        boolean isReply = unanswered.remove(message.address()) != null;
        if (withdrawn != null && isReply) {
            replied.set(true);
        } else if (withdrawn != null && message.replyAddress() != null) {
            own.add(message.replyAddress());
        }
        delivery.next();
    }

    private void prune(long nowNs) {
        prunedNs = nowNs;
        unanswered.values().removeIf(arrivalNs -> isOld(arrivalNs, nowNs));
    }

    private boolean isOld(long sinceNs, long nowNs) {
        return TimeUnit.NANOSECONDS.toMillis(nowNs - sinceNs) >= limitMs;
    }

    /** @param addresses those whose registrations were withdrawn. Without any, only accepted requests are awaited */
    void start(Set<String> addresses) {
        prune(System.nanoTime());
        if (reader == null || addresses.isEmpty() && unanswered.isEmpty()) {
            quiet.complete(null);
            return;
        }
        withdrawn = addresses;
        CompletableFuture<Void> limit = Threads.delay(limitMs);
        Stages.into(quiet, limit);
        Stages.into(limit, quiet);
        checkLater(addresses.isEmpty() ? CHECK_MS : QUIET_MS, 0);
    }

    private void checkLater(long requiredMs, long quietMs) {
        Threads.after(CHECK_MS, () -> Contexts.run(reader, () -> check(requiredMs, quietMs + CHECK_MS)));
    }

    private void check(long requiredMs, long quietMs) {
        prune(System.nanoTime());
        boolean answering = !unanswered.isEmpty() | replied.getAndSet(false);
        boolean handling = handlersRunning.sum() != 0 | arrived.getAndSet(false);
        if (!answering) {
            answered.complete(null);
        }
        if (!answering && !handling && quietMs >= requiredMs) {
            quiet.complete(null);
        } else if (!quiet.isDone()) {
            checkLater(requiredMs, answering || handling ? 0 : quietMs);
        }
    }
}
