package io.bop.vxc.vertx.scenarios;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.VxcClient;
import io.bop.vxc.VxcError;
import io.bop.vxc.VxcException;
import io.bop.vxc.WatchTarget;
import io.bop.vxc.testing.Proxy;
import io.bop.vxc.testing.TwoSites;
import io.bop.vxc.testing.Users;
import io.bop.vxc.testing.Vxc;
import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import io.bop.vxc.vertx.data.MapChange;
import io.bop.vxc.vertx.data.SharedMap;
import io.bop.vxc.wire.Kind;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

/** The near cache during outages, and after events were lost. */
public abstract class NearCacheFaults extends NearCacheScenario {
    private Vxcd server;
    private Proxy network;
    private Node node;
    private SharedMap<Object, Object> map;
    private SharedMap<Object, Object> theirs;

    /** Starts a node behind a proxy that has cached the value "old" of the key "k". */
    private void start(JsonObject more, JsonObject settings) {
        server = hidden();
        network = closing(server.proxy());
        theirs = map(join(config(server.endpoint()).put("onlyGivenEndpoints", true)), "m");
        cacheOld(config(network.endpoint()).mergeIn(more), settings);
    }

    private void cacheOld(JsonObject config, JsonObject settings) {
        node = joinCaching(config, "m", settings);
        map = map(node, "m");
        of(map.put("k", "old"));
        warm(map, "k", "old");
    }

    /** Asserts that a get is sent to the cluster. */
    private Future<Object> miss() {
        long misses = map.nearCacheStats().misses();
        Future<Object> value = map.get("k");
        assertEquals(misses + 1, map.nearCacheStats().misses());
        return value;
    }

    /** Reads another key first, because the first get after an outage bypasses the cache and replaces its entry. */
    private void assertRecovered(Object expected) {
        assertCurrent(map, "other", null);
        warm(map, "k", expected);
    }

    @Test
    void aSilentPartitionServesStaleHitsForAtMostOneSecond() {
        start(new JsonObject(), new JsonObject());
        network.cutSilently();
        of(theirs.put("k", "new"));
        long writtenNs = System.nanoTime();
        Wait.until("the bound has passed", () -> millisSince(writtenNs) >= 1000);
        Future<Object> value = miss();
        network.heal();
        assertEquals("new", of(value));
        warm(map, "k", "new");
    }

    @Test
    void anEventBacklogServesStaleHitsForAtMostOneSecond() {
        start(new JsonObject(), new JsonObject());
        CompletableFuture<Void> blocked = new CompletableFuture<>();
        CompletableFuture<Void> released = new CompletableFuture<>();
        Wait.of(node.manager.node().inSession(client -> client.watch(WatchTarget.map("blocker"), event -> {
            blocked.complete(null);
            Wait.of(released);
        })));
        Wait.of(client(server.endpoint()).map("blocker").put(new byte[1], new byte[1]));
        Wait.of(blocked);
        of(theirs.put("k", "new"));
        long writtenNs = System.nanoTime();
        Wait.until("the bound has passed", () -> millisSince(writtenNs) >= 1000);
        Future<Object> value = miss();
        released.complete(null);
        assertEquals("new", of(value));
    }

    @Test
    void theHeartbeatKeepsAnIdleCacheUsable() {
        start(new JsonObject(), new JsonObject());
        Wait.until("a get after a pause is a hit", () -> {
            long hits = map.nearCacheStats().hits();
            long startNs = System.nanoTime();
            Wait.until("the last get is too old", () -> millisSince(startNs) > 1000);
            of(map.get("k"));
            return map.nearCacheStats().hits() > hits;
        });
    }

    @Test
    void aSessionInDoubtBypassesTheCacheAndItsExpiryEmptiesIt() {
        Said said = closing(new Said());
        // With a single endpoint, the client doubts the session before it drops the connection.
        start(new JsonObject().put("sessionTimeoutMs", SHORT_LEASE_MS).put("onlyGivenEndpoints", true), patient());
        warm(map, "absent", null);
        VxcClient operator = client(server.endpoint());
        long session = node.session(operator).session();
        network.cutSilently();
        Wait.until("the session is in doubt", () -> said.count("the session may have expired") > 0);
        Future<Object> value = miss();
        Wait.until("it expires", () -> Wait.of(operator.cluster().sessions()).stream()
                .noneMatch(each -> each.session() == session));
        of(theirs.put("k", "new"));
        of(theirs.put("absent", "added"));
        network.heal();
        assertEquals("new", of(value));
        assertRecovered("new");
        warm(map, "absent", "added");
        of(theirs.put("k", "newer"));
        assertRecovered("newer");
    }

