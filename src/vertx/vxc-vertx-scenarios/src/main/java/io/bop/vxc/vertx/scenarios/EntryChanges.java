package io.bop.vxc.vertx.scenarios;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Arrays.asList;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.VxcClient;
import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import io.bop.vxc.vertx.data.EntryChange;
import io.bop.vxc.vertx.data.SharedMap;
import io.bop.vxc.vertx.data.ValueException;
import io.bop.vxc.wire.Kind;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Map watches that distinguish added from updated entries, and carry old values. */
public abstract class EntryChanges extends NearCacheScenario {
    private final List<String> changes = new CopyOnWriteArrayList<>();
    private Vxcd server;
    private Node node;
    private SharedMap<Object, Object> map;

    @BeforeEach
    void begin() {
        server = alone();
        node = joinCaching(config(server).put("defaultTtlMs", new JsonObject().put("brief", 1)), "m", patient());
        map = map(node, "m");
    }

    private static Handler<EntryChange<Object, Object>> into(List<String> list) {
        return change -> list.add(change.type() + " " + change.key() + " " + change.oldValue() + " " + change.value());
    }

    private static void await(List<String> list, String... expected) {
        Wait.until("the changes arrive", () -> list.size() >= expected.length);
        assertEquals(asList(expected), list);
    }

    @Test
    void eachWatchReceivesWhatItRequested() {
        List<String> withoutOld = new CopyOnWriteArrayList<>();
        List<String> ofKey = new CopyOnWriteArrayList<>();
        List<String> plain = new CopyOnWriteArrayList<>();
        of(map.put("a", 0));
        of(map.watchEntries(true, into(changes)));
        of(map.watchEntries(false, into(withoutOld)));
        of(map.watchEntries("b", true, into(ofKey)));
        of(map.watch(change -> plain.add(change.type() + " " + change.value())));
        of(map.put("a", 1));
        of(map.putIfAbsent("a", 9));
        of(map.putIfAbsent("b", 2));
        of(map.replaceIfPresent("b", 2, 3));
        of(map.remove("b"));
        of(map.clear());
        await(changes, "UPDATED a 0 1", "ADDED b null 2", "UPDATED b 2 3", "REMOVED b 3 null",
                "CLEARED null null null");
        await(withoutOld, "UPDATED a null 1", "ADDED b null 2", "UPDATED b null 3", "REMOVED b null null",
                "CLEARED null null null");
        await(ofKey, "ADDED b null 2", "UPDATED b 2 3", "REMOVED b 3 null", "CLEARED null null null");
        await(plain, "PUT 1", "PUT 2", "PUT 3", "REMOVED null", "CLEARED null");
    }

    @Test
    void aChangeOfTheTtlIsNotReportedAndAnExpiryHasTheOldValue() {
        SharedMap<Object, Object> brief = map(node, "brief");
        of(brief.watchEntries(true, into(changes)));
        of(brief.put("k", 1, Wait.NEVER_MS));
        of(brief.removeTtl("k"));
        of(brief.setTtl("k", Wait.NEVER_MS));
        of(brief.put("k", 2)); // with the default TTL
        Wait.until("it expires", () -> of(brief.get("k")) == null);
        of(brief.put("k", 3, Wait.NEVER_MS));
        await(changes, "ADDED k null 1", "UPDATED k 1 2", "EXPIRED k 2 null", "ADDED k null 3");
    }

    @Test
    void aCachedGetInTheHandlerSeesTheChange() {
        SharedMap<Object, Object> theirs = map(join(config(server)), "m");
        List<Future<Boolean>> current = new CopyOnWriteArrayList<>();
        of(map.watchEntries(true, change -> current.add(map.get("k").map(value -> change.value().equals(value)))));
        for (int i = 0; i < 20; i++) {
            int count = i + 1;
            warm(map, "k", i == 0 ? null : i - 1);
            of(theirs.put("k", i));
            Wait.until("the handler has run", () -> current.size() == count);
            assertTrue(of(current.get(i)));
        }
    }

    @Test
    void aRenewedWatchStillHasOldValues() {
        VxcClient operator = client(server.endpoint());
        of(map.put("k", 1));
        of(map.watchEntries(true, into(changes)));
        Wait.of(operator.cluster().expireSession(node.session(operator).session()));
        await(changes, "MISSED null null null");
        of(map.put("k", 2));
        await(changes, "MISSED null null null", "UPDATED k 1 2");
    }

    /** If the response to the renewal is lost, the resumed session replays events before the response is repeated. */
    @Test
    void noChangeAfterAGapIsDeliveredBeforeMissed() {
        Vxcd hidden = closing(Vxcd.hidden(folder.resolve("hidden")));
        Relay relay = closing(new Relay(hidden));
        VxcClient operator = client(hidden.endpoint());
        Node relayed = join(config("127.0.0.1:" + hidden.port));
        of(map(relayed, "m").watchEntries(true, into(changes)));
        relay.refusal = request -> {
            if (request.kind == Kind.WATCH_CHANGES && relay.count(Kind.SESSION_RESUME) == 0) {
                relay.cutAt = Kind.NUMBER_REPLY;
            } else if (request.kind == Kind.SESSION_RESUME) {
                relay.cutAt = null;
                Wait.of(operator.map("m").put("s:k".getBytes(UTF_8), "i:1".getBytes(UTF_8)));
            }
            return null;
        };
        Wait.of(operator.cluster().expireSession(relayed.session(operator).session()));
        Wait.until("the handler is called", () -> !changes.isEmpty());
        assertEquals("MISSED null null null", changes.get(0));
    }

    @Test
    void anUndecodableOldValueDoesNotHideTheNewOne() {
        CompletableFuture<EntryChange<Object, Object>> seen = new CompletableFuture<>();
        Wait.of(client(server.endpoint()).map("m").put("s:k".getBytes(UTF_8), new byte[0]));
        of(map.watchEntries(true, seen::complete));
        of(map.put("k", 1));
        assertThrows(ValueException.class, Wait.of(seen)::oldValue);
        assertEquals(1, Wait.of(seen).value());
    }

    /** A removal has no new value, so only its old value counts toward the limit. */
    @Test
    void oldValuesCannotFillTheHeapOfASlowHandler() {
        int count = 10;
        SharedMap<Object, Object> theirs = map(join(config(server)), "m");
        for (int key = 0; key < count; key++) {
            of(theirs.put(key, new byte[8 << 20]));
        }
        CompletableFuture<Void> proceed = new CompletableFuture<>();
        of(map.watchEntries(true, change -> {
            proceed.join();
            changes.add(change.type().name());
        }));
        for (int key = 0; key < count; key++) {
            byte[] keyBytes = ("i:" + key).getBytes(UTF_8);
            Wait.of(node.manager.node().inSession(client -> client.map("m").delete(keyBytes)));
        }
        proceed.complete(null);
        Wait.until("the handler catches up", () -> changes.contains("MISSED") || changes.size() == count);
        assertEquals("MISSED", changes.get(changes.size() - 1));
    }
}
