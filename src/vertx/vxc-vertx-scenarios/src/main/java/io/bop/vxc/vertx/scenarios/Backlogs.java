package io.bop.vxc.vertx.scenarios;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import io.bop.vxc.HeldLock;
import io.bop.vxc.Limits;
import io.bop.vxc.VxcClient;
import io.bop.vxc.VxcError;
import io.bop.vxc.VxcException;
import io.bop.vxc.testing.Measure;
import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import io.bop.vxc.vertx.data.FencedLock;
import io.bop.vxc.vertx.node.Candidate;
import io.bop.vxc.wire.Kind;
import io.bop.vxc.wire.Message;
import io.vertx.core.AbstractVerticle;
import io.vertx.core.Context;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.shareddata.AsyncMap;
import io.vertx.core.shareddata.SharedData;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/**
 * Coordination passes the unsent writes of another verticle, but not those that it protects.
 *
 * <p>A relay delays each put of that verticle, so its backlog outlasts the hang timeout. A call that completes has
 * therefore passed it, and a later write is stored only if a release has taken it along.
 */
public abstract class Backlogs extends Scenario {
    private static final String BACKLOG = "backlog";
    private static final int BACKLOG_CALLS = 2 * Limits.PENDING_MAX;
    private static final int BACKLOG_VALUE_SIZE = 10_000;
    private static final long DELAY_MS = 15; // of each put
    private static final int WRITES = 20; // under a lock
    private static final Executor PLAIN_THREAD = Runnable::run;

    private Vxcd server;
    private VxcClient operator;
    private Node node;
    private Future<Void> lastOfBacklog;
    private volatile boolean delaying = true;
    private volatile boolean holding;

    @BeforeEach
    void begin() {
        server = hidden();
        closing(new Relay(server)).refusal = this::delay;
        operator = client(server.endpoint());
        Wait.of(operator.openSession(Wait.NEVER_MS));
        node = join(config(server.namedEndpoint()).put("sessionTimeoutMs", Wait.NEVER_MS).put("closeGraceMs", 0));
    }

    /** Closing the node would store the rest of the backlog. */
    @AfterEach
    void discardBacklog() {
        holding = false;
        delaying = false;
        Wait.of(node.manager.node().abandon());
    }

    private VxcError delay(Message request) {
        if (request.kind == Kind.MAP_PUT && request.text("map").equals(BACKLOG)) {
            Wait.until("the link is released", () -> !holding);
            LockSupport.parkNanos(delaying ? TimeUnit.MILLISECONDS.toNanos(DELAY_MS) : 0);
        }
        return null;
    }

    // ---- what passes a backlog ----

    @TestFactory
    List<DynamicTest> coordinationPassesABacklog() {
        Node other = join(config(server.endpoint()).put("onlyGivenEndpoints", true));
        List<DynamicTest> tests = new ArrayList<>();
        for (Caller.Kind kind : kinds()) {
            Caller caller = closing(new Caller(kind, node));
            FencedLock lock = caller.await(() -> node.locking(kind.name(), Wait.NEVER_MS));
            other.consume(kind.name());
            tests.add(passing("the calls of " + kind, name -> {
                // They share one wait for the send window.
                List<Future<?>> calls = caller.call(() -> {
                    lock.release();
                    return Arrays.asList(node.asking(kind.name()), node.locking(name, Wait.NEVER_MS),
                            node.consuming(name));
                });
                calls.forEach(Scenario::of);
                acquire(kind.name());
                assertEquals(other.id(), calls.get(0).result());
                assertEquals(node.id(), other.ask(name));
            }));
        }
        tests.add(passing("the handover of a singleton", name -> handOver(name, other)));
        submitBacklog(BACKLOG_CALLS);
        return tests;
    }

    /** From the other node to the busy one, and back. */
    private void handOver(String name, Node other) {
        Candidate first = deploySingleton(other, name, () -> other.consumer(name), () -> { });
        Candidate busy = deploySingleton(node, name, () -> node.consumer(name), () -> { });
        of(first.close());
        Wait.until("the busy node runs the singleton", () -> other.isAnsweredBy(node, name));
        deploySingleton(other, name, () -> other.consumer(name), () -> { });
        of(busy.close());
        Wait.until("the other node runs the singleton", () -> node.isAnsweredBy(other, name));
    }

    @Test
    void coordinationPassesABacklogThatFillsTheQueue() {
        Node other = join(config(server.endpoint()).put("onlyGivenEndpoints", true));
        other.consume("remote");
        FencedLock lock = of(node.locking("released", Wait.NEVER_MS));
        holding = true;
        fillQueue();
        lock.release();
        List<Future<?>> calls =
                Arrays.asList(node.locking("acquired", Wait.NEVER_MS), node.consuming("local"), node.asking("remote"));
        holding = false;
        calls.forEach(Scenario::of);
        acquire("released");
        assertFalse(lastOfBacklog.isComplete());
    }

