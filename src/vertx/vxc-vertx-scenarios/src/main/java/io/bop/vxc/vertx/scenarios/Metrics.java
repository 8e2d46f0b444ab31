package io.bop.vxc.vertx.scenarios;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.VxcClient;
import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import io.bop.vxc.vertx.data.FencedLock;
import io.bop.vxc.vertx.node.ClusterMetrics;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.config.MeterFilter;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.vertx.core.AbstractVerticle;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.util.Collections;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** The Micrometer meters, as a registry reports them. */
public abstract class Metrics extends Scenario {
    private final MeterRegistry registry = new SimpleMeterRegistry();

    private Node measured(JsonObject config) {
        Node node = join(config);
        new ClusterMetrics(node.manager).bindTo(registry);
        return node;
    }

    /** Returns the value of a gauge, or the count of a counter or timer. */
    static double value(MeterRegistry registry, String name, String... tags) {
        return registry.get("vxc.client." + name).tags(tags).meter().measure().iterator().next().getValue();
    }

    private double value(String name, String... tags) {
        return value(registry, name, tags);
    }

    /** The meters of an operation are registered in the background. */
    private void await(double expected, String name, String... tags) {
        Wait.until(name + " is " + expected,
                () -> registry.find("vxc.client." + name).tags(tags).meter() != null && value(name, tags) == expected);
    }

    @Test
    void callsAreTimedByOperationWhateverTheirNames() {
        Node node = measured(config(alone()));
        for (int i = 0; i < 100; i++) {
            node.put("map " + i, "k" + i, "v");
            of(node.adding("counter " + i));
            of(node.locking("lock " + i, 0));
        }
        await(100, "calls", "operation", "map_put");
        Timer puts = registry.get("vxc.client.calls").tag("operation", "map_put").timer();
        assertTrue(puts.totalTime(TimeUnit.NANOSECONDS) > 0);
        await(100, "calls", "operation", "counter_add");
        registry.getMeters().forEach(meter -> meter.getId().getTags().forEach(
                tag -> assertTrue(tag.getValue().matches("[A-Za-z_]+"), meter.getId()::toString)));
        assertNull(registry.find("vxc.client.call.failures").tag("operation", "map_put").meter());
    }

    @Test
    void anOutageShowsInTheStateAndTheFailures() {
        Vxcd server = alone();
        Node node = measured(config(server).put("timeoutMs", 2000).put("sessionTimeoutMs", 3000));
        assertEquals(1, value("connection.state", "state", "connected"));
        server.kill();
        failure(node.getting("map", "k"), 2000, "ETIMEOUT");
        await(1, "call.failures", "operation", "map_get", "error", "ETIMEOUT");
        Wait.until("it is suspended", () -> value("connection.state", "state", "suspended") == 1);
        assertEquals(0, value("connection.state", "state", "connected"));
    }

    @Test
    void membersAndSessionLossesAreCounted() {
        Vxcd server = alone();
        Node node = measured(config(server));
        Node other = join(config(server));
        Wait.until("two members", () -> value("members") == 2);
        other.close();
        Wait.until("one member", () -> value("members") == 1);

        FencedLock lock = of(node.locking("lock", 0));
        VxcClient operator = client(server.endpoint());
        Wait.of(operator.cluster().sessions()).forEach(
                session -> Wait.of(operator.cluster().expireSession(session.session())));
        of(lock.lost());
        Wait.until("it has rejoined", () -> value("connection.state", "state", "rejoined") == 1);
        assertEquals(1, value("session.losses", "session", "membership"));
        Wait.until("the lock session is counted", () -> value("session.losses", "session", "locks") == 1);
    }

    @Test
    void lockWaitsAreTimedByOutcome() {
        Node node = measured(config(alone()));
        FencedLock lock = of(node.locking("lock", 0));
        failure(node.locking("lock", 200), 200, "Timed out");
        Future<FencedLock> next = node.locking("lock", Wait.NEVER_MS);
        Wait.until("one waiter", () -> value("lock.waiters") == 1);
        lock.release();
        of(next);
        assertEquals(0, value("lock.waiters"));
        assertEquals(2, value("lock.waits", "outcome", "acquired"));
        Timer timeouts = registry.get("vxc.client.lock.waits").tag("outcome", "timeout").timer();
        assertEquals(1, timeouts.count());
        assertTrue(timeouts.totalTime(TimeUnit.MILLISECONDS) >= 150);
        assertNull(registry.find("vxc.client.calls").tag("operation", "lock_acquire").meter());
    }

