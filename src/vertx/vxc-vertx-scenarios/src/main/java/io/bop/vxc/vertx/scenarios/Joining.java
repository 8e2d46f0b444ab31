package io.bop.vxc.vertx.scenarios;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.VxcClient;
import io.bop.vxc.VxcError;
import io.bop.vxc.VxcOptions;
import io.bop.vxc.testing.Authority;
import io.bop.vxc.testing.Measure;
import io.bop.vxc.testing.Proxy;
import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import io.bop.vxc.wire.Kind;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.json.JsonObject;
import io.vertx.core.spi.cluster.ClusterManager;
import io.vertx.ext.healthchecks.Status;
import java.util.Arrays;
import java.util.Collections;
import java.util.Deque;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import org.junit.jupiter.api.Test;

/** Joining, being there, and leaving, as an application sees it. */
public abstract class Joining extends Scenario {
    private static final Generation GENERATION = Generation.present();

    private static Future<Vertx> join(ClusterManager manager, VertxOptions options) {
        return GENERATION.clustered(manager, options);
    }

    private Vertx joined(ClusterManager manager) {
        return closed(of(join(manager, new VertxOptions())));
    }

    private Vertx closed(Vertx vertx) {
        closing(() -> of(vertx.close()));
        return vertx;
    }

    @Test
    void oneManagerBelongsToOneVertx() {
        Vxcd server = alone();
        ClusterManager manager = GENERATION.manager(config(server));
        Vertx first = joined(manager);
        of(GENERATION.registered(first.eventBus().consumer("first", message -> message.reply("from the first"))));
        failure(join(manager, new VertxOptions()), PROMPT_MS, "is already used by another Vert.x", manager.getNodeId());
        assertTrue(manager.isActive());
        Vertx other = joined(GENERATION.manager(config(server)));
        assertEquals("from the first", of(other.eventBus().request("first", "?")).body());
        long counted = of(first.sharedData().getCounter("n").compose(counter -> counter.incrementAndGet()));
        assertEquals(1, counted);
        of(first.close());
        assertFalse(manager.isActive());
        joined(manager); // it is free again
    }

    /** The session expires at the step, at its retry, and at the next attempt to join. */
    @Test
    void theStartSurvivesSessionLossAtEveryStep() {
        Vxcd server = hidden();
        Relay relay = closing(new Relay(server));
        VxcClient operator = client(server.endpoint());
        Kind[] steps = {Kind.WATCH_ADD, Kind.NODE_JOIN, Kind.NODE_SET_INFO, Kind.MAP_PUT, Kind.REGISTRATION_ADD};
        for (Kind step : steps) {
            Deque<Kind> losses = new ConcurrentLinkedDeque<>(Arrays.asList(step, step, Kind.NODE_JOIN));
            relay.refusal = request -> {
                if (request.kind == losses.peek()) {
                    Wait.of(operator.cluster().sessions())
                            .forEach(each -> Wait.of(operator.cluster().expireSession(each.session())));
                    losses.poll();
                }
                return null;
            };
            try (Node node = of(Node.joining(config(server.namedEndpoint()), new VertxOptions().setHAEnabled(true)))) {
                node.consume("address");
                Wait.until("the node is complete after losses at " + step, () -> losses.isEmpty()
                        && Wait.of(operator.nodes().get(node.id())) != null
                        && Wait.of(operator.registrations().get("address")).size() == 1
                        && node.isConnected() && node.haEntries().containsKey(node.id()));
            }
        }
    }

    /** A pause that expires the session usually exceeds the call timeout too. */
    @Test
    void theStartSurvivesATimeoutAtEveryStep() {
        Vxcd server = hidden();
        Relay relay = closing(new Relay(server));
        Set<Kind> steps = ConcurrentHashMap.newKeySet();
        Collections.addAll(steps, Kind.WATCH_ADD, Kind.SESSION_CLOSE, Kind.NODE_JOIN, Kind.NODE_SET_INFO);
        relay.refusal = request -> steps.remove(request.kind) ? VxcError.ETIMEOUT : null;
        Node node = join(config(server.namedEndpoint()));
        assertEquals(Collections.emptySet(), steps);
        assertEquals(node.manager.getNodeInfo(), Wait.of(node.manager.node().infoOf(node.id())));
    }

