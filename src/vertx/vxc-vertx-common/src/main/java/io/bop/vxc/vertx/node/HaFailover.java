package io.bop.vxc.vertx.node;

import io.bop.vxc.vertx.node.HaEntry.Verticle;
import io.vertx.core.spi.cluster.NodeListener;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/**
 * Supervises Vert.x's failover. When a node leaves, Vert.x reads its entry on every node, deploys its verticles on one
 * of them, and removes the entry there. This class
 *
 * <ul>
 *   <li>hides nodes that have returned, and verticles that another node owns;
 *   <li>passes the identities of the verticles to their copies on this node;
 *   <li>withholds the loss of the quorum until this node has stopped its verticles;
 *   <li>repeats the notification if no node has completed the failover.
 * </ul>
 *
 * <p>Thread-safe.
 */
final class HaFailover implements NodeListener {
    /** Milliseconds until a failover is checked for completion. It doubles after each incomplete one. */
    private static final long CHECK_MS_MIN = 2000;
    private static final long CHECK_MS_MAX = 16_000;

    private final String self;
    private final Sessions sessions;
    private final Membership members;
    private final HaVerticles verticles;
    private final HaRegistry registry;
    private final HaQuorum quorum;
    private final Map<String, Offer> offers = new ConcurrentHashMap<>(); // of the failover in progress, by dead node
    private final Set<String> uncounted = ConcurrentHashMap.newKeySet(); // members in which Vert.x found no entry
    private volatile NodeListener delegate;
    private volatile Thread failingOver;
    private volatile Thread counting;
    private volatile CompletableFuture<Void> mayCount = CompletableFuture.completedFuture(null);
    private long checks; // only the latest scheduled check runs; guarded by this

    /** A dead node's entry as stored, and the verticles in it that still need a node. */
    private static final class Offer {
        final String stored;
        final List<Verticle> verticles;

        Offer(String stored, List<Verticle> verticles) {
            this.stored = stored;
            this.verticles = verticles;
        }
    }

    HaFailover(String self, Sessions sessions, Membership members, HaVerticles verticles, HaRegistry registry,
            HaQuorum quorum) {
        this.self = self;
        this.sessions = sessions;
        this.members = members;
        this.verticles = verticles;
        this.registry = registry;
        this.quorum = quorum;
    }

    /** Registers this object in place of Vert.x's HA listener. Returns false for any other listener. */
    boolean supervise(NodeListener listener) {
        if (!listener.getClass().getName().startsWith("io.vertx.core.impl.HAManager")) {
            return false;
        }
        delegate = listener;
        members.haListener(this);
        return true;
    }

    @Override
    public void nodeAdded(String id) {
        notifyVertx(() -> delegate.nodeAdded(id));
    }

    @Override
    public void nodeLeft(String id) {
        uncounted.remove(id);
        failingOver = Thread.currentThread();
        try {
            notifyVertx(() -> delegate.nodeLeft(id));
        } finally {
            failingOver = null;
            offers.clear();
            verticles.endFailover();
            checkLater(CHECK_MS_MIN);
        }
    }

    /**
     * Vert.x counts its quorum at each notification, so one that would lose it is replaced by a count after the
     * verticles have stopped. Without a quorum, there is no failover to miss.
     */
    private void notifyVertx(Runnable notification) {
        if (quorum.isLost(verticles.entry(), members.nodes(), registry::entries)) {
            CompletableFuture<Void> stopped = verticles.pause();
            if (!stopped.isDone()) {
                CompletableFuture<Void> gate = mayCount.isDone() ? new CompletableFuture<>() : mayCount;
                mayCount = gate;
                Stages.then(stopped, () -> {
                    gate.complete(null);
                    members.repeat(this::resume);
                });
                return;
            }
        }
        mayCount.complete(null);
        try {
            notification.run();
        } finally {
            verticles.resume();
        }
    }

    /**
     * Makes Vert.x count its quorum in the current view, so that it defers HA deployments while this node is suspended.
     * It counts only in its listener, and only for a node with an entry, so this node reports itself.
     */
    void recountQuorum() {
        counting = Thread.currentThread();
        try {
            if (verticles.isEnabled()) {
                notifyVertx(() -> delegate.nodeAdded(self));
            }
        } finally {
            counting = null;
        }
    }

