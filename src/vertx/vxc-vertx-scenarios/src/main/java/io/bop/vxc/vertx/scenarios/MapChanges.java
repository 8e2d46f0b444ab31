package io.bop.vxc.vertx.scenarios;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.testing.Proxy;
import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import io.bop.vxc.vertx.data.MapChange;
import io.bop.vxc.vertx.data.MapWatch;
import io.bop.vxc.vertx.data.SharedMap;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What a shared map can do beyond what Vert.x asks for: changes are told, and times to live changed alone. */
public abstract class MapChanges extends Scenario {
    private static final long SOON_MS = 50;
    private static final long LATE_MS = 600_000;
    private static final int LARGE = 8 << 20; // bytes of a value; a few of them are more than may wait

    private Vxcd server;
    private Node node;
    private SharedMap<String, Object> map;
    private final List<String> told = new CopyOnWriteArrayList<>();

    @BeforeEach
    void begin() {
        server = hidden();
        node = join(config(server.endpoint()));
        map = map(node);
    }

    private static SharedMap<String, Object> map(Node node) {
        return of(node.vertx.sharedData().<String, Object>getClusterWideMap("map").map(SharedMap::of));
    }

    private void tell(MapChange<String, Object> change) {
        told.add(change.type() + " " + change.key() + " " + change.value());
    }

    @Test
    void everyChangeIsToldOnceAndInOrderWhoeverMakesIt() {
        Node other = join(config(server.endpoint()));
        SharedMap<String, Object> theirs = map(other);
        of(map.put("before", "it"));
        MapWatch watch = of(map.watch(this::tell));
        List<String> one = new CopyOnWriteArrayList<>();
        of(map.watch("b", change -> one.add(change.type() + " " + change.value())));
        of(map.put("a", 1));
        of(theirs.put("a", 2));
        of(theirs.replace("a", 3));
        of(map.put("b", "brief", SOON_MS));
        Wait.until("it expires", () -> told.contains("EXPIRED b null"));
        of(theirs.remove("a"));
        of(map.clear());
        of(map.put("last", "one"));
        Wait.until("all is told", () -> told.contains("PUT last one"));
        assertEquals(Arrays.asList("PUT a 1", "PUT a 2", "PUT a 3", "PUT b brief", "EXPIRED b null", "REMOVED a null",
                "CLEARED null null", "PUT last one"), told);
        assertEquals(Arrays.asList("PUT brief", "EXPIRED null", "CLEARED null"), one);
        of(watch.close());
        of(watch.close());
        of(map.put("after", "it"));
        of(map.remove("after"));
        assertEquals("PUT last one", told.get(told.size() - 1));
    }

    @Test
    void theHandlerRunsOnTheContextThatAskedForIt() {
        Context context = node.vertx.getOrCreateContext();
        AtomicReference<Context> seen = new AtomicReference<>();
        AtomicReference<Future<MapWatch>> watch = new AtomicReference<>();
        context.runOnContext(none -> watch.set(map.watch(change -> seen.set(Vertx.currentContext()))));
        Wait.until("it is asked for", () -> watch.get() != null && watch.get().succeeded());
        of(map.put("key", "value"));
        Wait.until("it is told", () -> seen.get() != null);
        assertSame(context, seen.get());
    }

    @Test
    void whoWasAwayHearsThatHeMissedSomethingThenEverythingAgain() {
        Proxy network = closing(server.proxy());
        Node far = join(config(network.endpoint()).put("sessionTimeoutMs", SHORT_LEASE_MS));
        of(map(far).watch(this::tell));
        for (int i = 0; i < 2; i++) {
            told.clear();
            int before = far.news.size();
            // Its watch can be back before its membership, and its absence would then be mistaken for the expiry.
            Wait.until("the node is a member", () -> node.manager.getNodes().contains(far.id()));
            network.cutSilently();
            Wait.until("the node is taken for dead", () -> !node.manager.getNodes().contains(far.id()));
            of(map.put("key", "missed"));
            network.heal();
            Wait.until("it is told", () -> told.contains("MISSED null null"));
            assertTrue(far.news.size() >= before);
            of(map.put("key", "new"));
            Wait.until("the next change is told", () -> told.contains("PUT key new"));
            assertEquals(1, Collections.frequency(told, "PUT key new"));
        }
    }

    @Test
    void aSlowHandlerMissesChangesRatherThanFillingTheHeap() {
        CountDownLatch slow = new CountDownLatch(1);
        byte[] large = new byte[LARGE];
        Context context = node.vertx.getOrCreateContext();
        AtomicReference<Future<MapWatch>> watch = new AtomicReference<>();
        context.runOnContext(none -> watch.set(map.watch(change -> told.add(change.type().name()))));
        Wait.until("it is asked for", () -> watch.get() != null && watch.get().succeeded());
        Node other = join(config(server.endpoint()));
        context.runOnContext(none -> Wait.until("it may go on", () -> slow.getCount() == 0));
        SharedMap<String, Object> theirs = map(other);
        for (int i = 0; i < 12; i++) {
            of(theirs.put("key", large));
        }
        Wait.of(node.manager.node().inSession(client -> client.map("map").size())); // all events come before its answer
        slow.countDown();
        Wait.until("it is told", () -> told.contains("MISSED"));
        assertTrue(told.size() < 12, told::toString);
        of(theirs.put("key", "small"));
        Wait.until("changes are told again", () -> told.get(told.size() - 1).equals("PUT"));
    }

    // ---- times to live ----

    @Test
    void theTimeToLiveIsChangedAlone() {
        assertFalse(of(map.setTtl("nobody", SOON_MS)));
        assertFalse(of(map.removeTtl("nobody")));
        assertEquals(0, of(map.size()));
        of(map.put("short", "value", LATE_MS));
        assertTrue(of(map.setTtl("short", SOON_MS)));
        Wait.until("it expires", () -> of(map.get("short")) == null);
        of(map.put("long", "value", SHORT_LEASE_MS));
        of(map.put("witness", "value", SHORT_LEASE_MS));
        assertTrue(of(map.removeTtl("long")));
        Wait.until("its old time is over", () -> of(map.get("witness")) == null);
        assertEquals("value", of(map.get("long")));
        failure(map.setTtl("long", 0), PROMPT_MS, "0");
        assertEquals("value", of(map.get("long")));
    }

    @Test
    void otherMapsAreToldApart() {
        Vertx alone = Vertx.vertx();
        try {
            assertNull(of(alone.sharedData().<String, String>getAsyncMap("map")
                    .map(local -> {
                        String said = assertThrows(IllegalArgumentException.class, () -> SharedMap.of(local))
                                .getMessage();
                        assertTrue(said.contains("BopClusterManager"), said);
                        return null;
                    })));
        } finally {
            of(alone.close());
        }
        assertSame(map, SharedMap.of(map));
    }
}
