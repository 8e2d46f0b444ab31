package io.bop.vxc.core;

/** The latest redirect to a primary and why it failed. Distinguishes an unreachable primary from a missing one. */
final class Redirect {
    private Endpoint follower;
    private Endpoint primary; // null: no node currently names one
    private String failure; // null: not known to be unreachable

    /** The node at {@code from} is not the primary. {@code named} is null if it knows of none. */
    void refused(Endpoint from, Endpoint named) {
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
        if (from.equals(named)) {
            failure = "the node at that address is not the primary";
        }
    }

    /** No usable connection could be made to this endpoint. */
    void failed(Endpoint at, String reason) {
        if (at.equals(follower)) {
            clear(); // its information is out of date
        } else if (at.equals(primary)) {
            failure = reason;
        }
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
        return failure == null ? "" : "the primary at " + primary + " is unreachable (" + failure + "), but "
                + follower + " redirects to it; if it is running, make that address reachable or, with port "
                + "forwarding, list an endpoint for every member" + (onlyGiven ? "" : " and set onlyGivenEndpoints");
    }
}
