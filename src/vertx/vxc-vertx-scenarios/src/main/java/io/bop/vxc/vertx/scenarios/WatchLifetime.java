package io.bop.vxc.vertx.scenarios;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.VxcClient;
import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import io.bop.vxc.vertx.data.MapChange;
import io.bop.vxc.vertx.data.SharedMap;
import io.bop.vxc.vertx.data.SharedWatch;
import io.bop.vxc.vertx.node.Candidate;
import io.vertx.core.AbstractVerticle;
import io.vertx.core.Context;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Verticle;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.json.JsonObject;
import java.net.URL;
import java.net.URLClassLoader;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Which watches outlive their verticle, and for how long. */
public abstract class WatchLifetime extends Scenario {
    private static final int WRITES = 100;

    private final List<SharedWatch> watches = new CopyOnWriteArrayList<>();
    private final List<String> changes = new CopyOnWriteArrayList<>();
    private Vxcd server;
    private Node node;
    private SharedMap<String, Integer> map;

    private void start(VertxOptions options) {
        server = alone();
        node = closing(of(Node.joining(config(server), options)));
        map = of(node.vertx.sharedData().<String, Integer>getAsyncMap("m").map(SharedMap::of));
    }

    private static Verticle verticle(Supplier<Future<?>> start) {
        return new AbstractVerticle() {
            @Override
            public void start(Promise<Void> started) {
                start.get().onSuccess(done -> started.complete()).onFailure(started::fail);
            }
        };
    }

    private Future<String> deploy(Supplier<Future<?>> start) {
        return node.vertx.deployVerticle(() -> verticle(start), new DeploymentOptions());
    }

    private Candidate singleton(DeploymentOptions options, Supplier<Future<?>> start) {
        return of(Generation.present().deploySingleton(node.vertx, "job", leadership -> verticle(start), options));
    }

    private Future<?> watch() {
        return map.watch(this::record).map(watches::add);
    }

    private void record(MapChange<String, Integer> change) {
        Context context = Vertx.currentContext();
        changes.add((change.type() == MapChange.Type.MISSED ? "missed" : change.value()) + " "
                + (context == null ? null : context.threadingModel()));
    }

    private void assertClosed(Boolean... expected) {
        assertEquals(Arrays.asList(expected), watches.stream().map(SharedWatch::isClosed).collect(Collectors.toList()));
    }

    private void assertOutlives(DeploymentOptions options) {
        changes.clear();
        String id = of(node.vertx.deployVerticle(() -> verticle(this::watch), options));
        List<String> expected = new ArrayList<>();
        for (int i = 0; i < WRITES; i++) {
            Future<Void> written = map.put("k", i);
            expected.add(i + " " + options.getThreadingModel());
            if (i == WRITES / 2) {
                Wait.until("changes are being delivered", () -> !changes.isEmpty());
                of(node.vertx.undeploy(id));
                assertFalse(watches.get(0).isClosed());
                of(written);
            }
        }
        Wait.until("all changes are delivered", () -> changes.size() >= WRITES);
        assertEquals(expected, changes);
        of(watches.remove(0).close());
    }

    @Test
    void aMapWatchKeepsItsOrderAndThreadingModel() {
        start(new VertxOptions());
        Caller.Kind.all().stream().filter(kind -> kind.home == Caller.Home.NODE && !kind.executesBlocking)
                .forEach(kind -> assertOutlives(kind.options()));
    }

    @Test
    void itIsRenewedInTheNextSessionAndClosedWithVertx() {
        start(new VertxOptions());
        of(node.vertx.undeploy(of(deploy(this::watch))));
        assertClosed(false);
        VxcClient operator = client(server.endpoint());
        Wait.of(operator.cluster().expireSession(node.session(operator).session()));
        Wait.until("the watch is renewed", () -> changes.contains("missed EVENT_LOOP"));
        of(map.put("k", 1));
        Wait.until("the change is delivered", () -> changes.contains("1 EVENT_LOOP"));
        of(deploy(this::watch));
        of(node.vertx.close());
        assertClosed(true, true);
    }

    private void assertHandledOnce(int value) {
        changes.clear();
        of(map.put("k", value));
        of(map.put("k", -1));
        Wait.until("both changes are delivered", () -> changes.contains("-1 EVENT_LOOP"));
        assertEquals(Arrays.asList(value + " EVENT_LOOP", "-1 EVENT_LOOP"), changes);
    }

