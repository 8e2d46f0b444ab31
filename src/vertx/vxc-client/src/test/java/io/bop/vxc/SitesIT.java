package io.bop.vxc;

import static io.bop.vxc.Failure.failure;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.testing.Measure;
import io.bop.vxc.testing.TwoSites;
import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Clients that know only the addresses of one site, with real nodes in two. */
class SitesIT {
    private static final byte[] KEY = "key".getBytes(UTF_8);
    /** The timeout of a call that is expected to fail. */
    private static final long BRIEF_MS = 1500;

    private final List<VxcClient> clients = new ArrayList<>();
    private final List<String> changes = new CopyOnWriteArrayList<>();
    private final WatchListener watcher = new WatchListener() {
        @Override
        public void event(WatchEvent event) {
            changes.add(new String(event.value(), UTF_8));
        }

        @Override
        public void resync(long index) {
            changes.add("resync");
        }

        @Override
        public void lost(String reason) {
            changes.add("lost");
        }
    };
    private TwoSites sites;

    @BeforeEach
    void start(@TempDir Path directory) {
        sites = new TwoSites(directory, 3, 3);
    }

    @AfterEach
    void stop() {
        clients.forEach(VxcClient::abandon);
        sites.close();
    }

    private VxcClient client(VxcOptions options) {
        VxcClient client = VxcClient.create(options.timeoutMs(Wait.HANG_MS));
        clients.add(client);
        return client;
    }

    private VxcOptions inA() {
        return new VxcOptions(Vxcd.endpoints(sites.a)).namespace("shop");
    }

    private static void put(VxcClient client, String value) {
        Wait.of(client.map("m").put(KEY, value.getBytes(UTF_8)));
    }

    /** Without a session, an election leaves the outcome of a write unknown, and the caller has to retry. */
    private static void putWithoutSession(VxcClient client, String value) {
        Wait.until("the put is acknowledged", () -> {
            try {
                put(client, value);
                return true;
            } catch (VxcException e) {
                if (e.error() != VxcError.EUNKNOWN) {
                    throw e;
                }
                return false;
            }
        });
    }

    private static HeldLock lock(VxcClient client) {
        return Wait.of(client.lock("l").acquire(0)).orElseThrow(AssertionError::new);
    }

    @Test
    void aSwitchoverAndBackLosesNoCallSessionLockOrEvent() {
        sites.addB();
        VxcClient client = client(inA());
        long session = Wait.of(client.openSession(Wait.HANG_MS));
        HeldLock lock = lock(client);
        Wait.of(client.watch(WatchTarget.map("m"), watcher));
        long count = 0;
        for (String site : Arrays.asList("b", "a")) {
            CompletableFuture<Void> switchover = CompletableFuture.runAsync(() -> sites.switchover(site));
            while (!switchover.isDone()) {
                assertEquals(++count, Wait.of(client.counter("c").addAndGet(1)));
            }
            Wait.of(switchover);
            put(client, site);
            assertEquals(site, client.server().site());
        }
        Wait.until("both events arrive", () -> changes.size() >= 2);
        assertEquals(Arrays.asList("b", "a"), changes);
        assertTrue(lock.isHeld());
        assertEquals(session, Wait.of(client.sessionHandle()).session());
        assertEquals(1, client.epoch());
    }

