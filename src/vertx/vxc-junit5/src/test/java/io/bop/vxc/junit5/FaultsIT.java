package io.bop.vxc.junit5;

import static io.bop.vxc.junit5.Calls.await;
import static io.bop.vxc.junit5.Calls.echo;
import static io.bop.vxc.junit5.Calls.ids;
import static io.bop.vxc.junit5.Calls.increment;
import static io.bop.vxc.junit5.Calls.lock;
import static io.bop.vxc.junit5.Calls.request;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.testing.Wait;
import io.bop.vxc.vertx.BopClusterManager;
import io.bop.vxc.vertx.data.FencedLock;
import io.bop.vxc.vertx.data.LockTimeoutException;
import io.bop.vxc.vertx.node.ConnectionState;
import io.vertx.core.AbstractVerticle;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.ReplyException;
import io.vertx.core.eventbus.ReplyFailure;
import io.vertx.core.json.JsonObject;
import io.vertx.core.shareddata.Counter;
import io.vertx.core.spi.cluster.NodeListener;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/** What has happened when each call returns. Whatever is asserted without waiting is a documented guarantee. */
@VertxCluster(nodes = 2, config = Calls.PATIENT)
class FaultsIT {
    private static void assertRefused(String text, Executable call) {
        String message = assertThrows(IllegalStateException.class, call).getMessage();
        assertTrue(message.contains(text), message);
    }

    @Test
    void aKilledNodeIsGoneWithItsLocksAndConsumers(TestCluster cluster) {
        lock(cluster.vertx(0), 0);
        echo(cluster.vertx(0), "echo", cluster.vertx(1));
        cluster.node(0).kill();
        assertEquals(ids(cluster, 1), cluster.node(1).manager().getNodes());
        assertEquals(ReplyFailure.NO_HANDLERS,
                assertThrows(ReplyException.class, () -> request(cluster.vertx(1), "echo")).failureType());
        lock(cluster.vertx(1), 0);
        assertRefused("cannot kill node 0: it has been killed", cluster.node(0)::kill);
        assertRefused("cannot reconnect node 0: it has been killed", cluster.node(0)::reconnect);

        assertEquals(cluster.addNode(), cluster.node(2));
        assertEquals(ids(cluster, 1, 2), cluster.node(1).manager().getNodes());
    }

    @Test
    void theCleanupOfAKilledNodeHasNoEffect(TestCluster cluster) {
        AtomicInteger received = new AtomicInteger();
        cluster.vertx(1).eventBus().consumer("goodbye", message -> message.reply("" + received.incrementAndGet()));
        echo(cluster.vertx(1), "echo", cluster.vertx(0));
        assertEquals("1", request(cluster.vertx(0), "goodbye")); // the node now has a route and a connection
        List<Future<?>> cleanup = new CopyOnWriteArrayList<>();
        await(cluster.vertx(0).deployVerticle(new AbstractVerticle() {
            @Override
            public void stop(Promise<Void> stopped) {
                vertx.eventBus().publish("goodbye", "");
                cleanup.add(vertx.eventBus().request("goodbye", "",
                        new DeliveryOptions().setSendTimeout(Wait.NEVER_MS)));
                cleanup.add(vertx.sharedData().getCounter("counter").compose(Counter::incrementAndGet));
                Future.join(cleanup).onComplete(done -> stopped.complete());
            }
        }));
        cluster.node(0).kill();
        assertEquals(2, cleanup.stream().filter(Future::failed).count());
        assertEquals(1, received.get());
        assertEquals(1, increment(cluster.vertx(1)));
    }

    public static final class WithHa implements NodeCustomizer {
        @Override
        public void customize(int index, VertxOptions options, JsonObject config) {
            options.setHAEnabled(true);
        }
    }

    public static final class Idle extends AbstractVerticle {
    }