    /** Ends with values so small that no other request would fit. */
    private void fillQueue() {
        Context importer = verticle();
        AsyncMap<String, byte[]> map = of(node.vertx.sharedData().getClusterWideMap(BACKLOG));
        for (int size : new int[] {BACKLOG_VALUE_SIZE, 0}) {
            byte[] value = new byte[size];
            List<Future<Void>> puts = new ArrayList<>();
            while (puts.isEmpty() || !puts.get(puts.size() - 1).failed()) {
                run(on(importer), () -> {
                    for (int i = 0; i < 500; i++) {
                        puts.add(map.put("k", value));
                    }
                });
                run(on(importer), () -> { }); // a rejection is delivered first
            }
            assertEquals(VxcError.EBUSY, ((VxcException) puts.get(puts.size() - 1).cause()).error());
            lastOfBacklog = puts.stream().filter(put -> !put.isComplete()).reduce(lastOfBacklog, (a, b) -> b);
        }
    }

    /** The unsent writes move to the next session, in which the node must be a member before it can coordinate. */
    @Test
    void aRejoinPassesABacklog() {
        node.consume("local");
        long session = node.session(operator).session();
        submitBacklog(BACKLOG_CALLS);
        Wait.of(operator.cluster().expireSession(session));
        Wait.until("the consumer is registered again", () -> !Wait.of(operator.registrations().get("local")).isEmpty());
        of(node.locking("l", Wait.NEVER_MS));
        assertFalse(lastOfBacklog.isComplete());
    }

    @Test
    void aReleaseIsPromptBesideAnImport() {
        delaying = false;
        FencedLock lock = of(node.locking("l", Wait.NEVER_MS));
        submitBacklog(BACKLOG_CALLS);
        long beganNs = System.nanoTime();
        lock.release();
        acquire("l");
        Measure.report("release_beside_import_ms", millisSince(beganNs));
    }

    // ---- what a release does not pass ----

    @TestFactory
    List<DynamicTest> aReleaseFollowsTheWritesOfItsHolder() {
        Context holder = verticle();
        Executor other = on(verticle());
        Executor blocking = task -> holder.executeBlocking(Executors.callable(task));
        Executor newThread = task -> new Thread(task).start();
        List<DynamicTest> tests = new ArrayList<>();
        for (Caller.Kind kind : kinds()) {
            Caller caller = closing(new Caller(kind, node));
            Executor callback = task -> caller.execute(
                    () -> node.vertx.sharedData().getCounter("any").onComplete(counter -> task.run()));
            tests.add(following(kind + " alone", caller, caller, caller));
            tests.add(following("a callback of " + kind, caller, callback, caller));
            tests.add(following("another context releases for " + kind, caller, caller, other));
            tests.add(following(kind + " releases for another context", on(holder), caller, caller));
        }
        Collections.addAll(tests,
                following("blocking code of the holder", on(holder), blocking, on(holder)),
                following("duplicated contexts", duplicate(holder), duplicate(holder), duplicate(holder)),
                following("several plain threads", newThread, newThread, newThread),
                following("a release by a plain thread", on(holder), on(holder), PLAIN_THREAD),
                passing("a fenced view in another context", name -> {
                    FencedLock lock = of(call(on(holder), () -> node.locking(name, Wait.NEVER_MS)));
                    write(other, lock.sharedData(), name);
                    run(on(holder), lock::release);
                    assertNextHolderSeesWrites(name);
                }),
                passing("the stop method of a singleton", name -> {
                    AsyncMap<Integer, String> map = of(node.vertx.sharedData().getClusterWideMap(name));
                    of(deploySingleton(node, name, () -> { }, () -> write(map)).close());
                    assertNextHolderSeesWrites(name);
                }));
        submitBacklog(BACKLOG_CALLS);
        return tests;
    }

    private DynamicTest following(String description, Executor acquirer, Executor writer, Executor releaser) {
        return passing(description, name -> {
            FencedLock lock = of(call(acquirer, () -> node.locking(name, Wait.NEVER_MS)));
            write(writer, node.vertx.sharedData(), name);
            run(releaser, lock::release);
            assertNextHolderSeesWrites(name);
        });
    }

    private void assertNextHolderSeesWrites(String name) {
        acquire(name);
        assertEquals(WRITES, Wait.of(operator.map(name).size()), name);
    }

    // ---- closing ----

