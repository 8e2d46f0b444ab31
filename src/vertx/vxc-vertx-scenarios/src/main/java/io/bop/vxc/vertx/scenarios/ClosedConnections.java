package io.bop.vxc.vertx.scenarios;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.Registration;
import io.bop.vxc.VxcClient;
import io.bop.vxc.VxcOptions;
import io.bop.vxc.testing.Proxy;
import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import io.bop.vxc.vertx.data.FencedLock;
import io.bop.vxc.vertx.node.Candidate;
import io.vertx.core.Future;
import io.vertx.core.VertxOptions;
import io.vertx.core.json.JsonObject;
import io.vertx.core.spi.cluster.ClusterManager;
import io.vertx.core.spi.cluster.NodeInfo;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Messages and HA verticles of a node whose connection is closed, as by a proxy, while its session is alive. */
public abstract class ClosedConnections extends Scenario {
    private static final int MESSAGES = 20;
    private static final int BURST = 400;

    private Vxcd server;
    private Proxy network;
    private VxcClient operator;
    private Node near;

    @BeforeEach
    void begin() {
        Scripted.reset();
        server = hidden();
        network = closing(server.proxy());
        operator = closing(VxcClient.create(new VxcOptions(server.endpoint()).onlyGivenEndpoints()
                .timeoutMs(Wait.HANG_MS)));
        near = joinHa(config(server));
    }

    private Node joinHa(JsonObject config) {
        return closing(of(Node.joining(config.put("onlyGivenEndpoints", true).put("sessionTimeoutMs", Wait.NEVER_MS),
                new VertxOptions().setHAEnabled(true))));
    }

    private Node joinFar() {
        return joinHa(config(network.endpoint()).put("closeGraceMs", 1));
    }

    private static List<String> consume(Node node, String address) {
        List<String> received = new CopyOnWriteArrayList<>();
        node.<String>consume(address, message -> received.add(message.body()));
        return received;
    }

    private byte lastByteOfInfo(String id) {
        byte[] info = Wait.of(operator.nodes().get(id));
        return info == null ? 0 : info[info.length - 1];
    }

    /** The read follows the event of the mark on the same connection. */
    private void awaitMark(String id, char mark) {
        Wait.until("the node is marked", () -> lastByteOfInfo(id) == mark);
        near.listeners("barrier");
    }

    @Test
    void aNodeIsMarkedBeforeItsRegistrationsAreWithdrawnAndRestoresBoth() {
        Node far = joinFar();
        far.consume("work");
        of(far.locking("lock", 0));
        List<Character> events = new CopyOnWriteArrayList<>();
        Wait.of(operator.openSession(Wait.NEVER_MS, "operator"));
        Wait.of(operator.nodes().watch(event -> events.add((char) event.value()[event.value().length - 1])));
        Wait.of(operator.registrations().watch("work", event -> events.add('R')));

        network.cutLoudly();
        awaitMark(far.id(), '\t');
        network.heal();

        Wait.until("it has restored both", () -> events.size() == 5);
        assertEquals(Arrays.asList(' ', 'R', '\t'), events.subList(0, 3));
        awaitMark(far.id(), '}');
        assertEquals(far.id(), near.ask("work"));
    }

    /** A client with an endless grace period represents the node, so that the test does not depend on time. */
    @Test
    void aMarkedNodeGetsAllMessagesExceptSendsThatAnotherCanHandle() {
        Node far = joinHa(config(server).put("namespace", "other"));
        VxcClient session = closing(VxcClient.create(new VxcOptions(network.endpoint()).onlyGivenEndpoints()
                .markNodeMs(1).timeoutMs(Wait.HANG_MS)));
        NodeInfo address = far.manager.getNodeInfo();
        byte[] info = new JsonObject().put("host", address.host()).put("port", address.port()).toBuffer().getBytes();
        Wait.of(session.openSession(Wait.NEVER_MS, "far"));
        Wait.of(session.nodes().join("far", info));
        for (String each : new String[] {"alone", "unused", "shared", "mixed", "spread"}) {
            Wait.of(session.registrations().add(each, new Registration("far", 1, new byte[0])));
        }
        List<String> alone = consume(far, "alone");
        List<String> unused = consume(far, "unused");
        List<String> sharedFar = consume(far, "shared");
        List<String> sharedNear = consume(near, "shared");
        near.vertx.eventBus().publish("shared", "before").publish("alone", "before");
        Wait.until("the addresses are cached", () -> sharedFar.size() + alone.size() == 2);

        network.cutLoudly();
        awaitMark("far", ' ');
        for (int i = 0; i < MESSAGES; i++) {
            near.vertx.eventBus().send("alone", "sent").send("unused", "sent").send("shared", "sent");
        }
        Wait.until("all have arrived", () -> alone.size() + unused.size() + sharedNear.size() == 2 + 3 * MESSAGES);
        assertEquals(Collections.singletonList("before"), sharedFar);

        assertMixedMessagesArrive(far);
        assertSendsAreSpread(far);

        network.heal();
        Wait.of(session.nodes().setInfo(info));
        Wait.until("it gets sends again", () -> {
            near.vertx.eventBus().send("shared", "again");
            return sharedFar.contains("again");
        });
    }