    @Test
    @VertxCluster(nodes = 2, config = Calls.PATIENT, customizers = WithHa.class)
    void theHaVerticlesOfAKilledNodeFailOver(TestCluster cluster) {
        await(cluster.vertx(0).deployVerticle(Idle.class.getName(), new DeploymentOptions().setHa(true)));
        cluster.node(0).kill();
        Wait.until("the failover", () -> cluster.vertx(1).deploymentIDs().size() == 1);
    }

    @Test
    void aCutOffNodeKeepsItsSessionAndEventBus(TestCluster cluster) {
        FencedLock held = lock(cluster.vertx(0), 0);
        echo(cluster.vertx(0), "zero", cluster.vertx(1));
        echo(cluster.vertx(1), "one", cluster.vertx(0));
        cluster.node(0).cutOff();
        cluster.node(0).cutOff();
        Future<Long> delayed = cluster.vertx(0).sharedData().getCounter("counter").compose(Counter::incrementAndGet);
        assertEquals("zero", request(cluster.vertx(1), "zero"));
        assertEquals("one", request(cluster.vertx(0), "one"));
        assertEquals(1, increment(cluster.vertx(1)));
        assertThrows(LockTimeoutException.class, () -> lock(cluster.vertx(1), 0));
        cluster.node(0).reconnect();
        assertEquals(2, await(delayed));
        assertEquals(ConnectionState.CONNECTED, cluster.node(0).manager().connectionState());
        assertTrue(held.isHeld());
    }

    @Test
    void aCutOffNodeIsSuspendedAndExpires(TestCluster cluster) {
        TestNode node = cluster.addNode((index, options, config) -> config.put("sessionTimeoutMs", 1000));
        node.cutOff();
        Wait.until("the suspension", () -> !node.manager().connectionState().isConnected());
        Wait.until("the expiry", () -> !cluster.node(0).manager().getNodes().contains(node.id()));
        node.reconnect();
        // On a busy machine, so short a session may expire again.
        Wait.until("the rejoin", () -> cluster.node(0).manager().getNodes().contains(node.id()));
    }

    @Test
    void anExpiredNodeRejoinsWithItsConsumersButNotItsLocks(TestCluster cluster) {
        FencedLock held = lock(cluster.vertx(0), 0);
        echo(cluster.vertx(0), "echo", cluster.vertx(1));
        List<String> events = new CopyOnWriteArrayList<>();
        cluster.node(1).manager().nodeListener(new NodeListener() {
            @Override
            public void nodeAdded(String id) {
                events.add("added");
            }

            @Override
            public void nodeLeft(String id) {
                events.add("left");
            }
        });
        for (int round = 0; round < 2; round++) {
            cluster.node(0).expireSession();
            assertEquals(ConnectionState.REJOINED, cluster.node(0).manager().connectionState());
            assertEquals(ids(cluster, 1, 0), cluster.node(1).manager().getNodes());
            assertEquals("echo", request(cluster.vertx(1), "echo"));
        }
        assertTrue(lock(cluster.vertx(1), 0).fencingToken() > held.fencingToken());
        await(held.lost());
        Wait.until("the listener", () -> events.equals(List.of("left", "added", "left", "added")));
    }

    @Test
    void aCutOffNodeDoesNotLearnOfItsExpiry(TestCluster cluster) {
        FencedLock held = lock(cluster.vertx(0), 0);
        cluster.node(0).cutOff();
        cluster.node(0).expireSession();
        assertEquals(ids(cluster, 1), cluster.node(1).manager().getNodes());
        lock(cluster.vertx(1), 0);
        assertTrue(held.isHeld());
        cluster.node(0).reconnect();
        assertEquals(ids(cluster, 1, 0), cluster.node(0).manager().getNodes());
        await(held.lost());
    }

    @Test
    void anExpiredNodeClosesIfItIsConfiguredTo(TestCluster cluster) {
        TestNode node = cluster.addNode((index, options, config) -> config.put("onExpired", "close"));
        node.expireSession();
        assertFalse(node.manager().isActive());
        assertEquals(ids(cluster, 0, 1), cluster.node(0).manager().getNodes());
        assertRefused("it has been closed", node::cutOff);
    }

