package io.bop.vxc.vertx.scenarios;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.util.Arrays.asList;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.testing.Wait;
import io.bop.vxc.vertx.web.BopSessionStore;
import io.bop.vxc.wire.Kind;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.Session;
import io.vertx.ext.web.sstore.SessionStore;
import java.util.Arrays;
import java.util.Date;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Change detection, conflicts and expiry in BopSessionStore, with a near cache that it must bypass. */
public abstract class WebSessionStorage extends WebSessionScenario {
    private String id;

    @BeforeEach
    void startWithASession() {
        start(new JsonObject().put("nearCache", new JsonObject().put(MAP, new JsonObject())));
        id = create(store);
    }

    private void assertWrites(int writes, Consumer<Session> change) {
        assertCost(1, writes, () -> {
            Session session = load(id);
            change.accept(session);
            save(session);
            save(session);
        });
    }

    @Test
    void onlyChangesAreWritten() {
        assertWrites(1, session -> session.put("json", new JsonObject().put("f", 1e10f)).put("bytes", new byte[1])
                .put("text", "Aa"));
        assertWrites(0, session -> session.put("n", session.remove("n")));
        assertWrites(1, session -> session.<JsonObject>get("json").put("k", 1));
        assertWrites(1, session -> session.<byte[]>get("bytes")[0]++);
        assertWrites(1, session -> session.put("text", "BB")); // the same hash code
        assertWrites(1, session -> session.put("n", 0L));
        assertArrayEquals(new byte[] {1}, (byte[]) value(id, "bytes"));
        assertWrites(1, session -> session.data().clear());
        assertWrites(0, session -> assertTrue(session.isEmpty()));
    }

    @Test
    void aCookieThatIsTooLongForAKeyIsUnknown() {
        assertNull(load(new String(new char[70_000])));
    }

    @Test
    void overlappingPutsOfOneRequestApplyInOrder() {
        Session session = store.createSession(TIMEOUT_MS);
        assertCost(0, 3, () -> of(Future.all(store.put(session.put("n", 1)), store.put(session.put("n", 2)),
                store.put(session.put("n", 1)), store.put(session))));
        assertEquals(1, value(session.id(), "n"));
    }

    @Test
    void anIdenticalConcurrentChangeConflictsButARefreshDoesNot() {
        age(id, 10);
        Session writer = load(id);
        Session loser = load(id);
        Session reader = load(id);
        assertWrites(1, session -> { });
        save(writer.put("n", 1));
        assertConflict(store.put(loser.put("n", 1)), "changed");
        age(id, 10);
        save(reader);
        assertWrites(0, session -> assertEquals(1, session.<Integer>get("n")));
        assertConflict(store.put(reader.put("other", reader.get("n"))), "changed");
    }

    @Test
    void aRequestInFlightDoesNotResurrectASession() {
        List<Consumer<String>> removals = asList(old -> of(store.delete(old)), old -> of(regenerate(load(old))),
                old -> Wait.of(entries.put(key(old), Wait.of(entries.get(key(old))), 1)));
        for (Consumer<String> removal : removals) {
            String old = create(stock); // so that a refresh is due
            Session session = load(old);
            removal.accept(old);
            Wait.until("the session is gone", () -> load(old) == null);
            save(session);
            assertConflict(store.put(session.put("n", 1)), "deleted");
            assertNull(load(old));
            assertConflict(regenerate(session), "deleted");
            assertNull(load(session.id()));
        }
    }

    @Test
    void aNewIdKeepsConcurrentChanges() {
        Session first = load(id);
        save(load(id).put("cart", 1));
        first.put("role", "member").remove("n");
        of(regenerate(first));
        save(first);
        assertConflict(store.put(first.put("cart", 0)), "changed");
        Session second = load(first.id());
        assertEquals(new JsonObject().put("cart", 1).put("role", "member").getMap(), second.data());
        save(load(first.id()).put("cart", 2));
        assertConflict(regenerate(second.put("cart", 3)), "changed");
        assertEquals(2, value(second.id(), "cart"));
        assertEquals(1, of(store.size()));
    }

