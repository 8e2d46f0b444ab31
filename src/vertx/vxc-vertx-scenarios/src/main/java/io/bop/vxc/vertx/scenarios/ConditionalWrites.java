package io.bop.vxc.vertx.scenarios;

import static java.util.Arrays.asList;
import static java.util.Collections.singletonMap;
import static java.util.stream.Collectors.toList;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.testing.Settings;
import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import io.vertx.core.json.JsonObject;
import io.vertx.core.shareddata.AsyncMap;
import java.math.BigDecimal;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Read-modify-write on both kinds of map, with keys and values whose bytes change in a round trip. */
public abstract class ConditionalWrites extends Scenario {
    private static final int WRITERS = 4;
    private static final int ROUNDS = Settings.number("VXC_JAVA_MAP_ROUNDS", 15);

    private Vxcd server;
    private Node node;
    private AsyncMap<Object, Object> map;

    @BeforeEach
    void begin() {
        server = alone();
        node = join(config(server));
        map = of(node.vertx.sharedData().getClusterWideMap("map"));
    }

    private static Set<Object> set(int capacity, Object... elements) {
        Set<Object> set = new HashSet<>(capacity);
        set.addAll(asList(elements));
        return set;
    }

    /** Calls the action with each number below WRITERS * ROUNDS, from several threads. */
    private static void concurrently(IntConsumer action) {
        ExecutorService writers = Executors.newFixedThreadPool(WRITERS);
        try {
            List<CompletableFuture<Void>> calls = IntStream.range(0, WRITERS * ROUNDS)
                    .mapToObj(number -> CompletableFuture.runAsync(() -> action.accept(number), writers))
                    .collect(toList());
            calls.forEach(Wait::of); // one hang timeout per call, because the total time grows with ROUNDS
        } finally {
            writers.shutdownNow();
        }
    }

    @Test
    void theValueThatWasJustReadIsAccepted() {
        Map<Object, Object> blocking = node.manager.getSyncMap("map");
        for (Object value : asList(set(64, "a"), new HashMap<>(singletonMap("k", set(64, 1))),
                new JsonObject().put("price", new BigDecimal("1.10")))) {
            of(map.put("key", value));
            assertFalse(of(map.replaceIfPresent("key", set(64, "b"), "wrong")));
            assertFalse(of(map.removeIfPresent("key", new JsonObject())));
            assertTrue(of(map.replaceIfPresent("key", of(map.get("key")), value)));
            assertTrue(of(map.replaceIfPresent("key", of(map.get("key")), value, Wait.NEVER_MS)));
            assertTrue(blocking.replace("key", blocking.get("key"), value));
            assertTrue(blocking.containsValue(blocking.get("key")));
            assertTrue(blocking.remove("key", blocking.get("key")));
            of(map.put("key", value));
            assertTrue(of(map.removeIfPresent("key", of(map.get("key")))));
            assertFalse(of(map.removeIfPresent("key", value)));
        }
    }

    @Test
    void concurrentWritersLoseNoUpdate() {
        AsyncMap<String, Set<Object>> sets = of(node.vertx.sharedData().getClusterWideMap("map"));
        of(sets.put("replace", set(64)));
        Map<String, Set<Object>> blocking = node.manager.getSyncMap("map");
        Map<String, Integer> counts = node.manager.getSyncMap("counts");
        concurrently(number -> {
            Wait.until("the set is replaced", () -> {
                Set<Object> before = of(sets.get("replace"));
                Set<Object> after = set(1024, number);
                after.addAll(before);
                return of(sets.replaceIfPresent("replace", before, after));
            });
            blocking.compute("compute", (key, old) -> {
                Set<Object> set = old == null ? set(64) : old;
                set.add(number); // modifies the old value
                return set;
            });
            counts.merge("merge", 1, Integer::sum);
            counts.computeIfPresent("merge", (key, count) -> count + 1);
            counts.replaceAll((key, count) -> count + 1);
        });
        assertEquals(WRITERS * ROUNDS, blocking.get("replace").size());
        assertEquals(WRITERS * ROUNDS, blocking.get("compute").size());
        assertEquals(3 * WRITERS * ROUNDS, counts.get("merge"));
    }

    @Test
    void removeIfKeepsAnEntryThatChangesAfterItWasTested() {
        Map<String, String> blocking = node.manager.getSyncMap("map");
        blocking.put("key", "stale");
        assertFalse(blocking.values().removeIf(value -> blocking.put("key", "fresh") != null));
        assertFalse(blocking.entrySet().removeIf(entry -> blocking.put("key", "fresher") != null));
        assertEquals("fresher", blocking.get("key"));
        assertTrue(node.manager.getSyncMap("__vertx.haInfo") instanceof ConcurrentMap);
    }
}
