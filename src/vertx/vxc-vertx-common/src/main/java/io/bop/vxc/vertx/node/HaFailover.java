package io.bop.vxc.vertx.node;

import io.bop.vxc.vertx.node.HaEntry.Verticle;
import io.vertx.core.spi.cluster.NodeListener;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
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
    private static final String NO_GROUP = "{\"verticles\":[],\"group\":\"__vxc.withoutHa\"}";

    private final String self;
    private final Sessions sessions;
    private final Membership members;
    private final HaVerticles verticles;
    private final HaRegistry registry;
    private final int quorumSize; // 0 if it is unknown
    private final Map<String, Offer> offers = new ConcurrentHashMap<>(); // of the failover in progress, by dead node
    private final Set<String> uncounted = ConcurrentHashMap.newKeySet(); // members in which Vert.x found no entry
    private final ThreadLocal<Map<String, String>> counted = new ThreadLocal<>(); // entries, during a notification
    private volatile NodeListener delegate;
    private volatile Thread failingOver;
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
            int quorumSize) {
        this.self = self;
        this.sessions = sessions;
        this.members = members;
        this.verticles = verticles;
        this.registry = registry;
        this.quorumSize = quorumSize;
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
        recountQuorum();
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
     * Vert.x counts its quorum at each notification. Without a quorum, it queues the verticles that it stops or is
     * asked to start, and a queued start cannot be canceled if another node takes the verticle over. A count that would
     * lose the quorum therefore waits until the verticles have stopped, and they restart only after one that attains
     * it. Without a quorum, there is no failover to miss.
     */
    private void notifyVertx(Runnable notification) {
        HaEntry own = verticles.entry();
        if (own == null) {
            return;
        }
        Map<String, String> entries = memberEntries();
        entries.put(self, own.encode()); // a failover of this node may have removed it
        boolean lost = quorumSize > 1 && countGroup(own, entries) < quorumSize;
        if (lost) {
            CompletableFuture<Void> stopped = verticles.pause();
            if (!stopped.isDone()) {
                Stages.then(stopped, () -> members.repeat(this::resume));
                return;
            }
        } else {
            verticles.allowRunning();
        }
        counted.set(entries); // an entry that disappears now must not change the result
        try {
            notification.run();
        } finally {
            counted.remove();
            if (!lost) {
                verticles.resume();
            }
        }
    }

    /** Reads the entries of the nodes in the view. A node without one causes another count when it writes it. */
    private Map<String, String> memberEntries() {
        Set<String> nodes = new HashSet<>(members.nodes());
        uncounted.addAll(nodes); // first, so that an entry that is written during the read is not missed
        Map<String, String> entries = registry.entries();
        entries.keySet().retainAll(nodes);
        uncounted.removeAll(entries.keySet());
        return entries;
    }

    private long countGroup(HaEntry own, Map<String, String> entries) {
        return members.nodes().stream().filter(entries::containsKey)
                .filter(id -> Objects.equals(HaEntry.parse(id, entries.get(id)).group(), own.group())).count();
    }

    /**
     * Makes Vert.x count its quorum in the current view, which is empty while this node is suspended. It counts only in
     * its listener, and only for a node with an entry, so this node reports itself.
     */
    void recountQuorum() {
        notifyVertx(() -> delegate.nodeAdded(self));
    }

    /** Failovers may have been missed or interrupted during a suspension. */
    void resume() {
        recountQuorum();
        checkLater(CHECK_MS_MIN);
    }

    // ---- the map as Vert.x sees it ----

    String get(Object id) {
        if (isDeadInFailover(id)) {
            Map<String, String> entries = registry.entries();
            return entries.containsKey(id) ? offer((String) id, entries) : null;
        }
        if (counted.get() != null) {
            return counted.get().get(id);
        }
        String entry = registry.get(id);
        if (entry == null && delegate != null && members.isMember(id) && uncounted.add((String) id)) {
            return registry.get(id); // Vert.x's first count; the entry may have been written before it was awaited
        }
        return entry;
    }

    /**
     * Returns what Vert.x sees instead of a missing entry. It would poll for that of a member, and then count its
     * quorum on a timer that {@link #notifyVertx} cannot delay.
     */
    String placeholder(Object id) {
        return delegate != null && members.nodes().contains(id) ? NO_GROUP : null;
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

    /** A member counts for the quorum only once it has an entry. */
    void entryWritten(String id) {
        if (uncounted.remove(id)) {
            members.repeat(this::recountQuorum);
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
