package io.bop.vxc.vertx.scenarios;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bop.vxc.VxcClient;
import io.bop.vxc.testing.Proxy;
import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.VertxOptions;
import io.vertx.core.json.JsonObject;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.lang.reflect.Field;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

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

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aVerticleThatWaitsForAQuorumDoesNotStartAfterItsFailover(boolean afterRejoin) {
        keepClusterOccupied();
        Node other = joinHa(2, 0);
        Node node = joinHa(2, 1);
        if (afterRejoin) {
            isolate(node, other);
            heal(node);
        } else {
            other.close();
            Wait.until("the verticle stops", Worker.RUNNING::isEmpty);
        }
        assertOnlyTheFailoverStartsItsVerticle(node);
    }

    /** A closing node removes its entry before it leaves. Vert.x counts while it holds the monitor of its manager. */
    @Test
    void aVerticleDoesNotStartAfterItsFailoverIfAnEntryDisappearedDuringACount() throws Exception {
        keepClusterOccupied();
        Node leaving = join(config(server.endpoint()).put("onlyGivenEndpoints", true));
        Node other = joinHa(2, 0);
        Node node = joinHa(2, 1);
        Object haManager = node.vertx.getClass().getMethod("haManager").invoke(node.vertx);
        long counter;
        synchronized (haManager) {
            leaving.close();
            Wait.until("Vert.x is notified", () -> awaiting(haManager).isPresent());
            counter = awaiting(haManager).get().getThreadId();
            other.manager.getSyncMap("__vertx.haInfo").remove(other.id());
        }
        Wait.until("the count ends", () -> threads().filter(thread -> thread.getThreadId() == counter)
                .flatMap(thread -> Arrays.stream(thread.getStackTrace()))
                .noneMatch(frame -> frame.getClassName().equals(haManager.getClass().getName())));
        Future<String> failsWithQuorum = node.vertx.deployVerticle("missing", new DeploymentOptions().setHa(true));
        Wait.until("Vert.x acts on its count", () -> failsWithQuorum.isComplete() || Worker.RUNNING.isEmpty());
        other.close();
        Wait.until("the verticle stops", Worker.RUNNING::isEmpty);
        assertOnlyTheFailoverStartsItsVerticle(node);
    }

    /** A count on that timer could lose the quorum before the verticles have stopped. */
    @Test
    void vertxDoesNotPollForTheEntryOfANodeWithoutHa() throws Exception {
        keepClusterOccupied();
        Node node = joinHa(2, 0);
        Object haManager = node.vertx.getClass().getMethod("haManager").invoke(node.vertx);
        Field timer = haManager.getClass().getDeclaredField("checkQuorumTimerID");
        timer.setAccessible(true);
        assertEquals(-1, timer.getLong(haManager), "after the first count");
        joinHa(2, 0);
        of(Worker.deploy(node, KIND));
        assertEquals(-1, timer.getLong(haManager), "after a notification");
    }

    private static Stream<ThreadInfo> threads() {
        return Arrays.stream(ManagementFactory.getThreadMXBean().dumpAllThreads(false, false));
    }

    private static Optional<ThreadInfo> awaiting(Object monitor) {
        return threads().filter(thread -> thread.getLockInfo() != null
                && thread.getLockInfo().getIdentityHashCode() == System.identityHashCode(monitor)).findFirst();
    }

    /** An empty cluster forgets its HA verticles. */
    private void keepClusterOccupied() {
        join(config(server.endpoint()).put("onlyGivenEndpoints", true));
    }

    /** The node has a stopped verticle and no quorum. */
    private void assertOnlyTheFailoverStartsItsVerticle(Node node) {
        isolate(node);
        Future<String> queuedLast = Worker.deploy(node, "marker");
        Node taker = joinHa(2, 0);
        joinHa(2, 0);
        joinHa(2, 0).close(); // a departure makes Vert.x resume unfinished failovers
        assertWorkers(1, taker);
        heal(node);
        of(queuedLast);
        assertWorkers(2, taker);
        assertEquals(3, Worker.STARTED.size(), "the original, its copy and the marker");
    }

    @Test
    void aVerticleThatIsStillStoppingWhenTheQuorumReturnsRestartsOnce() {
        Node other = joinHa(2, 0);
        Node node = joinHa(2, 1);
        Worker.stopGate = new CompletableFuture<>();
        other.close();
        Wait.until("its stop begins", Worker.RUNNING::isEmpty);
        Node next = joinHa(2, 0);
        Wait.until("the node sees the quorum", () -> node.heard("added", next));
        Worker.stopGate.complete(null);
        assertWorkers(1, next);
        assertEquals(2, Worker.STARTED.size());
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
