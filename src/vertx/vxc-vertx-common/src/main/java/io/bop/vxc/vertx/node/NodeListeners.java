package io.bop.vxc.vertx.node;

import io.vertx.core.spi.cluster.NodeListener;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/** Listeners that receive the same notifications, each in order on its own thread. Not thread-safe. */
final class NodeListeners {
    private final Supplier<Executor> executors;
    private final ThreadLocal<List<String>> notifiedView;
    private final Map<NodeListener, Executor> listeners = new IdentityHashMap<>();

    /** @param notifiedView holds the view of the notification that the current thread is processing */
    NodeListeners(Supplier<Executor> executors, ThreadLocal<List<String>> notifiedView) {
        this.executors = executors;
        this.notifiedView = notifiedView;
    }

    void add(NodeListener listener) {
        listeners.computeIfAbsent(listener, absent -> executors.get());
    }

    /** Reports the departures before the additions. */
    void report(List<String> view, List<String> left, List<String> added) {
        for (NodeListener listener : new ArrayList<>(listeners.keySet())) {
            left.forEach(id -> run(listener, view, () -> listener.nodeLeft(id)));
            added.forEach(id -> run(listener, view, () -> listener.nodeAdded(id)));
        }
    }

    /** Runs the task on the thread of this listener, if it was added. */
    void run(NodeListener listener, List<String> view, Runnable task) {
        Executor executor = listeners.get(listener);
        if (executor != null) {
            executor.execute(() -> {
                notifiedView.set(view);
                try {
                    task.run();
                } finally {
                    notifiedView.remove();
                }
            });
        }
    }
}
