package io.bop.vxc.net;

import static java.util.Arrays.asList;
import static java.util.Collections.emptyList;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.Limits;
import io.bop.vxc.core.ClusterMemory;
import io.bop.vxc.net.SimulatedSites.Client;
import io.bop.vxc.net.SimulatedSites.Node;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** How a client follows a switchover or failover, and where it reads. All times are simulated. */
class SitesTest {
    private final SimulatedSites world = new SimulatedSites();
    private List<Node> a;
    private List<Node> b;

    private void twoSites(int sizeOfA, long delayMs) {
        a = world.addSite("a", sizeOfA, 0);
        b = world.addSite("b", 3, delayMs);
    }

    private Client client(List<Node> given) {
        return world.new Client(given, new ClusterMemory());
    }

    private Client connected(boolean session) {
        Client client = client(a);
        if (session) {
            client.openSession();
        }
        assertEquals("node 1", client.write());
        world.pass(10);
        client.told.clear();
        return client;
    }

    private static void stop(List<Node> site) {
        site.forEach(node -> {
            node.refusing = true;
            node.closeConnections();
        });
    }

    private static void assertContains(String text, String part) {
        assertTrue(text.contains(part), text);
    }

    private String primary() {
        return "node " + world.primary.port;
    }

    // ---- finding the new site ----

