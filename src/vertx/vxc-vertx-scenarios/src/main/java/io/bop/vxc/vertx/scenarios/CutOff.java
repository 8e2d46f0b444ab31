package io.bop.vxc.vertx.scenarios;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.testing.Proxy;
import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import io.bop.vxc.vertx.data.FencedLock;
import io.vertx.core.AbstractVerticle;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.json.JsonObject;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * A node that is cut off from the cluster knows it before the cluster gives its work to another one: what is to run
 * once, or to be held by one, never is twice.
 */
public abstract class CutOff extends Scenario {
    /** Long enough for a busy machine to be asked in, short enough to be waited for. */
    private static final long LEASE_MS = 5000;
    /** Three of Vert.x's periodic quorum checks. It needs two to undeploy a verticle whose child is stopping. */
    private static final long QUORUM_CHECKS_MS = 3000;

    private Vxcd server;
    private Proxy network;
    private Node far; // behind the network
    private Node near;

    /** An HA verticle that notes where it runs, and how often at most. */
    public static final class Single extends AbstractVerticle {
        static final List<Vertx> RUNNING = new CopyOnWriteArrayList<>();
        static final AtomicInteger MOST = new AtomicInteger();

        @Override
        public void start() {
            RUNNING.add(vertx);
            MOST.accumulateAndGet(RUNNING.size(), Math::max);
        }

        @Override
        public void stop() {
            RUNNING.remove(vertx);
        }

        static boolean runsOn(Node node) {
            return RUNNING.contains(node.vertx);
        }
    }

    /** Another one, to see that a node starts what it is given. */
    public static final class Other extends AbstractVerticle {
    }

    /** An HA verticle with a child whose first stop is slow. */
    public static final class SlowToStop extends AbstractVerticle {
        static final List<Vertx> STARTS = new CopyOnWriteArrayList<>();

        @Override
        public void start(Promise<Void> started) {
            long stopMs = STARTS.isEmpty() ? QUORUM_CHECKS_MS : 1;
            STARTS.add(vertx);
            vertx.deployVerticle(() -> new AbstractVerticle() {
                @Override
                public void stop(Promise<Void> stopped) {
                    vertx.setTimer(stopMs, timer -> stopped.complete());
                }
            }, new DeploymentOptions()).onComplete(done -> started.complete());
        }
    }

    @BeforeEach
    void begin() {
        server = hidden();
        network = closing(server.proxy());
        Single.RUNNING.clear();
        Single.MOST.set(0);
    }

    private Node joinHa(JsonObject config, int quorum) {
        // HA must be safe with the defaults.
        config.remove("timeoutMs");
        config.remove("closeGraceMs");
        return closing(Node.of(Node.joining(config.put("sessionTimeoutMs", LEASE_MS),
                new VertxOptions().setHAEnabled(true).setQuorumSize(quorum))));
    }

    static void deploy(Node node, Class<?> verticle) {
        of(node.vertx.deployVerticle("java:" + verticle.getName(), new DeploymentOptions().setHa(true)));
    }

    private Node[] threeOfWhichTheFirstIsFar() {
        far = joinHa(config(network.endpoint()), 2);
        near = joinHa(config(server.endpoint()), 2);
        Node third = joinHa(config(server.endpoint()), 2);
        deploy(far, Single.class);
        assertTrue(Single.runsOn(far));
        return new Node[] {far, near, third};
    }

    // ---- work that is to run once ----

    @Test
    void anHaVerticleOfANodeThatIsCutOffSilentlyRunsOnce() {
        Node[] nodes = threeOfWhichTheFirstIsFar();
        network.cutSilently();
        assertMovesAndStays(nodes);
    }

    @Test
    void anHaVerticleOfANodeWhoseConnectionsAreRefusedRunsOnce() {
        Node[] nodes = threeOfWhichTheFirstIsFar();
        network.cutLoudly();
        assertMovesAndStays(nodes);
    }

    @Test
    void anHaVerticleAndASingletonStopWhileAllWorkerThreadsAreBlocked() {
        Node[] nodes = threeOfWhichTheFirstIsFar();
        of(Generation.present().deploySingleton(far.vertx, "job", leadership -> new Other(), new DeploymentOptions()));
        Wait.until("the singleton runs", () -> far.vertx.deploymentIDs().size() == 2);
        CompletableFuture<Void> released = new CompletableFuture<>();
        try {
            for (int i = 0; i < VertxOptions.DEFAULT_WORKER_POOL_SIZE; i++) {
                far.vertx.executeBlocking(released::join, false);
            }
            network.cutSilently();
            Wait.until("another node runs it", () -> Single.runsOn(near) || Single.runsOn(nodes[2]));
            assertEquals(Collections.emptySet(), far.vertx.deploymentIDs());
        } finally {
            released.complete(null);
        }
        assertMovesAndStays(nodes);
    }

