package io.bop.vxc.vertx.scenarios;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.testing.Bundle;
import io.bop.vxc.testing.Signals;
import io.bop.vxc.testing.Users;
import io.bop.vxc.testing.Vxc;
import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import io.bop.vxc.vertx.config.ManagedServer;
import io.bop.vxc.vertx.config.VxcConfig;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.VertxException;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.healthchecks.Status;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** The health check with a separate server, in an embedded cluster, and without a cluster. */
public abstract class Health extends Scenario {
    private static final Generation GENERATION = Generation.present();

    private static Status check(Vertx vertx) {
        return check(GENERATION.healthCheck(vertx));
    }

    private static Status check(Handler<Promise<Status>> procedure) {
        Promise<Status> promise = Promise.promise();
        procedure.handle(promise);
        return of(promise.future());
    }

    @Test
    void itIsDownWhileTheServerIs() {
        Vxcd server = alone();
        Vertx vertx = join(config(server)).vertx;
        AtomicReference<Status> last = new AtomicReference<>();
        Wait.until("it is up", () -> last.updateAndGet(previous -> check(vertx)).isOk()); // a slow server is down
        Status up = last.get();
        assertEquals(1, up.getData().getInteger("nodes"), up.getData()::encode);
        Handler<Promise<Status>> brief = GENERATION.healthCheck(vertx, false);
        Wait.until("it is up", () -> last.updateAndGet(previous -> check(brief)).isOk());
        assertEquals(Status.OK().toJson(), last.get().toJson());
        server.kill();
        assertEquals(Status.KO().toJson(), check(brief).toJson());
        Status down = check(vertx);
        assertFalse(down.isOk());
        assertTrue(down.getData().getString("reason").contains(server.endpoint()), down.getData()::encode);
        server.start();
        Wait.until("it is up again", () -> check(vertx).isOk());
    }

    /** Returns the data of the first status that meets the condition. */
    private static JsonObject await(Node node, String what, Predicate<Status> condition) {
        AtomicReference<Status> last = new AtomicReference<>();
        try {
            Wait.until(what, () -> condition.test(last.updateAndGet(previous -> check(node.vertx))));
        } catch (AssertionError e) {
            throw new AssertionError(e.getMessage() + "; last status: " + last.get().toJson(), e);
        }
        return last.get().getData();
    }

    /** Returns the id and role of the node's own member. */
    private static JsonObject awaitUp(Node node) {
        return await(node, "it is up", Status::isOk).getJsonObject("member", new JsonObject());
    }

    private static void awaitDown(Node node, String... reason) {
        await(node, "it is down: " + Arrays.toString(reason), status -> !status.isOk()
                && Arrays.stream(reason).allMatch(status.getData().getString("reason")::contains));
    }

    /** Applications with embedded members, TLS, and a user that may only write. The first three are the founders. */
    private final class EmbeddedCluster {
        private final Bundle bundle = new Bundle(folder.resolve("vxc-node.jar"));
        private final Path certs = folder.resolve("certs");
        private final int[] ports = Vxcd.freePorts(4);
        private final String founders = Arrays.stream(ports, 0, 3).mapToObj(port -> "127.0.0.1:" + port)
                .collect(Collectors.joining(","));
        private final Users operator = new Users(folder, "-e", founders, "--tls", certs + "/admin");

        EmbeddedCluster() {
            Vxc.run("-q", "cert", "init", certs.toString());
            Vxc.run("-q", "cert", "issue", certs.toString(), "shop");
        }

        Path data(int index) {
            return folder.resolve("member" + index);
        }

        /**
         * Starts the servers first, because the applications cannot join before their user exists. Two of them outlast
         * the applications, which need a quorum to leave.
         */
        List<Node> found() {
            closing(acquire(1)::release);
            closing(acquire(2)::release);
            ManagedServer first = acquire(0);
            try {
                operator.vxc("user", "add", "shop", "--certificate", "shop", "--grant", "write:shop");
                return Arrays.asList(start(0), start(1), start(2));
            } finally {
                first.release();
            }
        }

        private ManagedServer acquire(int index) {
            return bundle.onClassPath(() -> ManagedServer.acquire(VxcConfig.load(settings(index)).server()));
        }

        Node start(int index) {
            Node node = of(bundle.onClassPath(() -> Node.joining(settings(index))));
            closing(() -> stop(node));
            return node;
        }

        /** During an election, Vert.x closes before the node has released its server. */
        void stop(Node node) {
            node.close();
            Wait.of(node.manager.node().leave());
        }

        private JsonObject settings(int index) {
            JsonObject config = config(founders).put("sessionTimeoutMs", Wait.NEVER_MS).put("namespace", "shop")
                    .put("tls", certs + "/shop").put("server", new JsonObject().put("discover", founders)
                            .put("expect", 3).put("port", ports[index]).put("directory", data(index).toString())
                            .put("tls", certs + "/node").put("requireAuth", true));
            config.remove("endpoints");
            return config;
        }
    }

    @Test
    void itIsDownUntilTheOwnMemberCanReplaceAnother() throws IOException {
        EmbeddedCluster cluster = new EmbeddedCluster();
        List<Node> nodes = cluster.found();
        nodes.forEach(Health::awaitUp);
        Node first = nodes.get(0);

        // A hung member.
        long pid = Bundle.pid(cluster.data(0));
        Signals.send(pid, "STOP");
        try {
            awaitDown(first, "does not serve requests", cluster.data(0) + ".log");
            assertEquals(1, of(first.adding("n")));
        } finally {
            Signals.send(pid, "CONT");
        }
        String id = String.valueOf(awaitUp(first).getLong("id"));

        // A corrupt member, which is not restarted.
        Path identity = cluster.data(0).resolve("node");
        Files.write(identity, new byte[(int) Files.size(identity)]);
        Signals.send(pid, "KILL");
        awaitDown(first, "is not running", "vxc member remove " + id);
        cluster.stop(first);

        // Its replacement has an empty directory.
        Files.move(cluster.data(0), folder.resolve("corrupt"));
        Node replaced = cluster.start(0);
        awaitDown(replaced, "waiting to join", "vxc member remove " + id);
        assertEquals(2, of(replaced.adding("n")));
        awaitUp(nodes.get(1));
        cluster.operator.vxc("member", "remove", id, "--yes");
        assertNotEquals("standby", awaitUp(replaced).getString("role"));

        assertEquals("standby", awaitUp(cluster.start(3)).getString("role"));
    }

    @Test
    void aVertxWithoutOurManagerIsAMistake() {
        Vertx vertx = Vertx.vertx();
        try {
            VertxException failure = assertThrows(VertxException.class, () -> GENERATION.healthCheck(vertx));
            assertEquals("this Vert.x instance does not use BopClusterManager; its cluster manager is none",
                    failure.getMessage());
        } finally {
            of(vertx.close());
        }
    }
}
