package io.bop.vxc.vertx.node;

import java.util.IdentityHashMap;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/** A node's {@link ConnectionState} and its listeners. Each transition may be repeated. Thread-safe. */
final class ConnectionStates {
    private final Supplier<Executor> executors;
    private final Map<ConnectionListener, Executor> listeners = new IdentityHashMap<>();
    private ConnectionState state; // null before the join
    private boolean closed;

    /** @param executors supplies one for each listener, which runs its tasks in order */
    ConnectionStates(Supplier<Executor> executors) {
        this.executors = executors;
    }

    synchronized ConnectionState current() {
        return state == null || closed ? ConnectionState.LOST : state;
    }

    synchronized boolean hasListeners() {
        return !listeners.isEmpty();
    }

    /** The listener first receives the current state, so that it cannot miss a change. */
    synchronized void add(ConnectionListener listener) {
        if (!listeners.containsKey(listener)) {
            listeners.put(listener, executors.get());
            if (state != null) {
                send(listener, current());
            }
        }
    }

    /** Notifications that have not started are dropped. */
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
            listeners.keySet().forEach(listener -> send(listener, next));
        }
    }

    private void send(ConnectionListener listener, ConnectionState value) {
        Executor executor = listeners.get(listener);
        executor.execute(() -> {
            if (isRegistered(listener, executor)) {
                listener.stateChanged(value);
            }
        });
    }

    private synchronized boolean isRegistered(ConnectionListener listener, Executor executor) {
        return listeners.get(listener) == executor;
    }
}
