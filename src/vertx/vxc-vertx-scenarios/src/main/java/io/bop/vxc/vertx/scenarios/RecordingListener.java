package io.bop.vxc.vertx.scenarios;

import io.bop.vxc.testing.Wait;
import io.bop.vxc.vertx.node.ClusterManagerBase;
import io.bop.vxc.vertx.node.ConnectionListener;
import io.bop.vxc.vertx.node.ConnectionState;
import io.vertx.core.spi.cluster.NodeListener;
import java.lang.ref.WeakReference;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;

/** Records the notifications of a node and connection listener, which only the manager keeps reachable. */
final class RecordingListener {
    final List<String> calls = new CopyOnWriteArrayList<>();
    private final ClusterManagerBase manager;
    private final Consumer<RecordingListener> afterCall;
    private final WeakReference<Listener> reference;

    RecordingListener(ClusterManagerBase manager) {
        this(manager, self -> { });
    }

    /** Adds the listener twice, which must equal adding it once. */
    RecordingListener(ClusterManagerBase manager, Consumer<RecordingListener> afterCall) {
        this.manager = manager;
        this.afterCall = afterCall;
        Listener listener = new Listener();
        reference = new WeakReference<>(listener);
        for (int i = 0; i < 2; i++) {
            manager.nodeListener(listener);
            manager.addConnectionListener(listener);
        }
    }

    void remove() {
        manager.removeNodeListener(reference.get());
        manager.removeConnectionListener(reference.get());
    }

    void await(String call) {
        Wait.until("the listener gets " + call, () -> calls.contains(call));
    }

    /** Waits until the listener is garbage, which also proves that no notification is queued. */
    List<String> finalCalls() {
        Wait.until("the listener is collected", () -> {
            System.gc();
            return reference.get() == null;
        });
        return calls;
    }

    private void called(String call) {
        calls.add(call);
        afterCall.accept(this);
    }

    private final class Listener implements NodeListener, ConnectionListener {
        @Override
        public void nodeAdded(String id) {
            called("added");
        }

        @Override
        public void nodeLeft(String id) {
            called("left");
        }

        @Override
        public void stateChanged(ConnectionState state) {
            called(state.name());
        }
    }
}
