package io.bop.vxc.vertx.scenarios;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.bop.vxc.VxcClient;
import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import io.bop.vxc.vertx.data.FencedLock;
import io.bop.vxc.vertx.data.SharedMap;
import io.bop.vxc.vertx.data.SharedWatch;
import io.bop.vxc.vertx.node.Candidate;
import io.bop.vxc.vertx.node.ConnectionState;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.ThreadingModel;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.spi.VertxServiceProvider;
import io.vertx.core.spi.VertxThreadFactory;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Enumeration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/** What the manager releases when it stops an HA verticle or a singleton, and what it leaves to the application. */
@ParameterizedClass
@MethodSource("io.bop.vxc.vertx.scenarios.Caller$Kind#selectedOfNode")
public abstract class OwnedResources extends Scenario {
    private final List<String> changes = new CopyOnWriteArrayList<>();
    private final List<SharedWatch> watches = new CopyOnWriteArrayList<>();
    @Parameter
    private Caller.Kind kind;
    private Vxcd server;
    private VxcClient operator;
    private Node node;
    private SharedMap<String, Integer> map;

    @BeforeEach
    void begin() {
        Scripted.reset(kind);
        server = alone();
        operator = client(server.endpoint());
        start();
    }

    private void start() {
        node = closing(of(Node.joining(config(server).put("sessionTimeoutMs", Wait.NEVER_MS).put("timeoutMs", 10_000),
                new VertxOptions().setHAEnabled(true).setQuorumSize(2))));
        map = of(node.vertx.sharedData().<String, Integer>getAsyncMap("m").map(SharedMap::of));
    }

    private Node joinPeer() {
        return closing(of(Node.joining(config(server), new VertxOptions().setHAEnabled(true).setQuorumSize(2))));
    }

    /** Returns a task that makes the manager stop and restart the HA verticles, while the session survives. */
    private Runnable deployHa(DeploymentOptions... all) {
        AtomicReference<Node> peer = new AtomicReference<>(joinPeer());
        for (DeploymentOptions options : all) {
            of(Scripted.deploy(node.vertx, options.setHa(true)));
        }
        return () -> {
            List<Scripted> before = new ArrayList<>(Scripted.RUNNING);
            of(peer.get().vertx.close());
            Wait.until("they stop", () -> Collections.disjoint(before, Scripted.RUNNING));
            peer.set(joinPeer());
            Wait.until("they restart", () -> Scripted.RUNNING.size() == before.size());
        };
    }

    private Future<Candidate> singleton(String script) {
        return Generation.present().deploySingleton(node.vertx, "job", term -> new Scripted(),
                Scripted.options(script));
    }

    private int holdersAndWaiters(String lock) {
        return Wait.of(operator.lock(lock).info()).map(info -> (info.isHeld() ? 1 : 0) + (int) info.waiting())
                .orElse(0);
    }

    private void awaitFree(String... locks) {
        Wait.until("the locks are free", () -> Arrays.stream(locks).allMatch(lock -> holdersAndWaiters(lock) == 0));
    }

    /** The write follows every release that the node has submitted. */
    private void assertHeld(String... locks) {
        of(node.locking("barrier", Wait.HANG_MS)).release();
        of(node.adding("barrier"));
        Arrays.stream(locks).forEach(lock -> assertEquals(1, holdersAndWaiters(lock), lock));
    }

    private void threeGenerations(Function<Scripted, Future<?>> each) {
        Scripted.STARTS.put("root", self -> each.apply(self).compose(done -> self.child("child")));
        Scripted.STARTS.put("child", self -> self.child("grandchild"));
        Scripted.STARTS.put("grandchild", each);
    }

    private static String script(Scripted verticle) {
        return verticle.config().getString("script");
    }

    private Future<?> watch(String label) {
        return map.watch(change -> changes.add(label + change.value())).map(watches::add);
    }

    private void assertHandled(int value, String... labels) {
        changes.clear();
        of(map.put("k", value));
        Wait.until("the change is handled", () -> changes.size() >= labels.length);
        of(map.put("k", -1)); // a further handler would have received the first change by the end of this one
        Wait.until("the next one too", () -> changes.size() >= 2 * labels.length);
        assertEquals(Arrays.stream(labels).map(label -> label + value).sorted().collect(Collectors.toList()),
                changes.stream().filter(each -> !each.endsWith("-1")).sorted().collect(Collectors.toList()));
    }

