package io.bop.vxc.vertx.scenarios;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.LockInfo;
import io.bop.vxc.VxcClient;
import io.bop.vxc.testing.Users;
import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import io.bop.vxc.vertx.node.Candidate;
import io.bop.vxc.vertx.node.Leader;
import io.bop.vxc.vertx.node.Leadership;
import io.bop.vxc.vertx.node.Stages;
import io.vertx.core.AbstractVerticle;
import io.vertx.core.Context;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Elections and singleton verticles, with nodes in this JVM. */
public abstract class Singletons extends Scenario {
    private final Solo.Group job = new Solo.Group("job");
    private Vxcd server;
    private VxcClient operator;

    @BeforeEach
    void startServer() {
        server = alone();
        operator = client(server.endpoint());
    }

    @AfterEach
    void assertNoOverlap() {
        job.stopGate.complete(null);
        assertEquals(Collections.emptyList(), job.overlaps);
    }

    /** Its sessions never expire, so a takeover proves that the lock was released. */
    private Node patient() {
        return join(config(server).put("sessionTimeoutMs", Wait.NEVER_MS));
    }

    private Node impatient() {
        return join(config(server).put("sessionTimeoutMs", SHORT_LEASE_MS));
    }

    private Candidate queue(Node node, long waiters) {
        Candidate candidate = of(job.deploy(node.vertx));
        awaitWaiters(waiters);
        return candidate;
    }

    private void awaitWaiters(long count) {
        Wait.until(count + " waiters",
                () -> Wait.of(operator.lock("job").info()).map(LockInfo::waiting).orElse(0L) == count);
    }

    private static Leader leader(Node node) {
        return of(node.manager.election("job").leader());
    }

    private static Future<String> deployParent(Node node, Supplier<Future<?>> start) {
        return node.vertx.deployVerticle(() -> new AbstractVerticle() {
            @Override
            public void start(Promise<Void> started) {
                start.get().onSuccess(done -> started.complete()).onFailure(started::fail);
            }
        }, new DeploymentOptions());
    }

    @Test
    void candidatesLeadInTurnWithIncreasingTokens() {
        Node first = patient();
        Node second = patient();
        Node third = patient();
        assertNull(leader(third));
        Candidate one = of(job.deploy(first.vertx, new DeploymentOptions().setConfig(new JsonObject().put("k", 1))));
        Solo solo = job.running.get(0);
        assertEquals(1, solo.config().getInteger("k"));
        Candidate two = queue(second, 1);
        assertTrue(one.isLeader() && !two.isLeader());
        assertEquals(first.id(), leader(third).nodeId());
        assertEquals(solo.token(), leader(third).fencingToken());
        queue(third, 2);

        Future<Void> closed = one.close();
        assertFalse(one.isLeader() || solo.leadership.isHeld());
        of(closed);
        assertFalse(job.running.contains(solo));
        assertTrue(job.awaitStart(1).isOn(second) && job.awaitStart(1).token() > solo.token());
        second.close();
        assertTrue(job.awaitStart(2).isOn(third));
        awaitWaiters(0);
        of(one.close());
    }

    @Test
    void anyNodeObservesTheLeaderAcrossARejoinUntilItsVerticleIsUndeployed() {
        Node leader = patient();
        Node observer = patient();
        List<Leader> seen = new CopyOnWriteArrayList<>();
        String watcher = of(deployParent(observer, () -> observer.manager.election("job").watch(seen::add)));
        assertEquals(Collections.singletonList(null), seen);
        Candidate candidate = of(job.deploy(leader.vertx));
        Wait.until("the leader is reported", () -> seen.size() == 2);
        assertEquals(leader(observer), seen.get(1));
        assertEquals(leader.id(), seen.get(1).nodeId());

        Wait.of(operator.cluster().expireSession(observer.session(operator).session()));
        of(candidate.close());
        Wait.until("its departure is reported", () -> seen.size() == 3);
        assertNull(seen.get(2));

        of(observer.vertx.undeploy(watcher));
        List<Leader> later = new CopyOnWriteArrayList<>();
        of(observer.manager.election("job").watch(later::add));
        of(job.deploy(leader.vertx));
        Wait.until("another watch reports the next leader", () -> later.size() == 2);
        assertEquals(3, seen.size());
    }

    @Test
    void aSuccessorWaitsForTheStopOfALeaderThatClosesVertx() {
        Node first = patient();
        Node second = patient();
        of(deployParent(first, () -> job.deploy(first.vertx)));
        queue(second, 1);
        job.stopGate = new CompletableFuture<>();
        Future<Void> closed = first.vertx.close();
        Wait.until("it stops", () -> job.started.get(0).stopping);
        assertEquals(first.id(), leader(second).nodeId());
        job.stopGate.complete(null);
        of(closed);
        assertTrue(job.awaitStart(1).isOn(second));
    }

