package io.bop.vxc;

import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** The locks of a client's current session. Thread-safe; grants and losses arrive in the order of the executor. */
final class HeldLocks {
    final VxcLock.OnDoubt defaultOnDoubt;
    private final ClientListener listener;
    private final Map<Long, HeldLock> byToken = new ConcurrentHashMap<>(); // including releases in flight
    private final Set<HeldLock> inUse = ConcurrentHashMap.newKeySet(); // those that the application has not released
    private volatile long session;

    HeldLocks(VxcOptions options) {
        listener = options.listener;
        defaultOnDoubt = options.keepLostLocks ? VxcLock.OnDoubt.KEEP
                : listener == VxcOptions.NO_LISTENER ? VxcLock.OnDoubt.RELEASE_IF_OBSERVED : VxcLock.OnDoubt.RELEASE;
    }

    void connected(long id) {
        session = id;
    }

    /** See {@link VxcClient#lockSession}. */
    long session() {
        long id = session; // first, because the next session may open between the two reads
        return inUse.isEmpty() ? 0 : id;
    }

    HeldLock granted(VxcLock lock, long token, VxcLock.OnDoubt onDoubt) {
        HeldLock held = new HeldLock(lock, session, token, onDoubt);
        byToken.put(token, held);
        inUse.add(held);
        return held;
    }

    void releasing(HeldLock lock) {
        inUse.remove(lock);
    }

    void remove(HeldLock lock) {
        byToken.remove(lock.token(), lock);
        inUse.remove(lock);
    }

    /** The application closes the session. */
    void disableAll() {
        byToken.values().forEach(HeldLock::disable);
    }

    void doubtful(long token, String reason) {
        HeldLock lock = byToken.get(token);
        if (lock != null) {
            lock.doubt(reason);
        }
    }

    void reportLoss(HeldLock lock, String reason) {
        listener.lockLost(lock.name(), lock.token(), reason);
    }

    void sessionEnded(String reason) {
        byToken.values().forEach(lock -> lock.sessionEnded(reason));
        byToken.clear();
        inUse.clear();
    }
}
