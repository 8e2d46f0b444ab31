package io.bop.vxc.vertx.scenarios;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Arrays.asList;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.VxcClient;
import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import io.bop.vxc.vertx.data.SharedMap;
import io.bop.vxc.vertx.data.SharedMultimap;
import io.bop.vxc.vertx.data.SharedSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * The objects that the manager creates vanish with their last element. A destroy by another client reveals whether an
 * object still exists, and its watchers see that destroy in either case.
 */
public abstract class TransientObjects extends NearCacheScenario {
    private final List<String> changes = new CopyOnWriteArrayList<>();
    private Vxcd server;
    private VxcClient operator;
    private Node node;

    @BeforeEach
    void begin() {
        server = alone();
        operator = client(server.endpoint());
        node = joinCaching(config(server), "cached", patient());
    }

    private void awaitChanges(String... expected) {
        Wait.until("the changes arrive", () -> changes.size() >= expected.length);
        assertEquals(asList(expected), changes);
    }

    private boolean mapExisted(String name) {
        return Wait.of(operator.map(name).destroy());
    }

    @Test
    void aMapVanishesAndItsHandleAndWatchContinue() {
        SharedMap<Object, Object> map = map(node, "m");
        of(map.watchEntries(false, change -> changes.add(change.type() + " " + change.key())));
        of(map.put("a", 1));
        assertEquals(1, of(map.remove("a")));
        assertFalse(mapExisted("m"));
        assertEquals(0, of(map.size()));
        assertTrue(of(map.entries()).isEmpty());
        assertNull(of(map.replace("a", 2)));
        of(map.clear());
        assertNull(of(map.putIfAbsent("b", 1)));
        of(map.clear());
        assertFalse(mapExisted("m"));
        of(map.put("c", 1, 1));
        awaitChanges("ADDED a", "REMOVED a", "CLEARED null", "ADDED b", "CLEARED null", "CLEARED null", "ADDED c",
                "EXPIRED c");
        assertFalse(mapExisted("m"));
    }

    @Test
    void aSetVanishesAndItsHandleAndWatchContinue() {
        SharedSet<Object> set = node.manager.getSet("s");
        of(set.watch(change -> changes.add(change.type() + " " + change.element())));
        assertTrue(of(set.add("a")) && of(set.remove("a")));
        assertFalse(Wait.of(operator.set("s").destroy()));
        assertTrue(of(set.add("b")));
        assertEquals(1, of(set.size()));
        awaitChanges("ADDED a", "REMOVED a", "CLEARED null", "ADDED b");
    }

    @Test
    void aMultimapVanishesAndItsHandleAndWatchContinue() {
        SharedMultimap<Object, Object> multimap = node.manager.getMultimap("m");
        of(multimap.watch(change -> changes.add(change.type() + " " + change.key())));
        assertTrue(of(multimap.put("a", 1)) && of(multimap.remove("a", 1)));
        assertFalse(Wait.of(operator.multimap("m").destroy()));
        assertTrue(of(multimap.put("b", 1)));
        assertEquals(1, of(multimap.removeKey("b")));
        assertFalse(Wait.of(operator.multimap("m").destroy()));
        awaitChanges("ADDED a", "REMOVED a", "CLEARED null", "ADDED b", "KEY_REMOVED b", "CLEARED null");
    }

    @Test
    void aNearCacheFollowsAMapThatVanishesAndReturns() {
        SharedMap<Object, Object> cached = map(node, "cached");
        SharedMap<Object, Object> theirs = map(join(config(server)), "cached");
        for (int value = 0; value < 2; value++) {
            of(theirs.put("k", value));
            assertCurrent(cached, "k", value);
            of(theirs.remove("k"));
            assertFalse(mapExisted("cached"));
            assertCurrent(cached, "k", null);
        }
    }

    @Test
    void aBlockingMapVanishesAndReturns() {
        Map<Object, Object> map = node.manager.getSyncMap("m");
        map.put("k", 1);
        map.remove("k");
        assertFalse(mapExisted("m"));
        assertTrue(map.isEmpty());
        map.put("k", 2);
        assertEquals(2, map.get("k"));
    }

    @Test
    void theObjectsOfOtherClientsStay() {
        byte[] bytes = "s:k".getBytes(UTF_8);
        Wait.of(operator.map("theirs").put(bytes, bytes));
        of(map(node, "theirs").put("other", 1));
        of(map(node, "theirs").clear());
        assertTrue(mapExisted("theirs"));

        of(map(node, "adopted").put("k", 1));
        assertFalse(Wait.of(operator.map("adopted").create()));
        of(map(node, "adopted").clear());
        assertTrue(mapExisted("adopted"));
    }
}