    @Test
    void closingVertxReleasesTheLockOfAParentThatIsStillStarting() {
        Node first = patient();
        Node second = patient();
        deployParent(first, () -> job.deploy(first.vertx).compose(candidate -> Promise.promise().future()));
        job.awaitStart(0);
        queue(second, 1);
        first.close();
        assertTrue(job.awaitStart(1).isOn(second));
    }

    /** In Vert.x 5, that callback runs on a context of the event bus, which has its own close hooks. */
    @Test
    void closingVertxReleasesTheLockOfACampaignThatBeganWhenItHadStarted() {
        Node first = closing(of(Node.joining(config(server).put("sessionTimeoutMs", Wait.NEVER_MS))
                .compose(started -> job.deploy(started.vertx).map(started))));
        Node second = patient();
        queue(second, 1);
        first.close();
        assertTrue(job.awaitStart(1).isOn(second));
    }

    @Test
    void aVerticleDoesNotStartIfItsLeadershipEndsInTheFactory() {
        Node node = patient();
        List<Leadership> terms = new CopyOnWriteArrayList<>();
        List<Long> started = new CopyOnWriteArrayList<>();
        of(Generation.present().deploySingleton(node.vertx, "job", leadership -> {
            terms.add(leadership);
            if (terms.size() == 1) {
                leadership.stepDown();
            }
            return new AbstractVerticle() {
                @Override
                public void start() {
                    started.add(leadership.fencingToken());
                }
            };
        }, new DeploymentOptions()));
        Wait.until("it starts", () -> !started.isEmpty());
        assertEquals(2, terms.size());
        assertEquals(Collections.singletonList(terms.get(1).fencingToken()), started);
    }

    @Test
    void aLockInDoubtIsKeptUntilTheVerticleHasStopped() {
        Node first = impatient();
        Node second = patient();
        of(job.deploy(first.vertx));
        queue(second, 1);
        Solo solo = job.started.get(0);
        job.stopGate = new CompletableFuture<>();
        try (Said said = new Said()) {
            server.kill();
            Wait.until("it stops", () -> solo.stopping);
            assertFalse(solo.leadership.isHeld());
            server.start(); // the sessions survive
            Wait.until("the slow stop is reported", () -> said.count("job has not finished its stop") == 1);
        }
        assertEquals(solo.token(), leader(second).fencingToken());
        job.stopGate.complete(null);
        assertTrue(job.awaitStart(1).isOn(second));
        awaitWaiters(1);
    }

    @Test
    void aLeaderCampaignsAgainAfterItsSessionsExpire() {
        Node node = patient();
        Candidate candidate = of(job.deploy(node.vertx));
        Wait.of(operator.cluster().sessions()).forEach(
                session -> Wait.of(operator.cluster().expireSession(session.session())));
        assertTrue(job.awaitStart(1).token() > job.awaitStart(0).token());
        assertTrue(candidate.isLeader());
    }

    @Test
    void undeployingTheParentWithdrawsALeaderOrAWaitingCandidate() {
        Node first = patient();
        Node second = patient();
        String leading = of(deployParent(first, () -> job.deploy(first.vertx)));
        String waiting = of(deployParent(second, () -> job.deploy(second.vertx)));
        awaitWaiters(1);
        of(second.vertx.undeploy(waiting));
        awaitWaiters(0);
        of(first.vertx.undeploy(leading));
        assertEquals(Collections.emptyList(), job.running);
        Wait.until("nobody leads", () -> leader(second) == null);
        assertEquals(1, job.started.size());
    }

    @Test
    void aParentThatFailsToStartLeavesNoCandidate() {
        Node node = patient();
        failure(deployParent(node, () -> job.deploy(node.vertx).compose(done -> Future.failedFuture("no database"))), 0,
                "no database");
        Wait.until("nobody leads", () -> leader(node) == null);
        assertEquals(Collections.emptyList(), job.running);
    }

    @Test
    void aLeaderThatStepsDownOrUndeploysItselfGoesToTheEndOfTheQueue() {
        Node first = patient();
        Node second = patient();
        of(job.deploy(first.vertx));
        queue(second, 1);
        job.stopGate = Stages.failed(new IllegalStateException("a stop that fails"));
        job.awaitStart(0).leadership.stepDown();
        assertTrue(job.awaitStart(1).isOn(second));
        awaitWaiters(1);
        job.stopGate = CompletableFuture.completedFuture(null);
        Wait.until("it is deployed", () -> !second.vertx.deploymentIDs().isEmpty());
        of(second.vertx.undeploy(job.awaitStart(1).deploymentID()));
        assertTrue(job.awaitStart(2).isOn(first));
        awaitWaiters(1);
    }

