package io.bop.vxc.net;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.core.ClusterMemory;
import io.bop.vxc.net.SimulatedSites.Client;
import io.bop.vxc.net.SimulatedSites.Node;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** A client whose only endpoint is a load balancer in front of five members. All times are simulated. */
class LoadBalancerTest {
    private static final String REMEDY = "point the load balancer or port forward at the primary";

    /** What the client finds at the members' own addresses. */
    enum Obstacle { UNKNOWN_NAME, SLOW_NAME, REFUSED, DROPPED, OTHER_CLUSTER, NO_HELLO, NO_TLS_HANDSHAKE }

    private final SimulatedSites world = new SimulatedSites();
    private final List<Node> members = new ArrayList<>();
    private Node balancer;
    private Client client;

    private Node outsider() {
        Node node = world.addSite("a", 1, 1).get(0);
        node.member = false;
        return node;
    }

    private void start(long delayMs) {
        members.addAll(world.addSite("a", 5, delayMs));
        balancer = outsider();
        balancer.backend = () -> world.primary;
        client = world.new Client(Collections.singletonList(balancer), new ClusterMemory());
    }

    private void start(Obstacle obstacle) {
        start(1);
        Node wall = outsider();
        wall.cluster = 2;
        wall.refusing = obstacle == Obstacle.REFUSED;
        wall.blackholed = obstacle == Obstacle.DROPPED;
        wall.overloaded = obstacle == Obstacle.NO_HELLO;
        wall.queuesHandshakes = obstacle == Obstacle.NO_TLS_HANDSHAKE;
        for (Node member : members) {
            member.backend = () -> wall;
            member.host = obstacle == Obstacle.UNKNOWN_NAME ? SimulatedSites.UNKNOWN_HOST
                    : obstacle == Obstacle.SLOW_NAME ? SimulatedSites.SLOW_HOST : member.host;
        }
    }

    private void openSession() {
        client.openSession();
        world.until(() -> client.core.sessionId() != 0, 5000);
        world.pass(1000);
    }

    /** The next member becomes the primary after an outage, and the client must resume its session there. */
    private void failOver(long outageMs, long resumeMsMax) {
        Node next = members.get((members.indexOf(world.primary) + 1) % members.size());
        world.primary.closeConnections();
        world.primary = null;
        world.pass(outageMs);
        world.term++;
        world.primary = next;
        world.until(() -> client.core.isReady() && client.core.server().nodeId() == next.port, resumeMsMax);
        world.pass(1000);
        assertEquals(Collections.singletonList("opened"), client.told);
    }

    @ParameterizedTest
    @EnumSource
    void theSessionSurvivesRepeatedFailovers(Obstacle obstacle) {
        start(obstacle);
        openSession();
        for (long outageMs = 100; outageMs <= 5000; outageMs += 350) {
            failOver(outageMs, 800);
        }
    }

    @ParameterizedTest
    @EnumSource(names = "NO_.*", mode = EnumSource.Mode.MATCH_NONE)
    void aShortInterruptionFitsIntoTheGracePeriodOfVertx(Obstacle obstacle) {
        start(obstacle);
        openSession();
        for (long outageMs = 10; outageMs <= 300; outageMs += 10) {
            failOver(outageMs, 150);
        }
    }

    @Test
    void aRestartedLoadBalancerMayChooseFollowersAtFirst() {
        start(Obstacle.DROPPED);
        openSession();
        for (int i = 0; i < 10; i++) {
            long checkedMs = world.nowMs + 250;
            balancer.backend = () -> world.nowMs < checkedMs ? members.get(1) : world.primary;
            world.primary.closeConnections();
            world.pass(400);
            assertTrue(client.core.isReady());
            world.pass(2000);
        }
    }

    @ParameterizedTest
    @CsvSource({"0, false", "2, false", "0, true", "2, true"})
    void sitesAndRoundRobinBalancingWorkToo(int standbys, boolean roundRobin) {
        start(Obstacle.DROPPED);
        world.addSite("b", standbys, 1).forEach(standby -> standby.blackholed = true);
        if (roundRobin) {
            balancer.backend = () -> members.get(balancer.connections % members.size());
        }
        openSession();
        for (long outageMs = 100; outageMs <= 2000; outageMs += 190) {
            failOver(outageMs, roundRobin ? 3000 : 1200);
        }
    }

    @ParameterizedTest
    @CsvSource({"0, false", "2, false", "0, true", "2, true"})
    void aHungMemberBehindTheLoadBalancerDoesNotHoldTheClient(int standbys, boolean fallsBackToFollowers) {
        start(Obstacle.DROPPED);
        world.addSite("b", standbys, 1).forEach(standby -> standby.blackholed = true);
        openSession();
        Node hung = world.primary;
        hung.closeConnections();
        hung.queuesHandshakes = true;
        world.primary = null;
        balancer.backend = () -> fallsBackToFollowers ? members.get(1) : null;
        world.pass(2500);
        world.primary = members.get(2);
        balancer.backend = () -> {
            balancer.backend = () -> world.primary;
            return hung;
        };
        world.until(client.core::isReady, 4000);
        assertEquals(Collections.singletonList("opened"), client.told);
    }

    @ParameterizedTest
    @CsvSource({"1, 100", "40, 1200", "150, 5000"})
    void reachableMembersReplaceAnEndpointThatHasFailed(long delayMs, long resumeMsMax) {
        start(delayMs);
        openSession();
        balancer.backend = () -> null;
        failOver(500, resumeMsMax);
    }

    @ParameterizedTest
    @EnumSource
    void aRedirectThatCannotBeFollowedNamesTheRemedy(Obstacle obstacle) {
        start(obstacle);
        balancer.backend = () -> members.get(1);
        String failure = client.write();
        assertTrue(failure.contains(balancer.address() + " redirects, but the primary at " + world.primary.address()
                + " is unreachable from here") && failure.contains(REMEDY), failure);
    }

    @Test
    void aPrimaryThatHasJustFailedIsNoReasonForThatAdvice() {
        start(1);
        openSession();
        balancer.backend = () -> members.get(1);
        world.primary.refusing = true;
        world.primary.closeConnections();
        world.pass(1000);
        String failure = client.router.unreachablePrimary();
        assertTrue(failure.endsWith("(Connection refused); it may have just failed"), failure);
        world.primary = null;
        failure = client.write();
        assertTrue(failure.contains("the cluster currently has no primary"), failure);
    }

    @ParameterizedTest
    @EnumSource
    void withoutABackendFailuresNameTheLoadBalancer(Obstacle obstacle) {
        start(obstacle);
        openSession();
        world.primary.closeConnections();
        world.primary = null;
        for (int i = 0; i < 4; i++) {
            String failure = client.write();
            assertTrue(failure.contains(balancer.address() + ": the server closed the connection"), failure);
        }
        assertTrue(balancer.connections < 120, "connections: " + balancer.connections);
    }
}
