package io.bop.vxc.vertx.node;

/**
 * How certain a node is of its cluster membership.
 *
 * <pre>
 *     CONNECTED or REJOINED -&gt; SUSPENDED -&gt; CONNECTED
 *                                        -&gt; LOST -&gt; REJOINED
 * </pre>
 */
public enum ConnectionState {
    /** The node has joined, or its session has survived a suspension. A leader election does not change this state. */
    CONNECTED,
    /** The session may expire soon, and other nodes may then take over. Stop work that only one node may do. */
    SUSPENDED,
    /**
     * The session has expired, so the other nodes were notified that this one has left. This is also the state before
     * joining and after leaving.
     */
    LOST,
    /**
     * The node is a member again, with a new session and a current node list. Restore whatever the other nodes removed
     * when it left.
     */
    REJOINED;

    /** Whether the node is certain to be a member: the state is {@link #CONNECTED} or {@link #REJOINED}. */
    public boolean isConnected() {
        return this == CONNECTED || this == REJOINED;
    }
}
