package io.bop.vxc.vertx.scenarios;

import static io.bop.vxc.vertx.node.ConnectionState.CONNECTED;
import static io.bop.vxc.vertx.node.ConnectionState.LOST;
import static io.bop.vxc.vertx.node.ConnectionState.REJOINED;
import static io.bop.vxc.vertx.node.ConnectionState.SUSPENDED;
import static java.util.Arrays.asList;
import static java.util.Collections.emptyList;
import static java.util.Collections.singletonList;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.VxcClient;
import io.bop.vxc.testing.Proxy;
import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import io.bop.vxc.vertx.node.ClusterManagerBase;
import io.bop.vxc.vertx.node.ConnectionListener;
import io.bop.vxc.vertx.node.ConnectionState;
import io.vertx.core.VertxOptions;
import io.vertx.core.json.JsonObject;
import io.vertx.core.spi.cluster.ClusterManager;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What the application of a node sees while that node cannot be certain of its membership. */
public abstract class Suspensions extends Scenario {
    /** How long a node that rejoins waits for the others. */
    private static final long SETTLE_MS = 3000;

    private Vxcd server;
    private Proxy network;

    @BeforeEach
    void begin() {
        server = hidden();
        network = closing(server.proxy());
    }

    private JsonObject near() {
        return config(server.endpoint()).put("onlyGivenEndpoints", true).put("sessionTimeoutMs", Wait.NEVER_MS);
    }

    private static List<ConnectionState> listen(ClusterManagerBase manager) {
        List<ConnectionState> states = new CopyOnWriteArrayList<>();
        manager.addConnectionListener(states::add);
        return states;
    }

    private static void await(List<ConnectionState> states, ConnectionState... expected) {
        Wait.until("the states are " + asList(expected), () -> states.size() >= expected.length);
        assertEquals(asList(expected), states);
    }

    /** Returns once the node's listener has processed all earlier changes. */
    private String flush(Node node) {
        Node marker = join(near());
        Wait.until("the listener is notified", () -> node.heard("added", marker));
        return "added " + marker.id();
    }

    @Test
    void aServerOutageSuspendsTheNodeAndReportsNoDeparture() {
        Node other = join(near());
        Node node = join(near().put("closeGraceMs", 1));
        List<ConnectionState> states = listen(node.manager);
        node.put("barrier", "k", "v"); // the server has the grace period of a node with a listener
        server.kill();
        await(states, CONNECTED, SUSPENDED);
        node.manager.getNodes().clear();
        assertEquals(asList(other.id(), node.id()), node.manager.getNodes());
        server.start();
        await(states, CONNECTED, SUSPENDED, CONNECTED);
        assertEquals(singletonList(flush(node)), node.news);
    }

    @Test
    void aPartitionedNodeIsSuspendedBeforeItLeavesAndThenSeesWhatChanged() {
        Node stays = join(near());
        Node leaves = join(near());
        ClusterManager manager = Generation.present().manager(config(network.endpoint()).put("closeGraceMs", 1));
        List<ConnectionState> states = listen((ClusterManagerBase) manager);
        assertEquals(LOST, ((ClusterManagerBase) manager).connectionState());
        Node far = closing(of(Node.joining(manager, new VertxOptions())));
        network.cutLoudly();
        Wait.until("its session expires", () -> stays.heard("left", far));
        assertEquals(SUSPENDED, far.manager.connectionState());
        leaves.close();
        Node arrives = join(near());
        assertEquals(asList(stays.id(), leaves.id(), far.id()), far.manager.getNodes());
        assertEquals(emptyList(), far.news);

        network.heal();
        await(states, CONNECTED, SUSPENDED, LOST, REJOINED);
        assertEquals(asList(stays.id(), arrives.id(), far.id()), far.manager.getNodes());
        assertEquals(asList("left " + leaves.id(), "added " + arrives.id(), flush(far)), far.news);
        far.close();
        assertEquals(LOST, far.manager.connectionState());
    }

    @Test
    void nodesThatExpireTogetherDoNotReportEachOther() {
        Proxy slower = closing(new Proxy(0, server.endpoint(), Proxy.Cut.NEVER));
        Node second = join(config(slower.endpoint()).put("onlyGivenEndpoints", true));
        Node first = join(config(network.endpoint()).put("onlyGivenEndpoints", true));
        List<ConnectionState> states = listen(first.manager);
        VxcClient operator = client(server.endpoint());
        network.cutLoudly();
        slower.cutSilently(); // so it reconnects without a delay
        Wait.until("the first expires", () -> !Wait.of(operator.nodes().list()).containsKey(first.id()));
        Wait.of(operator.cluster().expireSession(second.session(operator).session()));

        long healedNs = System.nanoTime();
        network.heal();
        Wait.until("the first is back", () -> Wait.of(operator.nodes().list()).containsKey(first.id()));
        slower.heal();
        await(states, CONNECTED, SUSPENDED, LOST, REJOINED);
        boolean waitedInVain = millisSince(healedNs) >= SETTLE_MS; // the machine was too slow for the second node
        flush(first);
        assertTrue(waitedInVain || !first.heard("left", second));
    }

    @Test
    void aRemovedListenerGetsNothingAndAFailingOneHarmsNoOther() {
        Node node = join(near());
        List<ConnectionState> removed = new CopyOnWriteArrayList<>();
        ConnectionListener listener = removed::add;
        node.manager.addConnectionListener(listener);
        node.manager.addConnectionListener(listener);
        node.manager.addConnectionListener(state -> {
            throw new IllegalStateException("this listener always fails");
        });
        List<ConnectionState> states = listen(node.manager);
        await(removed, CONNECTED);
        node.manager.removeConnectionListener(listener);
        VxcClient operator = client(server.endpoint());
        Wait.of(operator.cluster().expireSession(node.session(operator).session()));
        await(states, CONNECTED, SUSPENDED, LOST, REJOINED);
        assertEquals(singletonList(CONNECTED), removed);
        await(listen(node.manager), REJOINED);
    }
}
