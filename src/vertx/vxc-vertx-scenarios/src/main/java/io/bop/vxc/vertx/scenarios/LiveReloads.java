package io.bop.vxc.vertx.scenarios;

import static java.util.Arrays.asList;
import static java.util.Collections.emptyList;
import static java.util.Collections.emptySet;
import static java.util.Collections.singletonList;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.VxcClient;
import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import io.bop.vxc.vertx.data.SharedMap;
import io.bop.vxc.vertx.data.SharedWatch;
import io.bop.vxc.vertx.node.Candidate;
import io.bop.vxc.vertx.node.ClusterMetrics;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.quarkus.runtime.LaunchMode;
import io.vertx.core.AbstractVerticle;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

/** A live reload as Quarkus performs it: it undeploys all verticles, and starts the application on the same Vert.x. */
public abstract class LiveReloads extends Scenario {
    private final List<Integer> started = new CopyOnWriteArrayList<>();
    private Vxcd server;
    private Node node;

    private void launch(LaunchMode mode) {
        LaunchMode.set(mode);
        closing(() -> LaunchMode.set(LaunchMode.NORMAL));
        server = alone();
        node = join(config(server).put("sessionTimeoutMs", Wait.NEVER_MS));
    }

    private void undeployAll() {
        new ArrayList<>(node.vertx.deploymentIDs()).forEach(id -> of(node.vertx.undeploy(id).otherwiseEmpty()));
    }

    private Future<SharedWatch> watchMap() {
        return SharedMap.of(node.manager.node().asyncMap("m")).watch(change -> { }).map(watch -> watch);
    }

    private SharedWatch watchInUndeployedVerticle() {
        Promise<SharedWatch> watch = Promise.promise();
        of(node.vertx.deployVerticle(() -> new AbstractVerticle() {
            @Override
            public void start(Promise<Void> ready) {
                watchMap().onSuccess(watch::complete).onComplete(done -> ready.complete());
            }
        }, new DeploymentOptions()).compose(node.vertx::undeploy));
        return of(watch.future());
    }

    private Candidate deploySingleton(int version) {
        return of(Generation.present().deploySingleton(node.vertx, "job", leadership -> {
            started.add(version);
            return new AbstractVerticle() { };
        }, new DeploymentOptions()));
    }

    @Test
    void eachReloadReleasesEverythingThatRunsOldCode() {
        launch(LaunchMode.DEVELOPMENT);
        VxcClient operator = client(server.endpoint());
        long ownWatches = node.session(operator).watches();
        MeterRegistry registry = new SimpleMeterRegistry();
        for (int version : asList(1, 2)) {
            List<SharedWatch> watches = asList(watchInUndeployedVerticle(), of(watchMap()),
                    of(node.manager.getSet("s").watch(change -> { })),
                    of(node.manager.election("e").watch(leader -> { })));
            RecordingListener listener = new RecordingListener(node.manager);
            new ClusterMetrics(node.manager).bindTo(registry);
            Candidate plain = of(node.manager.election("e").campaign());
            Candidate singleton = deploySingleton(version);
            Wait.until("the new code leads", () -> plain.isLeader() && started.contains(version));
            listener.await("CONNECTED");
            assertFalse(watches.stream().anyMatch(SharedWatch::isClosed));

            undeployAll();
            assertTrue(watches.stream().allMatch(SharedWatch::isClosed));
            assertFalse(plain.isLeader() || singleton.isLeader());
            assertEquals(emptyList(), registry.getMeters());
            assertEquals(singletonList("CONNECTED"), listener.finalCalls());
            Wait.until("the server has no watch or lock of the old code",
                    () -> node.session(operator).watches() == ownWatches && node.session(operator).locksHeld() == 0);
        }
        assertEquals(asList(1, 2), started);
    }

    @Test
    void outsideDevModeUndeployingEverythingIsNoReload() {
        launch(LaunchMode.NORMAL);
        SharedWatch watch = of(watchMap());
        assertEquals(emptySet(), node.vertx.deploymentIDs());
        deploySingleton(1);
        undeployAll();
        Wait.until("the singleton restarts", () -> started.size() == 2);
        assertFalse(watch.isClosed());
    }
}
