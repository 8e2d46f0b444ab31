package io.bop.vxc.vertx.scenarios;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.VxcClient;
import io.bop.vxc.VxcOptions;
import io.bop.vxc.testing.Project;
import io.bop.vxc.testing.Proxy;
import io.bop.vxc.testing.Vxc;
import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import io.bop.vxc.vertx.data.FencedLock;
import io.vertx.core.json.JsonObject;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** A rolling upgrade of three servers from the previous release and their rollback, under Vert.x traffic. */
public abstract class Upgrade extends Scenario {
    private final List<Node> nodes = new ArrayList<>();
    private Vxcd[] servers;
    private VxcClient operator;
    private Workload workload;

    @Test
    void applicationsKeepWorkingThroughARollingUpgrade() {
        Path released = Project.releasedPrograms();
        servers = Vxcd.cluster(released, folder, 3, "--state-format", "7"); // the hold permits the rollback
        Arrays.stream(servers).forEach(this::closing);
        operator = closing(VxcClient.create(new VxcOptions(Vxcd.endpoints(servers)).timeoutMs(Wait.HANG_MS)));
        List<Proxy> links = Arrays.stream(servers).map(each -> closing(new Proxy(0, each.endpoint(), Proxy.Cut.NEVER)))
                .collect(Collectors.toList());
        Node one = application(config(servers));
        Node two = application(config(servers));
        Node absent = application(config(links.stream().map(Proxy::endpoint).collect(Collectors.joining(",")))
                .put("onlyGivenEndpoints", true));
        workload = closing(new Workload(Arrays.asList(one, two)));
        FencedLock held = of(one.locking("held", Wait.HANG_MS));
        List<Long> sessions = sessions(one, two, absent);
        assertViews();

        restart(servers[0], Project.programs());
        Node visitor = application(config(servers));
        workload.consumeEverywhere(visitor);
        assertMixed(servers[1], servers[0]);
        restart(servers[1], Project.programs());
        Node stayer = application(config(servers));
        workload.consumeEverywhere(stayer);
        leave(visitor);
        assertMixed(servers[1], servers[2]);

        // `absent` misses the end of the upgrade, and resumes afterwards. The others stay connected.
        links.forEach(Proxy::cutLoudly);
        workload.awaitProgress();
        restart(servers[2], Project.programs());
        leave(stayer);
        workload.awaitProgress();
        links.forEach(Proxy::heal);
        assertViews();
        assertEqualDigests();

        transferPrimary(servers[2]);
        workload.consumeEverywhere(application(config(servers)));
        join(config(servers).put("namespace", "other").put("ephemeral", "*"));
        assertViews();
        assertEqualDigests();

        for (Vxcd server : servers) {
            restart(server, released);
            assertMixed(server);
        }
        workload.stopAndVerify();
        assertEquals(sessions, sessions(one, two, absent));
        assertTrue(held.isHeld());
        for (Node node : Arrays.asList(one, two, absent)) {
            Set<String> departures = node.news.stream().filter(each -> each.startsWith("left "))
                    .collect(Collectors.toSet());
            assertTrue(node.heard("left", visitor) && node.heard("left", stayer) && departures.size() == 2,
                    node.news::toString);
        }
    }

    @Test
    void aJoinFailsWithTheRemedyIfTheServerHoldsAnOldFormat() {
        Vxcd server = closing(Vxcd.cluster(Project.releasedPrograms(), folder, 1, "--state-format", "6")[0]);
        failure(Node.joining(config(server).put("joinTimeoutMs", 5000)), 0, "remove --state-format");
    }

    private Node application(JsonObject config) {
        Node node = join(config.put("sessionTimeoutMs", Wait.NEVER_MS).put("closeGraceMs", Wait.NEVER_MS));
        nodes.add(node);
        return node;
    }

    private void leave(Node node) {
        workload.forget(node);
        nodes.remove(node);
        node.close();
    }

    private List<Long> sessions(Node... owners) {
        return Arrays.stream(owners).map(each -> each.session(operator).session()).collect(Collectors.toList());
    }

    private void restart(Vxcd server, Path programs) {
        server.stop();
        workload.awaitProgress();
        server.start(programs);
    }

    /** A transfer may fail under load, and is repeated. */
    private void transferPrimary(Vxcd server) {
        Wait.until("server " + server.id + " becomes the primary", () -> {
            Wait.of(operator.cluster().transferPrimary(server.id).exceptionally(failure -> null));
            return primary(servers) == server;
        });
    }

    /** Checks the mixed cluster under each of these primaries. */
    private void assertMixed(Vxcd... primaries) {
        for (Vxcd primary : primaries) {
            transferPrimary(primary);
            assertViews();
            assertEqualDigests();
        }
    }

    private void assertViews() {
        workload.awaitProgress();
        List<String> ids = nodes.stream().map(Node::id).collect(Collectors.toList());
        for (Node node : nodes) {
            Wait.until("the members are " + ids, () -> node.manager.getNodes().equals(ids));
        }
        workload.assertRegistrations(nodes);
    }

    /** The digests are compared as soon as all members report the same checkpoint. */
    private void assertEqualDigests() {
        Wait.until("all members report one checkpoint", () -> {
            List<JsonObject> members = status(Vxcd.endpoints(servers), "--checkpoint").getJsonArray("members").stream()
                    .map(JsonObject.class::cast).filter(each -> each.getValue("state_digest") != null)
                    .collect(Collectors.toList());
            if (members.size() < servers.length || distinct(members, "digest_index") > 1) {
                return false;
            }
            assertEquals(1, distinct(members, "state_digest"), members::toString);
            return true;
        });
    }

    private static long distinct(List<JsonObject> members, String field) {
        return members.stream().map(each -> each.getValue(field)).distinct().count();
    }

    /** Retries while there is no primary. */
    private static JsonObject status(String endpoints, String... options) {
        List<String> words = new ArrayList<>(Arrays.asList("-e", endpoints, "status", "-o", "json"));
        words.addAll(Arrays.asList(options));
        return new JsonObject(Vxc.awaitOutput(words.toArray(new String[0])));
    }
}
