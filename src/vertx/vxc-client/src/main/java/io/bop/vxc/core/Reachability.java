package io.bop.vxc.core;

/** Whether the primary accepts connections from this client. If not, each hello reports that to the other members. */
final class Reachability {
    boolean direct; // members are reached at their own addresses, not only through a proxy
    private Endpoint primary; // as the last hello reply that knew one has named it
    private long term;
    private boolean unreachable; // the last attempt in this term got no connection

    /** Takes the primary's address, which may be empty, and the term from a hello reply. */
    void named(String address, long inTerm) {
        Endpoint named = Endpoint.parseOne(address);
        if (named != null) {
            unreachable &= inTerm == term; // even the same node may have restarted
            primary = named;
            term = inTerm;
        }
    }

    /** Records whether an endpoint has accepted a TCP connection. */
    void attempted(Endpoint endpoint, boolean accepted) {
        if (endpoint.equals(primary)) {
            unreachable = !accepted;
        }
    }

    /** Returns the term to report, or 0. A client that depends on a proxy could not reach another primary either. */
    long unreachableTerm() {
        return direct && unreachable ? term : 0;
    }

    boolean isPrimary(Endpoint endpoint) {
        return endpoint.equals(primary);
    }

    void clusterChanged() {
        direct = false;
        term = 0;
    }
}