    // ---- locks ----

    @Test
    void anHaVerticleGetsItsLockAgainInAFatJarWithoutTheServiceFile() {
        node.close();
        withoutServiceFile(this::start);
        Scripted.STARTS.put("root", self -> self.lock("root").compose(lock -> watch("root")));
        deployHa(Scripted.options("root")).run();
        assertHeld("root");
        assertHandled(1, "root");
    }

    /** The provider in the service file that the fat jar has kept. */
    public static final class OtherLibrary implements VertxThreadFactory {
    }

    /** Vert.x asks the context class loader first, and its own only if that one has no provider. */
    private void withoutServiceFile(Runnable action) {
        Thread thread = Thread.currentThread();
        ClassLoader all = thread.getContextClassLoader();
        Path file = folder.resolve("providers");
        thread.setContextClassLoader(new ClassLoader(all) {
            @Override
            public Enumeration<URL> getResources(String name) throws IOException {
                if (!name.endsWith(VertxServiceProvider.class.getName())) {
                    return super.getResources(name);
                }
                Files.write(file, Collections.singleton(OtherLibrary.class.getName()));
                return Collections.enumeration(Collections.singleton(file.toUri().toURL()));
            }
        });
        try {
            action.run();
        } finally {
            thread.setContextClassLoader(all);
        }
    }

    @Test
    void aRestartedHaVerticleAndItsDescendantsGetTheirLocksAgain() {
        threeGenerations(self -> self.lock(script(self)));
        Runnable restart = deployHa(Scripted.options("root"));
        restart.run();
        restart.run();
        assertHeld("root", "grandchild");
    }

    @Test
    void theLocksOfASingletonAreReleasedAfterItsStop() {
        threeGenerations(self -> self.lock(script(self)));
        Promise<Void> gate = Promise.promise();
        closing(gate::tryComplete);
        Scripted.STOPS.put("root", self -> self.lock("in stop").compose(lock -> gate.future()));
        Future<Void> closed = of(singleton("root")).close();

        Wait.until("the root is stopping", () -> holdersAndWaiters("in stop") == 1);
        assertHeld("root", "grandchild");
        gate.complete();
        of(closed);
        awaitFree("root", "grandchild", "in stop");
    }

    @Test
    void aStoppedVerticleNeitherWaitsNorRetriesNorWrites() {
        of(node.locking("taken", 0));
        Candidate candidate = of(singleton("root"));
        Scripted former = Scripted.awaitNext("root", null);
        FencedLock held = of(former.call(() -> former.lock("held")));
        Future<FencedLock> waiting = former.call(() -> former.lock("taken"));
        Wait.until("it waits", () -> holdersAndWaiters("taken") == 2);

        of(candidate.close());

        failure(waiting, 0, "ECANCELED", "has stopped the calling verticle");
        Wait.until("it has left the queue", () -> holdersAndWaiters("taken") == 1);
        failure(former.call(() -> former.lock("taken")), 0, "ECANCELED");
        failure(former.call(() -> node.adding("count")), 0, "ESESSION");
        assertFalse(held.isHeld());
        assertEquals(1, of(former.call(() -> node.adding("count"))));
        awaitFree("held");
    }

    @Test
    void aFutureThatAStoppedVerticleHasCachedStillServesOthers() {
        Candidate candidate = of(singleton("root"));
        Scripted former = Scripted.awaitNext("root", null);
        Future<FencedLock> cached = former.call(() -> former.lock("lock"));
        of(cached);
        of(candidate.close());

        of(cached.compose(old -> former.lock("lock")).compose(lock -> node.adding("count")));
        assertHeld("lock");
    }

    @Test
    void aFailedStartKeepsNoLock() {
        AtomicInteger failures = new AtomicInteger();
        threeGenerations(self -> self.lock(script(self)).compose(lock -> script(self).equals("grandchild")
                && failures.getAndDecrement() > 0 ? Future.failedFuture("broken") : Future.succeededFuture()));
        failures.set(1);
        failure(singleton("root"), 0, "broken");
        awaitFree("root", "grandchild");

        Runnable restart = deployHa(Scripted.options("root"));
        failures.set(1);
        restart.run();
        assertEquals(-1, failures.get());
    }

