package io.bop.vxc.vertx.scenarios;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.VxcClient;
import io.bop.vxc.testing.Bundle;
import io.bop.vxc.testing.Deployment;
import io.bop.vxc.testing.Signals;
import io.bop.vxc.testing.Vxc;
import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import io.bop.vxc.vertx.config.ManagedServer;
import io.bop.vxc.vertx.config.VxcConfig;
import io.bop.vxc.vertx.data.FencedLock;
import io.bop.vxc.vertx.node.ClusterManagerBase;
import io.vertx.core.Future;
import io.vertx.core.VertxOptions;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.core.shareddata.AsyncMap;
import io.vertx.core.spi.cluster.ClusterManager;
import java.io.File;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Applications that run the bundled vxcd, alone or as a cluster on loopback. */
public abstract class Embedded extends Scenario {
    private Bundle bundle;

    @BeforeEach
    void createBundle() {
        bundle = new Bundle(folder.resolve("vxc-node.jar"));
    }

    private static JsonObject patient() {
        return new JsonObject().put("timeoutMs", Wait.NEVER_MS).put("joinTimeoutMs", Wait.NEVER_MS)
                .put("sessionTimeoutMs", Wait.NEVER_MS).put("closeGraceMs", SHORT_LEASE_MS);
    }

    private Future<Node> joining(JsonObject config) {
        return bundle.onClassPath(() -> Node.joining(config));
    }

    /** A JVM in its own process group whose home is the test's directory. */
    private NodeProcess application(String name) {
        return closing(new NodeProcess(patient(), 0, folder.resolve(name + ".txt"), builder -> {
            List<String> command = builder.command();
            int path = command.indexOf("-cp") + 1;
            command.set(path, command.get(path) + File.pathSeparator + bundle.jar);
            command.add(0, "setsid");
            builder.environment().keySet().removeIf(key -> key.startsWith("XDG_") || key.startsWith("VERTX_CLUSTER_"));
            builder.environment().put("HOME", folder.toString());
            builder.environment().put("VERTX_CLUSTER_NAMESPACE", "shop");
        }));
    }

    private Path defaultData() {
        return folder.resolve(".local/state/vertx-cluster/node");
    }

    private static void awaitExit(long pid) {
        Wait.until("vxcd exits", () -> !Bundle.isAlive(pid));
    }

    @Test
    void applicationsOfOneUserShareADurableNode() {
        NodeProcess first = application("first");
        assertEquals("1", first.ask("add n"));
        long pid = Bundle.pid(defaultData());
        NodeProcess second = application("second");
        first.ask("consume a");
        assertEquals(first.id(), second.ask("request a"));
        for (String name : Arrays.asList("first.txt", "second.txt")) {
            String log = Bundle.text(folder.resolve(name));
            assertTrue(log.contains("data in " + defaultData()) && !log.contains("vxcd: "), log);
        }
        first.close();
        assertEquals("2", second.ask("add n"));
        assertEquals(pid, Bundle.pid(defaultData()));
        second.close();
        awaitExit(pid);

        // As with Ctrl-C, the signal goes to the whole group; the node must serve until the hook has closed Vert.x.
        NodeProcess third = application("third");
        assertEquals("3", third.ask("add n"));
        third.ask("lock leader");
        third.ask("close-at-exit");
        pid = Bundle.pid(defaultData());
        Signals.send(-third.pid(), "TERM");
        awaitExit(pid);
        String log = Bundle.text(defaultData().resolveSibling("node.log"));
        assertEquals(2, log.split("listening on", -1).length - 1, log);
        Vxcd reopened = closing(Vxcd.alone(defaultData()));
        assertEquals(Collections.emptyList(), Wait.of(client(reopened.endpoint()).cluster().sessions()));
    }

    /** Joins with the settings in its argument, and prints the result. */
    public static final class Service {
        private Service() {
        }

