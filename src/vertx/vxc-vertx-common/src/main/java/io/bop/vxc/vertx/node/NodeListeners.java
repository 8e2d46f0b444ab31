package io.bop.vxc.vertx.node;

import io.vertx.core.spi.cluster.NodeListener;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/** Listeners that receive the same notifications, each in order on its own thread. Not thread-safe. */
final class NodeListeners {
    private final ThreadLocal<List<String>> notifiedView;
    private final Listeners<NodeListener> listeners;

    /** @param notifiedView holds the view of the notification that the current thread is processing */
    NodeListeners(Supplier<Executor> executors, ThreadLocal<List<String>> notifiedView) {
        listeners = new Listeners<>(executors);
        this.notifiedView = notifiedView;
    }

    void add(NodeListener listener) {
        listeners.add(listener);
    }

    void remove(NodeListener listener) {
        listeners.remove(listener);
    }

    /** Reports the departures before the additions. */
    void report(List<String> view, List<String> left, List<String> added) {
        for (NodeListener listener : listeners.all()) {
            left.forEach(id -> run(listener, view, () -> listener.nodeLeft(id)));
            added.forEach(id -> run(listener, view, () -> listener.nodeAdded(id)));
        }
    }

    /** Runs the task on the thread of this listener, if it was added. */
    void run(NodeListener listener, List<String> view, Runnable task) {
        listeners.send(listener, () -> {
            notifiedView.set(view);
            try {
                task.run();
            } finally {
                notifiedView.remove();
            }
        });
    }
}
