package io.bop.vxc.vertx.node;

import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/** A set of listeners, compared by identity. Each is notified in order on its own thread. Thread-safe. */
final class Listeners<L> {
    private final Supplier<Executor> executors;
    private final Map<L, Executor> listeners = new IdentityHashMap<>();

    /** @param executors supplies a new one for each listener, which runs its tasks in order */
    Listeners(Supplier<Executor> executors) {
        this.executors = executors;
    }

    /** Returns false if the listener is already present. */
    synchronized boolean add(L listener) {
        return !listeners.containsKey(listener) && listeners.put(listener, executors.get()) == null;
    }

    /** Notifications that have not started are dropped, even if the listener is added again. */
    synchronized void remove(L listener) {
        listeners.remove(listener);
    }

    synchronized List<L> all() {
        return new ArrayList<>(listeners.keySet());
    }

    /** Runs the notification on the thread of this listener, if it is present. */
    void send(L listener, Runnable notification) {
        Executor executor = executorOf(listener);
        if (executor != null) {
            executor.execute(() -> {
                if (executorOf(listener) == executor) {
                    notification.run();
                }
            });
        }
    }

    private synchronized Executor executorOf(L listener) {
        return listeners.get(listener);
    }
}
