package io.bop.vxc;

import io.bop.vxc.wire.Message;

/**
 * The base class of the handles for maps, sets, multimaps and counters, whose writes a lock can protect.
 *
 * <p>A write that is called while the client holds a lock is sent only in that lock's session. If the session is lost
 * first, the write fails with {@code ESESSION}, even if another session has been opened meanwhile.
 *
 * @param <H> the type of the concrete handle
 */
public abstract class DataHandle<H extends DataHandle<H>> extends Handle<H> {
    DataHandle(VxcClient client, byte[] name, CallMode mode) {
        super(client, name, mode);
    }

    /**
     * Returns a copy of this handle whose writes take effect only while this grant of the lock lasts. The server checks
     * that atomically with each write, which otherwise fails with {@code ENOTHELD}. Reads are not affected. The lock
     * replaces any that this handle is already fenced by.
     */
    public H fencedBy(HeldLock lock) {
        return fencedBy(lock.name(), lock.token());
    }

    /**
     * Like {@link #fencedBy(HeldLock)}, for a lock that any client holds in this client's namespace. It needs read
     * permission for the lock, but no session.
     */
    public H fencedBy(String lock, long token) {
        return with(mode.withFence(new Fence(lock, token)));
    }

    @Override
    CallMode modeOf(Message request) {
        if (request.kind.isRepeatable()) {
            return mode.withFence(null);
        }
        return mode.session != 0 || mode.ordering.isAcrossSessions() ? mode : mode.withSession(client.lockSession());
    }
}
