package io.bop.vxc.vertx.scenarios;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import io.bop.vxc.vertx.node.Candidate;
import io.bop.vxc.vertx.node.Stages;
import io.vertx.core.AbstractVerticle;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VertxOptions;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Vert.x stops a verticle only after its children. Singleton and HA verticles must stop, and run once, regardless. */
public abstract class NestedStops extends Scenario {
    /** Longer than the period of the timer with which Vert.x stops and restarts HA verticles. */
    private static final long HA_TIMER_MS = 2000;
    private static final AtomicInteger STARTS = new AtomicInteger();
    private static final AtomicInteger RUNNING = new AtomicInteger();
    /** The outcome of each child's stop. */
    private static volatile CompletableFuture<Void> childStop;

    private Vxcd server;
    private Links links;

    /** Its child has a consumer, which Vert.x unregisters when it undeploys the child. */
    public static final class Parent extends AbstractVerticle {
        @Override
        public void start(Promise<Void> started) {
            vertx.deployVerticle(Child::new, new DeploymentOptions()).onFailure(started::fail).onSuccess(id -> {
                RUNNING.incrementAndGet();
                STARTS.incrementAndGet();
                started.complete();
            });
        }

        @Override
        public void stop() {
            RUNNING.decrementAndGet();
        }
    }

    private static final class Child extends AbstractVerticle {
        @Override
        public void start(Promise<Void> started) {
            Generation.present().registered(vertx.eventBus().consumer("child", message -> { }))
                    .onSuccess(done -> started.complete()).onFailure(started::fail);
        }

        @Override
        public void stop(Promise<Void> stopped) {
            Future.fromCompletionStage(childStop, context).onSuccess(done -> stopped.complete())
                    .onFailure(stopped::fail);
        }
    }

    @BeforeEach
    void begin() {
        STARTS.set(0);
        RUNNING.set(0);
        childStop = CompletableFuture.completedFuture(null);
        server = hidden();
        links = closing(new Links(server));
    }

    @AfterEach
    void allowClosing() {
        childStop = CompletableFuture.completedFuture(null);
        links.heal();
    }

    private Node join(boolean ha) {
        return closing(of(Node.joining(links.config().put("sessionTimeoutMs", 3000),
                new VertxOptions().setHAEnabled(ha))));
    }

    private static Candidate deploySingleton(Node node) {
        return of(Generation.present().deploySingleton(node.vertx, "job", leadership -> new Parent(),
                new DeploymentOptions()));
    }

    private void deployHa() {
        of(join(true).vertx.deployVerticle("java:" + Parent.class.getName(), new DeploymentOptions().setHa(true)));
    }

    /** Calls never time out here, so a stop that waited for the cluster would never complete. */
    private void assertStopsInAPartitionAndRestartsOnce() {
        links.partition(false);
        Wait.until("it stops", () -> RUNNING.get() == 0);
        assertRestartsOnce();
    }

    private void assertRestartsOnce() {
        links.heal();
        Wait.until("it restarts", () -> STARTS.get() > 1);
        pause(HA_TIMER_MS);
        assertEquals(1, RUNNING.get());
    }

    @Test
    void aSingletonStopsAlthoughItsChildFailsToStop() {
        Candidate candidate = deploySingleton(join(false));
        deploySingleton(join(false));
        childStop = Stages.failed(new IllegalStateException("cannot save the checkpoint"));
        of(candidate.close());
        Wait.until("the successor starts", () -> STARTS.get() == 2);
        assertEquals(1, RUNNING.get());
    }

    @Test
    void aSingletonDoesNotWaitForTheClusterToRemoveAConsumer() {
        deploySingleton(join(false));
        assertStopsInAPartitionAndRestartsOnce();
    }

    @Test
    void anHaVerticleDoesNotWaitForTheClusterToRemoveAConsumer() {
        deployHa();
        try (Said said = new Said()) {
            links.partition(false);
            Wait.until("the manager has stopped it", () -> said.count("was stopped because") == 1);
        }
        assertEquals(0, RUNNING.get());
        assertRestartsOnce();
    }

    @Test
    void anHaVerticleWhoseChildFailsToStopRestartsOnce() {
        deployHa();
        childStop = Stages.failed(new IllegalStateException("cannot save the checkpoint"));
        assertStopsInAPartitionAndRestartsOnce();
    }

    @Test
    void anHaVerticleWhoseChildFailsAfterALongStopRestartsOnce() {
        deployHa();
        childStop = new CompletableFuture<>();
        try (Said said = new Said()) {
            links.partition(false);
            Wait.until("the node is suspended", () -> said.count("is suspended") > 0);
        }
        pause(HA_TIMER_MS);
        childStop.completeExceptionally(new IllegalStateException("the checkpoint timed out"));
        Wait.until("it stops", () -> RUNNING.get() == 0);
        assertRestartsOnce();
    }
}