        public static void main(String[] config) {
            Node.joining(new JsonObject(config[0])).onComplete(result -> {
                System.out.println(result.succeeded() ? "has joined" : "was refused: " + result.cause().getMessage());
                System.exit(0);
            });
        }
    }

    /** Runs it in a session without a terminal, behind a script that may claim to be the process of a service. */
    private String runDetached(String script, JsonObject config) throws IOException {
        Path output = folder.resolve("service.txt");
        ProcessBuilder builder = new ProcessBuilder("setsid", "-w", "sh", "-c", script + " \"$@\"; exit", "-",
                System.getProperty("java.home") + "/bin/java", "-cp",
                bundle.jar + File.pathSeparator + System.getProperty("java.class.path"), Service.class.getName(),
                config.encode()).redirectErrorStream(true).redirectOutput(output.toFile());
        builder.environment().keySet().retainAll(Arrays.asList("PATH", "JAVA_TOOL_OPTIONS"));
        builder.environment().put("HOME", folder.toString());
        Process process = builder.start();
        closing(process::destroyForcibly);
        Wait.until("the application exits", () -> !process.isAlive());
        return Bundle.text(output);
    }

    @Test
    void aServiceRunsAloneOnlyIfItIsDeclaredStandalone() throws IOException {
        String output = runDetached("SYSTEMD_EXEC_PID=$$", patient());
        assertTrue(output.matches("(?s).*was refused: .*systemd service.*endpoints.*discover.*standalone.*"), output);
        assertFalse(Files.exists(defaultData()));
        output = runDetached("SYSTEMD_EXEC_PID=$$ VERTX_CLUSTER_STANDALONE=true", patient());
        assertTrue(output.contains("has joined"), output);
        awaitExit(Bundle.pid(defaultData()));
    }

    @Test
    void anEventBusForOtherMachinesNeedsACluster() throws IOException {
        String output = runDetached("", patient().put("clusterPublicHost", "shop.invalid"));
        assertTrue(output.matches("(?s).*was refused: .*advertises shop.invalid.*standalone.*"), output);
        awaitExit(Bundle.pid(defaultData()));
    }

    @Test
    void aRestartedApplicationDoesNotMeetItsKilledPredecessor() {
        NodeProcess killed = application("killed");
        killed.ask("consume a");
        killed.ask("lock leader");
        long pid = Bundle.pid(defaultData());
        try (VxcClient other = client(Bundle.text(defaultData().resolve("endpoint")).trim())) {
            long bystander = Wait.of(other.openSession(Wait.NEVER_MS));
            killed.close();
            awaitExit(pid);
            Node next = closing(of(joining(patient().put("namespace", "shop")
                    .put("server", new JsonObject().put("directory", defaultData().toString())))));
            assertEquals(Collections.singletonList(next.id()), next.manager.getNodes());
            assertEquals(Collections.emptyList(), next.listeners("a"));
            of(next.locking("leader", 0)).release();
            assertTrue(Wait.of(other.cluster().sessions()).stream().anyMatch(each -> each.session() == bystander));
            assertArrayEquals(new String[] {next.id()}, defaultData().resolveSibling("node.nodes").toFile().list());
        }
    }

    @Test
    void aKilledNodeIsRestartedWithoutItsJarAndLocksAreKept() throws IOException {
        Node node = closing(of(joining(patient()
                .put("server", new JsonObject().put("directory", data(0).toString())))));
        FencedLock lock = of(node.locking("leader", 0));
        Files.delete(bundle.jar);
        Signals.send(Bundle.pid(data(0)), "KILL");
        assertEquals(1, of(node.adding("n")));
        failure(node.locking("leader", 0), PROMPT_MS, "Timed out waiting to get lock");
        assertTrue(lock.isHeld());
    }

