package io.bop.vxc.vertx.scenarios;

import io.bop.vxc.testing.Wait;
import io.bop.vxc.vertx.node.ConnectionState;
import io.vertx.core.spi.cluster.NodeListener;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Code as it is written for Hazelcast: it keeps an entry for each node in a map that must not outlive the cluster,
 * removes it in {@code nodeLeft}, and lets the node with the highest id lead.
 */
final class NodeRegistry implements NodeListener {
    static final String MAP = "run.nodes";
    private static final long ELECTION_MS = 20;

    /** What the cluster manager must never cause. */
    final List<String> violations = new CopyOnWriteArrayList<>();
    final AtomicInteger departures = new AtomicInteger();
    private final Node node;
    private final Map<String, String> entries;
    private final Set<String> gone = ConcurrentHashMap.newKeySet();
    private volatile String leader;

    NodeRegistry(Node node) {
        this.node = node;
        entries = node.manager.getSyncMap(MAP);
        node.manager.nodeListener(this);
        node.manager.addConnectionListener(state -> {
            if (state == ConnectionState.REJOINED) {
                register(node.id());
            }
        });
        register(node.id());
        node.vertx.setPeriodic(ELECTION_MS, timer -> elect());
    }

    String leader() {
        return leader;
    }

    private void elect() {
        List<String> nodes = node.manager.getNodes();
        if (nodes.contains(node.id())) {
            leader = Collections.max(nodes);
        } else if (violations.isEmpty()) {
            violations.add("the node is missing from its own list " + nodes);
        }
    }

    /** A slow removal can follow the node's own registration, so the listener registers it again. */
    @Override
    public void nodeAdded(String id) {
        gone.remove(id);
        register(id);
    }

    @Override
    public void nodeLeft(String id) {
        departures.incrementAndGet();
        if (id.equals(node.id()) || !gone.add(id)) {
            violations.add("nodeLeft for the node itself, or twice: " + id);
        }
        retry(() -> entries.remove(id));
    }

    private void register(String id) {
        retry(() -> entries.put(id, "up"));
    }

    private void retry(Runnable write) {
        Wait.until("the registry is written", () -> {
            try {
                write.run();
                return true;
            } catch (RuntimeException unavailable) {
                return !node.manager.isActive();
            }
        });
    }
}