    @Test
    void aDisconnectBypassesTheCacheAndKeepsUnchangedEntries() {
        Said said = closing(new Said());
        start(new JsonObject(), patient());
        warm(map, "unchanged", null);
        network.cutLoudly();
        Wait.until("it notices", () -> said.count("lost the connection") > 0);
        Future<Object> value = miss();
        of(theirs.put("k", "new"));
        network.heal();
        assertEquals("new", of(value));
        warm(map, "k", "new");
        long misses = map.nearCacheStats().misses();
        warm(map, "unchanged", null);
        assertEquals(misses, map.nearCacheStats().misses());
    }

    @Test
    void eventsThatAreNoLongerRetainedEmptyTheCache() {
        start(new JsonObject(), patient());
        List<MapChange.Type> changes = new CopyOnWriteArrayList<>();
        of(map(node, "unchanged").watch(change -> changes.add(change.type())));
        network.cutLoudly();
        of(theirs.put("k", "new"));
        for (int i = 0; i < 10; i++) { // more than the 64 MiB that a server retains
            of(theirs.put("large", new byte[8 << 20]));
        }
        network.heal();
        Wait.until("the session resumes with a resync", () -> changes.contains(MapChange.Type.MISSED));
        assertRecovered("new");
    }

    @Test
    void aWriteWithAnUnknownOutcomeInvalidates() {
        start(new JsonObject().put("timeoutMs", SHORT_LEASE_MS), patient());
        network.cutSilently();
        assertTrue(((VxcException) failure(map.put("k", "new"), SHORT_LEASE_MS, "ETIMEOUT")).isUnknown());
        miss();
        network.heal();
        Wait.until("the write takes effect", () -> "new".equals(of(theirs.get("k"))));
        assertRecovered("new");
    }

    @Test
    void theWatchSurvivesTheFailureOfThePrimary() {
        Vxcd[] servers = three();
        cacheOld(config(servers), patient());
        Node other = join(config(servers));
        primary(servers).kill();
        other.put("m", "k", "new");
        assertRecovered("new");
    }

    @Test
    void aRestoreEmptiesTheCache() {
        Vxcd[] servers = Vxcd.cluster(folder, 1);
        closing(servers[0]);
        cacheOld(config(servers), patient());
        Path snapshot = folder.resolve("snapshot");
        Vxc.run("-q", "-e", Vxcd.endpoints(servers), "snapshot", "save", snapshot.toString());
        for (int i = 0; i < 2; i++) { // the second restore can repeat the cluster id
            Wait.until("a write succeeds", () -> of(map.put("k", "lost").map(true).otherwise(false)));
            warm(map, "k", "lost");
            Vxcd.restore(snapshot, servers);
            assertRecovered("old");
        }
    }

    @Test
    void aSiteFailoverDropsLostWrites() {
        TwoSites sites = closing(new TwoSites(folder, 1, 1));
        sites.addB();
        cacheOld(config(sites.a[0], sites.b[0]), patient());
        sites.awaitReplication();
        TwoSites.kill(sites.b);
        of(map.put("k", "lost"));
        warm(map, "k", "lost");
        TwoSites.kill(sites.a);
        sites.b[0].start();
        sites.failoverToB();
        assertRecovered("old");
    }

    @Test
    void aRevocationStopsHits() {
        server = alone();
        Users users = new Users(folder, "-e", server.endpoint());
        Path token = users.add("shop", "write:shop");
        theirs = map(join(config(server).put("namespace", "shop")), "m");
        cacheOld(config(server).put("namespace", "shop").put("token", token.toString()), patient());

        Path renewed = users.revoke("shop");
        awaitDenied();
        of(theirs.put("k", "renewed"));
        Users.install(renewed, token);
        Wait.until("access is restored", () -> of(map.size().map(true).otherwise(false)));
        assertRecovered("renewed");

        users.grant("shop", "write:other");
        awaitDenied();
        assertEquals(0, map.nearCacheStats().entries());
        of(theirs.put("k", "granted"));
        users.grant("shop", "read:shop");
        Wait.until("access is restored", () -> of(map.size().map(true).otherwise(false)));
        assertRecovered("granted");
        of(theirs.put("k", "read-only"));
        assertRecovered("read-only");
    }

    private void awaitDenied() {
        Wait.until("a get is denied", () -> of(map.get("k").map(false)
                .otherwise(failure -> failure.getMessage().contains("EDENIED"))));
        failure(miss(), 0, "EDENIED");
    }

    @Test
    void withoutAWatchNothingIsCached() {
        Said said = closing(new Said());
        server = hidden();
        Relay relay = closing(new Relay(server));
        map = map(joinCaching(config(server.namedEndpoint()), "m", patient()), "m");
        int before = relay.count(Kind.WATCH_ADD);
        relay.refusal = request -> request.kind == Kind.WATCH_ADD ? VxcError.EDENIED : null;
        Wait.until("the watch is retried", () -> {
            of(miss());
            assertEquals(0, map.nearCacheStats().entries());
            return relay.count(Kind.WATCH_ADD) >= before + 3;
        });
        assertEquals(1, said.count("near cache of map \"m\" is bypassed", "EDENIED"));
        relay.refusal = request -> null;
        warm(map, "k", null);
    }
}
