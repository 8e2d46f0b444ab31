package io.bop.vxc.vertx.scenarios;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.VxcError;
import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import io.bop.vxc.vertx.data.FencedLock;
import io.bop.vxc.vertx.data.SharedMap;
import io.bop.vxc.wire.Kind;
import io.vertx.core.AbstractVerticle;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.ThreadingModel;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.function.Supplier;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The consistency of the near cache in a healthy cluster. */
public abstract class NearCaching extends NearCacheScenario {
    private Vxcd server;
    private Relay relay;
    private Node node;
    private Node other;
    private SharedMap<Object, Object> map;
    private SharedMap<Object, Object> theirs;

    @BeforeEach
    void begin() {
        server = hidden();
        relay = closing(new Relay(server));
        node = joinCaching(config(server.namedEndpoint()), "*", patient());
        other = join(config(server.endpoint()).put("onlyGivenEndpoints", true));
        map = map(node, "m");
        theirs = map(other, "m");
    }

    @Test
    void aHitSendsNoRequest() {
        of(theirs.put("k", "v"));
        warm(map, "k", "v");
        warm(map, "absent", null);
        int gets = relay.count(Kind.MAP_GET);
        assertEquals(gets, map.nearCacheStats().misses());
        assertEquals("v", of(map.get("k")));
        assertNull(of(map.get("absent")));
        assertEquals(gets, relay.count(Kind.MAP_GET));
        assertEquals(2, map.nearCacheStats().entries());
        assertEquals("v", of(map.getUncached("k")));
        assertEquals(gets + 1, relay.count(Kind.MAP_GET));
        assertNull(theirs.nearCacheStats());
    }

    @Test
    void everyChangeByAnotherClientInvalidates() {
        warm(map, "k", null);
        warm(map, "unchanged", null);
        of(theirs.put("k", 1));
        assertCurrent(map, "k", 1);
        of(theirs.replace("k", 2));
        assertCurrent(map, "k", 2);
        of(theirs.remove("k"));
        of(map.size());
        assertEquals(1, map.nearCacheStats().entries(), "other keys stay cached");
        assertCurrent(map, "k", null);
        for (Runnable wipe : Arrays.<Runnable>asList(() -> of(theirs.clear()),
                () -> Wait.of(client(server.endpoint()).map("m").destroy()))) {
            of(theirs.put("k", 3));
            assertCurrent(map, "k", 3);
            wipe.run();
            assertCurrent(map, "k", null);
        }
    }

    @Test
    void anEntryExpiresInTheCacheToo() {
        of(theirs.put("k", "v", Wait.NEVER_MS));
        warm(map, "k", "v");
        of(theirs.setTtl("k", 1000));
        Wait.until("it expires", () -> of(map.get("k")) == null); // reads it again before the expiry, if there is time
        assertNull(of(theirs.get("k")));
    }

    /** The get is issued while the write is in flight, and a read of the old value before that. */
    private void assertWrite(Object before, Supplier<Future<?>> write, Object after) {
        for (boolean cached : new boolean[] {true, false}) {
            of(before == null ? theirs.remove("k") : theirs.put("k", before).mapEmpty());
            of(map.size());
            if (cached) {
                warm(map, "k", before);
            }
            Future<Object> earlier = map.get("k");
            Future<?> written = write.get();
            assertEquals(after, of(map.get("k")));
            assertEquals(before, of(earlier));
            of(written);
            warm(map, "k", after);
        }
    }

    @Test
    void aNodeReadsItsOwnWrites() {
        assertWrite(1, () -> map.put("k", 2), 2);
        assertWrite(1, () -> map.put("k", 2, Wait.NEVER_MS), 2);
        assertWrite(null, () -> map.putIfAbsent("k", 2), 2);
        assertWrite(null, () -> map.putIfAbsent("k", 2, Wait.NEVER_MS), 2);
        assertWrite(1, () -> map.replace("k", 2), 2);
        assertWrite(1, () -> map.replace("k", 2, Wait.NEVER_MS), 2);
        assertWrite(1, () -> map.replaceIfPresent("k", 1, 2), 2);
        assertWrite(1, () -> map.replaceIfPresent("k", 1, 2, Wait.NEVER_MS), 2);
        assertWrite(1, () -> map.remove("k"), null);
        assertWrite(1, () -> map.removeIfPresent("k", 1), null);
        assertWrite(1, () -> map.clear(), null);
        assertWrite(1, () -> map.setTtl("k", Wait.NEVER_MS), 1);
        assertWrite(1, () -> map.removeTtl("k"), 1);
        assertWrite(1, () -> map(node, "m").put("k", 2), 2);
    }

