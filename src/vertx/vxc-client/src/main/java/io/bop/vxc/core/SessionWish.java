package io.bop.vxc.core;

import io.bop.vxc.VxcException;

/** A request to open or resume a session. Exactly one of its two callbacks is called, once. */
public abstract class SessionWish {
    final long session; // 0 = a new one
    final byte[] secret;
    final long firstSequence;
    final long leaseMs;
    final byte[] name;
    final long timeoutMs;
    final long closeGraceMs;

    /**
     * @param session 0 to open a session, or the id of the session to resume, which also requires its secret and a
     *     sequence number higher than any used in it
     * @param leaseMs the timeout of a new session, or 0 for the server's default
     * @param timeoutMs the timeout of this request
     * @param closeGraceMs how long the server keeps the session after the connection closes, or 0 for the session
     *     timeout
     */
    protected SessionWish(long session, byte[] secret, long firstSequence, long leaseMs, byte[] name, long timeoutMs,
            long closeGraceMs) {
        this.session = session;
        this.secret = secret;
        this.firstSequence = firstSequence;
        this.leaseMs = leaseMs;
        this.name = name;
        this.timeoutMs = timeoutMs;
        this.closeGraceMs = closeGraceMs;
    }

    public abstract void opened(long session);

    public abstract void failed(VxcException failure);
}
