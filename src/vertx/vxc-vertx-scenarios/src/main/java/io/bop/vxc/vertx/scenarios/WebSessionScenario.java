package io.bop.vxc.vertx.scenarios;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Arrays.asList;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.VxcMap;
import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import io.bop.vxc.vertx.web.BopSessionStore;
import io.bop.vxc.wire.Kind;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.Session;
import io.vertx.ext.web.sstore.ClusteredSessionStore;
import io.vertx.ext.web.sstore.SessionStore;
import java.nio.ByteBuffer;

/** What the scenarios of BopSessionStore share: a node with both stores, and a relay that counts its requests. */
abstract class WebSessionScenario extends Scenario {
    static final String MAP = "vertx-web.sessions";
    static final long TIMEOUT_MS = 10_000_000;

    Vxcd server;
    Relay relay;
    Node node;
    SessionStore store;
    SessionStore stock;
    VxcMap entries;
    /** The TTL of the last conditional write. */
    volatile long ttlMs;

    void start(JsonObject settings) {
        server = hidden();
        relay = closing(new Relay(server));
        relay.refusal = request -> {
            if (request.kind == Kind.MAP_REPLACE_IF) {
                ttlMs = request.number("ttl_ms");
            }
            return null;
        };
        entries = client(server.endpoint()).map(MAP);
        use(join(config(server.namedEndpoint()).mergeIn(settings)));
    }

    void use(Node joined) {
        node = joined;
        store = BopSessionStore.create(node.vertx, 0);
        stock = ClusteredSessionStore.create(node.vertx);
    }

    /** Stores a session in which "n" is 0, and returns its id. */
    static String create(SessionStore in) {
        Session session = in.createSession(TIMEOUT_MS).put("n", 0);
        of(in.put(session));
        return session.id();
    }

    Session load(String id) {
        return of(store.get(id));
    }

    Object value(String id, String key) {
        return load(id).get(key);
    }

    void save(Session session) {
        of(store.put(session));
    }

    /** Makes the calls with which SessionHandler changes an id. */
    Future<Void> regenerate(Session session) {
        return store.delete(session.regenerateId().oldId()).compose(deleted -> store.put(session));
    }

    static byte[] key(String id) {
        return ("s:" + id).getBytes(UTF_8);
    }

    /** Sets the stored time of the last access to this percentage of the timeout ago. */
    void age(String id, int percent) {
        byte[] bytes = Wait.of(entries.get(key(id)));
        int offset = new String(bytes, UTF_8).indexOf(id) + id.length() + Long.BYTES;
        ByteBuffer.wrap(bytes).putLong(offset, System.currentTimeMillis() - TIMEOUT_MS * percent / 100);
        Wait.of(entries.put(key(id), bytes));
    }

    void assertCost(int reads, int writes, Runnable action) {
        Kind[] kinds = {Kind.MAP_PUT, Kind.MAP_PUT_IF_ABSENT, Kind.MAP_REPLACE_IF, Kind.MAP_REMOVE};
        int readsBefore = relay.count(Kind.MAP_GET);
        int writesBefore = relay.count(kinds);
        action.run();
        of(store.size()); // follows any request that the action has not awaited
        assertEquals(asList(reads, writes),
                asList(relay.count(Kind.MAP_GET) - readsBefore, relay.count(kinds) - writesBefore));
    }

    static void assertConflict(Future<?> put, String reason) {
        assertTrue(BopSessionStore.isConflict(failure(put, 0, MAP, reason)));
    }

    static void assertStoredOrConflict(Future<?> put) {
        of(put.recover(failure -> BopSessionStore.isConflict(failure) ? Future.succeededFuture()
                : Future.failedFuture(failure)));
    }
}