    @Test
    void aNewIdCanFollowARetriedWrite() {
        age(id, 10);
        Session session = load(id);
        save(load(id));
        save(session.put("n", 1));
        of(regenerate(session));
        assertEquals(1, value(session.id(), "n"));
    }

    @Test
    void bothStoresShareSessionsAndDetectEachOthersChanges() {
        List<Object> values = asList(1L, 2, (short) 3, (byte) 4, 5.5, 6.5f, 'c', true, "\u00e9", Buffer.buffer("b"),
                new JsonObject().put("k", 1), new JsonArray().add(1));
        Session ours = load(id);
        values.forEach(value -> ours.put(value.getClass().getSimpleName(), value));
        save(ours);
        Session theirs = of(stock.get(id));
        assertEquals(asList(id, TIMEOUT_MS, ours.data()), asList(theirs.id(), theirs.timeout(), theirs.data()));
        of(stock.put(theirs)); // in another order, and with a TTL that has no slack
        assertWrites(1, session -> assertEquals(ours.data(), session.data()));
        assertWrites(0, session -> { });
        of(stock.put(theirs)); // our refresh has kept the version
        save(ours.put("n", 1));
        of(store.size()); // the stock store's near cache has seen the change
        failure(stock.put(theirs.put("n", 2)), 0, "version mismatch");
        of(stock.put(of(stock.get(id)).put("n", 3)));
        assertConflict(store.put(ours.put("n", 4)), "changed");
    }

    @Test
    void theTtlCoversSkippedRefreshesAndClockSkew() {
        for (int percent : new int[] {4, -4, 5, -6, -500}) { // negative: the writer's clock is ahead
            age(id, percent);
            assertWrites(Math.abs(percent) < 5 ? 0 : 1, session -> { });
        }
        assertEquals(TIMEOUT_MS * 110 / 100, ttlMs);
        for (long timeoutMs : new long[] {Long.MAX_VALUE, Long.MAX_VALUE - 1}) {
            Session endless = store.createSession(timeoutMs);
            save(endless);
            id = endless.id();
            assertWrites(1, session -> session.put("n", 1));
            assertWrites(0, session -> { });
            assertEquals(Long.MAX_VALUE, ttlMs);
        }
    }

    @Test
    void aReadNearExpiryExtendsTheEntryForItsRequestOnly() {
        for (int percent : new int[] {51, 109}) {
            for (String old : asList(create(store), create(stock))) {
                age(old, percent);
                assertCost(2, 1, () -> assertEquals(load(old).id(), load(old).id()));
                assertEquals(TIMEOUT_MS * 110 / 100, ttlMs);
                Session running = load(old);
                age(old, 111);
                assertNull(load(old));
                save(running.put("n", 1));
                assertEquals(1, value(old, "n"));
            }
        }
    }

    @Test
    void anAccessWithoutAPutKeepsTheSessionAlive() {
        age(id, 10);
        Session socket = load(id).put("unsaved", 1);
        save(load(id).put("n", 1));
        age(id, 40);
        socket.setAccessed();
        Wait.until("the session is refreshed", () -> load(id).lastAccessed() >= socket.lastAccessed());
        assertEquals(new JsonObject().put("n", 1).getMap(), load(id).data());
        assertCost(0, 0, socket::setAccessed);
    }

    @Test
    void anAccessDoesNotResurrectASession() {
        age(id, 10);
        Session socket = load(id);
        of(store.delete(id));
        socket.setAccessed();
        Wait.until("the refresh is tried", () -> relay.count(Kind.MAP_REPLACE_IF) > 0);
        save(socket);
        assertNull(load(id));
        assertCost(0, 0, socket::setAccessed);
    }

    /** The entries outlive their timeout, as after a restore or a reboot. */
    @Test
    void aTimedOutSessionNeverReturns() {
        for (String old : asList(create(store), create(stock))) {
            Session running = load(old);
            age(old, 111);
            assertCost(1, 0, () -> assertNull(load(old)));
            assertConflict(store.put(running.put("n", 1)), "expired");
            assertNull(load(old));
            assertConflict(regenerate(running), "expired");
        }
    }

    @Test
    void aRequestThatOutlastsItsSessionDoesNotReviveIt() {
        Session session = store.createSession(20);
        save(session);
        pause(50);
        assertCost(1, 0, () -> assertConflict(store.put(session.put("n", 1)), "expired"));
    }

