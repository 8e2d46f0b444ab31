package io.bop.vxc.vertx.scenarios;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.VxcClient;
import io.bop.vxc.VxcError;
import io.bop.vxc.VxcException;
import io.bop.vxc.testing.Settings;
import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import io.bop.vxc.vertx.data.FencedLock;
import io.bop.vxc.vertx.data.LockTimeoutException;
import io.bop.vxc.vertx.data.SharedMap;
import io.bop.vxc.vertx.data.SharedWatch;
import io.bop.vxc.vertx.node.Candidate;
import io.bop.vxc.vertx.node.ConnectionState;
import io.bop.vxc.vertx.scenarios.Caller.Home;
import io.bop.vxc.vertx.scenarios.Caller.Kind;
import io.vertx.core.Future;
import io.vertx.core.ThreadingModel;
import io.vertx.core.Vertx;
import io.vertx.core.shareddata.AsyncMap;
import io.vertx.core.shareddata.Counter;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * The rules for locks and ownership, for each {@linkplain Kind kind of caller}. All kinds go through a scenario
 * together, each with a lock of its own name, so that they share the node and its faults.
 */
public abstract class LockCallers extends Scenario {
    private static final int LOOP_ROUNDS = Settings.number("VXC_JAVA_UNDEPLOY_ROUNDS", 5);

    private Vxcd server;
    private VxcClient operator;
    private Node node;
    private Counter counter;
    private List<Caller> callers;

    @BeforeEach
    void begin() {
        Scripted.reset();
        server = alone();
        operator = client(server.endpoint());
    }

    private void start(long sessionTimeoutMs, Predicate<Kind> kinds) {
        node = join(config(server).put("sessionTimeoutMs", sessionTimeoutMs));
        counter = of(node.vertx.sharedData().getCounter("count"));
        callers = create(kinds, Runnable::run);
    }

    private void start(Predicate<Kind> kinds) {
        start(Wait.NEVER_MS, kinds);
    }

    // ---- a lost session ----

    @Test
    void aFormerHolderCannotWriteInTheNextSessionUntilItReleases() {
        start(kind -> true);
        AsyncMap<String, String> map = of(node.vertx.sharedData().getAsyncMap("m"));
        List<Caller> bystanders = create(kind -> true, Runnable::run);
        Map<Caller, FencedLock> locks = each(caller -> caller.await(() -> lock(caller)));

        replaceSession();

        check(caller -> {
            failure(caller.call(counter::incrementAndGet), 0, "ESESSION");
            failure(caller.call(() -> node.adding("count")), 0, "ESESSION"); // in a callback
            failure(caller.call(() -> counter.get().compose(counter::addAndGet)), 0, "ESESSION");
            failure(caller.call(() -> map.get("k").compose(old -> map.put("k", "v"))), 0, "ESESSION");
        });
        bystanders.forEach(bystander -> bystander.await(counter::incrementAndGet));
        check(caller -> {
            locks.get(caller).release();
            caller.await(counter::incrementAndGet);
        });
        assertEquals(2 * callers.size(), of(counter.get()));
    }

    @Test
    void aSectionInTheCallbacksOfTheGrantCannotWriteInTheNextSession() {
        start(kind -> true);
        CompletableFuture<Void> external = new CompletableFuture<>();
        AtomicInteger entered = new AtomicInteger();
        Map<Caller, Future<Long>> sections = each(caller -> caller.call(() -> lock(caller).compose(lock -> {
            entered.incrementAndGet();
            return Future.fromCompletionStage(external, node.vertx.getOrCreateContext());
        }).compose(done -> counter.incrementAndGet())));
        Wait.until("all hold their locks", () -> entered.get() == callers.size());

        replaceSession();
        external.complete(null);

        check(caller -> failure(sections.get(caller), 0, "ESESSION"));
    }

    @Test
    void aHolderCanWriteOnceItHasLearnedOfTheLoss() {
        start(kind -> true);
        Map<Caller, Future<String>> lost = each(caller -> caller.call(caller.await(() -> lock(caller))::lost));
        replaceSession();
        check(caller -> {
            of(lost.get(caller));
            caller.await(counter::incrementAndGet);
        });
    }

    @Test
    void aSectionThatKeepsItsHandlerFromRunningHasNotLearnedOfTheLoss() {
        start(kind -> kind.home == Home.NODE && kind.model != ThreadingModel.EVENT_LOOP);
        CompletableFuture<Void> external = new CompletableFuture<>();
        closing(() -> external.complete(null));
        Map<Caller, CompletableFuture<Future<Long>>> writes = each(caller -> {
            caller.await(() -> lock(caller)).lost();
            return CompletableFuture.supplyAsync(() -> {
                external.join();
                return counter.incrementAndGet();
            }, caller);
        });

        replaceSession();
        external.complete(null);

        check(caller -> failure(Wait.of(writes.get(caller)), 0, "ESESSION"));
    }

