package io.bop.vxc.vertx.node;

import io.vertx.core.Context;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryContext;
import io.vertx.core.eventbus.Message;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;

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
    private final Consumer<Set<String>> withdraw;
    private final Map<String, Long> unanswered = new ConcurrentHashMap<>(); // arrival in ns, by reply address
    private final Set<String> own = ConcurrentHashMap.newKeySet(); // sent during the drain, so they may never cease
    private final LongAdder handlersRunning = new LongAdder();
    private final AtomicBoolean replied = new AtomicBoolean(); // since the last check
    private final Set<String> active = ConcurrentHashMap.newKeySet(); // addresses with a message since then
    private volatile Context reader;
    private volatile Set<String> draining; // the addresses; null unless the drain is in progress
    private volatile long sentNs = System.nanoTime() - TimeUnit.MILLISECONDS.toNanos(QUIET_MS); // the latest message
    private volatile long prunedNs = System.nanoTime();

    /**
     * @param limitMs the longest drain, and so the age at which a request is no longer expected to be answered
     * @param withdraw receives the addresses that still get messages when the drain could have ended
     */
    Drain(long limitMs, Consumer<Set<String>> withdraw) {
        this.limitMs = limitMs;
        this.withdraw = withdraw;
        Stages.then(quiet, () -> {
            draining = null;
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
        Set<String> addresses = draining;
        boolean ownRequest = addresses != null && replyAddress != null && own.remove(replyAddress);
        if (replyAddress != null && !ownRequest) {
            accept(replyAddress);
        }
        if (addresses != null && !ownRequest && addresses.contains(message.address())) {
            active.add(message.address());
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
        sentNs = System.nanoTime();
        boolean isReply = unanswered.remove(message.address()) != null;
        if (draining != null && isReply) {
            replied.set(true);
        } else if (draining != null && message.replyAddress() != null) {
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

    /** @param addresses those of the cluster-wide consumers */
    void start(Set<String> addresses) {
        prune(System.nanoTime());
        // The node's own last message may still be waiting for a lookup or a connection.
        boolean inFlight = !addresses.isEmpty() || TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - sentNs) < QUIET_MS;
        if (reader == null || !inFlight && unanswered.isEmpty()) {
            quiet.complete(null);
            return;
        }
        draining = addresses;
        CompletableFuture<Void> limit = Threads.delay(limitMs);
        Stages.into(quiet, limit);
        Stages.into(limit, quiet);
        new Checks(inFlight ? QUIET_MS : CHECK_MS).scheduleNext();
    }

    /** The checks of one drain, which run one after another. */
    private final class Checks {
        private final long requiredMs;
        private long totalMs;
        private long quietMs;

        Checks(long requiredMs) {
            this.requiredMs = requiredMs;
        }

        void scheduleNext() {
            Threads.after(CHECK_MS, () -> Contexts.run(reader, this::check));
        }

        private void check() {
            prune(System.nanoTime());
            Set<String> busy = new HashSet<>(active);
            active.removeAll(busy);
            boolean answering = !unanswered.isEmpty() | replied.getAndSet(false);
            totalMs += CHECK_MS;
            quietMs = answering || !busy.isEmpty() || handlersRunning.sum() != 0 ? 0 : quietMs + CHECK_MS;
            if (!answering) {
                answered.complete(null);
            }
            if (totalMs > QUIET_MS && !busy.isEmpty()) {
                withdraw.accept(busy);
            }
            if (quietMs >= requiredMs) {
                quiet.complete(null);
            } else if (!quiet.isDone()) {
                scheduleNext();
            }
        }
    }
}
