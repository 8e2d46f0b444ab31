package io.bop.vxc.vertx.node;

/** Receives the {@linkplain ConnectionState states} of a node, in order and on a thread of its own. */
@FunctionalInterface
public interface ConnectionListener {
    void stateChanged(ConnectionState state);
}