    @Test
    void aHolderThatNeverReleasesCanEventuallyWriteAgain() {
        start(SHORT_LEASE_MS, kind -> true);
        check(caller -> caller.await(() -> lock(caller)));
        replaceSession();
        check(caller -> Wait.until("it can write",
                () -> caller.await(() -> counter.incrementAndGet().map(true).otherwise(false))));
    }

    @Test
    void aWaiterQueuesAgainInTheNextSession() {
        start(kind -> true);
        Node other = join(config(server));
        Map<Caller, FencedLock> taken = each(caller -> of(other.locking(caller.toString(), 0)));
        Map<Caller, Future<FencedLock>> next = each(caller -> caller.call(() -> lock(caller)));
        awaitHoldersAndWaiters(2);

        replaceSession();
        awaitHoldersAndWaiters(2);
        taken.values().forEach(FencedLock::release);

        check(caller -> {
            assertTrue(of(next.get(caller)).isHeld());
            caller.await(counter::incrementAndGet);
        });
    }

    @Test
    void withLockPassesAViewThatEndsWithTheLock() {
        start(kind -> true);
        of(node.locking("taken", 0));
        check(caller -> {
            String name = caller.toString();
            Counter fenced = caller.await(() -> node.manager.withLock(name, data -> data.getCounter("count")
                    .compose(view -> view.incrementAndGet().map(view))));
            failure(caller.call(fenced::incrementAndGet), 0, "ENOTHELD");
            failure(caller.call(() -> node.manager.withLock(name, Wait.HANG_MS, data -> {
                throw new IllegalStateException("broken");
            })), 0, "broken");
            failure(caller.call(() -> node.manager.withLock(name, data -> null)), 0, "returned null");
            assertTrue(failure(caller.call(() -> node.manager.withLock("taken", 0, data -> node.adding("count"))), 0)
                    instanceof LockTimeoutException);
        });
        awaitHoldersAndWaiters(0);
        assertEquals(callers.size(), of(counter.get()));
    }

    // ---- the application undeploys a verticle ----

    @Test
    void anUndeployedWaiterLeavesTheQueue() {
        start(kind -> kind.home != Home.NONE);
        check(caller -> of(node.locking(caller.toString(), 0)));
        Map<Caller, Future<?>> waits = each(caller -> caller.call(
                () -> lock(caller).onFailure(failure -> lock(caller)))); // as a retry does
        callers.forEach(caller -> caller.execute(caller.kind.canWait() ? () -> lockInALoop(caller, () -> { })
                : () -> lock(caller)));
        awaitHoldersAndWaiters(3);

        check(Caller::undeploy);

        check(caller -> {
            Wait.until("the acquire fails", waits.get(caller)::failed); // a handler would need the ended context
            assertEquals(VxcError.ECANCELED, ((VxcException) waits.get(caller).cause()).error());
        });
        awaitHoldersAndWaiters(1);
    }

    @Test
    void anAcquireInAWatchHandlerEndsWithItsVerticle() {
        start(kind -> kind.home != Home.NONE);
        SharedMap<String, String> map = of(node.vertx.sharedData().<String, String>getAsyncMap("m").map(SharedMap::of));
        check(caller -> of(node.locking(caller.toString(), 0)));
        check(caller -> caller.await(() -> map.watchEntries(false, change -> lock(caller))));
        of(map.put("k", "v"));
        awaitHoldersAndWaiters(2);

        check(Caller::undeploy);

        awaitHoldersAndWaiters(1);
    }

    /** The undeployment can come between the grant and the waiter, or between the release and the next acquire. */
    @Test
    void anUndeployedLoopOrphansNoLock() {
        start(kind -> false);
        for (int i = 0; i < LOOP_ROUNDS; i++) {
            callers = create(kind -> kind.home != Home.NONE && kind.canWait(), Runnable::run);
            check(caller -> {
                CompletableFuture<Void> looping = new CompletableFuture<>();
                caller.execute(() -> lockInALoop(caller, () -> looping.complete(null)));
                Wait.of(looping);
            });
            check(Caller::undeploy);
            awaitHoldersAndWaiters(0);
        }
    }

    /** The listeners of a completed future run later, on a context of the node. */
    @Test
    void aGrantIsReleasedIfItsWaiterBeginsToWaitTooLate() {
        start(kind -> kind == Kind.FOREIGN_VIRTUAL_THREAD);
        check(caller -> {
            CompletableFuture<Void> occupied = new CompletableFuture<>();
            CompletableFuture<Void> undeployed = new CompletableFuture<>();
            closing(() -> undeployed.complete(null));
            caller.execute(() -> {
                Future<FencedLock> grant = lock(caller).onSuccess(lock -> Vertx.currentContext().runOnContext(none -> {
                    occupied.complete(null);
                    undeployed.join();
                }));
                occupied.join();
                Future.await(grant.map(lock -> lock)).release();
            });
            caller.call(() -> "it has suspended");
            caller.undeploy();
            undeployed.complete(null);
        });
        awaitHoldersAndWaiters(0);
    }