    @ParameterizedTest
    @CsvSource({"3, 0, 0", "13, 0, 0", "13, 0, 60000", "13, 20, 3000"})
    void aBlackholedSiteIsLeftSoonAfterTheFailover(int sizeOfA, long delayMs, long outageMs) {
        twoSites(sizeOfA, delayMs);
        Client client = connected(true);
        a.forEach(node -> node.blackholed = true);
        CompletableFuture<String> sent = client.startWrite();
        world.pass(outageMs + 1100);
        world.failover(b);
        long tookMs = world.until(() -> client.told.contains("session lost: ended by a failover"), 5000);
        long lostMs = world.nowMs;
        client.openSession();
        assertEquals(primary(), client.write());
        tookMs += world.nowMs - lostMs;
        assertTrue(tookMs < 500, tookMs + " ms");
        assertContains(sent.join(), "take" + (outageMs > 5000 ? "" : "n") + " effect");
        assertEquals(1, world.primary.served.size(), "the write of the old session is not repeated");
        assertEquals(2, client.router.epoch());
        world.pass(10);
        assertEquals(1, world.openConnections(), "the probes have stopped");
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 13})
    void aSwitchoverCostsThreeRoundTripsAndKeepsTheSession(int sizeOfA) {
        twoSites(sizeOfA, 100);
        Client client = connected(true);
        client.lock();
        a.get(0).closeConnections();
        world.primary = null;
        long beganMs = world.nowMs;
        CompletableFuture<String> write = client.startWrite();
        world.pass(200);
        world.primary = b.get(1);
        assertEquals(primary(), client.await(write));
        assertTrue(world.nowMs - beganMs < 650, world.nowMs - beganMs + " ms");
        assertEquals(1, world.primary.connections, "a second one would count against the user's limit");
        assertEquals(1, world.primary.served.size());
        assertEquals(emptyList(), client.told);
    }

    @Test
    void aWriteBehindARefusedResumeHasNotTakenEffect() {
        twoSites(1, 10);
        Client client = connected(true);
        stop(a);
        world.pass(5);
        world.sessions.clear();
        world.primary = b.get(0);
        assertContains(client.write(), "ESESSION");
        assertEquals(emptyList(), world.primary.served);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anIdleClientLearnsASiteThatIsAddedLater(boolean announced) {
        a = world.addSite("a", 1, 0);
        Client client = connected(false);
        world.pass(100_000);
        b = world.addSite("b", 3, 0);
        if (announced) {
            a.get(0).announceMembers();
        }
        world.pass(announced ? 5 : Limits.MEMBERS_MS);
        stop(a);
        world.pass(5);
        world.failover(b);
        assertEquals(primary(), client.write());
    }

    @Test
    void aClientThatStartsWithoutAPrimaryLearnsTheOtherSite() {
        twoSites(3, 0);
        world.primary = null;
        stop(a.subList(0, 2));
        Client client = client(a);
        client.openSession();
        world.pass(500);
        stop(a);
        world.failover(b);
        assertEquals(primary(), client.write());
    }

    @Test
    void aNewClientDoesNotWaitForEachSilentEndpoint() {
        twoSites(13, 0);
        a.forEach(node -> node.blackholed = true);
        world.failover(b);
        long beganMs = world.nowMs;
        assertEquals(primary(), client(world.nodes).write());
        assertTrue(world.nowMs - beganMs < 400, world.nowMs - beganMs + " ms");
    }

    @Test
    void aNewClientOpensOneConnectionAtATimeToAnOverloadedCluster() {
        a = world.addSite("a", 3, 0);
        a.forEach(node -> node.overloaded = true);
        Client client = client(a);
        CompletableFuture<String> write = client.startWrite();
        for (int ms = 0; ms < 4 * Limits.HELLO_MS; ms++) {
            world.pass(1);
            assertTrue(world.openConnections() <= 1, "after " + ms + " ms");
        }
        a.forEach(node -> node.overloaded = false);
        assertEquals("node 1", client.await(write));
    }

    @Test
    void theOutdatedListOfAFollowerRemovesNoAddress() {
        twoSites(2, 0);
        Client client = connected(false);
        b.forEach(node -> node.member = false);
        stop(b);
        stop(a.subList(0, 1));
        assertEquals("node 2", client.staleRead());
        world.pass(10);
        assertEquals(5, client.router.endpoints().size());
    }

    @Test
    void aHealthyClientOpensNoOtherConnection() {
        twoSites(3, 100);
        Client client = connected(true);
        world.pass(100_000);
        assertEquals(1, world.nodes.stream().mapToInt(node -> node.connections).sum());
        assertEquals(emptyList(), client.told);
    }

    @Test
    void aStallWithoutAFailoverKeepsTheConnection() {
        twoSites(3, 0);
        Client client = connected(false);
        a.get(0).blackholed = true;
        b.get(0).claimsPrimary = true;
        CompletableFuture<String> write = client.startWrite();
        world.pass(1500);
        a.get(0).blackholed = false;
        assertEquals("node 1", client.await(write));
        world.pass(10);
        assertEquals(1, world.openConnections());
    }

    // ---- epochs ----

    private Client failedOver() {
        twoSites(3, 0);
        Client client = connected(false);
        stop(a);
        world.pass(5);
        world.failover(b);
        assertEquals(primary(), client.write());
        a.forEach(node -> node.refusing = false);
        a.get(0).claimsPrimary = true;
        a.get(0).served.clear();
        return client;
    }

    @ParameterizedTest
    @CsvSource({"1, 1", "1, 0"})
    void anOlderEpochIsNeverUsedAgain(long epoch, int cluster) {
        Client client = failedOver();
        a.forEach(node -> {
            node.epoch = epoch;
            node.cluster = cluster; // 0: its data directory is empty
        });
        stop(b);
        Node foreign = world.addSite("c", 1, 0).get(0);
        Node primary = world.primary;
        world.primary = foreign;
        world.pass(5);
        for (String outcome : asList(client.write(), client.staleRead())) {
            assertContains(outcome, "ENOTPRIMARY: no usable node in epoch 2: ");
            assertContains(outcome, "older epoch 1");
        }
        a.forEach(node -> assertEquals(emptyList(), node.served));
        assertEquals(0, foreign.connections, "neither its redirects nor its members are used");
        world.primary = primary;
        primary.refusing = false;
        assertEquals(primary(), client.write());
    }

    @Test
    void aRestoredClusterHasItsOwnEpoch() {
        Client client = failedOver();
        stop(b);
        a.forEach(node -> node.cluster = 2);
        world.primary = a.get(0);
        world.pass(5);
        assertEquals("node 1", client.write());
        assertEquals(1, client.router.epoch());

        a.forEach(node -> node.cluster = 1);
        a.get(0).closeConnections();
        world.pass(5);
        assertContains(client.write(), "no usable node in epoch 2");
    }

    @Test
    void aClientOfAStandbyLearnsTheEpochAndReturnsToIt() {
        twoSites(1, 0);
        Client client = client(b);
        assertEquals("node 2", client.staleRead());
        world.failover(b);
        assertEquals(primary(), client.staleRead());
        assertEquals(2, client.router.epoch());
        world.pass(Limits.LOCAL_RETURN_MS);
        assertEquals("node 2", client.staleRead());
    }

    @Test
    void clientsThatShareTheirMemoryLeaveALiveOldSiteTogether() {
        twoSites(3, 0);
        Client holder = connected(true);
        holder.lock();
        a.get(0).claimsPrimary = true;
        world.failover(b);
        a.get(0).served.clear();
        Client other = world.new Client(b, holder.memory);
        other.router.moveTo(other.router.local());
        assertEquals(primary(), other.write());
        world.until(() -> holder.told.size() == 3, 200);
        assertEquals(asList("doubtful", "lock lost: a site failover has started epoch 2",
                "session lost: ended by a failover"), holder.told);
        assertEquals(emptyList(), a.get(0).served);
    }

    @Test
    void aClientCreatedAfterTheFailoverStartsInTheNewSite() {
        Client first = failedOver();
        world.pass(5);
        int before = a.get(0).connections;
        assertEquals(primary(), world.new Client(a, first.memory).write());
        assertEquals(before, a.get(0).connections);
    }

    // ---- local reads ----

    private Client localReader() {
        twoSites(1, 0);
        Client client = client(b.subList(0, 1));
        client.core.setMaxStalenessMs(1000);
        return client;
    }

    @Test
    void readsFallBackToThePrimaryAndReturn() {
        Client client = localReader();
        assertEquals("node 2", client.staleRead());
        b.get(0).lagMs = 1001;
        for (int i = 0; i < 120; i++) {
            assertEquals("node 1", client.staleRead());
            world.pass(100);
        }
        assertEquals(3, b.get(0).connections, "one attempt to return every 5 s");
        b.get(0).lagMs = 1000;
        world.pass(Limits.LOCAL_RETURN_MS);
        assertEquals("node 2", client.staleRead());
    }

    @Test
    void aReaderThatWritesStaysAtThePrimary() {
        Client client = localReader();
        for (int i = 0; i < 10; i++) {
            assertEquals(asList("node 1", "node 1"), asList(client.write(), client.staleRead()));
            world.pass(Limits.LOCAL_RETURN_MS / 2);
        }
        assertEquals(1, b.get(0).connections);
    }

    @Test
    void aSilentLocalNodeFailsNoRead() {
        Client client = localReader();
        client.write();
        b.get(0).blackholed = true;
        for (int i = 0; i < 60; i++) {
            world.pass(1000);
            long beganMs = world.nowMs;
            assertContains(client.staleRead(), "node ");
            assertTrue(world.nowMs - beganMs < 2 * Limits.PROBE_AFTER_MS);
        }
    }

    @Test
    void withoutAFreshNodeTheErrorNamesTheLimit() {
        Client client = localReader();
        client.staleRead();
        stop(a);
        world.primary = null;
        b.forEach(node -> node.lagMs = 5000);
        assertContains(client.staleRead(), "ENOTPRIMARY: no node is known to be within the staleness limit of 1000 ms");
        assertTrue(b.get(0).connections < 150, b.get(0).connections + " connections in 5 s");
    }
}
