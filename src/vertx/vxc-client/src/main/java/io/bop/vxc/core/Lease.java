package io.bop.vxc.core;

/** Computes until when the server cannot have expired a session, by the client's clock alone. */
final class Lease {
    private static final long NEVER = -1;

    private long aheadMs; // the minimum warning before a possible expiry
    private long renewedMs = NEVER;
    private long closedMs = NEVER; // since when the session has had no connection
    private long markEnd; // an offset in the connection's output that is unanswered; 0 = none
    private long markMs; // when it was sent

    void setAheadMs(long ms) {
        aheadMs = ms;
    }

    void reset() {
        renewedMs = NEVER;
        closedMs = NEVER;
    }

    void clearMark() {
        markEnd = 0;
    }

    void sent(long sentBytes, long nowMs) {
        if (markEnd == 0) {
            markEnd = sentBytes;
            markMs = nowMs;
        }
    }

    /** Returns whether the lease was extended: from the response, but at most a tenth of it after the request. */
    boolean answered(long endOffset, boolean renews, long leaseMs, long nowMs) {
        if (markEnd == 0 || endOffset < markEnd) {
            return false;
        }
        markEnd = 0;
        long fromMs = Math.min(nowMs, markMs + leaseMs / 10);
        if (!renews || renewedMs != NEVER && fromMs <= renewedMs) {
            return false;
        }
        renewedMs = fromMs;
        closedMs = NEVER;
        return true;
    }

    void disconnected(long nowMs) {
        if (closedMs == NEVER) {
            closedMs = nowMs;
        }
    }

    /** Returns the part of a server-side timeout on which the client relies. */
    long safeMs(long timeoutMs) {
        return timeoutMs - Math.max(timeoutMs / 10, Math.min(aheadMs, timeoutMs / 2));
    }

    /** Returns when the session becomes doubtful. The grace period counts only if something exclusive is at stake. */
    long endMs(long leaseMs, long graceMs, boolean holdsLocks) {
        if (renewedMs == NEVER) {
            return Long.MAX_VALUE;
        }
        long endMs = renewedMs + safeMs(leaseMs);
        boolean inGrace = closedMs != NEVER && graceMs != 0 && (aheadMs != 0 || holdsLocks);
        return inGrace ? Math.min(endMs, closedMs + safeMs(graceMs)) : endMs;
    }
}
