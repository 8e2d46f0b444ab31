package io.bop.vxc.net;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.Limits;
import io.bop.vxc.core.ClusterMemory;
import io.bop.vxc.net.SimulatedSites.Client;
import io.bop.vxc.net.SimulatedSites.Node;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What the search for the primary costs, and what it reports. The C equivalent is search_test.c. */
class SearchTest {
    private final SimulatedSites world = new SimulatedSites();
    private final List<Node> nodes = world.addSite("a", 3, 0);
    private final Node first = nodes.get(0);
    private final Node second = nodes.get(1);
    private final Node third = nodes.get(2);
    private final Client client = world.new Client(Collections.singletonList(first), new ClusterMemory());

    private void openSession(boolean sites) {
        world.addSite("b", sites ? 1 : 0, 20);
        client.openSession();
        expectServedBy(first, 100);
    }

    private void expectServedBy(Node node, long withinMs) {
        world.pass(withinMs);
        assertTrue(client.core.isReady());
        assertEquals(node.port, client.core.server().nodeId());
        assertEquals(1, world.openConnections());
    }

    private void killFirst() {
        first.refusing = true;
        first.closeConnections();
    }

    private void elect(Node primary) {
        world.term++;
        world.primary = primary;
    }

    private void awaitPing() {
        world.until(() -> client.core.unansweredSinceMs() != Long.MAX_VALUE, 2000);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anOutageCostsOneHandshakePerMember(boolean sites) {
        openSession(sites);
        killFirst();
        world.pass(1000); // the followers still name it
        elect(null);
        world.pass(3000);
        second.partitioned = true;
        elect(third);
        expectServedBy(third, 300);
        assertEquals(1, second.connections);
        assertEquals(1, third.connections);
    }

    @Test
    void aKeptConnectionIsReplacedWhenItIsClosedOrOld() {
        openSession(false);
        killFirst();
        elect(null);
        world.pass(2000);
        second.closeConnections();
        world.pass(Limits.KEPT_MS_MAX - 2000);
        assertEquals(2, second.connections);
        assertEquals(1, third.connections);
        world.pass(1500);
        assertEquals(2, third.connections);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aQueuedHandshakeKeepsItsPlace(boolean sites) {
        openSession(sites);
        killFirst();
        elect(second);
        second.queuesHandshakes = true;
        for (int i = 0; i < 200; i++) {
            world.pass(100);
            assertTrue(third.reportedTerm < world.term);
        }
        second.queuesHandshakes = false;
        expectServedBy(second, 100);
        assertEquals(1, second.connections);
    }

    @Test
    void aHungMemberDoesNotHoldTheClient() {
        openSession(false);
        killFirst();
        elect(third);
        second.queuesHandshakes = true;
        expectServedBy(third, Limits.GREET_MS + 100);
    }

    @Test
    void aLoadBalancerGetsNewConnectionsAndNoReport() {
        first.member = false;
        second.refusing = true;
        third.refusing = true;
        elect(null);
        client.openSession();
        world.pass(Limits.KEPT_MS_MIN);
        assertEquals(1, first.connections);
        world.pass(2500);
        assertEquals(2, first.connections);

        elect(second);
        world.pass(1000);
        assertTrue(first.connections > 5);
        assertEquals(0, first.reportedTerm);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anUnreachablePrimaryIsLeftEarlyAndReported(boolean sites) {
        openSession(sites);
        first.blackholed = true;
        awaitPing();
        assertEquals(2 * Limits.PATH_CHECK_MS, world.until(() -> !client.core.isReady(), 2000));
        world.pass(300);
        assertEquals(world.term, second.reportedTerm);
        assertEquals(world.term, third.reportedTerm);
        elect(second);
        expectServedBy(second, 300);
        assertFalse(client.told.contains("doubtful"));
    }

    @Test
    void aWriteWithoutASessionGetsTheFullTimeout() {
        expectServedBy(first, 100);
        first.blackholed = true;
        client.startWrite();
        awaitPing();
        assertEquals(Limits.SILENCE_MS, world.until(() -> !client.core.isReady(), 3000));
        world.pass(100);
        assertEquals(world.term, second.reportedTerm);
    }

    @Test
    void afterAFailedPathCheckTheFullTimeoutAppliesForAWhile() {
        openSession(false);
        assertEquals(2 * Limits.PATH_CHECK_MS, timeToLeave(first));
        expectServedBy(first, Limits.PATH_CHECK_PAUSE_MS - 4000);
        assertTrue(timeToLeave(first) >= Limits.SILENCE_MS);
        expectServedBy(first, 2000);
        assertEquals(2 * Limits.PATH_CHECK_MS, timeToLeave(first));
    }

    @Test
    void theNextUnreachablePrimaryIsAlsoLeftEarly() {
        openSession(false);
        assertEquals(2 * Limits.PATH_CHECK_MS, timeToLeave(first));
        elect(second);
        expectServedBy(second, 1000);
        assertEquals(2 * Limits.PATH_CHECK_MS, timeToLeave(second));
    }

    private long timeToLeave(Node node) {
        node.blackholed = true;
        awaitPing();
        long tookMs = world.until(() -> !client.core.isReady(), 3000);
        node.blackholed = false;
        return tookMs;
    }

    @Test
    void anOutageOfTheWholeNetworkGetsTheFullTimeout() {
        openSession(false);
        nodes.forEach(node -> node.blackholed = true);
        assertEquals(Limits.SILENCE_MS, timeToLeave(first));
    }

    @Test
    void aSlowPrimaryIsKept() {
        openSession(false);
        first.overloaded = true;
        awaitPing();
        world.pass(Limits.SILENCE_MS - 100);
        first.overloaded = false;
        expectServedBy(first, 1000);
        assertEquals(2, first.connections);
        assertEquals(0, second.connections);
    }

    @Test
    void anEarlyClientLearnsTheClusterId() {
        first.cluster = 0;
        elect(null);
        expectServedBy(first, 100);
        first.cluster = 1;
        first.announceClusterId();
        world.pass(100);
        killFirst();
        expectServedBy(second, 300);
    }
}