    @Test
    void aRestartThatFailsAfterItsChildHasStartedKeepsNoLock() {
        AtomicInteger failures = new AtomicInteger();
        Scripted.STARTS.put("child", self -> self.lock("child"));
        Scripted.STARTS.put("root", self -> self.child("child").compose(id -> failures.getAndDecrement() > 0
                ? Future.failedFuture("broken") : Future.succeededFuture()));
        Runnable restart = deployHa(Scripted.options("root"));
        failures.set(1);
        restart.run();
        assertEquals(-1, failures.get());
    }

    @Test
    void aChildThatFinishesStartingAfterTheStopKeepsNothing() {
        CompletableFuture<Void> gate = new CompletableFuture<>();
        closing(() -> gate.complete(null));
        Function<Scripted, Future<?>> open = self -> self.lock(script(self)).compose(lock -> watch(""));
        Scripted.STARTS.put("root", self -> Future.succeededFuture(self.child("late")));
        Scripted.STARTS.put("late", self -> self.child("grandchild")
                .compose(id -> Future.fromCompletionStage(gate, Vertx.currentContext()))
                .compose(none -> open.apply(self)));
        Scripted.STARTS.put("grandchild", open);
        Scripted.STARTS.put("unrelated", self -> self.lock("unrelated") // with its own handler, or it would be a copy
                .compose(lock -> map.watch(change -> { })).map(watches::add));
        Candidate candidate = of(singleton("root"));
        Scripted.awaitNext("grandchild", null);
        of(candidate.close());
        String id = of(Scripted.deploy(node.vertx, "unrelated"));
        of(Scripted.awaitNext("unrelated", null).call(() -> node.vertx.undeploy(id))); // it only resembles an orphan

        gate.complete(null);

        Wait.until("their watches are closed", () -> watches.stream().map(SharedWatch::isClosed)
                .collect(Collectors.toList()).equals(Arrays.asList(true, false, true)));
        awaitFree("late", "grandchild");
        assertHeld("unrelated");
    }

    @Test
    void whatTheApplicationUndeploysKeepsItsLocksAndMapWatches() {
        for (String script : new String[] {"unrelated", "ha", "child"}) {
            Scripted.STARTS.put(script, self -> self.lock(script).compose(lock -> watch(script)));
        }
        deployHa(Scripted.options("ha"));
        String unrelated = of(Scripted.deploy(node.vertx, "unrelated"));
        Scripted.STARTS.put("root", self -> self.child("child"));
        Scripted.STOPS.put("root", self -> node.vertx.undeploy(unrelated)); // while the manager stops the singleton
        Candidate candidate = of(singleton("root"));

        of(node.vertx.undeploy(Scripted.awaitNext("ha", null).deploymentID()));
        of(node.vertx.undeploy(Scripted.awaitNext("child", null).deploymentID()));
        of(candidate.close());

        assertHeld("unrelated", "ha", "child");
        assertHandled(1, "unrelated", "ha"); // those of a singleton's children end with them
    }

    // ---- watches ----

    @Test
    void aRestartedHaVerticleHandlesEachChangeOnce() {
        threeGenerations(self -> watch(script(self)));
        Scripted.STARTS.put("pair", self -> watch("pair"));
        Runnable restart = deployHa(Scripted.options("root"), Scripted.options("pair").setInstances(2),
                Scripted.options("pair").setThreadingModel(ThreadingModel.WORKER));
        long before = node.session(operator).watches();
        for (int i = 0; i < 2; i++) {
            restart.run();
            assertHandled(i, "root", "grandchild", "pair", "pair", "pair");
        }
        assertEquals(5, watches.stream().filter(watch -> !watch.isClosed()).count());
        assertEquals(before, node.session(operator).watches());
    }

