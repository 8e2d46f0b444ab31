package io.bop.vxc.vertx.scenarios;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bop.vxc.VxcClient;
import io.bop.vxc.testing.Proxy;
import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import io.vertx.core.VertxOptions;
import io.vertx.core.json.JsonObject;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** After sessions are lost, each HA verticle runs as many times as it was deployed. All of them are equal. */
public abstract class HaRecovery extends Scenario {
    private static final String KIND = "work";

    private final Map<Node, Proxy> networks = new HashMap<>();
    private Vxcd server;
    private VxcClient operator;

    @BeforeEach
    void begin() {
        server = hidden();
        operator = client(server.endpoint());
        Worker.reset();
    }

    private Node joinHa(int quorum, int workers) {
        Proxy network = closing(new Proxy(0, server.endpoint(), Proxy.Cut.NEVER));
        JsonObject config = config(network.endpoint()).put("sessionTimeoutMs", Wait.HANG_MS).put("closeGraceMs", 3000);
        Node node = closing(of(Node.joining(config, new VertxOptions().setHAEnabled(true).setQuorumSize(quorum))));
        networks.put(node, network);
        for (int i = 0; i < workers; i++) {
            of(Worker.deploy(node, KIND));
        }
        return node;
    }

    /** Returns when the nodes have lost their sessions and stopped their verticles. */
    private void isolate(Node... nodes) {
        for (Node node : nodes) {
            networks.get(node).cutLoudly();
        }
        for (Node node : nodes) {
            Wait.until("its session expires", () -> !Wait.of(operator.nodes().list()).containsKey(node.id()));
            Wait.until("its verticles stop", () -> !node.isConnected() && Worker.on(node).isEmpty());
        }
    }

    private void heal(Node node) {
        networks.get(node).heal();
        Wait.until("the node is back", node::isConnected);
    }

    /** The HA map also lists verticles that are about to start, so no further copy can follow. */
    private void assertWorkers(int count, Node observer) {
        Wait.until(count + " workers run and are listed", () -> Worker.RUNNING.size() == count
                && observer.haEntries().values().stream().mapToInt(Integer::intValue).sum() == count
                && observer.manager.getNodes().containsAll(observer.haEntries().keySet()));
    }

    @Test
    void nodesThatLoseTheirSessionsTogetherRestoreAllVerticles() {
        Node first = joinHa(1, 1);
        Node second = joinHa(1, 2);
        Node gone = joinHa(1, 1);
        isolate(first, second, gone);
        heal(first);
        Wait.until("its verticle restarts", () -> !Worker.on(first).isEmpty());
        heal(second);
        assertWorkers(4, first);
    }

    @Test
    void aNodeThatReturnsDuringItsFailoverYields() {
        Node away = joinHa(1, 2);
        Node taker = joinHa(1, 1);
        Worker.gate = new CompletableFuture<>();
        isolate(away);
        Wait.until("the failover begins", () -> Worker.STARTING.size() == 1);
        heal(away);
        Wait.until("the node restarts its verticles too", () -> Worker.STARTING.size() == 3);
        Worker.gate.complete(null);
        Wait.until("the failover ends", () -> Worker.on(taker).size() == 3 && Worker.STARTING.isEmpty());
        assertWorkers(3, taker);
    }

    @Test
    void anEntryThatWasWrittenDuringAFailoverAppliesToItsVerticles() {
        Node away = joinHa(1, 1);
        Node taker = joinHa(1, 0);
        CompletableFuture<Void> slowStart = new CompletableFuture<>();
        Worker.gate = slowStart;
        isolate(away);
        Wait.until("the failover begins", () -> Worker.STARTING.size() == 1);
        Worker.gate = CompletableFuture.completedFuture(null);
        heal(away);
        Wait.until("its restart is listed", () -> Worker.on(away).stream().anyMatch(worker -> away.manager
                .<String, String>getSyncMap("__vertx.haInfo").get(away.id()).contains(worker.deploymentID())));
        of(away.vertx.undeploy(Worker.on(away).get(0).deploymentID()));
        assertEquals(0, taker.haEntries().get(away.id()));
        slowStart.complete(null);
        Wait.until("the copy starts", Worker.STARTING::isEmpty);
        assertWorkers(0, taker);
    }

    @Test
    void aRestartThatFailsIsRetried() {
        Node node = joinHa(1, 2);
        CompletableFuture<Void> failing = new CompletableFuture<>();
        Worker.gate = failing;
        isolate(node);
        heal(node);
        Wait.until("the restart begins", () -> Worker.STARTING.size() == 2);
        Worker.gate = CompletableFuture.completedFuture(null);
        failing.completeExceptionally(new IllegalStateException("a dependency is unavailable"));
        assertWorkers(2, node);
    }

    @Test
    void aVerticleThatWasUndeployedAfterItsFailoverStaysUndeployed() {
        Node away = joinHa(1, 2);
        Node taker = joinHa(1, 0);
        isolate(away);
        assertWorkers(2, taker);
        of(taker.vertx.undeploy(Worker.on(taker).get(0).deploymentID()));
        heal(away);
        assertEquals(0, taker.haEntries().get(away.id()));
        assertWorkers(1, taker);
    }

    @Test
    void aVerticleThatWasSuspendedWithoutQuorumIsFailedOverOnce() {
        Node other = joinHa(2, 0);
        Node node = joinHa(2, 1);
        isolate(other);
        Wait.until("Vert.x suspends the verticle", () -> Worker.RUNNING.isEmpty());
        isolate(node);
        heal(other); // alone, it has no quorum for the failover
        Node third = joinHa(2, 0);
        Wait.until("a quorum exists", () -> other.heard("added", third));
        heal(node);
        assertWorkers(1, other);
        isolate(node);
        assertWorkers(1, other);
    }
}
