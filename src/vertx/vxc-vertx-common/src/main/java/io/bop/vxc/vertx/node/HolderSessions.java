package io.bop.vxc.vertx.node;

import io.bop.vxc.HeldLock;
import io.bop.vxc.vertx.impl.Owner;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import java.util.Arrays;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Binds the writes of a holder to the session of its lock or leadership. A critical section, or a singleton's backlog
 * and stop method, can run after the node has rejoined, and must not overwrite the data of the next holder. A lock's
 * holder is the caller of its acquire, and the context on which that completes. A caller is the current context,
 * whichever Vert.x instance owns it, or the thread if it has none.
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
    // Of a Holder in a context. Nodes can share a context, and it can outlive this one.
    private final Object key = new Object();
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

    /** Returns the calling context, or the calling thread if it has none. */
    static Object caller() {
        Context context = Vertx.currentContext();
        return context != null ? context : Thread.currentThread();
    }

    private Map<Object, Object> dataOf(Object context) {
        return node.deployments.dataOf((Context) context);
    }

    private Holder holderOf(Object caller) {
        return caller instanceof Context ? (Holder) dataOf(caller).get(key) : threads.get(caller);
    }

    /** @param holder {@code null} to remove it */
    private void setHolder(Object caller, Holder holder) {
        if (caller instanceof Thread) {
            threads.compute((Thread) caller, (same, old) -> holder);
        } else if (holder != null) {
            dataOf(caller).put(key, holder);
        } else {
            dataOf(caller).remove(key);
        }
    }

    /** Ties the writes of a lock's holder to the current session. */
    final class Binding {
        private final HeldLock lock;
        private final Map<Object, Holder> holders = new IdentityHashMap<>(); // by caller

        /**
         * @param caller the {@linkplain #caller caller} of the acquire
         * @param context that on which it receives the lock
         */
        Binding(HeldLock lock, Object caller, Context context) {
            this.lock = lock;
            long session = node.client().lockSession();
            synchronized (HolderSessions.this) {
                for (Object each : Arrays.asList(caller, context)) {
                    Holder holder = holderOf(each);
                    if (holder == null || holder.locks.isEmpty() || holder.session != session
                            || holder.revokedUntilNs != null) {
                        holder = new Holder(session);
                    }
                    holder.locks.add(lock);
                    setHolder(each, holder);
                    holders.put(each, holder);
                }
            }
            lockSessions.add(session);
        }

        /** The manager releases the lock of a stopped verticle, whose blocking code or callbacks may still run. */
        void revoke() {
            long untilNs = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(node.config().sessionTimeoutMs());
            holders.values().forEach(holder -> holder.revokedUntilNs = untilNs);
        }

        /** The holder has released the lock or learned of its loss. Idempotent. */
        void end() {
            synchronized (HolderSessions.this) {
                holders.forEach((caller, holder) -> {
                    holder.locks.remove(lock);
                    if (holder.locks.isEmpty() && holderOf(caller) == holder) {
                        setHolder(caller, null);
                    }
                });
            }
        }
    }

    /** The caller continues on this context. Vert.x creates one for the result of a caller that is not its own. */
    void continuesOn(Context context) {
        Holder holder = lockSessions.isEmpty() ? null : holderOf(caller());
        if (sessionOf(holder) != 0) {
            synchronized (this) {
                if (sessionOf(holderOf(context)) == 0) {
                    setHolder(context, holder);
                }
            }
        }
    }

    void sessionLost(long session) {
        node.dispatchAfter(node.config().sessionTimeoutMs(), () -> lockSessions.remove(session));
    }

    /** Returns the session to which a write of the caller is bound, or 0. */
    long ofCaller() {
        if (leaderships.isEmpty() && lockSessions.isEmpty()) {
            return 0;
        }
        Object caller = caller();
        long ofLock = sessionOf(holderOf(caller));
        long ofSingleton = ofLock != REVOKED && caller instanceof Context ? ofSingleton((Context) caller) : 0;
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
        Owner owner = leaderships.isEmpty() || context.owner() != node.vertx() ? null : node.owners.of(context);
        if (owner == null) {
            return 0;
        }
        Long session = owner.singletonSession();
        if (session == null && !owner.isSettled()) {
            session = (Long) dataOf(context).get(this);
            if (session == null && latest == node.session.id()) {
                session = latest;
                dataOf(context).put(this, session);
            }
        }
        return session != null && leaderships.containsKey(session) ? session : 0;
    }
}
