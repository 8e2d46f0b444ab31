package io.bop.vxc.vertx.node;

import io.bop.vxc.HeldLock;
import io.bop.vxc.vertx.impl.Owner;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import java.util.Collections;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Binds the writes of a holder to the session of its lock or leadership. A critical section, or a singleton's backlog
 * and stop method, can run after the node has rejoined, and must not overwrite the data of the next holder. A lock's
 * holder is the context on which its acquire completes, and the calling thread if that has no context.
 *
 * <p>A binding to a lost session is temporary, because other code may keep using the context. Thread-safe.
 */
final class HolderSessions {
    /** Stands for the session of a lock that the manager has released. No write can be sent in it. */
    private static final long REVOKED = Long.MAX_VALUE;

    private final ClusterNode node;
    private final Map<Long, Integer> leaderships = new ConcurrentHashMap<>(); // their number by session
    private final Set<Long> lockSessions = ConcurrentHashMap.newKeySet(); // current, or lost recently
    private final Map<Thread, Holder> threads = Collections.synchronizedMap(new WeakHashMap<>());
    private volatile long latest; // of a leadership

    /** The locks that a context or thread has acquired in one session, and believes that it holds. */
    private static final class Holder {
        final long session;
        final Set<HeldLock> locks = ConcurrentHashMap.newKeySet();
        volatile Long revokedUntilNs; // null unless the manager has released its locks

        Holder(long session) {
            this.session = session;
        }
    }

    HolderSessions(ClusterNode node) {
        this.node = node;
    }

    void elected(Leadership term) {
        long session = term.session;
        latest = session;
        leaderships.merge(session, 1, Integer::sum);
        Stages.then(term.stopped, () -> node.dispatchAfter(node.config().timeoutMs(),
                () -> leaderships.compute(session, (same, count) -> count == 1 ? null : count - 1)));
    }

    /**
     * @param thread {@code null} if the caller has a context
     * @return a task to run when the holder releases the lock or learns of its loss
     */
    synchronized Runnable acquired(Context context, Thread thread, HeldLock lock) {
        long session = node.client().lockSession();
        Holder ofContext = with(context.get(Holder.class), session, lock);
        context.put(Holder.class, ofContext);
        Holder ofThread = thread == null ? ofContext : threads.compute(thread, (same, old) -> with(old, session, lock));
        lockSessions.add(session);
        return () -> {
            ofContext.locks.remove(lock);
            ofThread.locks.remove(lock);
        };
    }

    private static Holder with(Holder previous, long session, HeldLock lock) {
        Holder holder = previous != null && previous.session == session && previous.revokedUntilNs == null
                ? previous : new Holder(session);
        holder.locks.add(lock);
        return holder;
    }

    /** The manager releases a lock of this stopped verticle, whose blocking code or callbacks may still be running. */
    void revoked(Context context) {
        context.<Holder>get(Holder.class).revokedUntilNs =
                System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(node.config().sessionTimeoutMs());
    }

    void sessionLost(long session) {
        node.dispatchAfter(node.config().sessionTimeoutMs(), () -> lockSessions.remove(session));
    }

    /** Returns the session to which a write of the caller is bound, or 0. */
    long ofCaller() {
        if (leaderships.isEmpty() && lockSessions.isEmpty()) {
            return 0;
        }
        Context context = Vertx.currentContext();
        if (context == null || context.owner() != node.vertx()) {
            return context == null ? sessionOf(threads.get(Thread.currentThread())) : 0;
        }
        long ofLock = sessionOf(context.get(Holder.class));
        long ofSingleton = ofLock == REVOKED ? 0 : ofSingleton(context);
        return ofSingleton != 0 ? ofSingleton : ofLock;
    }

    private long sessionOf(Holder holder) {
        if (holder == null || holder.locks.isEmpty()) {
            return 0;
        }
        if (holder.revokedUntilNs != null) {
            return System.nanoTime() - holder.revokedUntilNs < 0 ? REVOKED : 0;
        }
        return lockSessions.contains(holder.session) ? holder.session : 0;
    }

    /** Whether the context may belong to a singleton whose leadership is in the node's session. */
    boolean isInSingleton(Context context) {
        return ofSingleton(context) != 0;
    }

    /** A verticle that is starting may be a singleton's child, so it counts as one if it began under a leadership. */
    private long ofSingleton(Context context) {
        Owner owner = leaderships.isEmpty() ? null : node.owners.of(context);
        if (owner == null) {
            return 0;
        }
        Long session = owner.singletonSession();
        if (session == null && !owner.isSettled()) {
            session = context.get(this);
            if (session == null && latest == node.session.id()) {
                session = latest;
                context.put(this, session);
            }
        }
        return session != null && leaderships.containsKey(session) ? session : 0;
    }
}