    @Test
    void noChangeIsLostOrRepeatedWhileAnHaVerticleRestarts() {
        Scripted.STARTS.put("root", self -> watch(""));
        Runnable restart = deployHa(Scripted.options("root"));
        AtomicInteger written = new AtomicInteger();
        Traffic writer = Traffic.of(1, () -> map.put("k", written.getAndIncrement()));
        restart.run();
        writer.awaitMore(20);
        writer.stop();

        Wait.until("all are handled", () -> changes.size() >= written.get());
        assertEquals(IntStream.range(0, written.get()).boxed().collect(Collectors.toList()),
                changes.stream().map(Integer::valueOf).sorted().collect(Collectors.toList()));
    }

    @Test
    void aWatchThatTheRestartedCopyDoesNotOpenContinues() {
        AtomicBoolean first = new AtomicBoolean(true);
        Scripted.STARTS.put("root", self -> {
            Future<?> before = first.get() ? watch("cache") : Future.succeededFuture();
            Future<?> own = watch(first.get() ? "former" : "own");
            Future<?> after = first.getAndSet(false) ? watch("cache") : Future.succeededFuture();
            return Future.all(before, own, after);
        });
        Scripted.STARTS.put("unrelated", self -> watch("unrelated"));
        deployHa(Scripted.options("root")).run();
        of(Scripted.deploy(node.vertx, "unrelated"));
        assertHandled(1, "cache", "cache", "own", "unrelated");
    }

    @Test
    void theWatchesOfASingletonThatTheApplicationUndeploysAreClosed() {
        threeGenerations(self -> watch(script(self)));
        of(singleton("root"));
        Scripted former = Scripted.awaitNext("root", null);
        of(node.vertx.undeploy(former.deploymentID()));
        Scripted.awaitNext("root", former);
        assertHandled(1, "root", "grandchild");
    }

    // ---- singletons ----

    @Test
    void aSingletonHasTheClassLoaderOfItsCaller() {
        List<ClassLoader> loaders = new CopyOnWriteArrayList<>();
        threeGenerations(self -> Future.succeededFuture(loaders.add(Thread.currentThread().getContextClassLoader())));
        of(singleton("root"));
        assertEquals(Collections.nCopies(2, Thread.currentThread().getContextClassLoader()), loaders);
    }

    @Test
    void aSingletonThatHasStoppedOrFailedIsCollected() {
        List<WeakReference<Object>> ended = new ArrayList<>();
        for (boolean fails : new boolean[] {false, true}) {
            Scripted.STARTS.put("root", self -> {
                ended.add(new WeakReference<>(self));
                ended.add(new WeakReference<>(Vertx.currentContext()));
                return watch("").compose(done -> self.lock("lock"))
                        .compose(lock -> fails ? Future.failedFuture("broken") : Future.succeededFuture());
            });
            ended.add(new WeakReference<>(runSingletonWithInput()));
        }
        watches.clear();
        assertEquals(6, ended.size());
        Wait.until("they are collected", () -> {
            System.gc();
            return ended.stream().allMatch(each -> each.get() == null);
        });
    }

    /** Returns an object that its factory refers to. */
    private Object runSingletonWithInput() {
        byte[] input = new byte[1];
        of(Generation.present().deploySingleton(node.vertx, "job", term -> input.length > 0 ? new Scripted() : null,
                Scripted.options("root")).compose(Candidate::close).otherwiseEmpty());
        return input;
    }

    @Test
    void aChildOfAFormerSingletonCannotWriteInTheNextSession() {
        Promise<Void> gate = Promise.promise();
        closing(gate::tryComplete);
        threeGenerations(self -> Future.succeededFuture());
        Scripted.STOPS.put("grandchild", self -> gate.future());
        of(singleton("root"));
        of(Scripted.deploy(node.vertx, "unrelated"));
        Scripted unrelated = Scripted.awaitNext("unrelated", null);
        of(unrelated.call(() -> node.adding("count")));

        Wait.of(operator.cluster().expireSession(node.session(operator).session()));
        Wait.until("it has rejoined", () -> node.manager.connectionState() == ConnectionState.REJOINED);

        failure(Scripted.awaitNext("grandchild", null).call(() -> node.adding("count")), 0, "ESESSION");
        assertEquals(2, of(unrelated.call(() -> node.adding("count"))));
    }
}