    @Test
    void aQuorumCountInProgressDoesNotRestartAVerticleThatWasTakenOver() throws ReflectiveOperationException {
        threeOfWhichTheFirstIsFar();
        SlowToStop.STARTS.clear();
        deploy(far, SlowToStop.class);
        Node leaving = joinHa(config(server.endpoint()), 2);
        // Vert.x counts its quorum under this monitor.
        synchronized (far.vertx.getClass().getMethod("haManager").invoke(far.vertx)) {
            leaving.close();
            Wait.until("the departure is reported", () -> far.heard("left", leaving));
            network.cutSilently();
        }
        Wait.until("it has moved", () -> SlowToStop.STARTS.size() == 2 && far.vertx.deploymentIDs().isEmpty());
        network.heal();
        Wait.until("the node is back", far::isConnected);
        deploy(far, Other.class);
        of(Future.<Long>future(checked -> far.vertx.setTimer(QUORUM_CHECKS_MS, checked::complete)));
        assertEquals(1, Collections.frequency(SlowToStop.STARTS, far.vertx));
    }

    private void assertMovesAndStays(Node[] nodes) {
        Wait.until("the node is suspended", () -> !far.isConnected());
        Wait.until("another node runs it", () -> Single.runsOn(near) || Single.runsOn(nodes[2]));
        assertFalse(Single.runsOn(far));
        network.heal();
        Wait.until("the node is back", far::isConnected);
        assertFalse(far.heard("left", near));
        deploy(far, Other.class); // behind what Vert.x has to start again
        assertFalse(Single.runsOn(far));
        assertEquals(1, Single.RUNNING.size());
        assertEquals(1, Single.MOST.get(), "never two at once");
    }

    @Test
    void anHaVerticleOfAJvmThatWasPausedIsNotStartedThereAgain() {
        near = joinHa(config(server.endpoint()), 2);
        joinHa(config(server.endpoint()), 2);
        NodeProcess jvm = closing(new NodeProcess(config(server.endpoint()).put("sessionTimeoutMs", LEASE_MS), 2,
                folder.resolve("jvm.log")));
        jvm.ask("deploy single");
        jvm.pause();
        Wait.until("another node runs it", () -> Single.RUNNING.size() == 1);
        jvm.goOn();
        Wait.until("it is stopped there", () -> jvm.ask("singles").equals("0"));
        Wait.until("the node is back", () -> near.manager.getNodes().contains(jvm.id()));
        jvm.ask("deploy other"); // behind what Vert.x has to start again
        assertEquals("0", jvm.ask("singles"));
        assertEquals(1, Single.RUNNING.size());
    }

    @Test
    void whatNobodyTakesOverIsStartedAgainWhereItWas() {
        far = joinHa(config(network.endpoint()), 2);
        near = joinHa(config(server.endpoint()), 2); // alone it has no quorum
        deploy(far, Single.class);
        network.cutSilently();
        Wait.until("it is stopped", () -> Single.RUNNING.isEmpty());
        Wait.until("the node is taken for dead", () -> near.heard("left", far));
        network.heal();
        Wait.until("it runs again", () -> Single.runsOn(far));
        deploy(near, Other.class);
        assertEquals(1, Single.RUNNING.size());
        assertEquals(1, Single.MOST.get(), "never two at once");
    }

    @Test
    void aNodeWithoutOthersStopsItsWorkToo() {
        far = joinHa(config(network.endpoint()), 1);
        deploy(far, Single.class);
        network.cutSilently();
        Wait.until("it is stopped", () -> Single.RUNNING.isEmpty());
        assertEquals(Collections.singletonList(far.id()), far.manager.getNodes());
        network.heal();
        Wait.until("it runs again", () -> Single.runsOn(far));
        assertEquals(Collections.emptyList(), far.news);
        assertEquals(1, Single.MOST.get(), "never two at once");
    }

    // ---- a lock ----

    @Test
    void theHolderOfALockIsToldBeforeAnotherOneHasIt() {
        far = join(config(network.endpoint()).put("sessionTimeoutMs", LEASE_MS));
        near = join(config(server.endpoint()));
        FencedLock lock = of(far.locking("job", 1000));
        Future<FencedLock> next = near.locking("job", Wait.HANG_MS);
        Future<Boolean> wasHeld = next.map(granted -> lock.isHeld());
        network.cutSilently();
        assertFalse(of(wasHeld), "the other one has it");
        Wait.until("its holder is told", () -> lock.lost().isComplete());
        assertTrue(of(next).fencingToken() > lock.fencingToken());
        network.heal();
        of(far.adding("count"));
        assertFalse(lock.isHeld());
        assertTrue(of(next).isHeld());
    }
}
