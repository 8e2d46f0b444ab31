package io.bop.vxc.vertx.node;

import java.util.Objects;

/** The leader of an {@link Election}, as the cluster reported it. Immutable. */
public final class Leader {
    private final String nodeId;
    private final long fencingToken;

    Leader(String nodeId, long fencingToken) {
        this.nodeId = nodeId;
        this.fencingToken = fencingToken;
    }

    /** Returns the leader's node id or, if another kind of program holds the lock, the name of its session. */
    public String nodeId() {
        return nodeId;
    }

    /** Returns the token of this leadership, which is higher than that of every earlier one. */
    public long fencingToken() {
        return fencingToken;
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Leader && nodeId.equals(((Leader) other).nodeId)
                && fencingToken == ((Leader) other).fencingToken;
    }

    @Override
    public int hashCode() {
        return Objects.hash(nodeId, fencingToken);
    }

    @Override
    public String toString() {
        return nodeId + " (fencing token " + fencingToken + ")";
    }
}
