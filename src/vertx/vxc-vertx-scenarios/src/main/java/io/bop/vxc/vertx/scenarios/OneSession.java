package io.bop.vxc.vertx.scenarios;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.LockInfo;
import io.bop.vxc.VxcClient;
import io.bop.vxc.VxcOptions;
import io.bop.vxc.testing.Proxy;
import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import io.bop.vxc.vertx.data.FencedLock;
import io.bop.vxc.vertx.node.Candidate;
import io.bop.vxc.vertx.node.ConnectionState;
import io.vertx.core.Future;
import io.vertx.core.VertxOptions;
import io.vertx.core.json.JsonObject;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A node's membership, locks and leaderships share a session, and survive the outages that it survives. */
public abstract class OneSession extends Scenario {
    private Vxcd server;
    private Proxy network;
    private VxcClient operator;
    private Node near;

    @BeforeEach
    void begin() {
        Worker.reset();
        server = hidden();
        network = closing(server.proxy());
        operator = closing(VxcClient.create(new VxcOptions(server.endpoint()).onlyGivenEndpoints()
                .timeoutMs(Wait.HANG_MS)));
        near = join(config(server).put("onlyGivenEndpoints", true).put("sessionTimeoutMs", Wait.NEVER_MS));
    }

    private JsonObject far() {
        return config(network.endpoint()).put("sessionTimeoutMs", Wait.NEVER_MS).put("closeGraceMs", 500);
    }

    private Node joinHa(JsonObject config) {
        return closing(of(Node.joining(config, new VertxOptions().setHAEnabled(true))));
    }

    /** Returns 0 for a free lock. */
    private long token(String lock) {
        return Wait.of(operator.lock(lock).info()).filter(LockInfo::isHeld).map(LockInfo::token).orElse(0L);
    }

    private void awaitWaiter(String lock) {
        Wait.until("an acquire waits", () -> Wait.of(operator.lock(lock).info()).get().waiting() == 1);
    }

    private void expire(Node node) {
        Wait.of(operator.cluster().expireSession(node.session(operator).session()));
    }

    @Test
    void locksAndLeadershipsEndWithTheMembership() {
        Node node = join(far());
        FencedLock lock = of(node.locking("lock", 0));
        Solo.Group job = new Solo.Group("job");
        of(job.deploy(node.vertx));
        assertEquals(2, Wait.of(operator.cluster().sessions()).size());
        assertEquals(node.id(), of(near.manager.election("job").leader()).nodeId());

        network.cutSilently();
        expire(node);
        Wait.until("it has left", () -> near.heard("left", node));
        assertEquals(0, token("lock") + token("job"));

        network.heal();
        FencedLock next = of(node.locking("lock", Wait.HANG_MS));
        assertFalse(lock.isHeld());
        lock.release();
        job.awaitStart(1);
        of(node.adding("barrier"));
        assertEquals(next.fencingToken(), token("lock"));
    }

    @Test
    void aGrantAfterTheDisconnectionDoesNotKeepAWaiterAlive() {
        Node node = joinHa(far());
        node.consume("work");
        FencedLock held = of(near.locking("lock", 0));
        node.locking("lock", Wait.NEVER_MS);
        awaitWaiter("lock");

        network.cutLoudly();
        Wait.until("the server has seen the close", () -> near.listeners("work").isEmpty());
        held.release();

        Wait.until("the lock is free", () -> token("lock") == 0);
    }

    @Test
    void aFormerSingletonCannotWriteInTheNextSession() {
        Node node = join(far());
        Solo.Group job = new Solo.Group("job");
        of(job.deploy(node.vertx));
        Solo former = job.awaitStart(0);
        job.stopGate = new CompletableFuture<>();
        closing(() -> job.stopGate.complete(null));

        expire(node);
        Wait.until("it has rejoined", () -> node.manager.connectionState() == ConnectionState.REJOINED);
        failure(former.call(() -> node.adding("count")), 0, "ESESSION");
        assertEquals(1, of(node.adding("count")));

        job.stopGate.complete(null);
        assertEquals(2, of(job.awaitStart(1).call(() -> node.adding("count"))));
        failure(former.call(() -> node.adding("count")), 0, "ESESSION");
    }

