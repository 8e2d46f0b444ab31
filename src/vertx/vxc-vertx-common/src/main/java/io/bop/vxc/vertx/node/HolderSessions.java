package io.bop.vxc.vertx.node;

import io.bop.vxc.HeldLock;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Binds the writes of a verticle to the session of its lock or leadership. A critical section, or a singleton's backlog
 * and stop method, can run after the node has rejoined, and must not overwrite the data of the next holder.
 *
 * <p>A binding to a lost session is temporary, because other code may keep using the context. Thread-safe.
 */
final class HolderSessions {
    private final ClusterNode node;
    private final Map<Long, Integer> leaderships = new ConcurrentHashMap<>(); // their number by session
    private final Set<Long> lockSessions = ConcurrentHashMap.newKeySet(); // current, or lost recently
    private volatile long latest; // of a leadership

    /** The locks that a context has acquired in one session, and believes that it holds. */
    private static final class Holder {
        final long session;
        final Set<HeldLock> locks = ConcurrentHashMap.newKeySet();

        Holder(long session) {
            this.session = session;
        }
    }

    HolderSessions(ClusterNode node) {
        this.node = node;
    }

    void elected(Leadership term) {
        long session = node.client().lockSession(); // 0 for a separate lock session
        latest = session;
        leaderships.merge(session, 1, Integer::sum);
        Stages.then(term.stopped, () -> node.dispatchAfter(node.config().timeoutMs(),
                () -> leaderships.compute(session, (same, count) -> count == 1 ? null : count - 1)));
    }

    /** Returns a task to run when the holder releases the lock or learns of its loss. */
    synchronized Runnable acquired(Context context, HeldLock lock) {
        if (context.deploymentID() == null) {
            return () -> { }; // such a context identifies no holder: Vert.x 5 creates one for each call
        }
        long session = node.client().lockSession();
        Holder previous = context.get(Holder.class);
        Holder holder = previous != null && previous.session == session ? previous : new Holder(session);
        holder.locks.add(lock);
        context.put(Holder.class, holder);
        lockSessions.add(session);
        return () -> holder.locks.remove(lock);
    }

    void sessionLost(long session) {
        node.dispatchAfter(node.config().sessionTimeoutMs(), () -> lockSessions.remove(session));
    }

    /** Returns the session to which a write of the calling context is bound, or 0. */
    long ofCaller() {
        Context context = leaderships.isEmpty() && lockSessions.isEmpty() ? null : Vertx.currentContext();
        if (context == null || context.owner() != node.vertx()) {
            return 0;
        }
        Holder holder = context.get(Holder.class);
        long session = ofSingleton(context);
        return session == 0 && holder != null && !holder.locks.isEmpty() && lockSessions.contains(holder.session)
                ? holder.session : session;
    }

    /** Whether the context belongs to a singleton whose leadership is in the node's session. */
    boolean isInSingleton(Context context) {
        return !leaderships.isEmpty() && context.owner() == node.vertx() && ofSingleton(context) != 0;
    }

    private long ofSingleton(Context context) {
        Long session = context.get(this);
        if (session == null) {
            session = node.isInSingleton(context) ? latest : 0;
            context.put(this, session);
        }
        return leaderships.containsKey(session) ? session : 0;
    }
}