    /** As tools do that look for properties; Quarkus copies the managers of the class path when it builds. */
    @Test
    void aManagerThatHasNotJoinedCanBeLookedAt() {
        ClusterManager manager = GENERATION.manager(null);
        assertEquals(Collections.emptyList(), manager.getNodes());
        assertNull(manager.getNodeInfo());
        assertFalse(manager.isActive());
        assertEquals(manager.getNodeId(), manager.getNodeId());
        for (String property : new String[] {"nodeId", "nodes", "nodeInfo", "active"}) {
            for (Class<?> type = manager.getClass(); type != null; type = type.getSuperclass()) {
                for (java.lang.reflect.Field field : type.getDeclaredFields()) {
                    assertFalse(field.getName().equals(property), field::toString);
                }
            }
        }
    }

    /** Both connections of a node, the one for locks too. TLS ends in front of the server. */
    @Test
    void aNodeMayTalkToTheClusterOverTls() {
        Authority authority = new Authority(folder.resolve("ca"));
        Vxcd server = hidden();
        closing(new Proxy(authority.sockets(authority.issue("DNS:node.vxc.internal")), server.port, server.endpoint(),
                Proxy.Cut.NEVER));
        JsonObject config = config("127.0.0.1:" + server.port);
        Vertx vertx = joined(GENERATION.manager(config.copy().put("tls", authority.trusting().toString())));
        of(vertx.sharedData().getLock("l")).release();
        failure(join(GENERATION.manager(config.copy().put("tls", "/nowhere")), new VertxOptions()), PROMPT_MS,
                "cannot join the cluster at 127.0.0.1:" + server.port + ": /nowhere: no such directory");
    }

    @Test
    void whomItIsWaitingForIsSaid() {
        int port = Vxcd.freePorts(1)[0];
        try (Said said = new Said()) {
            Future<Vertx> joining = join(GENERATION.manager(config("127.0.0.1:" + port)), new VertxOptions());
            Wait.until("it is said", () -> said.count("waiting for 127.0.0.1:" + port + " (Connection refused") == 1);
            assertEquals(1, said.count("vxcd --port 7400"), said::toString);
            assertEquals(1, said.count("io.bop:vxc-vertx5-embedded"), said::toString);
            assertFalse(joining.isComplete());
            closing(Vxcd.on(folder.resolve("data"), port)).start();
            closed(of(joining));
            assertEquals(1, said.count("still joining"), said::toString);
        }
    }

    @Test
    void aHealthCheckTellsItsReasonInTime() {
        Vxcd server = alone();
        Vertx vertx = joined(GENERATION.manager(config(server)));
        Wait.until("the health check passes", () -> check(vertx).isOk());
        server.signal("STOP"); // no connection breaks: nobody tells
        JsonObject silent = down(vertx);
        assertTrue(silent.getString("reason").contains(server.endpoint()), silent::encode);
        server.kill();
        JsonObject gone = down(vertx);
        assertTrue(gone.getString("reason").contains(server.endpoint()), gone::encode);
    }

    private static JsonObject down(Vertx vertx) {
        long beganNs = System.nanoTime();
        Status status = check(vertx);
        long tookMs = millisSince(beganNs);
        assertFalse(status.isOk());
        Measure.report("health_check_ms", tookMs);
        return status.getData();
    }

    private static Status check(Vertx vertx) {
        Promise<Status> promise = Promise.promise();
        GENERATION.healthCheck(vertx).handle(promise);
        return of(promise.future());
    }

    @Test
    void closingDoesNotWaitForAServerThatIsGone() {
        Vxcd server = alone();
        Vertx vertx = withAllThatIsGivenBack(server);
        server.kill();
        closeInTime(vertx);
    }