    private void assertMixedMessagesArrive(Node far) {
        AtomicInteger published = new AtomicInteger();
        AtomicInteger sentFar = new AtomicInteger();
        AtomicInteger sentNear = new AtomicInteger();
        far.<Boolean>consume("mixed", message -> (message.body() ? published : sentFar).incrementAndGet());
        near.<Boolean>consume("mixed", message -> sentNear.addAndGet(message.body() ? 0 : 1));
        near.vertx.eventBus().publish("mixed", true);
        Wait.until("the address is cached", () -> published.get() == 1);
        for (int round = 1; round <= MESSAGES; round++) { // each stays below the consumers' buffers
            Wait.of(CompletableFuture.allOf(
                    CompletableFuture.runAsync(() -> repeat(() -> near.vertx.eventBus().publish("mixed", true))),
                    CompletableFuture.runAsync(() -> repeat(() -> near.vertx.eventBus().send("mixed", false)))));
            int expected = round * BURST;
            Wait.until("none is lost",
                    () -> published.get() == 1 + expected && sentFar.get() + sentNear.get() == expected);
        }
        if (switchesRoutes()) {
            assertEquals(0, sentFar.get());
        }
    }

    private static boolean switchesRoutes() {
        return !System.getProperty("vertxVersion").matches("(4[.]5|5[.]0)[.]0");
    }

    /** Each of three connected consumers, two of them on one node, gets a third of the sends. */
    private void assertSendsAreSpread(Node far) {
        Node third = joinHa(config(server));
        List<List<String>> received = Arrays.asList(consume(near, "spread"), consume(third, "spread"),
                consume(third, "spread"), consume(far, "spread"));
        Wait.until("it knows the connected ones", () -> near.listeners("spread").size() == 3);
        near.vertx.eventBus().publish("spread", "published");
        Wait.until("the address is cached", () -> received.stream().noneMatch(List::isEmpty));

        for (int i = 0; i < 3 * MESSAGES; i++) {
            near.vertx.eventBus().send("spread", "sent").publish("spread", "published");
        }

        Supplier<List<Integer>> sent = () -> received.stream().map(each -> Collections.frequency(each, "sent"))
                .collect(Collectors.toList());
        Wait.until("all have arrived", () -> sent.get().stream().mapToInt(each -> each).sum() == 3 * MESSAGES);
        if (switchesRoutes()) {
            assertEquals(Arrays.asList(MESSAGES, MESSAGES, MESSAGES, 0), sent.get());
        }
    }

    private static void repeat(Runnable task) {
        for (int i = 0; i < BURST; i++) {
            task.run();
        }
    }

    @Test
    void aLockDelaysNodeLeftButNotTheFailover() {
        Node far = joinFar();
        List<Integer> copies = new CopyOnWriteArrayList<>();
        Scripted.STARTS.put("ha", self -> Future.succeededFuture(copies.add(Scripted.RUNNING.size() + 1)));
        of(Scripted.deploy(far.vertx, Scripted.options("ha").setHa(true)));
        Candidate candidate = of(far.manager.election("job").campaign());
        Scripted first = Scripted.awaitNext("ha", null);

        network.cutLoudly();

        assertSame(near.vertx, Scripted.awaitNext("ha", first).getVertx());
        assertTrue(candidate.isLeader() && far.isConnected());
        assertFalse(near.heard("left", far));
        assertEquals(Arrays.asList(near.id(), far.id()), near.manager.getNodes());

        network.heal();
        Wait.until("it lists no verticle", () -> Integer.valueOf(0).equals(near.haEntries().get(far.id())));
        Wait.of(near.manager.node().abandon());
        of(near.vertx.close());
        Wait.until("it takes part in HA again", () -> copies.size() == 3);
        assertEquals(Arrays.asList(1, 1), copies.subList(0, 2));
        assertTrue(candidate.isLeader());
    }

    @Test
    void aVerticleThatNoNodeHasTakenOverRestartsAfterTheReconnection() {
        of(near.vertx.close());
        Node far = joinFar();
        of(Scripted.deploy(far.vertx, Scripted.options("ha").setHa(true)));
        FencedLock lock = of(far.locking("lock", 0));
        Scripted first = Scripted.awaitNext("ha", null);

        network.cutLoudly();
        Wait.until("it has outlasted its grace period", () -> lastByteOfInfo(far.id()) == '\t');
        Wait.until("the verticle stops", Scripted.RUNNING::isEmpty);
        network.heal();

        Scripted.awaitNext("ha", first);
        assertTrue(lock.isHeld());
    }

    @Test
    void aFailoverThatFailsOnALockOfTheDeadNodeIsRetried() {
        Node far = joinFar();
        AtomicInteger starts = new AtomicInteger();
        Scripted.STARTS.put("ha", self -> {
            starts.incrementAndGet();
            return self.getVertx().sharedData().getLockWithTimeout("lock", 0);
        });
        of(Scripted.deploy(far.vertx, Scripted.options("ha").setHa(true)));
        Scripted first = Scripted.awaitNext("ha", null);
        long session = far.session(operator).session();

        network.cutLoudly();
        Wait.until("a start has failed", () -> starts.get() >= 3);
        Wait.of(operator.cluster().expireSession(session));

        assertSame(near.vertx, Scripted.awaitNext("ha", first).getVertx());
        network.heal();
    }

    @Test
    void haDoesNotStartIfItsListenerIsNotRecognized() {
        ClusterManager manager = Generation.present().manager(config(server).put("onlyGivenEndpoints", true));
        ClusterManager wrapper = (ClusterManager) java.lang.reflect.Proxy.newProxyInstance(getClass().getClassLoader(),
                new Class<?>[] {ClusterManager.class}, (self, method, arguments) -> {
                    if (method.isDefault() && method.getName().equals("init")) { // Vert.x 4 lets it install itself
                        return method.getParameterTypes()[0].getMethod("clusterManager", ClusterManager.class)
                                .invoke(arguments[0], self);
                    }
                    return method.getName().equals("nodeListener") ? null : method.invoke(manager, arguments);
                });
        failure(Generation.present().clustered(wrapper, new VertxOptions().setHAEnabled(true)), 0, "cannot enable HA");
        Wait.until("it has left", () -> near.manager.getNodes().size() == 1 && near.haEntries().size() == 1);
    }
}