    @Test
    void clientsFollowAFailoverAndNeverReturn() {
        CompletableFuture<String> sessionLost = new CompletableFuture<>();
        VxcClient client = client(inA().listener(new ClientListener() {
            @Override
            public void sessionLost(long session, String reason) {
                sessionLost.complete(reason);
            }
        }));
        Wait.of(client.openSession(Wait.HANG_MS));
        HeldLock lock = lock(client);
        Wait.of(client.watch(WatchTarget.map("m"), watcher));
        sites.addB(); // after the client has connected
        Wait.until("the idle client learns the new site", () -> client.memory().members().size() == 6);

        TwoSites.kill(sites.b);
        for (int i = 0; i < 50; i++) { // these are lost, so log indexes go backward
            Wait.of(client.counter("c").addAndGet(1));
        }
        put(client, "unreplicated");
        TwoSites.signal(sites.a, "STOP");
        CompletionStage<Long> inFlight = client.counter("c").addAndGet(1);
        Arrays.stream(sites.b).forEach(Vxcd::start);
        sites.failoverToB();
        long beganNs = System.nanoTime();
        String reason = Wait.of(sessionLost);
        Wait.of(client.openSession(Wait.HANG_MS));
        assertEquals(1, Wait.of(client.counter("c").addAndGet(1)), "no write of the old session is repeated");
        Measure.report("failover_follow_ms", TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - beganNs));
        assertTrue(reason.contains("failed over to site b"), reason);
        assertTrue(failure(inFlight).isUnknown());
        assertFalse(lock.isHeld());
        assertNotNull(Wait.of(lock.lost()));
        assertTrue(lock(client).token() > lock.token());
        assertEquals(2, client.epoch());
        Wait.of(client.watch(WatchTarget.map("m"), watcher));
        put(client, "new");
        Wait.until("the new watch works", () -> changes.contains("new"));
        assertEquals(Arrays.asList("unreplicated", "lost", "new"), changes);
        VxcClient later = client(inA().clusterOf(client));
        putWithoutSession(later, "later");

        // Site a returns while site b is down, so nothing fences it.
        TwoSites.kill(sites.a);
        TwoSites.kill(sites.b);
        Arrays.stream(sites.a).forEach(Vxcd::start);
        putWithoutSession(client(inA()), "old epoch");
        for (VxcClient each : Arrays.asList(client, later)) {
            Wait.until("it has rejected site a", () -> failure(each.map("m").stale().withTimeout(BRIEF_MS).get(KEY))
                    .getMessage().contains("older epoch 1"));
        }
        Arrays.stream(sites.b).forEach(Vxcd::start);
        assertEquals("later", new String(Wait.of(client.map("m").get(KEY)), UTF_8));
    }

    @Test
    void aClientOfAStandbyLearnsTheNewEpoch() {
        sites.addB();
        VxcClient reader = client(new VxcOptions(sites.b[0].endpoint()));
        Wait.of(reader.map("m").stale().get(KEY));
        assertEquals(1, reader.epoch());
        TwoSites.kill(sites.a);
        sites.failoverToB();
        putWithoutSession(client(new VxcOptions(Vxcd.endpoints(sites.b))), "new");
        Wait.until("it reads the new value", () -> Wait.of(reader.map("m").stale().get(KEY)) != null);
        assertEquals(2, reader.epoch());
    }

    @Test
    void localReadsRespectTheLimitAndReturnToTheLocalNode() {
        sites.addB();
        Vxcd local = sites.b[0];
        VxcClient reader = client(new VxcOptions(local.endpoint()).maxStalenessMs(1000));
        VxcMap map = reader.map("m").stale();
        Wait.until("the local node serves", () -> Wait.of(map.size()) == 0 && reader.server().nodeId() == local.id);
        Wait.until("the primary knows its site and lag", () -> Wait.of(reader.cluster().members()).stream()
                .anyMatch(member -> member.id() == local.id && member.site().equals("b") && member.lagMs() >= 0));

        TwoSites.signal(sites.a, "STOP");
        Wait.until("the lag exceeds the limit", () -> Wait.of(map.withTimeout(BRIEF_MS).size()
                .handle((size, failure) -> failure != null && failure.getMessage().contains("staleness limit"))));
        assertEquals(0, Wait.of(client(new VxcOptions(local.endpoint())).map("m").stale().size()));
        TwoSites.signal(sites.a, "CONT");
        putWithoutSession(reader, "written");
        assertTrue(TwoSites.has(sites.a, reader.server().nodeId()));
        Wait.until("it has returned", () -> Wait.of(map.size()) == 1 && reader.server().nodeId() == local.id);
    }
}