    private void lockInALoop(Caller caller, Runnable section) {
        try {
            while (true) {
                FencedLock lock = caller.block(lock(caller));
                section.run();
                lock.release();
            }
        } catch (InterruptedException | ExecutionException | RuntimeException undeployed) {
            // the only way out
        }
    }

    @Test
    void anUndeployedVerticleKeepsItsLockButNoCandidateOrWatch() {
        start(kind -> kind.home != Home.NONE);
        SharedMap<String, String> map = of(node.vertx.sharedData().<String, String>getAsyncMap("m").map(SharedMap::of));
        Map<Caller, FencedLock> locks = each(caller -> caller.await(() -> lock(caller)));
        Map<Caller, Candidate> candidates =
                each(caller -> caller.await(() -> node.manager.election("of " + caller).campaign(term -> { })));
        Map<Caller, SharedWatch> watches = each(caller -> caller.await(() -> map.watchEntries(false, any -> { })));
        Function<Caller, SharedWatch> cache = caller -> caller.await(() -> map.watch(caller.toString(), change -> { }));
        Map<Caller, SharedWatch> caches = each(cache);

        check(Caller::undeploy);

        check(caller -> {
            assertTrue(locks.get(caller).isHeld());
            assertFalse(candidates.get(caller).isLeader());
            assertTrue(watches.get(caller).isClosed());
            assertFalse(caches.get(caller).isClosed());
            cache.apply(closing(new Caller(caller.kind, node)));
            assertTrue(caches.get(caller).isClosed(), "a copy has replaced it");
        });
    }

    // ---- the manager releases a lock ----

    @Test
    void aHolderLearnsThatTheManagerHasReleasedItsLock() {
        start(kind -> false);
        Candidate candidate = of(Generation.present().deploySingleton(node.vertx, "job", term -> new Scripted(),
                Scripted.options("root")));
        Scripted root = Scripted.awaitNext("root", null);
        callers = create(kind -> kind.home == Home.NODE, task -> root.call(() -> {
            task.run();
            return Future.succeededFuture();
        }));
        Map<Caller, FencedLock> unobserved = each(caller -> caller.await(() -> node.locking("other " + caller, 0)));
        Map<Caller, Future<String>> lost = each(caller -> caller.call(caller.await(() -> lock(caller))::lost));
        Map<Caller, Future<?>> again = new ConcurrentHashMap<>();
        Map<Caller, Future<?>> writes = new ConcurrentHashMap<>();
        callers.stream().filter(caller -> caller.kind != Kind.WORKER_WITH_OWN_POOL) // its context has ended
                .forEach(caller -> lost.get(caller).onSuccess(reason -> {
                    writes.put(caller, counter.incrementAndGet());
                    again.put(caller, lock(caller));
                }));

        of(candidate.close());

        check(caller -> {
            assertTrue(of(lost.get(caller)).contains("has stopped"));
            assertTrue(of(unobserved.get(caller).lost()).contains("has stopped"));
        });
        Wait.until("the handlers have run", () -> again.size() == callers.size() - 1);
        again.values().forEach(acquire -> failure(acquire, 0, "ECANCELED"));
        writes.values().forEach(write -> failure(write, 0, "ESESSION"));
        awaitHoldersAndWaiters(0);
    }

    @Test
    void aHolderLearnsThatItsNodeHasLeft() {
        start(kind -> true);
        Map<Caller, Future<String>> lost = each(caller -> caller.call(caller.await(() -> lock(caller))::lost));
        node.close();
        check(caller -> of(lost.get(caller)));
    }

    // ---- support ----

    private List<Caller> create(Predicate<Kind> kinds, Executor parent) {
        return Kind.all().stream().filter(kinds).map(kind -> closing(new Caller(kind, node, parent)))
                .collect(Collectors.toList());
    }

    /** Reports each caller for which the step fails. */
    private void check(Consumer<Caller> step) {
        assertAll(callers.stream().map(caller -> () -> assertAll(caller.toString(), () -> step.accept(caller))));
    }

    private <T> Map<Caller, T> each(Function<Caller, T> step) {
        Map<Caller, T> results = new ConcurrentHashMap<>();
        check(caller -> results.put(caller, step.apply(caller)));
        return results;
    }

    private Future<FencedLock> lock(Caller caller) {
        return node.locking(caller.toString(), Wait.NEVER_MS);
    }

    private void awaitHoldersAndWaiters(int count) {
        callers.forEach(caller -> Wait.until("the lock of " + caller + " has " + count + " holders and waiters",
                () -> Wait.of(operator.lock(caller.toString()).info())
                        .map(info -> (info.isHeld() ? 1 : 0) + (int) info.waiting()).orElse(0) == count));
    }

    private void replaceSession() {
        Wait.of(operator.cluster().expireSession(node.session(operator).session()));
        Wait.until("it has rejoined", () -> node.manager.connectionState() == ConnectionState.REJOINED);
    }
}
