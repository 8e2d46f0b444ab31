package io.bop.vxc.vertx.scenarios;

import static java.util.Arrays.asList;
import static java.util.Collections.singleton;
import static java.util.Collections.singletonMap;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.bop.vxc.VxcClient;
import io.bop.vxc.VxcError;
import io.bop.vxc.VxcException;
import io.bop.vxc.testing.Proxy;
import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import io.bop.vxc.vertx.data.FencedData;
import io.bop.vxc.vertx.data.FencedLock;
import io.bop.vxc.vertx.data.SharedCounter;
import io.bop.vxc.vertx.data.SharedMap;
import io.bop.vxc.vertx.data.SharedMultimap;
import io.bop.vxc.vertx.data.SharedSet;
import io.bop.vxc.vertx.node.Leadership;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import io.vertx.core.shareddata.Counter;
import io.vertx.core.shareddata.SharedData;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/** Writes under a lock: they stay in the lock's session, and those of a fenced view need the lock itself. */
public abstract class LockedWrites extends NearCacheScenario {
    private static final long TTL_MS = Wait.NEVER_MS;
    private static final JsonObject VALUE = new JsonObject().put("a", 1).put("b", 2);
    /** A conditional write that expects it needs a reread. */
    private static final JsonObject REORDERED = new JsonObject().put("b", 2).put("a", 1);

    private Proxy proxy;
    private VxcClient operator;
    private Node node;

    @BeforeEach
    void begin() {
        Vxcd server = hidden();
        proxy = closing(server.proxy());
        operator = client(server.endpoint());
        node = joinCaching(config(proxy.endpoint()).put("defaultTtlMs", new JsonObject().put("expiring", 1)), "cached",
                patient());
    }

    // ---- the fenced view ----

    @Test
    void aFencedWriteHasTheResultAndEventsOfAPlainOne() {
        FencedData view = lock().sharedData();
        assertEquals(plain("plain").history(), fenced(view, "fenced").history());
        view.getSyncMap("expiring").put("sync", "v");
        of(view.getAsyncMap("expiring").compose(map -> map.put("async", "v")));
        Wait.until("the default TTL expires", view.getSyncMap("expiring")::isEmpty);
    }

    @Test
    void aFormerHolderChangesNothing() {
        FencedLock lock = lock();
        Data data = fenced(lock.sharedData(), "d");
        List<Object> before = data.fill();
        lock.release();
        lock(); // the same session and name, with another token
        data.writes().forEach(write -> assertFails(VxcError.ENOTHELD, () -> of(write.get())));
        data.syncWrites().forEach(write -> assertFails(VxcError.ENOTHELD, write::get));
        assertEquals(before, data.contents());
    }

    @Test
    void aFormerLeaderChangesNothing() {
        CompletableFuture<Leadership> elected = new CompletableFuture<>();
        of(node.manager.election("e").campaign(elected::complete));
        Counter counter = of(Wait.of(elected).sharedData().getCounter("c"));
        assertEquals(1, of(counter.incrementAndGet()));
        replaceSession();
        assertFails(VxcError.ENOTHELD, () -> of(counter.incrementAndGet()));
        assertEquals(1, of(counter.get()));
    }

    @Test
    void theViewBypassesTheNearCacheAndKeepsItCoherent() {
        SharedMap<Object, Object> cached = map(node, "cached");
        SharedMap<Object, Object> fenced = fenced(lock().sharedData(), "cached").map;
        of(cached.put("k", 1));
        warm(cached, "k", 1);
        long hits = cached.nearCacheStats().hits();
        assertEquals(1, of(fenced.get("k")));
        assertEquals(hits, cached.nearCacheStats().hits());
        fenced.put("k", 2);
        assertEquals(2, of(cached.get("k")));
        warm(cached, "k", 2);
        fenced.clear();
        assertNull(of(cached.get("k")));
    }

    // ---- the session of a write ----

    @Test
    void aWriteUnderALockIsNotSentInTheNextSession() {
        Data data = plain("d");
        List<Object> before = data.fill();
        Data view = fenced(lock().sharedData(), "d");
        disconnect();
        List<Future<?>> plain = data.startWrites();
        List<Future<?>> fenced = view.startWrites();
        Future<Object> read = view.map.get("k");
        replaceSession();
        plain.forEach(write -> assertFails(VxcError.ESESSION, () -> of(write)));
        fenced.forEach(write -> assertFails(VxcError.ENOTHELD, () -> of(write)));
        assertEquals(VALUE, of(read));
        assertEquals(before, data.contents());
    }

    @Test
    void aWriteWithoutALockIsSentInTheNextSession() {
        Data data = plain("d");
        lock().release();
        Wait.until("the lock is released", () -> node.manager.node().lockSession() == 0);
        disconnect();
        List<Future<?>> writes = data.startWrites();
        replaceSession();
        writes.forEach(Scenario::of);
    }