    @Test
    void aWriteWithoutEffectIsNotCached() {
        assertWrite(1, () -> map.putIfAbsent("k", 2), 1);
        assertWrite(null, () -> map.replace("k", 2), null);
        assertWrite(1, () -> map.replaceIfPresent("k", 3, 2), 1);
        assertWrite(1, () -> map.removeIfPresent("k", 3), 1);
        failure(map.put("k", new Object()), 0, "Serializable");
        relay.refusal = request -> request.kind == Kind.MAP_PUT ? VxcError.ENOSPC : null;
        failure(map.put("k", 2), 0, "ENOSPC");
        warm(map, "k", 1);
    }

    @Test
    void aFailedReadIsNotCached() {
        relay.refusal = request -> request.kind == Kind.MAP_GET ? VxcError.ENOMEM : null;
        failure(map.get("k"), 0, "ENOMEM");
        assertEquals(0, map.nearCacheStats().entries());
        relay.refusal = request -> null;
        warm(map, "k", null);
        Wait.of(client(server.endpoint()).map("m").put("s:k".getBytes(StandardCharsets.UTF_8), new byte[1]));
        of(map.size());
        failure(map.get("k"), 0, "no type tag");
        failure(map.get("k"), 0, "no type tag");
    }

    @Test
    void syncMapsBypassTheCacheAndInvalidateIt() {
        Map<Object, Object> sync = node.manager.getSyncMap("m");
        warm(map, "k", null);
        sync.put("k", 1);
        warm(map, "k", 1);
        sync.merge("k", 1, (old, more) -> 2);
        warm(map, "k", 2);
        int gets = relay.count(Kind.MAP_GET);
        assertEquals(2, sync.get("k"));
        assertEquals(gets + 1, relay.count(Kind.MAP_GET));
        assertNull(map(node, "__vertx.haInfo").nearCacheStats());
    }

    @Test
    void callersNeverShareAMutableValue() {
        JsonObject json = new JsonObject().put("n", 1);
        of(map.put("json", json));
        json.put("n", 2);
        of(map.put("bytes", new byte[] {1}));
        of(map.put("buffer", Buffer.buffer("a")));
        for (int i = 0; i < 4; i++) {
            assertEquals(1, ((JsonObject) of(map.get("json"))).remove("n"));
            byte[] bytes = (byte[]) of(map.get("bytes"));
            assertArrayEquals(new byte[] {1}, bytes);
            bytes[0]++;
            Buffer buffer = (Buffer) of(map.get("buffer"));
            assertEquals("a", buffer.toString());
            buffer.setByte(0, (byte) 'b');
        }
        assertTrue(map.nearCacheStats().hits() >= 6);
        warm(map, new JsonObject().put("id", 1), null);
        of(theirs.put(new JsonObject().put("id", 1), "v"));
        assertCurrent(map, new JsonObject().put("id", 1), "v");
    }