    @Test
    void closingDoesNotWaitForAServerThatIsSilent() {
        Vxcd server = alone();
        Vertx vertx = withAllThatIsGivenBack(server);
        server.signal("STOP");
        closeInTime(vertx);
    }

    /** A consumer, a lock and an entry of HA: each of them was waited for. */
    private Vertx withAllThatIsGivenBack(Vxcd server) {
        Vertx vertx = of(join(GENERATION.manager(config(server)), new VertxOptions().setHAEnabled(true)));
        of(GENERATION.registered(vertx.eventBus().consumer("address", message -> { })));
        of(vertx.sharedData().getLock("lock"));
        return vertx;
    }

    private static void closeInTime(Vertx vertx) {
        long beganNs = System.nanoTime();
        of(vertx.close());
        long tookMs = millisSince(beganNs);
        print("closing without a server took %d ms", tookMs);
        Measure.report("close_ms", tookMs);
    }

    /** Registers a node that has no event bus, so nothing is sent to its address. */
    private VxcClient stranger(Vxcd server, String namespace, JsonObject info) {
        VxcClient client = closing(VxcClient.create(
                new VxcOptions(server.endpoint()).namespace(namespace).timeoutMs(Wait.HANG_MS)));
        Wait.of(client.openSession(Wait.NEVER_MS));
        Wait.of(client.nodes().join("stranger", info.put("port", 1).toBuffer().getBytes()));
        return client;
    }

    private Future<Vertx> joinBeside(Vxcd server, JsonObject strangerInfo, String publicHost) {
        String namespace = UUID.randomUUID().toString();
        stranger(server, namespace, strangerInfo);
        return join(GENERATION.manager(config(server).put("namespace", namespace).put("clusterPublicHost", publicHost)),
                new VertxOptions()).onSuccess(this::closed);
    }

    private static JsonObject advertising(String host) {
        return new JsonObject().put("host", host);
    }

    @Test
    void aNodeCannotJoinIfItOrOneOnAnotherMachineIsOnLoopback() {
        Vxcd server = alone();
        JsonObject remote = advertising("192.0.2.1").put("machine", "another");
        JsonObject remoteLoopback = advertising("localhost").put("machine", "another").put("loopback", true);
        for (String host : new String[] {null, "localhost", "0.0.0.0"}) {
            failure(joinBeside(server, remote, host), PROMPT_MS, "node stranger", "192.0.2.1", "On this node",
                    "\"clusterHost\"", "\"clusterPublicHost\"", "quarkus.vertx.cluster.host");
        }
        failure(joinBeside(server, remoteLoopback, "192.0.2.2"), PROMPT_MS, "On that node");
        failure(joinBeside(server, remoteLoopback, null), PROMPT_MS, "On both");
        of(joinBeside(server, remote, "192.0.2.2"));
    }

    @Test
    void nodesOfOneMachineMayMixLoopbackAndOtherAddresses() {
        Vxcd server = alone();
        joined(GENERATION.manager(config(server)));
        joined(GENERATION.manager(config(server).put("clusterPublicHost", "192.0.2.1")));
        joined(GENERATION.manager(config(server)));
    }

    @Test
    void aDisconnectedNodeKeepsNoneFromJoining() {
        Vxcd server = alone();
        Wait.of(stranger(server, "", advertising("127.0.0.1").put("machine", "before").put("loopback", true))
                .abandon());
        VxcClient operator = client(server.endpoint());
        Wait.until("it is disconnected", () -> Wait.of(operator.cluster().sessions()).stream()
                .noneMatch(each -> each.nodeId().equals("stranger") && each.isConnected()));
        joined(GENERATION.manager(config(server)));
    }

    @Test
    void aNodeOfTheLastReleaseIsJudgedByItsAddress() {
        Vxcd server = alone();
        of(joinBeside(server, advertising("127.0.0.1"), null));
        of(joinBeside(server, advertising("127.0.0.1"), "192.0.2.2"));
        of(joinBeside(server, new JsonObject(), null));
        failure(joinBeside(server, advertising("192.0.2.1"), null), PROMPT_MS, "On this node");
    }
}