    @Test
    void noLaterStepOfAWriteIsSentInTheNextSession() {
        List<BiConsumer<Map<Object, Object>, UnaryOperator<Object>>> writes = asList(
                (map, expire) -> map.compute("k", (key, old) -> expire.apply("w")),
                (map, expire) -> map.computeIfAbsent("new", expire),
                (map, expire) -> map.replaceAll((key, old) -> expire.apply("w")),
                (map, expire) -> map.keySet().removeIf(key -> expire.apply(key) != null),
                (map, expire) -> map.values().removeIf(value -> expire.apply(value) != null),
                (map, expire) -> map.keySet().removeAll(new ArrayList<Object>(singleton("k")) {
                    @Override
                    public boolean contains(Object key) {
                        return super.contains(expire.apply(key));
                    }
                }),
                (map, expire) -> map.putAll(new HashMap<Object, Object>(singletonMap("k", "w")) {
                    @Override
                    public void forEach(BiConsumer<Object, Object> put) {
                        super.forEach((key, value) -> put.accept(key, expire.apply(value)));
                    }
                }));
        Map<Object, Object> map = node.manager.getSyncMap("d");
        map.put("k", "v");
        for (BiConsumer<Map<Object, Object>, UnaryOperator<Object>> write : writes) {
            lock();
            assertFails(VxcError.ESESSION, () -> write.accept(map, value -> {
                replaceSession();
                return value;
            }));
            assertEquals(singletonMap("k", "v"), map);
        }
    }

    // ---- support ----

    private FencedLock lock() {
        return of(node.locking("l", Wait.HANG_MS));
    }

    private void disconnect() {
        proxy.cutLoudly();
        Wait.until("the node tries to reconnect", () -> proxy.refused() > 1);
    }

    private void replaceSession() {
        Wait.of(operator.cluster().sessions()).forEach(old -> Wait.of(operator.cluster().expireSession(old.session())));
        proxy.heal();
        Wait.until("the node rejoins", () -> Wait.of(operator.cluster().sessions()).stream()
                .anyMatch(session -> session.nodeId().equals(node.id())) && node.isConnected());
    }

    private static void assertFails(VxcError expected, Executable write) {
        assertEquals(expected, assertThrows(VxcException.class, write).error());
    }

    private Data plain(String name) {
        return new Data(node.vertx.sharedData(), name, node.manager.getSyncMap(name), node.manager.getSet(name),
                node.manager.getMultimap(name));
    }

    private static Data fenced(FencedData view, String name) {
        return new Data(view, name, view.getSyncMap(name), view.getSet(name), view.getMultimap(name));
    }

    /** One object of each type. */
    private static final class Data {
        final SharedMap<Object, Object> map;
        private final SharedCounter counter;
        private final Map<Object, Object> sync;
        private final SharedSet<Object> set;
        private final SharedMultimap<Object, Object> multimap;

        Data(SharedData data, String name, Map<Object, Object> sync, SharedSet<Object> set,
                SharedMultimap<Object, Object> multimap) {
            map = SharedMap.of(of(data.getClusterWideMap(name)));
            counter = SharedCounter.of(of(data.getCounter(name)));
            this.sync = sync;
            this.set = set;
            this.multimap = multimap;
        }

        /** Establishes contents that each of the writes changes, and returns them. */
        List<Object> fill() {
            of(Future.all(asList(map.clear(), set.clear(), multimap.clear(), counter.remove(), map.put("k", VALUE),
                    set.add("k"), multimap.put("k", 1), counter.addAndGet(5))));
            return contents();
        }

        List<Object> contents() {
            return asList(of(map.entries()), of(set.elements()), of(multimap.entries()), of(counter.get()));
        }

        List<Supplier<Future<?>>> writes() {
            return asList(() -> map.put("k", 2), () -> map.put("k", 2, TTL_MS), () -> map.putIfAbsent("new", 2),
                    () -> map.putIfAbsent("new", 2, TTL_MS), () -> map.remove("k"), () -> map.replace("k", 2),
                    () -> map.replace("k", 2, TTL_MS), () -> map.removeIfPresent("k", REORDERED),
                    () -> map.replaceIfPresent("k", REORDERED, 2), () -> map.replaceIfPresent("k", VALUE, 2, TTL_MS),
                    () -> map.setTtl("k", TTL_MS), () -> map.removeTtl("k"), map::clear,
                    counter::incrementAndGet, counter::getAndIncrement, () -> counter.compareAndSet(5, 7),
                    counter::remove, () -> set.add("new"), () -> set.remove("k"), set::clear,
                    () -> multimap.put("k", 2), () -> multimap.remove("k", 1), () -> multimap.removeKey("k"),
                    multimap::clear);
        }

        List<Supplier<Object>> syncWrites() {
            return asList(() -> sync.put("k", 2), () -> sync.putIfAbsent("new", 2), () -> sync.remove("k"),
                    () -> sync.remove("k", REORDERED), () -> sync.replace("k", 2), () -> sync.replace("k", VALUE, 2),
                    () -> sync.merge("k", 2, (old, given) -> given), () -> sync.computeIfAbsent("new", key -> 2),
                    () -> sync.keySet().retainAll(singleton("new")), () -> sync.values().remove(VALUE),
                    () -> sync.entrySet().iterator().next().setValue(2));
        }

        List<Future<?>> startWrites() {
            List<Future<?>> started = new ArrayList<>();
            writes().forEach(write -> started.add(write.get()));
            return started;
        }

        /** The events, results and effects of all writes. Each runs twice, so that its condition also fails. */
        List<Object> history() {
            List<Object> events = new CopyOnWriteArrayList<>();
            of(map.watch(change -> events.add(asList(change.type(), change.key(), change.value()))));
            of(set.watch(change -> events.add(asList(change.type(), change.element()))));
            of(multimap.watch(change -> events.add(asList(change.type(), change.key(), change.value()))));
            List<Supplier<Object>> all = new ArrayList<>(syncWrites());
            writes().forEach(write -> all.add(() -> of(write.get())));
            List<Object> results = new ArrayList<>();
            all.forEach(write -> results.add(asList(fill(), write.get(), write.get(), contents())));
            return asList(events, results);
        }
    }
}