    /** A server that never becomes ready, and ignores SIGTERM as during the replay of a long log. */
    private JsonObject stuckServer() throws IOException {
        Path script = Files.write(folder.resolve("stuck"), Arrays.asList("#!/bin/sh", "trap '' TERM",
                "echo $$ >'" + folder.resolve("pid") + "'; mv '" + folder.resolve("pid") + "' '"
                        + folder.resolve("lock") + "'", "exec sleep 1000"));
        assertTrue(script.toFile().setExecutable(true));
        return new JsonObject().put("binary", script.toString()).put("directory", data(0).toString());
    }

    @Test
    void theJoinTimeoutIncludesTheStartOfTheServer() throws IOException {
        JsonObject config = new JsonObject().put("server", stuckServer());
        assertEquals(ManagedServer.START_MS_MAX + VxcConfig.load(null).joinTimeoutMs(),
                VxcConfig.load(config).joinTimeoutMs(), "by default, the server has time to start");
        failure(joining(config.put("joinTimeoutMs", 200)), PROMPT_MS, "within 200 ms (joinTimeoutMs)");
    }

    @Test
    void leavingAbortsASlowStart() throws IOException {
        ClusterManager manager = Generation.present().manager(patient().put("server", stuckServer()));
        Future<Node> joining = Node.joining(manager, new VertxOptions());
        Wait.until("the server is launched", () -> Files.exists(folder.resolve("lock")));
        Wait.of(((ClusterManagerBase) manager).node().leave());
        failure(joining, PROMPT_MS, "closed while vxcd was starting");
        awaitExit(Bundle.pid(folder));
    }

    /** An application in a class loader of its own. */
    public static final class Deployed {
        /** Returns the task that closes it. */
        public static Runnable start(String config) {
            Node node = Node.joined(new JsonObject(config));
            node.consume("a");
            node.ask("a");
            node.put("m", "k", "v");
            of(node.locking(node.id(), 0)).release();
            return node::close;
        }
    }

    private WeakReference<ClassLoader> deploy(ClassLoader loader, Deque<Runnable> running) {
        running.add(Deployment.call(loader, Deployed.class, "start",
                patient().put("server", new JsonObject().put("directory", data(0).toString())).encode()));
        return new WeakReference<>(loader);
    }

    @Test
    void aClosedApplicationCanBeUnloadedWhileOthersUseItsServer() {
        File jar = bundle.jar.toFile();
        Deque<Runnable> running = new ArrayDeque<>();
        closing(() -> running.forEach(Runnable::run));
        // The first and the last share the manager's classes, as with a library of the application server.
        WeakReference<ClassLoader> first = deploy(Deployment.loader(getClass().getClassLoader(), jar), running);
        long pid = Bundle.pid(data(0));
        WeakReference<ClassLoader> isolated = deploy(Deployment.isolatedLoader(jar), running);
        deploy(Deployment.loader(getClass().getClassLoader(), jar), running);
        running.pop().run();
        running.pop().run();
        Deployment.awaitCollection(isolated);
        Deployment.awaitCollection(first);
        assertTrue(Bundle.isAlive(pid));
    }

    @Test
    void anApplicationWithHighAvailabilityStartsBeyondTheQuotaAndClearsItsData() {
        JsonObject server = new JsonObject().put("directory", data(0).toString());
        try (Node filler = of(joining(patient().put("server", server)))) {
            filler.put("m", "k", new String(new char[3 << 20]));
        }
        server.put("arguments", new JsonArray().add("--state-quota").add("1M"));
        Node node = closing(of(bundle.onClassPath(
                () -> Node.joining(patient().put("server", server), new VertxOptions().setHAEnabled(true)))));
        assertTrue(node.manager.getSyncMap("__vertx.haInfo").containsKey(node.id()));
        of(node.vertx.sharedData().getAsyncMap("m").compose(AsyncMap::clear));
        node.put("m", "k", "v");
    }