    @Test
    void aNodeThatTheTestClosesIsIgnored(TestCluster cluster) {
        await(cluster.vertx(0).close());
        cluster.node(1).expireSession();
        assertEquals(ids(cluster, 1), cluster.node(1).manager().getNodes());
    }

    @Test
    void aRestartKeepsDataSessionsAndLocks(TestCluster cluster) {
        increment(cluster.vertx(0));
        lock(cluster.vertx(0), 0);
        cluster.restartServer();
        assertEquals(ConnectionState.CONNECTED, cluster.node(0).manager().connectionState());
        assertEquals(ids(cluster, 0, 1), cluster.node(1).manager().getNodes());
        assertEquals(2, increment(cluster.vertx(1)));
        assertThrows(LockTimeoutException.class, () -> lock(cluster.vertx(1), 0));
    }

    @Test
    void aStoppedServerDelaysCallsAndTheRemovalOfKilledNodes(TestCluster cluster) {
        TestNode third = cluster.addNode();
        echo(cluster.vertx(0), "echo", cluster.vertx(1));
        cluster.stopServer();
        cluster.stopServer();
        Future<Long> delayed = cluster.vertx(0).sharedData().getCounter("counter").compose(Counter::incrementAndGet);
        assertEquals("echo", request(cluster.vertx(1), "echo"));
        assertRefused("the server is stopped", cluster::addNode);
        assertRefused("the server is stopped", third::expireSession);
        third.kill();
        assertEquals(ids(cluster, 0, 1, 2), cluster.node(0).manager().getNodes());
        assertFalse(delayed.isComplete());
        cluster.startServer();
        cluster.startServer();
        assertEquals(ids(cluster, 0, 1), cluster.node(0).manager().getNodes());
        assertEquals(1, await(delayed));
    }

    @Test
    void aNodeOfTheTestFollowsTheServerToAnotherPort(TestCluster cluster) throws IOException {
        BopClusterManager manager = new BopClusterManager(cluster.managerConfig());
        Vertx own = await(Vertx.builder().withClusterManager(manager).buildClustered());
        try {
            assertEquals(3, manager.getNodes().size());
            increment(own);
            int port = Integer.parseInt(cluster.server().endpoint().replaceAll(".*:", ""));
            cluster.stopServer();
            ServerSocket occupant = new ServerSocket(port, 0, InetAddress.getByName("127.0.0.1"));
            try {
                cluster.startServer();
            } finally {
                occupant.close();
            }
            assertEquals(2, increment(own));
            assertEquals(3, increment(cluster.vertx(0)));
        } finally {
            await(own.close());
        }
    }

    @Test
    void aNodeThatFailsToStartIsNotAdded(TestCluster cluster) {
        assertRefused("timeoutMS", () -> cluster.addNode((index, options, config) -> config.put("timeoutMS", 1)));
        assertEquals(2, cluster.nodes().size());
        assertEquals("node 2", cluster.addNode().toString());
    }

    @Test
    void anUnknownIndexIsExplained(TestCluster cluster) {
        for (int index : new int[] {-1, 2}) {
            String message = assertThrows(IndexOutOfBoundsException.class, () -> cluster.vertx(index)).getMessage();
            assertTrue(message.contains("no node " + index + "; its indexes are 0 to 1"), message);
        }
    }

    @Test
    void aCallThatWouldDeadlockIsRefused(TestCluster cluster) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        cluster.vertx(1).runOnContext(none -> {
            try {
                cluster.node(0).kill();
                done.complete(null);
            } catch (RuntimeException e) {
                done.completeExceptionally(e);
            }
        });
        assertRefused("this is an event loop thread", () -> Wait.of(done));
        assertRefused("this thread belongs to that node", () -> await(cluster.vertx(0).executeBlocking(() -> {
            cluster.node(0).kill();
            return null;
        })));
        assertEquals(1, increment(cluster.vertx(0)));
    }
}
