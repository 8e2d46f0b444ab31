package io.bop.vxc.vertx.scenarios;

import static io.bop.vxc.wire.Kind.COUNTER_ADD;
import static io.bop.vxc.wire.Kind.LOCK_RELEASE;
import static io.bop.vxc.wire.Kind.MAP_GET;
import static io.bop.vxc.wire.Kind.MAP_PUT;
import static io.bop.vxc.wire.Kind.MAP_REPLACE_IF;
import static java.util.Arrays.asList;
import static java.util.Collections.singleton;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import io.bop.vxc.vertx.data.FencedLock;
import io.bop.vxc.vertx.data.SharedMap;
import io.bop.vxc.vertx.web.BopSessionStore;
import io.bop.vxc.wire.Kind;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.shareddata.AsyncMap;
import io.vertx.core.shareddata.Counter;
import io.vertx.ext.web.Session;
import io.vertx.ext.web.sstore.SessionStore;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What waits for a write of several requests, and what does not, for each {@linkplain Caller.Kind kind of caller}. */
public abstract class UnfinishedWrites extends NearCacheScenario {
    private static final List<Kind> RECORDED = asList(MAP_GET, MAP_PUT, MAP_REPLACE_IF, COUNTER_ADD, LOCK_RELEASE);

    private final List<Kind> requests = new CopyOnWriteArrayList<>();
    private volatile CompletableFuture<Void> gate = CompletableFuture.completedFuture(null);
    private Vxcd server;
    private Node node;
    private SharedMap<Object, Object> map;

    @BeforeEach
    void begin() {
        server = hidden();
        closing(new Relay(server)).refusal = request -> {
            gate.join();
            if (RECORDED.contains(request.kind)) {
                requests.add(request.kind);
            }
            return null;
        };
        node = joinCaching(config(server.namedEndpoint()), "cached", patient());
        map = map(node, "map");
    }

    /** Equal values whose bytes differ with the capacity. */
    private static Set<String> old(int capacity) {
        Set<String> value = new HashSet<>(capacity);
        value.add("old");
        return value;
    }

    /** Takes three requests, because the server's first comparison fails. */
    private static Future<Boolean> replaceOld(AsyncMap<Object, Object> in) {
        return in.replaceIfPresent("k", old(1024), "first");
    }

    private void forEachCaller(Consumer<Caller> scenario) {
        for (Caller.Kind kind : Caller.Kind.all()) {
            of(map.put("k", old(16)));
            try (Caller caller = new Caller(kind, node)) {
                scenario.accept(caller);
            } catch (AssertionError | RuntimeException e) {
                throw new AssertionError(kind + ": " + e, e);
            }
        }
    }

    /** Returns the results of calls that are all made before the server sees any. */
    private List<Object> pipelined(Executor caller, Supplier<List<Future<?>>> calls) {
        gate = new CompletableFuture<>();
        requests.clear();
        List<Future<?>> futures;
        try {
            futures = Wait.of(CompletableFuture.supplyAsync(calls, caller));
        } finally {
            gate.complete(null);
        }
        return of(Future.all(futures)).list();
    }

    // ---- maps ----

    @Test
    void laterCallsOnTheKeyWait() {
        SharedMap<Object, Object> cached = map(node, "cached");
        forEachCaller(caller -> {
            of(cached.put("k", old(16)));
            warm(cached, "k", old(16));
            for (SharedMap<Object, Object> each : asList(map, cached)) {
                assertEquals(asList(true, "first", null, "second"), pipelined(caller,
                        () -> asList(replaceOld(each), each.get("k"), each.put("k", "second"), each.get("k"))));
            }
        });
    }

    @Test
    void laterCallsOnTheWholeMapWait() {
        forEachCaller(caller -> {
            assertEquals(asList(true, asList("first"), null, null, singleton("j")), pipelined(caller,
                    () -> asList(replaceOld(map), map.values(), map.clear(), map.put("j", 1), map.keys())));
            of(map.remove("j"));
        });
    }

    @Test
    void otherKeysStayPipelined() {
        forEachCaller(caller -> {
            pipelined(caller, () -> asList(replaceOld(map), map.get("k"), map.put("j", "v")));
            assertEquals(asList(MAP_REPLACE_IF, MAP_PUT, MAP_GET, MAP_REPLACE_IF, MAP_GET), requests);
            pipelined(caller, () -> asList(map.replaceIfPresent("a", 1, 2), map.put("a", 1),
                    map.replaceIfPresent("b", 1, 2), map.put("b", 1)));
            assertEquals(asList(MAP_REPLACE_IF, MAP_REPLACE_IF), requests.subList(0, 2));
        });
    }

    @Test
    void noWriteOfOneRequestPassesAnotherThatWaits() {
        Counter counter = of(node.vertx.sharedData().getCounter("published"));
        forEachCaller(caller -> {
            pipelined(caller, () -> asList(replaceOld(map), map.put("k", "data"), counter.incrementAndGet()));
            assertEquals(asList(MAP_REPLACE_IF, MAP_GET, MAP_REPLACE_IF, MAP_PUT, COUNTER_ADD), requests);
        });
    }

