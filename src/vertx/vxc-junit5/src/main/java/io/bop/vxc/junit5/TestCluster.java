package io.bop.vxc.junit5;

import io.bop.vxc.testing.Proxy;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;

/**
 * The cluster of one test: Vert.x nodes in the test's JVM, and a server that no other test uses meanwhile. It is closed
 * after the test, whatever state the test leaves it in. See {@link VertxCluster}.
 *
 * <p>The methods that change the cluster, here and in {@link TestNode}, block until it has <em>settled</em>: every node
 * that is running and can reach the server is connected, and its {@code getNodes()} is the server's list. Listeners,
 * lock loss notifications and HA failover are asynchronous, and may run later. These methods throw an {@link
 * IllegalStateException} on an event loop thread, after the test has ended, and after waiting for 60 seconds.
 *
 * <p>Thread-safe.
 */
public final class TestCluster {
    private final ServerPool pool;
    private final NodeSettings settings;
    private final TestServer server;
    private final List<TestNode> nodes = new CopyOnWriteArrayList<>();
    private final Object changing = new Object(); // serializes changes
    private final Object ownNodes = new Object(); // guards ownNetwork, which may be requested during a change
    private Proxy ownNetwork; // for the nodes that the test starts itself; null until it is needed
    private volatile boolean ended;

    /** Leases a server, which {@link #close} returns. */
    TestCluster(ServerPool pool, NodeSettings settings) {
        this.pool = pool;
        this.settings = settings;
        server = pool.lease();
    }

    /** Lets the nodes join one after the other, so that the node list is in index order. Their starts overlap. */
    void start(int count) {
        for (int i = 0; i < count; i++) {
            Deadline deadline = new Deadline("start node " + i, () -> ended);
            nodes.add(launch(TestCluster::skipEphemeralCheck));
            nodes.get(i).awaitJoin(deadline);
        }
        Deadline deadline = new Deadline("start the test cluster", () -> ended);
        nodes.forEach(node -> node.awaitStart(deadline));
        awaitCurrent(deadline);
    }

    /** A node with ephemeral state waits for proof that another node is alive, which is known here. */
    private static void skipEphemeralCheck(int index, VertxOptions options, JsonObject config) {
        if (index > 0) {
            config.put("ephemeral", new JsonArray());
        }
    }

    /** Returns all nodes by index, including killed and closed ones. The list does not change. */
    public List<TestNode> nodes() {
        return Collections.unmodifiableList(new ArrayList<>(nodes));
    }

    /**
     * Returns a node. Indexes start at 0, follow the order in which the nodes first joined, and are never reused.
     *
     * @throws IndexOutOfBoundsException if there is no such node
     */
    public TestNode node(int index) {
        if (index < 0 || index >= nodes.size()) {
            throw new IndexOutOfBoundsException("the test cluster has no node " + index + "; its indexes are 0 to "
                    + (nodes.size() - 1) + ". Raise nodes in @VertxCluster, or call addNode");
        }
        return nodes.get(index);
    }

    /** Returns {@code node(index).vertx()}. */
    public Vertx vertx(int index) {
        return node(index).vertx();
    }

    /** Starts another node with the annotation's settings, and returns it once it has joined. */
    public TestNode addNode() {
        return addNode((index, options, config) -> { });
    }

    /** Like {@link #addNode()}, with a customizer that runs after those of the annotation. */
    public TestNode addNode(NodeCustomizer customizer) {
        Objects.requireNonNull(customizer, "customizer");
        List<TestNode> added = new ArrayList<>();
        change("add a node", deadline -> {
            if (server.isStopped()) {
                throw deadline.failure("the server is stopped; call startServer first", null);
            }
            TestNode node = launch(customizer);
            try {
                node.awaitStart(deadline);
            } catch (IllegalStateException e) {
                node.close();
                node.disconnect();
                throw e;
            }
            nodes.add(node);
            added.add(node);
        });
        return added.get(0);
    }

