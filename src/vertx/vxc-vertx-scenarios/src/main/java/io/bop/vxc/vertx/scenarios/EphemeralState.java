package io.bop.vxc.vertx.scenarios;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.bop.vxc.VxcClient;
import io.bop.vxc.testing.Proxy;
import io.bop.vxc.testing.Users;
import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import io.bop.vxc.vertx.node.ConnectionState;
import io.vertx.core.json.JsonObject;
import org.junit.jupiter.api.Test;

/** Ephemeral maps, sets, multimaps and counters last exactly as long as the Vert.x cluster. */
public abstract class EphemeralState extends Scenario {
    private static JsonObject ephemeral(JsonObject config) {
        return config.put("ephemeral", "leader, run.*").put("sessionTimeoutMs", SHORT_LEASE_MS);
    }

    private static void fill(Node node) {
        for (String name : new String[] {"leader", "run.jobs", "orders"}) {
            node.put(name, "k", "v");
            of(node.adding(name));
            of(node.manager.getSet(name).add("e"));
            of(node.manager.getMultimap(name).put("k", "v"));
        }
    }

    private static void assertKept(Node node) {
        assertEquals("v", of(node.getting("leader", "k")));
        assertEquals("v", of(node.getting("run.jobs", "k")));
        assertEquals(2, elements(node, "run.jobs"));
    }

    private static int elements(Node node, String name) {
        return of(node.manager.getSet(name).size()) + of(node.manager.getMultimap(name).size());
    }

    private static void assertCleared(Node node) {
        assertNull(of(node.getting("leader", "k")));
        assertNull(of(node.getting("run.jobs", "k")));
        assertEquals(1, of(node.adding("run.jobs")));
        assertEquals("v", of(node.getting("orders", "k")));
        assertEquals(2, of(node.adding("orders")));
        assertEquals(0, elements(node, "leader") + elements(node, "run.jobs"));
        assertEquals(2, elements(node, "orders"));
    }

    @Test
    void onlyAFullRestartWithTheSettingClearsThem() {
        Vxcd server = alone();
        Node first = join(ephemeral(config(server)));
        fill(first);
        VxcClient operator = client(server.endpoint());
        Wait.of(operator.cluster().expireSession(first.session(operator).session()));
        Wait.until("it rejoins an empty cluster", () -> first.manager.connectionState() == ConnectionState.REJOINED);
        assertKept(first);

        Node second = join(ephemeral(config(server)));
        first.close();
        assertKept(second);
        join(ephemeral(config(server)).put("namespace", "other")).close();
        second.close();

        Node durable = join(config(server));
        assertKept(durable);
        durable.close();
        assertCleared(join(ephemeral(config(server))));
    }

    @Test
    void theyDoNotKeepANodeOutOfAFullNamespace() {
        Vxcd server = alone();
        JsonObject shop = config(server).put("namespace", "shop");
        Node first = join(shop.copy());
        fill(first);
        of(first.putting("run.jobs", "large", new byte[64 << 10]));
        first.close();
        new Users(folder, "--endpoints", server.endpoint()).vxc("limit", "set", "namespace-bytes", "shop", "64KiB");
        assertCleared(join(ephemeral(shop)));
    }

    /** The restarted server gives the dead node a full session timeout. It also lacks a third of its members. */
    @Test
    void theyAreClearedAfterAPowerFailure() {
        Vxcd[] servers = three();
        NodeProcess dead = closing(new NodeProcess(ephemeral(config(servers)), folder.resolve("jvm.log")));
        dead.id();
        Node filler = join(config(servers));
        fill(filler);
        filler.close();
        dead.pause();
        for (Vxcd server : servers) {
            server.kill();
        }
        dead.kill();
        servers[0].start();
        servers[1].start();
        assertCleared(join(ephemeral(config(servers))));
    }

    @Test
    void aStartFailsWhileItIsUnknownWhetherAnEarlierNodeIsAlive() {
        Vxcd server = hidden();
        Proxy network = closing(server.proxy());
        Node silent = join(config(network.endpoint()).put("sessionTimeoutMs", Wait.NEVER_MS));
        fill(silent);
        network.cutSilently();
        failure(Node.joining(ephemeral(config(server.endpoint())).put("onlyGivenEndpoints", true)
                .put("joinTimeoutMs", SHORT_LEASE_MS)), 2 * SHORT_LEASE_MS, "\"ephemeral\" is set",
                "raise joinTimeoutMs");
        network.heal();
        assertKept(silent);
    }
}
