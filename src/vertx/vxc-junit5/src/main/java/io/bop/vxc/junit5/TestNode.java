package io.bop.vxc.junit5;

import io.bop.vxc.NodeView;
import io.bop.vxc.testing.Proxy;
import io.bop.vxc.vertx.BopClusterManager;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import io.vertx.core.VertxException;
import io.vertx.core.VertxOptions;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * A Vert.x instance in a {@link TestCluster}, whose description applies to the methods that inject failures. A test may
 * close the instance itself, which is a clean leave. Thread-safe.
 */
public final class TestNode {
    private final TestCluster cluster;
    private final TestServer server;
    private final int index;
    private final Proxy network;
    private final BopClusterManager manager;
    private final CompletableFuture<Vertx> started;
    private CompletionStage<Void> closed; // null until it is closed; guarded by the cluster
    private boolean cutOff; // guarded by the cluster
    private boolean killed; // guarded by the cluster

    /** Begins to join through the proxy, which {@link #disconnect} closes. */
    TestNode(TestCluster cluster, int index, Proxy network, VertxOptions options, JsonObject config) {
        this.cluster = cluster;
        server = cluster.server();
        this.index = index;
        this.network = network;
        manager = new BopClusterManager(config);
        started = Vertx.builder().with(options).withClusterManager(manager).buildClustered().toCompletionStage()
                .toCompletableFuture();
    }

    /** Returns the clustered Vert.x instance. */
    public Vertx vertx() {
        return started.join();
    }

    /** Returns the cluster manager, for the node list, the connection state and their listeners. */
    public BopClusterManager manager() {
        return manager;
    }

    /** Returns the node id, as in the node list and in listeners. */
    public String id() {
        return manager.getNodeId();
    }

    /**
     * Crashes the node: it does not leave the cluster, release its locks or send another event bus message.
     *
     * <p>On return, its Vert.x is closed and its session has expired, without the usual wait for its timeout. Its
     * locks and registrations are therefore gone, and its HA verticles are about to fail over. If the server is
     * stopped, the session expires in {@link TestCluster#startServer}.
     *
     * <p>Unlike in a crash, the stop methods of its verticles run, but their calls to the cluster fail and their
     * messages are discarded.
     */
    public void kill() {
        cluster.change("kill " + this, deadline -> {
            requireRunning(deadline);
            Context caller = Vertx.currentContext();
            if (caller != null && caller.owner() == vertx()) {
                throw deadline.failure("this thread belongs to that node; call it from the test's thread", null);
            }
            killed = true;
            network.cutSilently();
            EventBusCutoff.apply(vertx().eventBus());
            deadline.get("its connections to close", manager.node().abandon());
            network.close();
            deadline.get("its Vert.x to close; the stop method of a verticle may hang", close());
            expireIfKilled(deadline);
        });
    }

    /**
     * Cuts the node off from the server, as a network that drops all packets. It has no effect on a node that is
     * already cut off.
     *
     * <p>On return, no further data passes, but neither side has noticed yet. Calls fail after {@code timeoutMs}. The
     * node is suspended shortly before {@code sessionTimeoutMs}, and the other nodes then see it leave;
     * {@link #expireSession} skips that wait.
     *
     * <p>The event bus connections between nodes are not cut: the node can still send to the addresses that it has
     * used before, and receives messages until its session expires.
     */
    public void cutOff() {
        cluster.change("cut off " + this, deadline -> {
            requireRunning(deadline);
            cutOff = true;
            network.cutSilently();
        });
    }

    /**
     * Ends a {@link #cutOff()}, and has no effect without one.
     *
     * <p>On return, the node is connected, unless the server is stopped. If its session has expired, it has rejoined
     * with the same id and consumers but without its locks or, if {@code onExpired} is {@code close}, has left and is
     * closing.
     */
    public void reconnect() {
        cluster.change("reconnect " + this, deadline -> {
            requireRunning(deadline);
            cutOff = false;
            network.heal();
        });
    }

    /**
     * Expires the node's session, as after a JVM pause longer than {@code sessionTimeoutMs}. The server must be
     * running.
     *
     * <p>On return, its locks are free and the other nodes have seen it leave. It has then rejoined with the same id
     * and consumers or, if {@code onExpired} is {@code close}, has left and is closing. A node that is {@linkplain
     * #cutOff() cut off} stays out until {@link #reconnect}, and believes that it is a member and holds its locks until
     * it is suspended.
     */
    public void expireSession() {
        cluster.change("expire the session of " + this, deadline -> {
            requireRunning(deadline);
            if (server.isStopped()) {
                throw deadline.failure("the server is stopped; call startServer first", null);
            }
            server.expireSession(id(), deadline);
        });
    }

    @Override
    public String toString() {
        return "node " + index;
    }

    private void requireRunning(Deadline deadline) {
        if (!manager.isActive()) {
            throw deadline.failure("it has been " + (killed ? "killed" : "closed") + "; addNode starts a new one",
                    null);
        }
    }

    /** Waits until the node is a member. Its event bus may still be starting. */
    void awaitJoin(Deadline deadline) {
        deadline.until(this + " to join", () -> manager.isActive() || started.isDone());
        if (started.isDone()) {
            awaitStart(deadline); // reports a failure
        }
    }

    void awaitStart(Deadline deadline) {
        deadline.get(this + " to start", started);
    }

    void expireIfKilled(Deadline deadline) {
        if (killed && !server.isStopped()) {
            server.expireSession(id(), deadline);
        }
    }

    /** Whether the node is running and has a path to the server. */
    boolean isReachable() {
        return !cutOff && manager.isActive();
    }

    /**
     * Whether the node is a connected member that has the server's node list. It asks on the node's own connection,
     * where the response follows all earlier events.
     */
    boolean isCurrent(Deadline deadline) {
        List<String> members = deadline.get(this + " to reach the server", manager.node()
                .inSession(client -> client.nodes().view()).thenApply(NodeView::nodeIds).exceptionally(retry -> null));
        return manager.connectionState().isConnected() && manager.getNodes().equals(members) && members.contains(id());
    }

    /**
     * Begins to close Vert.x, without a drain. A node that cannot reach the server does not try to leave. Idempotent.
     */
    CompletionStage<Void> close() {
        if (closed == null) {
            if (!started.isDone() || manager.isActive() && (cutOff || server.isStopped())) {
                abandon();
            } else if (manager.isActive()) {
                manager.node().skipDrain();
            }
            // Vert.x closes itself if its start fails.
            closed = started.handle((vertx, failure) -> vertx).thenCompose(vertx -> vertx == null
                    ? CompletableFuture.completedFuture(null) : vertx.close().toCompletionStage());
        }
        return closed;
    }

    /** Drops the connections to the server, whether or not Vert.x has closed. */
    void disconnect() {
        if (manager.isActive()) {
            abandon();
        }
        network.close();
    }

    private void abandon() {
        try {
            manager.node().abandon();
        } catch (VertxException e) {
            // The configuration was invalid, so the node has never begun to join.
        }
    }
}
