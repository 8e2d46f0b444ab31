package io.bop.vxc.vertx.node;

import java.util.concurrent.Executor;
import java.util.function.Supplier;

/** A node's {@link ConnectionState} and its listeners. Each transition may be repeated. Thread-safe. */
final class ConnectionStates {
    private final Listeners<ConnectionListener> listeners;
    private ConnectionState state; // null before the join
    private boolean closed;

    /** @param executors supplies one for each listener, which runs its tasks in order */
    ConnectionStates(Supplier<Executor> executors) {
        listeners = new Listeners<>(executors);
    }

    synchronized ConnectionState current() {
        return state == null || closed ? ConnectionState.LOST : state;
    }

    synchronized boolean hasListeners() {
        return !listeners.all().isEmpty();
    }

    /** The listener first receives the current state, so that it cannot miss a change. */
    synchronized void add(ConnectionListener listener) {
        if (listeners.add(listener) && state != null) {
            send(listener, current());
        }
    }

    synchronized void remove(ConnectionListener listener) {
        listeners.remove(listener);
    }

    /** The node is certain to be a member. */
    synchronized void connected() {
        if (state == null || !state.isConnected()) {
            enter(state == ConnectionState.LOST ? ConnectionState.REJOINED : ConnectionState.CONNECTED);
        }
    }

    synchronized void suspended() {
        if (state != null && state.isConnected()) {
            enter(ConnectionState.SUSPENDED);
        }
    }

    synchronized void lost() {
        suspended();
        if (state == ConnectionState.SUSPENDED) {
            enter(ConnectionState.LOST);
        }
    }

    /** The node leaves the cluster. That is the application's own decision, so its listeners are not notified. */
    synchronized void close() {
        closed = true;
    }

    private void enter(ConnectionState next) {
        if (!closed) {
            state = next;
            listeners.all().forEach(listener -> send(listener, next));
        }
    }

    private void send(ConnectionListener listener, ConnectionState value) {
        listeners.send(listener, () -> listener.stateChanged(value));
    }
}
