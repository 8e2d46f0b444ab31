package io.bop.vxc.vertx.data;

import io.bop.vxc.Watch;
import io.bop.vxc.WatchEvent;
import io.bop.vxc.WatchListener;
import io.bop.vxc.WatchTarget;
import io.bop.vxc.vertx.node.Backoff;
import io.bop.vxc.vertx.node.ClusterNode;
import io.bop.vxc.vertx.node.Log;
import io.bop.vxc.vertx.node.Stages;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;

/**
 * The near cache of one map on one node. Thread-safe.
 *
 * <p>It has entries only while it has a watch on the map, which a miss adds when there is none. An event invalidates
 * its key. A resync, and the loss of the session, invalidate all keys. Events are processed on the dispatcher, so a
 * busy context does not delay them, and those of this node's writes precede the writes' responses.
 */
final class NearCache {
    private final ClusterNode node;
    private final Log log;
    private final String name;
    private final NearCacheStore.Table table;
    private final Freshness freshness;
    private final long stalenessNs;
    private final LongAdder hits = new LongAdder();
    private final LongAdder misses = new LongAdder();
    private final Backoff backoff = new Backoff();
    // The following are guarded by this.
    private Subscription subscription; // requested or active; null: none
    private boolean failing; // the last attempt to add the watch failed
    private long retryNs; // the earliest time of the next attempt
    private boolean closed;
    private long sampledGets;
    private long usedNs = System.nanoTime(); // when sampledGets last changed

    NearCache(ClusterNode node, Log log, String name, NearCacheStore.Table table, Freshness freshness,
            long stalenessMs) {
        this.node = node;
        this.log = log;
        this.name = name;
        this.table = table;
        this.freshness = freshness;
        stalenessNs = TimeUnit.MILLISECONDS.toNanos(stalenessMs);
    }

    /** @param read sends a linearizable get of the key */
    CompletionStage<byte[]> get(byte[] key, Supplier<CompletionStage<byte[]>> read) {
        // Freshness comes first: it covers only the invalidations that were made before it was checked.
        NearCacheStore.Entry entry = freshness.isWithin(stalenessNs) ? table.find(key) : null;
        if (entry != null) {
            hits.increment();
            return CompletableFuture.completedFuture(entry.value);
        }
        misses.increment();
        Subscription current = subscribe();
        NearCacheStore.Key reservation = current == null ? null : table.reserve(key);
        if (reservation == null) {
            return freshness.track(read);
        }
        // The result may be cached only if the watch took effect before the read. The first reads are pipelined behind
        // the watch, so the order of the responses decides. A callback shows that order only if it was attached in
        // time, and did not run on this thread afterward.
        AtomicBoolean ordered = new AtomicBoolean(current.isActive());
        CompletionStage<byte[]> result = Stages.of(() -> freshness.track(read)).whenComplete((value, failure) -> {
            if (failure == null && ordered.get() && current.isActive()) {
                table.fill(reservation, value);
            } else {
                table.cancel(reservation);
            }
        });
        ordered.set(true);
        return result;
    }

    /** @param key {@code null} for all keys */
    void invalidate(byte[] key) {
        if (key == null) {
            table.clear();
        } else {
            table.invalidate(key);
        }
    }

    NearCacheStats stats() {
        return table.stats(hits.sum(), misses.sum());
    }

    String name() {
        return name;
    }

    synchronized boolean isWatching() {
        return subscription != null && subscription.isActive();
    }

    /** Returns the milliseconds since the last get. Sampling it regularly spares a hit from recording its time. */
    synchronized long sampleIdleMs() {
        long gets = hits.sum() + misses.sum();
        if (gets != sampledGets) {
            sampledGets = gets;
            usedNs = System.nanoTime();
        }
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - usedNs);
    }

    /** Drops the entries and removes the watch. Later gets go to the cluster. */
    void close() {
        Subscription last;
        synchronized (this) {
            closed = true;
            last = subscription;
        }
        if (last != null) {
            last.end();
            last.added.thenAccept(Watch::close);
        }
    }

    /** Returns {@code null} if there is no watch and none can be requested now. */
    private Subscription subscribe() {
        Subscription next;
        synchronized (this) {
            // A request that has timed out stays in flight, so a retry needs a responsive cluster.
            if (subscription != null || closed || failing && !freshness.isConfirmedAfter(retryNs)) {
                return subscription;
            }
            next = new Subscription();
            subscription = next;
        }
        Stages.whenDone(node.inSession(client -> client.watch(WatchTarget.map(name), next)), (watch, failure) -> {
            report(failure);
            if (failure != null) {
                next.end();
            }
            Stages.complete(next.added, watch, failure);
        });
        return next;
    }

    /** @param failure {@code null} if the watch was added */
    private void report(Throwable failure) {
        boolean wasFailing;
        synchronized (this) {
            wasFailing = failing;
            failing = failure != null;
            if (failing) {
                retryNs = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(backoff.after(failure));
            } else {
                backoff.reset();
            }
        }
        if (failure != null && !wasFailing && node.isActive()) {
            log.warn("the near cache of map \"" + name + "\" is bypassed until its watch can be added: "
                    + failure.getMessage());
        } else if (failure == null && wasFailing) {
            log.info("the near cache of map \"" + name + "\" is in use again");
        }
    }

    /** One watch, in one session. */
    private final class Subscription implements WatchListener {
        final CompletableFuture<Watch> added = new CompletableFuture<>();
        private volatile boolean ended;

        boolean isActive() {
            return added.isDone() && !ended;
        }

        void end() {
            ended = true;
            table.clear();
            synchronized (NearCache.this) {
                if (subscription == this) {
                    subscription = null;
                }
            }
        }

        @Override
        public void event(WatchEvent event) {
            invalidate(changedKey(event));
        }

        @Override
        public void resync(long index) {
            table.clear();
        }

        @Override
        public void lost(String reason) {
            end();
        }
    }

    /** Returns {@code null} if the event may concern any key, as one of an unknown type does. */
    static byte[] changedKey(WatchEvent event) {
        WatchEvent.Type type = event.type();
        return type == WatchEvent.Type.PUT || type == WatchEvent.Type.REMOVED || type == WatchEvent.Type.EXPIRED
                ? event.key() : null;
    }
}