    @Test
    void closingPassesNoWrite() {
        int calls = Limits.PENDING_MAX + 1000;
        FencedLock lock = of(node.locking("l", Wait.NEVER_MS));
        AsyncMap<Integer, String> onStop = of(node.vertx.sharedData().getClusterWideMap("stop"));
        of(node.vertx.deployVerticle(() -> verticle(() -> { }, () -> write(onStop)), new DeploymentOptions()));
        holding = true;
        delaying = false;
        submitBacklog(calls, 1000);
        write(PLAIN_THREAD, node.vertx.sharedData(), "plain");
        write(on(verticle()), lock.sharedData(), "fenced");
        Future<Void> closed = node.vertx.close();
        Wait.until("the node begins to leave", () -> !node.manager.node().isActive());
        holding = false;
        of(closed);
        acquire("l"); // the session has ended
        assertEquals(calls, Wait.of(operator.map(BACKLOG).size()));
        for (String name : Arrays.asList("plain", "fenced", "stop")) {
            assertEquals(WRITES, Wait.of(operator.map(name).size()), name);
        }
    }

    /** The first window alone takes longer than Vert.x waits for a silent cluster. */
    @Test
    void closingWaitsWhileTheClusterResponds() {
        int calls = 150;
        submitBacklog(calls);
        of(node.vertx.close());
        Measure.report("unwritten_at_close", calls - Wait.of(operator.map(BACKLOG).size()));
        Wait.until("all puts are stored", () -> Wait.of(operator.map(BACKLOG).size()) == calls);
    }

    // ---- support ----

    /** A plain thread has lanes of its own, so it is always included. */
    private static Set<Caller.Kind> kinds() {
        Set<Caller.Kind> kinds = EnumSet.of(Caller.Kind.PLAIN_THREAD);
        kinds.addAll(Caller.Kind.selected());
        return kinds;
    }

    /** @param test takes a name for its lock, address or map */
    private DynamicTest passing(String description, Consumer<String> test) {
        return dynamicTest(description, () -> {
            test.accept(description);
            assertFalse(lastOfBacklog.isComplete(), description + " has waited for the backlog");
        });
    }

    private void submitBacklog(int calls) {
        submitBacklog(calls, BACKLOG_VALUE_SIZE);
    }

    private void submitBacklog(int calls, int valueSize) {
        AsyncMap<Integer, byte[]> map = of(node.vertx.sharedData().getClusterWideMap(BACKLOG));
        byte[] value = new byte[valueSize];
        run(on(verticle()), () -> {
            for (int i = 0; i < calls; i++) {
                lastOfBacklog = map.put(i, value);
            }
        });
    }

    private static void write(Executor writer, SharedData data, String name) {
        AsyncMap<Integer, String> map = of(data.getClusterWideMap(name));
        run(writer, () -> write(map));
    }

    private static void write(AsyncMap<Integer, String> map) {
        for (int i = 0; i < WRITES; i++) {
            map.put(i, "v");
        }
    }

    private void acquire(String lock) {
        assertTrue(Wait.of(operator.lock(lock).acquire(Wait.NEVER_MS)).map(HeldLock::isHeld).orElse(false));
    }

    private static Candidate deploySingleton(Node on, String name, Runnable start, Runnable stop) {
        return of(Generation.present().deploySingleton(on.vertx, name, leadership -> verticle(start, stop),
                new DeploymentOptions()));
    }

    private static AbstractVerticle verticle(Runnable start, Runnable stop) {
        return new AbstractVerticle() {
            @Override
            public void start() {
                start.run();
            }

            @Override
            public void stop() {
                stop.run();
            }
        };
    }

    private Context verticle() {
        CompletableFuture<Context> context = new CompletableFuture<>();
        Runnable start = () -> context.complete(node.vertx.getOrCreateContext());
        of(node.vertx.deployVerticle(() -> verticle(start, () -> { }), new DeploymentOptions()));
        return Wait.of(context);
    }

    private static Executor on(Context context) {
        return task -> context.runOnContext(none -> task.run());
    }

    /** Vert.x delivers each message on a new duplicate of its consumer's context. */
    private Executor duplicate(Context context) {
        String address = UUID.randomUUID().toString();
        CompletableFuture<Context> duplicate = new CompletableFuture<>();
        of(call(on(context), () -> node.registered(node.vertx.eventBus().localConsumer(address,
                message -> duplicate.complete(node.vertx.getOrCreateContext())))));
        node.vertx.eventBus().send(address, "any", new DeliveryOptions().setLocalOnly(true));
        assertNotSame(context, Wait.of(duplicate));
        return on(Wait.of(duplicate));
    }

    private static <T> T call(Executor executor, Supplier<T> task) {
        return Wait.of(CompletableFuture.supplyAsync(task, executor));
    }

    private static void run(Executor executor, Runnable task) {
        Wait.of(CompletableFuture.runAsync(task, executor));
    }
}