    @Test
    void anotherContextDoesNotWait() {
        Caller first = closing(new Caller(Caller.Kind.EVENT_LOOP, node));
        Caller second = closing(new Caller(Caller.Kind.WORKER, node));
        of(map.put("k", old(16)));
        assertEquals(asList(false, null),
                pipelined(first, () -> asList(replaceOld(map), second.call(() -> map.put("k", "second")))));
    }

    @Test
    void blockingCallsComputeFunctionsAndCallbacksDoNotDeadlock() {
        Map<Object, Object> blocking = node.manager.getSyncMap("map");
        forEachCaller(caller -> {
            assertEquals("first, first, nested", caller.call(() -> {
                replaceOld(map);
                return blocking.compute("k", (key, old) -> old + ", " + blocking.get("k") + ", "
                        + blocking.computeIfAbsent("j", none -> "nested"));
            }));
            of(map.put("k", old(16)));
            assertEquals("first", caller.await(() -> replaceOld(map).compose(done -> map.remove("k"))));
        });
    }

    @Test
    void closingWaits() {
        of(map.put("k", old(16)));
        replaceOld(map);
        map.put("k", "second");
        node.close();
        assertEquals("second", of(join(config(server.namedEndpoint())).getting("map", "k")));
    }

    // ---- locks ----

    @Test
    void aReleaseWaits() {
        forEachCaller(caller -> assertReleaseWaits(caller, caller));
    }

    /** The results of a caller outside the node's verticles arrive on another context. */
    @Test
    void aReleaseWaitsForTheWritesOfCallbacks() {
        forEachCaller(caller -> {
            Context results = caller.await(() -> map.size().map(size -> Vertx.currentContext()));
            assertReleaseWaits(caller, task -> results.runOnContext(none -> task.run()));
        });
    }

    /** A third thread releases the lock, so only the grant links the release to the writes. */
    private void assertReleaseWaits(Caller holder, Executor writer) {
        FencedLock lock = holder.await(() -> node.locking("lock", Wait.HANG_MS));
        assertEquals(asList(true, null), pipelined(writer, () -> {
            List<Future<?>> writes = asList(replaceOld(map), map.put("k", "second"));
            CompletableFuture.runAsync(lock::release, task -> new Thread(task).start()).join();
            assertFalse(lock.isHeld());
            return writes;
        }));
        Wait.until("the release is sent", () -> requests.contains(LOCK_RELEASE));
        assertEquals(asList(MAP_REPLACE_IF, MAP_GET, MAP_REPLACE_IF, MAP_PUT, LOCK_RELEASE), requests);
    }

    /** The holder of the lock is another context than the one that writes. */
    @Test
    void aReleaseWaitsForItsFencedViewAndPrecedesItsLaterWrites() {
        Caller holder = closing(new Caller(Caller.Kind.EVENT_LOOP, node));
        forEachCaller(caller -> {
            FencedLock lock = holder.await(() -> node.locking("lock", Wait.HANG_MS));
            AsyncMap<Object, Object> fenced = of(lock.sharedData().getAsyncMap("map"));
            assertEquals(asList(true, true, "refused"), pipelined(caller, () -> asList(replaceOld(fenced),
                    Future.succeededFuture(holder.call(() -> {
                        lock.release();
                        return true;
                    })),
                    fenced.put("j", 1).map("written").otherwise("refused"))));
        });
    }

    @Test
    void anAcquireFollowsAReleaseThatWaits() {
        forEachCaller(caller -> {
            FencedLock lock = caller.await(() -> node.locking("lock", Wait.HANG_MS));
            List<Object> results = pipelined(caller, () -> {
                Future<Boolean> write = replaceOld(map);
                lock.release();
                return asList(write, node.locking("lock", 0));
            });
            ((FencedLock) results.get(1)).release();
        });
    }

    // ---- web sessions ----

    @Test
    void theSessionStoreKeepsTheOrder() {
        SessionStore store = BopSessionStore.create(node.vertx, 0);
        forEachCaller(caller -> {
            Session mine = of(store.get(WebSessionScenario.create(store))).put("mine", 1);
            of(store.put(of(store.get(mine.id())).put("theirs", 1))); // so that the next put must merge
            FencedLock lock = caller.await(() -> node.locking("lock", Wait.HANG_MS));
            List<Object> results = pipelined(caller, () -> {
                List<Future<?>> calls = asList(store.put(mine), store.get(mine.id()), store.delete(mine.id()),
                        store.get(mine.id()));
                lock.release();
                return calls;
            });
            assertEquals(1, ((Session) results.get(1)).<Integer>get("mine"));
            assertNull(results.get(3));
            Wait.until("the release is sent", () -> requests.contains(LOCK_RELEASE));
            assertTrue(requests.indexOf(LOCK_RELEASE) > requests.lastIndexOf(MAP_REPLACE_IF), requests::toString);
        });
    }
}
