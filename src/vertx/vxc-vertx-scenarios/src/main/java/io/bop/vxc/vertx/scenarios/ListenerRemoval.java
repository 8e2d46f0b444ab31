package io.bop.vxc.vertx.scenarios;

import static java.util.Arrays.asList;
import static java.util.Collections.emptyList;
import static java.util.Collections.singletonList;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bop.vxc.VxcClient;
import io.bop.vxc.testing.Proxy;
import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import io.bop.vxc.vertx.node.ClusterManagerBase;
import io.bop.vxc.vertx.node.ConnectionState;
import io.vertx.core.AbstractVerticle;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.VertxOptions;
import io.vertx.core.json.JsonObject;
import io.vertx.core.spi.cluster.ClusterManager;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The lifetime of node and connection listeners. */
public abstract class ListenerRemoval extends Scenario {
    private Vxcd server;

    @BeforeEach
    void begin() {
        server = hidden();
    }

    private JsonObject direct() {
        return config(server.endpoint()).put("onlyGivenEndpoints", true).put("sessionTimeoutMs", Wait.NEVER_MS);
    }

    private void rejoin(Node node) {
        RecordingListener witness = new RecordingListener(node.manager);
        VxcClient operator = client(server.endpoint());
        Wait.of(operator.cluster().expireSession(node.session(operator).session()));
        Wait.until("it rejoins", () -> witness.calls.lastIndexOf("REJOINED") > 0);
    }

    @Test
    void removalInACallbackDropsQueuedNotificationsAndSurvivesARejoin() {
        Node node = join(direct());
        CompletableFuture<Void> queued = new CompletableFuture<>();
        RecordingListener listener = new RecordingListener(node.manager, self -> {
            Wait.of(queued);
            self.remove(); // twice, because each of its two threads does
        });
        listener.await("CONNECTED");
        Node other = join(direct());
        listener.await("added");
        other.close();
        Wait.until("the departure is reported", () -> node.heard("left", other));
        rejoin(node);
        queued.complete(null);
        rejoin(node);
        assertEquals(asList("CONNECTED", "added"), listener.finalCalls());
    }

    @Test
    void listenersCanBeRemovedBeforeTheJoinAndAfterTheClose() {
        ClusterManager manager = Generation.present().manager(direct());
        RecordingListener first = new RecordingListener((ClusterManagerBase) manager);
        RecordingListener second = new RecordingListener((ClusterManagerBase) manager);
        first.remove();
        Node node = closing(of(Node.joining(manager, new VertxOptions())));
        second.await("CONNECTED");
        node.close();
        second.remove();
        assertEquals(emptyList(), first.finalCalls());
        assertEquals(singletonList("CONNECTED"), second.finalCalls());
    }

    @Test
    void listenersOutliveTheirVerticle() {
        Node node = join(direct());
        CompletableFuture<RecordingListener> listener = new CompletableFuture<>();
        of(node.vertx.deployVerticle(() -> new AbstractVerticle() {
            @Override
            public void start() {
                listener.complete(new RecordingListener(node.manager));
            }
        }, new DeploymentOptions()).compose(node.vertx::undeploy));
        rejoin(node);
        join(direct());
        listener.join().await("REJOINED");
        listener.join().await("added");
    }

    @Test
    void aNodeThatHasHadAListenerIsStillSuspendedBeforeItLeaves() {
        Proxy network = closing(server.proxy());
        Node node = join(direct().put("endpoints", network.endpoint()).put("closeGraceMs", 1));
        new RecordingListener(node.manager).remove();
        node.put("barrier", "k", "v"); // the server has the new grace period
        network.cutLoudly();
        Wait.until("the node is suspended", () -> node.manager.connectionState() == ConnectionState.SUSPENDED);
        network.heal();
    }
}
