package io.bop.vxc.vertx.scenarios;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bop.vxc.VxcClient;
import io.bop.vxc.VxcError;
import io.bop.vxc.VxcOptions;
import io.bop.vxc.testing.Proxy;
import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import io.bop.vxc.vertx.data.SharedMap;
import io.bop.vxc.wire.Kind;
import io.vertx.core.AbstractVerticle;
import io.vertx.core.Context;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.ThreadingModel;
import io.vertx.core.json.JsonObject;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** An undeployment removes the watches of its verticle from the server, whatever they are doing. */
public abstract class WatchRelease extends Scenario {
    private static final int WATCHES = 5;

    private final List<Object> changes = new CopyOnWriteArrayList<>();
    private Vxcd server;
    private VxcClient operator;
    private Node node;
    private SharedMap<String, String> map;
    private long ownWatches; // of the cluster manager
    private volatile Context verticleContext;

    @BeforeEach
    void begin() {
        server = hidden();
        operator = closing(VxcClient.create(
                new VxcOptions(server.endpoint()).onlyGivenEndpoints().timeoutMs(Wait.HANG_MS)));
    }

    private JsonObject through(String endpoint) {
        return config(endpoint).put("onlyGivenEndpoints", true).put("sessionTimeoutMs", Wait.NEVER_MS)
                .put("closeGraceMs", 0);
    }

    private void start(JsonObject config) {
        node = join(config);
        map = of(node.vertx.sharedData().<String, String>getAsyncMap("m").map(SharedMap::of));
        ownWatches = node.session(operator).watches();
    }

    private Future<?> watchAll() {
        return Future.join(map.watchEntries(false, changes::add), map.watchEntries("k", false, changes::add),
                map.watchEntries(true, changes::add), node.manager.getSet("s").watch(changes::add),
                node.manager.getMultimap("m").watch(changes::add));
    }

    private Future<String> deploy(ThreadingModel model, Supplier<Future<?>> start) {
        AbstractVerticle verticle = new AbstractVerticle() {
            @Override
            public void start(Promise<Void> started) {
                verticleContext = context;
                start.get().onSuccess(done -> started.complete()).onFailure(started::fail);
            }
        };
        return node.vertx.deployVerticle(() -> verticle, new DeploymentOptions().setThreadingModel(model));
    }

    private String deployWatching() {
        String id = of(deploy(ThreadingModel.EVENT_LOOP, this::watchAll));
        awaitWatches(WATCHES);
        return id;
    }

    /** Returns once the requests have been submitted. */
    private Future<?> watchAllInVerticle() {
        CompletableFuture<Future<?>> opening = new CompletableFuture<>();
        verticleContext.runOnContext(none -> opening.complete(watchAll()));
        return Wait.of(opening);
    }

    private void awaitWatches(int count) {
        Wait.until("the server has " + count + " watches of the application", () -> Wait.of(operator.cluster()
                .sessions()).stream().anyMatch(each -> each.nodeId().equals(node.id())
                        && each.watches() == ownWatches + count));
    }

    /** The write follows all requests that the node has made so far. */
    private void assertReleased() {
        changes.clear();
        Wait.until("a write succeeds", () -> of(map.put("k", "v").map(true).otherwise(false)));
        awaitWatches(0);
        assertEquals(Collections.emptyList(), changes);
    }

    @Test
    void undeployingReleasesOnlyTheWatchesOfThatVerticle() {
        start(through(server.endpoint()));
        String first = deployWatching();
        String worker = of(deploy(ThreadingModel.WORKER, this::watchAll));
        awaitWatches(2 * WATCHES);
        of(node.vertx.undeploy(first));
        awaitWatches(WATCHES);
        of(map.put("k", "v"));
        Wait.until("the other verticle is notified", () -> changes.size() == 3);
        of(node.vertx.undeploy(worker));
        assertReleased();
        failure(watchAllInVerticle(), 0, "has been undeployed");
        assertReleased();
    }

    @Test
    void aFailedStartReleasesThem() {
        start(through(server.endpoint()));
        failure(deploy(ThreadingModel.EVENT_LOOP, () -> watchAll().compose(all -> Future.failedFuture("broken"))), 0,
                "broken");
        assertReleased();
    }

    @Test
    void watchesThatAreOpeningAreReleased() {
        start(through(server.endpoint()));
        String id = of(deploy(ThreadingModel.EVENT_LOOP, Future::succeededFuture));
        server.signal("STOP");
        Future<?> opening = watchAllInVerticle();
        of(node.vertx.undeploy(id));
        server.signal("CONT");
        failure(opening, 0, "has been undeployed");
        assertReleased();
    }

    @Test
    void watchesThatAreAddedAfterTheirTimeoutAreReleased() {
        start(through(server.endpoint()).put("timeoutMs", PROMPT_MS));
        server.signal("STOP");
        Future<?> opening = watchAll();
        failure(opening, PROMPT_MS, "ETIMEOUT");
        server.signal("CONT");
        assertReleased();
    }

    @Test
    void watchesThatAreRenewingAreReleased() {
        Relay relay = closing(new Relay(server));
        start(through("127.0.0.1:" + server.port));
        String id = deployWatching();
        CompletableFuture<Void> renewing = new CompletableFuture<>();
        CompletableFuture<Void> undeployed = new CompletableFuture<>();
        relay.refusal = request -> {
            if (request.kind == Kind.WATCH_CHANGES) {
                renewing.complete(null);
                undeployed.join();
            }
            return null;
        };
        Wait.of(operator.cluster().expireSession(node.session(operator).session()));
        Wait.of(renewing);
        of(node.vertx.undeploy(id));
        undeployed.complete(null);
        assertReleased();
    }

    @Test
    void aRemovalThatFailsIsRetried() {
        Relay relay = closing(new Relay(server));
        start(through("127.0.0.1:" + server.port));
        String id = deployWatching();
        relay.refusal = request -> request.kind == Kind.WATCH_REMOVE ? VxcError.ENOMEM : null;
        of(node.vertx.undeploy(id));
        Wait.until("each removal is retried", () -> relay.count(Kind.WATCH_REMOVE) >= 2 * WATCHES);
        relay.refusal = request -> null;
        assertReleased();
    }

    @Test
    void undeployingDoesNotWaitForAnUnreachableCluster() {
        Proxy network = closing(server.proxy());
        start(through(network.endpoint()));
        String id = deployWatching();
        network.cutLoudly();
        of(node.vertx.undeploy(id));
        network.heal();
        assertReleased();
    }
}
