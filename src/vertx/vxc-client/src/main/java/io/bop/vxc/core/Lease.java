package io.bop.vxc.core;

/**
 * Computes until when the server cannot have expired a session, by the client's clock alone (docs/reference/leases.md).
 *
 * <p>The server counts the session timeout from when it received a request, so the client counts from when it sent one
 * that a primary with a quorum has answered. A tenth of each timeout is the margin for clock drift.
 */
final class Lease {
    private static final long NEVER = Long.MAX_VALUE;

    private long aheadMs; // the minimum warning before a possible expiry
    private long graceMs; // as acknowledged by the server; 0 = none
    private long renewedMs = NEVER;
    private long closedMs = NEVER; // when the server may have started the grace period

    void setAheadMs(long ms) {
        aheadMs = ms;
    }

    void setGraceMs(long ms) {
        graceMs = ms;
    }

    void reset() {
        graceMs = 0;
        renewedMs = NEVER;
        closedMs = NEVER;
    }

    void renew(long sentMs) {
        renewedMs = renewedMs == NEVER ? sentMs : Math.max(renewedMs, sentMs);
    }

    long renewedMs() {
        return renewedMs;
    }

    void closed(long atMs) {
        closedMs = Math.min(closedMs, atMs);
    }

    void resumed() {
        closedMs = NEVER;
    }

    /** Returns the part of a server-side timeout on which the client relies. */
    private long safeMs(long timeoutMs) {
        return timeoutMs - Math.max(timeoutMs / 10, Math.min(aheadMs, timeoutMs / 2));
    }

    boolean warnsAhead() {
        return aheadMs != 0;
    }

    /** Returns how long the session is certain after a close, or 0 if it has no grace period. */
    long safeGraceMs() {
        return safeMs(graceMs);
    }

    /** Returns when the session becomes doubtful. */
    long endMs(long leaseMs, boolean closeCounts) {
        if (renewedMs == NEVER) {
            return NEVER;
        }
        long endMs = renewedMs + safeMs(leaseMs);
        long afterCloseMs = closeCounts ? safeGraceMs() : 0;
        return closedMs == NEVER || afterCloseMs == 0 ? endMs : Math.min(endMs, closedMs + afterCloseMs);
    }
}