    @Test
    void aFailedFirstStartFailsTheCallAndALaterOneIsRetried() {
        Node first = patient();
        Node second = patient();
        job.startGate = Stages.failed(new IllegalStateException("no database"));
        failure(job.deploy(first.vertx), 0, "no database");
        Wait.until("nobody leads", () -> leader(first) == null);

        job.startGate = CompletableFuture.completedFuture(null);
        Candidate leading = of(job.deploy(second.vertx));
        Candidate candidate = queue(first, 1);
        job.startGate = Stages.failed(new IllegalStateException("no database"));
        try (Said said = new Said()) {
            of(leading.close());
            job.awaitStart(2);
            job.startGate = CompletableFuture.completedFuture(null);
            assertTrue(job.awaitStart(3).isOn(first) && candidate.isLeader());
            assertEquals(1, said.count("election job failed to start"));
        }
    }

    @Test
    void aStartThatNeverCompletesDoesNotPreventVertxFromClosing() {
        Node node = impatient();
        job.startGate = new CompletableFuture<>();
        job.deploy(node.vertx);
        Solo solo = job.awaitStart(0);
        node.close();
        assertFalse(solo.leadership.isHeld());
        Wait.until("the lock is free", () -> !Wait.of(operator.lock("job").info()).isPresent());
    }

    @Test
    void aCampaignWithoutAVerticleCallsItsHandlerOnTheCallersContext() {
        Node node = patient();
        List<Leadership> terms = new CopyOnWriteArrayList<>();
        List<Context> contexts = new CopyOnWriteArrayList<>();
        of(deployParent(node, () -> {
            contexts.add(Vertx.currentContext());
            return node.manager.election("job").campaign(leadership -> {
                contexts.add(Vertx.currentContext());
                terms.add(leadership);
            });
        }));
        assertTrue(terms.get(0).isHeld());
        assertSame(contexts.get(0), contexts.get(1));
        Candidate other = of(node.manager.election("job").campaign());
        assertFalse(other.isLeader());
        of(other.close());
        terms.get(0).stepDown();
        assertEquals("the leader stepped down", of(terms.get(0).ended()));
        Wait.until("it is elected again", () -> terms.size() == 2);
        assertTrue(terms.get(1).isHeld() && terms.get(1).fencingToken() > terms.get(0).fencingToken());
    }

    @Test
    void aRevokedPermissionStopsTheLeaderUntilItIsGrantedAgain() {
        Users users = new Users(folder, "-e", server.endpoint());
        Node node = join(config(server).put("namespace", "shop")
                .put("token", users.add("shop", "write:shop").toString()));
        of(job.deploy(node.vertx));
        try (Said said = new Said()) {
            users.grant("shop", "read:shop");
            Wait.until("the reason is logged", () -> said.count("cannot campaign in election job", "EDENIED") > 0);
        }
        assertEquals(Collections.emptyList(), job.running);
        failure(job.deploy(node.vertx), 0, "EDENIED");
        users.grant("shop", "write:shop");
        assertTrue(job.awaitStart(1).leadership.isHeld());
    }

    @Test
    void invalidArgumentsFailTheCall() {
        Node node = patient();
        failure(job.deploy(node.vertx, new DeploymentOptions().setInstances(2)), 0, "job must have one instance");
        failure(job.deploy(node.vertx, new DeploymentOptions().setHa(true)), 0, "no HA");
        failure(new Solo.Group(String.join("", Collections.nCopies(65_537, "x"))).deploy(node.vertx), 0, "ETOOBIG");
        Wait.of(node.manager.node().leave());
        failure(node.manager.election("job").campaign(), 0, "has left the cluster");
    }

    @Test
    void manySingletonsShareOneSessionPerNode() {
        Node first = patient();
        Node second = patient();
        List<Solo.Group> groups = new ArrayList<>();
        for (int i = 0; i < 300; i++) {
            groups.add(new Solo.Group("job " + i));
        }
        for (Node node : new Node[] {first, second}) {
            List<Future<?>> deployed = new ArrayList<>();
            groups.forEach(group -> deployed.add(group.deploy(node.vertx)));
            of(Future.all(deployed));
        }
        assertEquals(2, Wait.of(operator.cluster().sessions()).size());
        first.close();
        for (Solo.Group group : groups) {
            assertTrue(group.awaitStart(1).isOn(second));
            assertEquals(Collections.emptyList(), group.overlaps);
        }
    }
}