    private TestNode launch(NodeCustomizer customizer) {
        int index = nodes.size();
        VertxOptions options = new VertxOptions();
        options.getFileSystemOptions().setFileCacheDir(server.temporaryDirectory().resolve("vertx-cache").toString());
        JsonObject config = settings.annotated();
        settings.customize(index, options, config);
        customizer.customize(index, options, config);
        Proxy network = server.newNetwork();
        try {
            return new TestNode(this, index, network, options,
                    settings.isolate(config, network.endpoint(), server.tokenFile()));
        } catch (RuntimeException | Error e) {
            network.close();
            throw e;
        }
    }

    /**
     * Returns the settings with which {@code new BopClusterManager(config)} joins this cluster, for a node that the
     * test or the application starts itself. The caller must close that node. The endpoint stays valid when the server
     * restarts.
     *
     * <p>The object has the annotation's {@code config}, and overrides the keys that could lead to another cluster:
     * {@code endpoints}, {@code onlyGivenEndpoints}, {@code namespace}, {@code server}, {@code clusterHost}, {@code
     * clusterPublicHost}, {@code tls}, {@code token} and those of the key store and the trust store.
     */
    public JsonObject managerConfig() {
        synchronized (ownNodes) {
            if (ended) {
                throw new IllegalStateException("cannot return the settings of a cluster whose test has ended");
            }
            if (ownNetwork == null) {
                ownNetwork = server.newNetwork();
            }
            return settings.isolate(settings.annotated(), ownNetwork.endpoint(), server.tokenFile());
        }
    }

    /**
     * Kills the server process. It has no effect if the server is stopped.
     *
     * <p>On return, the process has exited. Calls fail after {@code timeoutMs}, and the nodes are eventually suspended.
     * They can still send event bus messages to the addresses that they have used before. No session expires.
     */
    public void stopServer() {
        change("stop the server", deadline -> server.stop());
    }

    /**
     * Starts a stopped server. It has no effect if the server is running.
     *
     * <p>On return, the nodes that are not cut off have reconnected. Acknowledged writes, membership and registrations
     * are kept, and so are locks unless the outage has lasted for most of {@code sessionTimeoutMs}.
     */
    public void startServer() {
        change("start the server", this::resumeServer);
    }

    /** Calls {@link #stopServer} and {@link #startServer}. */
    public void restartServer() {
        change("restart the server", deadline -> {
            server.stop();
            resumeServer(deadline);
        });
    }

    private void resumeServer(Deadline deadline) {
        if (server.isStopped()) {
            server.start();
            nodes.forEach(node -> node.expireIfKilled(deadline));
        }
    }

    TestServer server() {
        return server;
    }

    /** Applies a change, and waits for the cluster to settle. */
    void change(String operation, Consumer<Deadline> change) {
        Deadline deadline = new Deadline(operation, () -> ended);
        synchronized (changing) {
            deadline.checkCanceled(); // the server may now belong to another test
            change.accept(deadline);
            if (!server.isStopped()) {
                awaitCurrent(deadline);
                awaitCurrent(deadline); // each node now also sees those that have rejoined after its own turn
            }
        }
    }

    private void awaitCurrent(Deadline deadline) {
        for (TestNode node : nodes) {
            deadline.until(node + " to be connected and have the server's node list",
                    () -> !node.isReachable() || node.isCurrent(deadline));
        }
    }

    /** Closes the nodes and returns the server to the pool. A change on another thread fails first. */
    void close() {
        ended = true;
        synchronized (changing) {
            try {
                closeNodes();
            } finally {
                pool.release(server, server.reset());
            }
        }
    }

    private void closeNodes() {
        try {
            Deadline deadline = new Deadline("close the test cluster", () -> false);
            nodes.forEach(TestNode::close);
            for (TestNode node : nodes) {
                deadline.get(node + " to close; an event loop may be blocked, or the stop method of a verticle may"
                        + " hang", node.close());
            }
        } finally {
            nodes.forEach(TestNode::disconnect);
            synchronized (ownNodes) {
                if (ownNetwork != null) {
                    ownNetwork.close();
                }
            }
        }
    }
}
