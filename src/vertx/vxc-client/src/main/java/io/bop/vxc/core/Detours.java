package io.bop.vxc.core;

import io.bop.vxc.Limits;

/**
 * Limits the time that a client behind a load balancer spends on the members' own addresses.
 *
 * <p>These addresses may drop all packets, and a full timeout for each would outlast the session. They cannot be
 * ignored either, because the endpoint may just be another name of a member that has failed. An attempt at one, a
 * detour, therefore gets a share of the outage so far, and is followed by a pause for the configured endpoints.
 */
final class Detours {
    private boolean inOutage;
    private long beganMs;
    private long endedMs; // of the latest attempt
    private long nextMs;

    void served() {
        inOutage = false;
        nextMs = 0;
    }

    boolean isInOutage() {
        return inOutage;
    }

    /** Records the end of a connection, or of an attempt that was due at {@code dueMs}. */
    void ended(long nowMs, long dueMs, boolean detour) {
        if (!inOutage) {
            inOutage = true;
            beganMs = nowMs;
        } else if (detour) {
            long tookMs = Math.min(nowMs - Math.max(endedMs, dueMs), timeoutMs(Limits.DETOUR_MS_MIN));
            nextMs = nowMs + Math.min(2 * tookMs, Limits.RECONNECT_MS_MAX);
        }
        endedMs = nowMs;
    }

    /** Returns the longest timeout for a step of a detour. */
    long timeoutMs(long minMs) {
        return Math.max(minMs, outageMs() / Limits.DETOURS_PER_OUTAGE);
    }

    /** Returns when the next detour may start, unless it follows a redirect. */
    long nextMs() {
        return nextMs;
    }

    /** Returns the longest delay before a configured endpoint is retried. It fails while there is no primary. */
    long retryMsMax() {
        return (long) Limits.SEARCH_MS_MAX * (outageMs() < Limits.SEARCH_EAGER_MS ? 1 : Limits.SEARCH_LAZY_TIMES);
    }

    private long outageMs() {
        return inOutage ? endedMs - beganMs : 0;
    }
}