    @Test
    void verticlesShareOneCacheThatOutlivesThem() {
        int watches = relay.count(Kind.WATCH_ADD);
        for (ThreadingModel model : Arrays.asList(ThreadingModel.EVENT_LOOP, ThreadingModel.WORKER)) {
            String id = of(node.vertx.deployVerticle(() -> new AbstractVerticle() {
                @Override
                public void start(Promise<Void> started) {
                    read().compose(first -> read()).compose(second -> read())
                            .onSuccess(started::complete).onFailure(started::fail);
                }

                private Future<Void> read() {
                    return vertx.sharedData().getAsyncMap("m").compose(found -> found.get("k").map(value -> {
                        assertSame(context, Vertx.currentContext());
                        return null;
                    }));
                }
            }, new DeploymentOptions().setInstances(8).setThreadingModel(model)));
            of(node.vertx.undeploy(id));
        }
        assertEquals(watches + 1, relay.count(Kind.WATCH_ADD));
        assertEquals(48, map.nearCacheStats().hits() + map.nearCacheStats().misses());
        assertTrue(map.nearCacheStats().hits() >= 24, map.nearCacheStats()::toString);
        int heartbeats = relay.count(Kind.MAP_SIZE);
        Wait.until("the heartbeat continues", () -> relay.count(Kind.MAP_SIZE) > heartbeats);
        of(theirs.put("k", 1));
        assertCurrent(map, "k", 1);
    }

    @Test
    void aChainOfHitsDoesNotOverflowTheStack() {
        warm(map, "k", null);
        AtomicInteger left = new AtomicInteger(50_000);
        Promise<Object> done = Promise.promise();
        node.vertx.runOnContext(none -> chain(left, done));
        of(done.future());
    }

    private void chain(AtomicInteger left, Promise<Object> done) {
        map.get("k").onComplete(result -> {
            if (result.failed() || left.decrementAndGet() == 0) {
                done.handle(result);
            } else {
                chain(left, done);
            }
        });
    }

    @Test
    void aGetInAWatchHandlerSeesTheChange() {
        List<Future<Boolean>> seen = new CopyOnWriteArrayList<>();
        of(map.watch(change -> seen.add(map.get("k").map(value -> change.value().equals(value)))));
        for (int i = 0; i < 100; i++) {
            warm(map, "k", i == 0 ? null : i - 1);
            of(theirs.put("k", i));
            int count = i + 1;
            Wait.until("the handler runs", () -> seen.size() == count);
            assertTrue(of(seen.get(i)));
        }
    }

    @Test
    void aGetUnderALockSeesThePreviousHoldersWrite() {
        of(map.put("k", 0));
        for (int i = 0; i < 20; i++) {
            FencedLock held = of(other.locking("l", Wait.HANG_MS));
            warm(map, "k", i);
            Future<Object> read = node.locking("l", Wait.HANG_MS)
                    .compose(lock -> map.get("k").onComplete(done -> lock.release()));
            of(theirs.put("k", i + 1));
            held.release();
            assertEquals(i + 1, of(read));
        }
        // The race above is rare on loopback, so also check that a read must follow the grant. No heartbeat can.
        warm(map, "k", 20);
        relay.refusal = request -> request.kind == Kind.MAP_SIZE ? VxcError.ENOMEM : null;
        failure(map.size(), 0, "ENOMEM");
        of(node.locking("l", Wait.HANG_MS));
        long misses = map.nearCacheStats().misses();
        assertEquals(20, of(map.get("k")));
        assertEquals(20, of(map.get("k")));
        assertEquals(misses + 1, map.nearCacheStats().misses());
    }

    @Test
    void concurrentFillsNeverKeepAnOldValue() {
        int keys = 4;
        AtomicIntegerArray floor = new AtomicIntegerArray(keys); // what this node has written or read
        List<Traffic> readers = new ArrayList<>();
        for (int i = 0; i < keys; i++) {
            int key = i;
            of(map.put(key, 0));
            readers.add(Traffic.of(2, () -> {
                int least = floor.get(key);
                return map.get(key).map(value -> {
                    assertFalse((int) value < least, () -> "read " + value + " after " + least);
                    return floor.accumulateAndGet(key, (int) value, Math::max);
                });
            }));
        }
        for (int value = 1; value <= 400; value++) {
            int key = value % keys;
            if (value % 3 == 0) {
                of(map.put(key, value));
            } else {
                of(theirs.put(key, value));
                of(map.size());
            }
            floor.set(key, value);
            assertEquals(value, of(map.get(key)));
        }
        readers.forEach(Traffic::stop);
        assertTrue(map.nearCacheStats().hits() > 0);
    }
}
