package io.bop.vxc.core;

import io.bop.vxc.Limits;

/** The latest redirect to a primary and why it failed. Distinguishes an unreachable primary from a missing one. */
final class Redirect {
    private Endpoint follower;
    private Endpoint primary; // null: no node currently names one
    private String failure; // null: not known to be unreachable
    private long failedMs; // when it first failed
    private long namedMs; // when a follower last named it

    /** The node at {@code from} is not the primary. {@code named} is null if it knows of none. */
    void refused(Endpoint from, Endpoint named, long nowMs) {
        if (named == null) {
            if (from.equals(follower) || from.equals(primary)) {
                clear();
            }
            return;
        }
        if (!named.equals(primary)) {
            failure = null;
        }
        follower = from;
        primary = named;
        namedMs = nowMs;
        if (from.equals(named)) {
            fail("the node at that address is not the primary", nowMs);
        }
    }

    /** No usable connection could be made to this endpoint. */
    void failed(Endpoint at, String reason, long nowMs) {
        if (at.equals(follower)) {
            clear(); // its information is out of date
        } else if (at.equals(primary)) {
            fail(reason, nowMs);
        }
    }

    private void fail(String reason, long nowMs) {
        failedMs = failure == null ? nowMs : failedMs;
        failure = reason;
    }

    /** Returns the node that has named this endpoint as the primary, or null. */
    Endpoint followerOf(Endpoint endpoint) {
        return endpoint.equals(primary) ? follower : null;
    }

    void clear() {
        follower = null;
        primary = null;
        failure = null;
    }

    /** The problem and its remedy, or "" unless a primary is known to be unreachable. */
    String describe(boolean onlyGiven) {
        if (failure == null) {
            return "";
        }
        String problem = follower + " redirects, but the primary at " + primary + " is unreachable from here ("
                + failure + ")";
        if (namedMs - failedMs < Limits.REDIRECT_CONFIRM_MS) {
            return problem + "; it may have just failed";
        }
        return problem + ". Make that address reachable, list an endpoint for every member"
                + (onlyGiven ? "" : " and set onlyGivenEndpoints")
                + ", or point the load balancer or port forward at the primary";
    }
}
