package io.bop.vxc.vertx.scenarios;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.testing.Wait;
import io.bop.vxc.vertx.node.Candidate;
import io.bop.vxc.vertx.node.ClusterMetrics;
import io.bop.vxc.vertx.node.Leader;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.List;

/** The part of an {@link Application} that campaigns for a singleton, observes its leader and has meters. */
final class Campaigner {
    private final Node node;
    private final Candidate candidate;
    private final MeterRegistry registry = new SimpleMeterRegistry();
    private volatile Leader observed;

    Campaigner(Node node, Solo.Group singleton) {
        this.node = node;
        new ClusterMetrics(node.manager).bindTo(registry);
        Node.of(node.manager.election(singleton.name).watch(leader -> observed = leader));
        candidate = Node.of(singleton.deploy(node.vertx));
    }

    /** An operator's expiry or a restore can cause a brief overlap, so only the final state is checked. */
    static void assertOneLeader(Solo.Group singleton, List<Campaigner> all) {
        Wait.until("one singleton runs, and every node knows where", () -> {
            Solo[] running = singleton.running.toArray(new Solo[0]);
            return running.length == 1 && all.stream().allMatch(each -> each.agrees(running[0], all));
        });
    }

    private boolean agrees(Solo solo, List<Campaigner> all) {
        Leader leader = observed;
        return leader != null && leader.fencingToken() == solo.token() && candidate.isLeader() == solo.isOn(node)
                && all.stream().anyMatch(each -> solo.isOn(each.node) && each.node.id().equals(leader.nodeId()));
    }

    void assertMeters(int members) {
        Wait.until("the meters show a connected, idle node", () -> value("members") == members
                && value("connection.state", "state", "connected") + value("connection.state", "state", "rejoined") == 1
                && value("lock.waiters") == 0);
        assertTrue(value("connection.state", "state", "rejoined") <= value("session.losses", "session", "membership"));
    }

    void assertNoMeters() {
        assertEquals(0, registry.getMeters().size());
    }

    private double value(String name, String... tags) {
        return Metrics.value(registry, name, tags);
    }
}
