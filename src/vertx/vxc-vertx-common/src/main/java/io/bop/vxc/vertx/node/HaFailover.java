package io.bop.vxc.vertx.node;

import io.bop.vxc.impl.ExponentialBackoff;
import io.vertx.core.VertxException;
import io.vertx.core.spi.cluster.NodeListener;
import java.lang.reflect.Field;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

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
    private final HaDecisions decisions;
    private final HaRegistry registry;
    private final Map<String, String> offered = new ConcurrentHashMap<>(); // as stored, in the failover in progress
    private final Set<String> uncounted = ConcurrentHashMap.newKeySet(); // members in which Vert.x found no entry
    private final ThreadLocal<Map<String, String>> counted = new ThreadLocal<>(); // entries, during a notification
    private volatile NodeListener delegate;
    private volatile Thread failingOver;
    private long checks; // only the latest scheduled check runs; guarded by this

    /** @param members the nodes that take part in HA */
    HaFailover(String self, Sessions sessions, Membership members, HaDecisions decisions, HaRegistry registry) {
        this.self = self;
        this.sessions = sessions;
        this.members = members;
        this.decisions = decisions;
        this.registry = registry;
    }

    static boolean isOfVertx(NodeListener listener) {
        return listener.getClass().getName().startsWith("io.vertx.core.impl.HAManager");
    }

    /**
     * Reads the quorum size through Vert.x's HA listener. It works unless Vert.x is a named module, which a fat jar
     * never is.
     *
     * @throws VertxException if it cannot be read
     */
    static int quorumSizeOf(NodeListener listener) {
        try {
            return (Integer) field(field(listener, "this$0"), "quorumSize");
        } catch (ReflectiveOperationException | RuntimeException e) {
            throw new VertxException("cannot enable HA: the cluster manager cannot read quorumSize, because Vert.x did"
                    + " not discover it, so verticles could keep their locks or run twice. Merge the files"
                    + " META-INF/services/io.vertx.core.spi.VertxServiceProvider of all jars, and make the manager"
                    + " visible to the context class loader", e, true);
        }
    }

    private static Object field(Object owner, String name) throws ReflectiveOperationException {
        Field field = owner.getClass().getDeclaredField(name);
        field.setAccessible(true);
        return field.get(owner);
    }

    /** Registers this object in place of Vert.x's HA listener. */
    void supervise(NodeListener listener) {
        delegate = listener;
        members.listener(this);
    }

    boolean isSupervising() {
        return delegate != null;
    }

    /** Runs a notification on this listener's thread, unless the node is cut off. */
    void repeat(Runnable notification) {
        members.repeat(this, notification);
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
            offered.clear();
            decisions.endFailover();
            checkLater(CHECK_MS_MIN);
        }
    }

    /** Vert.x counts its quorum at each notification. Without a quorum, there is no failover to miss. */
    private void notifyVertx(Runnable notification) {
        HaEntry own = decisions.entry();
        if (own == null) {
            return;
        }
        Map<String, String> entries = memberEntries();
        entries.put(self, own.encode()); // a failover of this node may have removed it
        Map<String, String> inView = new HashMap<>(entries);
        inView.keySet().retainAll(new HashSet<>(members.nodes()));
        if (decisions.count(inView) == HaDecisions.Quorum.WAIT) {
            return;
        }
        counted.set(entries); // an entry that disappears now must not change the result
        try {
            notification.run();
        } finally {
            counted.remove();
            decisions.counted();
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
        if (!decisions.isEnabled() || members.isMember(id)) {
            return null;
        }
        offered.put(id, stored.get(id));
        return decisions.offer(id, stored).encode();
    }

    /**
     * Vert.x removes an entry. If that ends a failover, the dead node's entry is removed only after this node's lists
     * the verticles, so that a crash in between loses none.
     *
     * @return whether the entry belongs to a failover
     */
    boolean complete(Object id) {
        String stored = offered.remove(id);
        if (stored == null) {
            return false;
        }
        decisions.adopt((String) id, Thread.currentThread().getContextClassLoader());
        registry.follow(); // another node may have taken over or undeployed them while the copies had no identity
        if (registry.publishAndWait()) {
            registry.removeIfUnchanged((String) id, stored);
        }
        return true;
    }

    // ---- repeated notifications ----

    /** A member counts for the quorum only once it has an entry. */
    void entryWritten(String id) {
        if (uncounted.remove(id)) {
            repeat(this::recountQuorum);
        }
    }

    private void checkLater(long delayMs) {
        long check;
        synchronized (this) {
            check = ++checks;
        }
        sessions.dispatchAfter(delayMs, () -> {
            if (isLatest(check)) {
                check(ExponentialBackoff.nextMs(delayMs, CHECK_MS_MAX));
            }
        });
    }

    private synchronized boolean isLatest(long check) {
        return check == checks;
    }

    /** The chosen node may have had no quorum, been cut off, or seen other members than the rest. */
    private void check(long nextDelayMs) {
        Stages.whenDone(registry.read(), (entries, failure) -> {
            List<HaEntry> orphaned =
                    failure == null ? decisions.orphaned(entries, members::isMember) : Collections.emptyList();
            if (!orphaned.isEmpty()) {
                repeat(() -> {
                    nodeLeft(orphaned.get(0).node); // Vert.x resumes the failovers of all other dead nodes too
                    checkLater(nextDelayMs);
                });
            }
            if (failure != null || !orphaned.isEmpty()) {
                checkLater(nextDelayMs);
            }
        });
    }
}