    @Test
    void unreachableEndpointsStartNoNode() {
        String endpoint = "127.0.0.1:" + Vxcd.freePorts(1)[0];
        JsonObject config = new JsonObject().put("endpoints", endpoint).put("joinTimeoutMs", 200)
                .put("server", new JsonObject().put("directory", folder.resolve("data").toString()));
        failure(joining(config), PROMPT_MS, "cannot join the cluster at " + endpoint,
                "the bundled vxcd is not started because \"endpoints\" is set");
        assertFalse(Files.exists(folder.resolve("data.lock")));
    }

    @Test
    void certificatesKeepOtherUsersOut() {
        Path certs = folder.resolve("certs");
        Vxc.run("-q", "cert", "init", certs.toString());
        Node node = closing(of(joining(patient().put("tls", certs + "/admin").put("server", new JsonObject()
                .put("directory", data(0).toString()).put("tls", certs + "/node").put("requireAuth", true)))));
        node.put("m", "k", "v");
        String endpoint = Bundle.text(data(0).resolve("endpoint")).trim();
        assertTrue(Vxc.succeeds("-e", endpoint, "--tls", certs + "/admin", "map", "size", "m"));
        assertFalse(Vxc.succeeds("-e", endpoint, "--tls", certs + "/client", "map", "size", "m"));
    }

    private JsonObject member(int[] ports, int index) {
        return patient().put("server", new JsonObject().put("directory", data(index).toString())
                .put("port", ports[index]).put("expect", ports.length).put("discover", new JsonArray(
                        Arrays.stream(ports).mapToObj(port -> "127.0.0.1:" + port).collect(Collectors.toList()))));
    }

    private Path data(int index) {
        return folder.resolve("member" + index);
    }

    @Test
    void threeApplicationsFormAClusterAndOutlastTheirOwnNodes() throws Exception {
        int[] ports = Vxcd.freePorts(3);
        Said said = closing(new Said());
        Future<Node> early = joining(member(ports, 0).put("joinTimeoutMs", 200));
        Wait.until("the join outlasts its timeout", () -> said.count("joinTimeoutMs does not apply") > 0);
        Wait.until("the node's reason is logged", () -> said.count("vxcd: ", "discovery waiting", "reason=") > 0);
        Future<Node> middle = joining(member(ports, 1));
        Node third = closing(of(joining(member(ports, 2))));
        Node second = closing(of(middle));
        Node first = closing(of(early));
        first.consume("a");
        assertEquals(first.id(), third.ask("a"));
        assertEquals(1, of(first.adding("n")));

        // A node that cannot be restarted.
        Path identity = data(0).resolve("node");
        Wait.until("the node has joined", () -> Files.exists(data(0).resolve("endpoint")));
        Files.write(identity, new byte[(int) Files.size(identity)]);
        Signals.send(Bundle.pid(data(0)), "KILL");
        Wait.until("the node is given up", () -> said.count("this member is not restarted", "status 6") > 0);
        assertEquals(2, of(first.adding("n")));
        first.close();

        // Its replacement waits for the removal of the dead member, and rejects the application's first attempt.
        Files.move(data(0), folder.resolve("corrupt"));
        ManagedServer waiting =
                bundle.onClassPath(() -> ManagedServer.acquire(VxcConfig.load(member(ports, 0)).server()));
        closing(waiting::release);
        Wait.until("the remedy is logged",
                () -> Bundle.text(folder.resolve("member0.log")).contains("vxc member remove"));
        Node replaced = closing(of(joining(member(ports, 0))));
        assertEquals(3, of(replaced.adding("n")));
        assertEquals(4, of(second.adding("n")));

        // The last member has no quorum, and must not outlive the test's directory.
        long last = Bundle.pid(data(2));
        closeAll();
        assertFalse(Bundle.isAlive(last));
    }

    @Test
    void aMemberWithInvalidOptionsFailsTheJoin() {
        JsonObject config = member(Vxcd.freePorts(3), 0);
        config.getJsonObject("server").put("secretFile", folder.resolve("missing").toString());
        failure(joining(config), PROMPT_MS, "exited with status 2", "missing");
    }
}
