package io.bop.vxc.vertx.scenarios;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.Limits;
import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import io.bop.vxc.vertx.data.MapWatch;
import io.bop.vxc.vertx.data.SharedMap;
import io.bop.vxc.wire.Kind;
import io.vertx.core.Future;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The limits of the near cache at their documented values, and the release of its resources. */
public abstract class NearCacheBounds extends NearCacheScenario {
    private static final int OVERHEAD_BYTES = 192;

    private static <T> List<T> all(int count, IntFunction<Future<T>> call) {
        List<Future<T>> calls = IntStream.range(0, count).mapToObj(call).collect(Collectors.toList());
        return of(Future.all(calls)).list();
    }

    @Test
    void theDefaultIsTenThousandEntries() {
        SharedMap<Object, Object> map = map(joinCaching(config(alone()), "m", patient()), "m");
        warm(map, 0, null);
        all(10_000, map::get);
        assertEquals(10_000, map.nearCacheStats().entries());
        assertEquals(0, map.nearCacheStats().evictions());
        warm(map, 10_000, null);
        assertEquals(10_000, map.nearCacheStats().entries());
        assertEquals(1, map.nearCacheStats().evictions());
    }

    @Test
    void theDefaultIs32MibAndHoldsTheLargestValue() {
        SharedMap<Object, Object> map = map(joinCaching(config(alone()), "m", patient()), "m");
        warm(map, "a", null);
        int largest = Limits.VALUE_SIZE_MAX - "b:".length();
        int rest = (32 << 20) - 2 * largest - 3 * (OVERHEAD_BYTES + "s:a".length() + "b:".length());
        putAndGet(map, "a", largest);
        putAndGet(map, "b", largest);
        putAndGet(map, "c", rest);
        assertEquals(32 << 20, map.nearCacheStats().bytes());
        assertEquals(0, map.nearCacheStats().evictions());
        putAndGet(map, "c", rest + 1);
        assertEquals(2, map.nearCacheStats().entries());
        assertEquals(1, map.nearCacheStats().evictions());
    }

    private static void putAndGet(SharedMap<Object, Object> map, String key, int size) {
        of(map.put(key, new byte[size]));
        assertEquals(size, ((byte[]) of(map.get(key))).length);
    }

    @Test
    void mapsOfOnePatternShareItsLimits() {
        Node node = joinCaching(config(alone()), "m*", patient().put("maxEntries", 2).put("maxBytes", 1024));
        for (int i = 0; i < 5; i++) {
            of(map(node, "m" + i).put("k", i));
            warm(map(node, "m" + i), "k", i);
        }
        assertEquals(2, IntStream.range(0, 5).map(i -> map(node, "m" + i).nearCacheStats().entries()).sum());
        SharedMap<Object, Object> last = map(node, "m4");
        putAndGet(last, "oversized", 1024);
        assertEquals(1, last.nearCacheStats().entries());
    }

    @Test
    void aNodeCaches1024MapsAndReplacesIdleOnes() {
        Said said = closing(new Said());
        Vxcd server = hidden();
        Relay relay = closing(new Relay(server));
        Node node = joinCaching(config(server.namedEndpoint()), "m*", patient());
        int before = relay.count(Kind.WATCH_ADD);
        long startNs = System.nanoTime();
        all(1024, i -> node.getting("m" + i, "k"));
        assertEquals(before + 1024, relay.count(Kind.WATCH_ADD));
        assertEquals(0, said.count("near cache"));
        SharedMap<Object, Object> busy = map(node, "m0");
        SharedMap<Object, Object> extra = map(node, "m1024");
        of(extra.put("k", "v"));
        Wait.until("an idle map is replaced", () -> {
            of(busy.get("k"));
            assertEquals("v", of(extra.get("k")));
            return extra.nearCacheStats().hits() > 0;
        });
        assertTrue(millisSince(startNs) >= 10_000);
        assertEquals(1, said.count("near cache of map \"m1024\"", "at most 1024 maps"));
        assertTrue(relay.count(Kind.WATCH_ADD) - before - relay.count(Kind.WATCH_REMOVE) <= 1024);
        assertEquals(1, busy.nearCacheStats().entries());
        of(map(node, "m1").put("k", "new"));
        warm(map(node, "m1"), "k", "new");
    }

    @Test
    void theCacheIsBypassedWhileTheSessionHas4096Watches() {
        Said said = closing(new Said());
        Node node = joinCaching(config(alone()), "m", patient());
        SharedMap<Object, Object> watched = map(node, "watched");
        List<MapWatch> watches = all(4096, i -> watched.watch(i, change -> { }).otherwiseEmpty());
        SharedMap<Object, Object> map = map(node, "m");
        for (int i = 0; i < 5; i++) {
            of(map.put("k", i));
            assertEquals(i, of(map.get("k")));
            assertEquals(0, map.nearCacheStats().entries());
        }
        assertEquals(1, said.count("near cache of map \"m\" is bypassed", "watch"), said::toString);
        of(watches.get(0).close());
        warm(map, "k", 4);
    }

    @Test
    void closingReleasesTheEntriesAndFailsLaterGets() {
        Vxcd server = alone();
        Node node = joinCaching(config(server), "m", patient());
        SharedMap<Object, Object> map = map(node, "m");
        warm(map, "k", null);
        Wait.of(node.manager.node().leave());
        assertEquals(0, map.nearCacheStats().entries());
        failure(map.get("k"), 0, "has left the cluster");
        assertEquals(0, Wait.of(client(server.endpoint()).cluster().sessions()).size());
    }
}