    @Test
    void theLargestSessionCanBeChanged() {
        int size = (int) (7.8 * (1 << 20));
        save(load(id).put("large", new byte[size]));
        save(load(id).put("n", 1));
        failure(store.put(load(id).put("large", new byte[8 << 20])), 0, "exceed the limit");
        assertEquals(size, ((byte[]) value(id, "large")).length);
    }

    /** A value whose class has changed incompatibly. */
    public static final class Unlinkable extends JsonObject {
        @Override
        public int readFromBuffer(int position, Buffer buffer) {
            throw new NoClassDefFoundError("Cart");
        }
    }

    @Test
    void anUnreadableSessionIsLoggedAndUnknown() {
        Said log = closing(new Said());
        Session running = load(id);
        save(load(id).put("cart", new JsonObject()));
        byte[] renamed = new String(Wait.of(entries.get(key(id))), ISO_8859_1).replace("JsonObject", "JsonObjekt")
                .getBytes(ISO_8859_1);
        Wait.of(entries.put(key(id), renamed));
        assertNull(load(id));
        assertEquals(1, log.count(MAP, "treated as unknown", "JsonObjekt"), log::toString);
        assertConflict(store.put(running.put("n", 1)), "deleted");
        assertArrayEquals(renamed, Wait.of(entries.get(key(id))));
        for (byte[] other : asList(new byte[0], Arrays.copyOf(renamed, renamed.length / 2))) {
            Wait.of(entries.put(key(id), other));
            assertNull(load(id));
        }
        Session unlinkable = store.createSession(TIMEOUT_MS).put("cart", new Unlinkable());
        save(unlinkable);
        assertNull(load(unlinkable.id()));
        assertEquals(0, log.count(id));
    }

    @Test
    void invalidUseIsExplained() {
        assertFalse(BopSessionStore.isConflict(
                failure(store.put(load(id).put("date", new Date())), 0, "java.util.Date", "ClusterSerializable")));
        failure(store.put(stock.createSession(TIMEOUT_MS)), 0, "another store");
        failure(store.put(store.createSession(0)), 0, "positive session timeout");
        for (String option : asList("mapname", "mapName", "retryTimeout")) {
            assertRejected(node.vertx, new JsonObject().put(option, -1), option + "=-1");
        }
        Vertx local = Vertx.vertx();
        closing(() -> of(local.close()));
        assertRejected(local, new JsonObject(), "is not clustered");
        assertThrows(IllegalStateException.class, new BopSessionStore()::size);
    }

    protected static void assertRejected(Vertx vertx, JsonObject options, String reason) {
        String message = assertThrows(IllegalArgumentException.class, () -> BopSessionStore.create(vertx, options))
                .getMessage();
        assertTrue(message.contains(reason), message);
    }

    @Test
    void theStoreAndItsMapAreChosenExplicitly() {
        assertEquals(stock.getClass(), SessionStore.create(node.vertx).getClass());
        SessionStore named = BopSessionStore.create(node.vertx, "other");
        assertNotNull(of(node.getting("other", create(named))));
        of(named.clear());
        assertEquals(asList(0, 1), asList(of(named.size()), of(store.size())));
    }

    @Test
    void callbacksRunOnTheContextOfTheCaller() {
        Session session = load(id);
        Vertx other = Vertx.vertx();
        closing(() -> of(other.close()));
        Context context = of(other.executeBlocking(node.vertx::getOrCreateContext)); // not that of this thread
        List<Supplier<Future<?>>> calls = asList(() -> store.put(session), () -> store.put(session.put("k", 1)),
                () -> store.get(id), () -> BopSessionStore.create(node.vertx).get("unknown"), store::size,
                () -> store.delete(id), () -> store.put(session.put("k", 2)), store::clear);
        store.put(session.put("n", 1));
        for (Supplier<Future<?>> call : calls) {
            CompletableFuture<Context> actual = new CompletableFuture<>();
            context.runOnContext(none -> call.get().onComplete(outcome -> actual.complete(Vertx.currentContext())));
            assertSame(context, Wait.of(actual));
        }
    }
}
