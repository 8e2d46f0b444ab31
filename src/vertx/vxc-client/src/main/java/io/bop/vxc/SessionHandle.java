package io.bop.vxc;

/**
 * The data needed to resume a session in another client or process. It includes the session secret, so keep it
 * confidential. Immutable.
 */
public final class SessionHandle {
    private final long session;
    private final byte[] secret;
    private final long nextSequence;
    private final long leaseMs;

    /** @param nextSequence a sequence number higher than any used in the session */
    public SessionHandle(long session, byte[] secret, long nextSequence, long leaseMs) {
        this.session = session;
        this.secret = secret.clone();
        this.nextSequence = nextSequence;
        this.leaseMs = leaseMs;
    }

    public long session() {
        return session;
    }

    public byte[] secret() {
        return secret.clone();
    }

    public long nextSequence() {
        return nextSequence;
    }

    /** Returns the session timeout in milliseconds. */
    public long leaseMs() {
        return leaseMs;
    }
}