    private String deployVersion(int version) {
        return of(node.vertx.deployVerticle(() -> verticle(this::watch),
                new DeploymentOptions().setConfig(new JsonObject().put("version", version))));
    }

    @Test
    void aRedeployedCopyTakesItOver() {
        start(new VertxOptions());
        of(node.vertx.undeploy(deployVersion(1)));
        failure(deploy(() -> watch().compose(done -> Future.failedFuture("broken"))), 0, "broken");
        deployVersion(2);
        assertClosed(true, true, false);
        assertHandledOnce(1);
    }

    @Test
    void aCopyThatWasDeployedBeforeTheUndeploymentReplacesIt() {
        start(new VertxOptions());
        String first = deployVersion(1);
        String second = deployVersion(2);
        assertClosed(false, false);
        of(node.vertx.undeploy(first));
        assertClosed(true, false);
        of(node.vertx.undeploy(second));
        assertClosed(true, false);
        assertHandledOnce(1);
    }

    /** The class that {@link #aCopyInANewClassLoaderTakesItOver} loads repeatedly. */
    public static final class Reloaded extends AbstractVerticle {
        private final List<SharedWatch> watches;

        public Reloaded(List<SharedWatch> watches) {
            this.watches = watches;
        }

        @Override
        public void start(Promise<Void> started) {
            vertx.sharedData().getAsyncMap("m").compose(map -> SharedMap.of(map).watch(change -> { }))
                    .map(watches::add).onSuccess(done -> started.complete()).onFailure(started::fail);
        }
    }

    @Test
    void aCopyInANewClassLoaderTakesItOver() throws Exception {
        start(new VertxOptions());
        for (int i = 0; i < 2; i++) {
            URL[] path = {Reloaded.class.getProtectionDomain().getCodeSource().getLocation()};
            ClassLoader others = new ClassLoader(getClass().getClassLoader()) {
                @Override
                protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
                    return name.equals(Reloaded.class.getName()) ? findClass(name) : super.loadClass(name, resolve);
                }
            };
            Class<?> type = closing(new URLClassLoader(path, others)).loadClass(Reloaded.class.getName());
            Verticle copy = (Verticle) type.getConstructor(List.class).newInstance(watches);
            of(node.vertx.undeploy(of(node.vertx.deployVerticle(() -> copy, new DeploymentOptions()))));
        }
        assertClosed(true, false);
    }

    @Test
    void anotherVerticleDoesNotTakeItOver() {
        start(new VertxOptions());
        of(node.vertx.undeploy(deployVersion(1)));
        of(node.vertx.deployVerticle(() -> new AbstractVerticle() {
            @Override
            public void start(Promise<Void> started) {
                watch().onSuccess(done -> started.complete()).onFailure(started::fail);
            }
        }, new DeploymentOptions()));
        assertClosed(false, false);
    }

    @Test
    void otherWatchesAreClosedWithTheirVerticle() {
        start(new VertxOptions());
        of(node.vertx.undeploy(of(deploy(() -> map.watch("k", change -> { }).map(watches::add)
                .compose(done -> map.watchEntries(true, change -> { })).map(watches::add)
                .compose(done -> node.manager.getSet("s").watch(change -> { })).map(watches::add)
                .compose(done -> node.manager.getMultimap("m").watch(change -> { })).map(watches::add)))));
        assertClosed(false, true, true, true);
    }

    @Test
    void watchesOfASingletonAndItsDescendantsAreClosed() {
        start(new VertxOptions());
        Candidate candidate = singleton(new DeploymentOptions(),
                () -> Future.all(watch(), deploy(() -> Future.all(watch(), deploy(this::watch)))));
        of(node.vertx.undeploy(of(deploy(() -> deploy(this::watch)))));
        assertClosed(false, false, false, false);
        of(candidate.close());
        assertClosed(true, true, true, false);
    }

    @Test
    void aSingletonAndItsChildAreRecognizedWithoutContextClassLoaders() {
        start(new VertxOptions().setDisableTCCL(true));
        of(singleton(new DeploymentOptions(), () -> Future.all(watch(), deploy(this::watch))).close());
        assertClosed(true, true);
    }

    @Test
    void aSingletonUsesTheClassLoaderOfItsOptions() {
        start(new VertxOptions());
        ClassLoader own = new ClassLoader(getClass().getClassLoader()) { };
        assertTrue(singleton(new DeploymentOptions().setClassLoader(own), () -> {
            assertSame(own, Thread.currentThread().getContextClassLoader());
            return Future.succeededFuture();
        }).isLeader());
    }
}