    /** Failovers may have been missed or interrupted during a suspension. */
    void resume() {
        recountQuorum();
        checkLater(CHECK_MS_MIN);
    }

    // ---- the map as Vert.x sees it ----

    String get(Object id) {
        mayCount.join(); // Vert.x also counts on a timer, while it waits for the entry of a new node
        HaEntry own = counting == Thread.currentThread() && self.equals(id) ? verticles.entry() : null;
        if (own != null) {
            return own.encode();
        }
        if (isDeadInFailover(id)) {
            Map<String, String> entries = registry.entries();
            return entries.containsKey(id) ? offer((String) id, entries) : null;
        }
        String entry = registry.get(id);
        if (entry == null && delegate != null && members.isMember(id)) {
            uncounted.add((String) id);
        }
        return entry;
    }

    Map<String, String> entries() {
        Map<String, String> stored = registry.entries();
        Map<String, String> shown = new HashMap<>(stored);
        for (String id : stored.keySet()) {
            if (isDeadInFailover(id)) {
                shown.compute(id, (same, entry) -> offer(id, stored));
            }
        }
        return shown;
    }

    private boolean isDeadInFailover(Object id) {
        return failingOver == Thread.currentThread() && !members.nodes().contains(id);
    }

    /** Returns the entry for Vert.x to fail over, or null if the node has joined since the change being processed. */
    private String offer(String id, Map<String, String> stored) {
        HaEntry own = verticles.entry();
        if (own == null || members.isMember(id)) {
            return null;
        }
        HaEntry dead = HaEntry.parse(id, stored.get(id));
        List<Verticle> orphans = new ArrayList<>(dead.verticles);
        stored.forEach((other, text) -> {
            if (!other.equals(id) && !orphans.isEmpty()) {
                HaEntry entry = other.equals(self) ? own : HaEntry.parse(other, text);
                orphans.removeIf(verticle -> entry.supersedes(verticle, id));
            }
        });
        offers.put(id, new Offer(stored.get(id), orphans));
        verticles.offer(orphans);
        return dead.with(orphans, Collections.emptyList()).encode();
    }

    /**
     * Vert.x removes an entry. If that ends a failover, the dead node's entry is removed only after this node's lists
     * the verticles, so that a crash in between loses none.
     *
     * @return whether the entry belongs to a failover
     */
    boolean complete(Object id) {
        Offer offer = offers.remove(id);
        if (offer == null) {
            return false;
        }
        verticles.adopt(offer.verticles);
        registry.follow(); // another node may have taken over or undeployed them while the copies had no identity
        if (registry.publishAndWait()) {
            registry.removeIfUnchanged((String) id, offer.stored);
        }
        return true;
    }

    // ---- repeated notifications ----

    /** Vert.x waits only 10 s for the entry of a member before it gives up counting it for the quorum. */
    void entryWritten(String id) {
        if (uncounted.remove(id)) {
            members.repeat(() -> nodeAdded(id));
        }
    }

    private void checkLater(long delayMs) {
        long check;
        synchronized (this) {
            check = ++checks;
        }
        sessions.dispatchAfter(delayMs, () -> {
            if (isLatest(check)) {
                check(Math.min(2 * delayMs, CHECK_MS_MAX));
            }
        });
    }

    private synchronized boolean isLatest(long check) {
        return check == checks;
    }

    /** The chosen node may have had no quorum, been cut off, or seen other members than the rest. */
    private void check(long nextDelayMs) {
        Stages.whenDone(registry.read(), (entries, failure) -> {
            List<HaEntry> orphaned = failure == null ? orphaned(entries) : Collections.emptyList();
            if (!orphaned.isEmpty()) {
                members.repeat(() -> {
                    nodeLeft(orphaned.get(0).node); // Vert.x resumes the failovers of all other dead nodes too
                    checkLater(nextDelayMs);
                });
            }
            if (failure != null || !orphaned.isEmpty()) {
                checkLater(nextDelayMs);
            }
        });
    }

    /** Entries of this node's HA group whose nodes have left and have not been failed over. */
    List<HaEntry> orphaned(Map<String, String> entries) {
        HaEntry own = verticles.entry();
        return entries.keySet().stream()
                .filter(id -> own != null && !members.isMember(id))
                .map(id -> HaEntry.parse(id, entries.get(id)))
                .filter(entry -> Objects.equals(entry.group(), own.group()))
                .collect(Collectors.toList());
    }
}