    @Test
    void nearCacheGetsAreCounted() {
        Node node = measured(config(alone()).put("nearCache", new JsonObject().put("cached.*", new JsonObject())));
        int[] gets = {0};
        Wait.until("a hit", () -> {
            of(node.getting("cached." + gets[0]++ % 2, "k"));
            of(node.getting("uncached", "k"));
            return value("near.cache.gets", "result", "hit") > 1;
        });
        assertEquals(gets[0], value("near.cache.gets", "result", "hit") + value("near.cache.gets", "result", "miss"));
    }

    @Test
    void verticlesShareTheMetersUntilTheLastIsUndeployed() {
        Node node = join(config(alone()));
        String first = deployBinders(node);
        String second = deployBinders(node);
        System.gc(); // Vert.x 4 holds its hooks weakly, and Micrometer the sources of its gauges
        of(node.vertx.undeploy(first));
        node.put("map", "k", "v");
        await(1, "calls", "operation", "map_put");
        assertEquals(1, value("members"));
        of(node.vertx.undeploy(second));
        node.put("map", "k", "v");
        assertEquals(Collections.emptyList(), registry.getMeters());
    }

    /** In Vert.x 5, that callback runs on a context of the event bus, which has its own close hooks. */
    @Test
    void metersThatAreBoundWhenVertxHasStartedAreRemovedWhenItCloses() {
        Node node = closing(of(Node.joining(config(alone())).map(started -> {
            new ClusterMetrics(started.manager).bindTo(registry);
            return started;
        })));
        assertEquals(1, value("members"));
        node.close();
        assertEquals(Collections.emptyList(), registry.getMeters());
    }

    private String deployBinders(Node node) {
        return of(node.vertx.deployVerticle(() -> new AbstractVerticle() {
            @Override
            public void start() {
                new ClusterMetrics(node.manager).bindTo(registry);
            }
        }, new DeploymentOptions().setInstances(3)));
    }

    @Test
    void nodesThatShareARegistryNeedDifferentTags() {
        Vxcd server = alone();
        Node first = measured(config(server));
        Node second = join(config(server));
        assertTrue(assertThrows(IllegalStateException.class, () -> new ClusterMetrics(second.manager).bindTo(registry))
                .getMessage().contains("different tags"));
        new ClusterMetrics(second.manager, Tags.of("instance", "second")).bindTo(registry);
        first.close();
        assertTrue(registry.getMeters().stream().allMatch(meter -> meter.getId().getTag("instance") != null));
        Wait.until("one member", () -> value("members") == 1);
        second.close();
        assertEquals(Collections.emptyList(), registry.getMeters());
    }

    @Test
    void bindingAgainRestoresTheMetersOfAClearedRegistry() {
        Node node = measured(config(alone()));
        node.put("map", "k", "v");
        await(1, "calls", "operation", "map_put");
        registry.clear();
        new ClusterMetrics(node.manager).bindTo(registry);
        node.put("map", "k", "v");
        await(1, "calls", "operation", "map_put");
        await(1, "members");
    }

    @Test
    void aRegistryThatBlocksDelaysNoCall() {
        Node node = measured(config(alone()));
        CompletableFuture<Void> unblocked = new CompletableFuture<>();
        registry.config().onMeterAdded(meter -> unblocked.join());
        try {
            node.put("map", "k", "v");
            node.put("map", "k", "v");
        } finally {
            unblocked.complete(null);
        }
        await(2, "calls", "operation", "map_put");
    }

    @Test
    void aRegistryThatThrowsFailsNoCall() {
        registry.config().meterFilter(new MeterFilter() {
            @Override
            public Meter.Id map(Meter.Id id) {
                if (id.getTag("operation") != null) {
                    throw new IllegalArgumentException("a broken filter");
                }
                return id;
            }
        });
        try (Said said = new Said()) {
            Node node = measured(config(alone()));
            node.put("map", "k", "v");
            assertEquals("v", of(node.getting("map", "k")));
            Wait.until("the failure is logged", () -> said.count("the meter registry failed") == 1);
        }
    }
}