    @Test
    void aDisconnectedHolderLosesOnlyItsRegistrationsAndRestoresThem() {
        Node node = join(far());
        node.consume("work");
        FencedLock lock = of(node.locking("lock", 0));

        for (int i = 0; i < 2; i++) {
            network.cutLoudly();
            Wait.until("routing avoids it", () -> near.listeners("work").isEmpty());
            assertTrue(lock.isHeld());
            network.heal();
            Wait.until("it serves again", () -> near.isAnsweredBy(node, "work"));
        }

        assertFalse(near.heard("left", node));
        assertEquals(lock.fencingToken(), token("lock"));
    }

    @Test
    void withCloseGraceForLocksADisconnectedHolderLosesItsLockFirst() {
        Node node = join(far().put("closeGraceForLocks", true));
        FencedLock lock = of(node.locking("lock", 0));
        Future<Boolean> overlapped = near.locking("lock", Wait.HANG_MS).map(next -> lock.isHeld());

        network.cutLoudly();

        assertFalse(of(overlapped));
        Wait.until("it has left", () -> near.heard("left", node));
    }

    @Test
    void aWaiterKeepsWritingAndQueuesAgainInItsNextSession() {
        Node node = join(far());
        FencedLock held = of(near.locking("lock", 0));
        Future<FencedLock> next = node.locking("lock", Wait.NEVER_MS);
        awaitWaiter("lock");
        of(Future.all(IntStream.range(0, 10_000).mapToObj(i -> node.adding("count")).collect(Collectors.toList())));

        expire(node);
        awaitWaiter("lock");
        held.release();

        assertTrue(of(next).isHeld());
        assertEquals(node.session(operator).session(), Wait.of(operator.lock("lock").info()).get().session());
    }

    @Test
    void afterAnOutageOnlyObservedLocksAreReleased() {
        Node node = join(far().put("sessionTimeoutMs", SHORT_LEASE_MS));
        FencedLock plain = of(node.locking("plain", 0));
        FencedLock late = of(node.locking("late", 0));
        Future<String> lost = of(node.locking("observed", 0)).lost();

        server.kill();
        of(lost);
        server.start();
        Wait.until("the observed lock is released", () -> token("observed") == 0);
        of(node.adding("barrier"));

        assertEquals(plain.fencingToken(), token("plain"));
        assertEquals(late.fencingToken(), token("late"));
        assertFalse(late.isHeld());
        plain.release();
        Wait.until("both are released", () -> token("plain") + token("late") == 0);
    }

    @Test
    void haVerticlesReturnBesideANodeWithoutHa() {
        Node node = joinHa(far());
        of(Worker.deploy(node, "work"));

        server.kill();
        Wait.until("it stops", Worker.RUNNING::isEmpty);
        Worker.deploy(node, "deferred");
        server.start();
        Wait.until("both run", () -> node.isConnected() && Worker.on(node).size() == 2);

        List<Worker> before = Worker.on(node);
        expire(node);
        Wait.until("both restart", () -> Worker.on(node).size() == 2 && Collections.disjoint(before, Worker.RUNNING));
    }

    @Test
    void aPlannedRestartStopsNothing() {
        Node node = joinHa(far().put("closeGraceForLocks", true));
        of(Worker.deploy(node, "work"));
        List<Worker> workers = Worker.on(node);
        Candidate candidate = of(new Solo.Group("job").deploy(node.vertx));

        server.stop();
        pause(3500); // longer than the grace period
        assertTrue(candidate.isLeader());
        server.start();
        of(node.adding("barrier"));

        assertEquals(workers, Worker.RUNNING);
        assertTrue(candidate.isLeader());
    }

    @Test
    void aJvmThatExitsDuringAShortOutageLeavesCleanly() {
        for (String close : new String[] {"close", "close-at-exit"}) {
            NodeProcess jvm = closing(new NodeProcess(far().put("closeGraceMs", 0), 1, folder.resolve(close + ".log")));
            jvm.ask("lock lock");

            network.cutLoudly();
            jvm.ask(close);
            jvm.tell("exit");
            pause(1500);
            network.heal();

            Wait.until("it has left", () -> token("lock") == 0);
            assertEquals(Collections.emptyMap(), near.haEntries());
        }
    }

    @Test
    void aDelayDuringTheCloseLeavesNothingToFailOver() {
        Node node = joinHa(far());
        of(Worker.deploy(node, "work"));
        of(new Solo.Group("job").deploy(node.vertx));

        network.cutSilently();
        of(node.vertx.close());
        network.heal();

        Wait.until("it has left", () -> near.heard("left", node));
        assertEquals(Collections.emptyMap(), near.haEntries());
        assertEquals(0, token("job"));
    }
}
