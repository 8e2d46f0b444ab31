package io.bop.vxc.vertx.config;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.VxcClient;
import io.bop.vxc.VxcOptions;
import io.bop.vxc.testing.Bundle;
import io.bop.vxc.testing.Deployment;
import io.bop.vxc.testing.Project;
import io.bop.vxc.testing.Signals;
import io.bop.vxc.testing.Wait;
import io.bop.vxc.vertx.node.Log;
import io.vertx.core.json.JsonObject;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.lang.ref.WeakReference;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.Paths;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Restarts, and owners in several JVMs and class loaders, with the real vxcd. */
class SupervisionIT implements Log {
    private static final String VXCD = Project.programs().resolve("vxcd").toString();

    @TempDir
    private Path top;
    private final List<String> logged = new CopyOnWriteArrayList<>();
    private final Deque<AutoCloseable> open = new ArrayDeque<>();

    @Override
    public void info(String message) {
        logged.add(message);
    }

    @Override
    public void warn(String message) {
        logged.add(message);
    }

    @Override
    public void error(String message, Throwable cause) {
        logged.add(message);
    }

    @AfterEach
    void closeAll() throws Exception {
        while (!open.isEmpty()) {
            open.pop().close();
        }
    }

    private Path data() {
        return top.resolve("data");
    }

    private ManagedServer acquire(String binary, String... arguments) {
        ManagedServer server =
                ManagedServer.acquire(new ServerConfig(binary, data().toString(), 0, Arrays.asList(arguments)), this);
        open.push(server::release);
        return server;
    }

    private VxcClient client(ManagedServer server) {
        String endpoints = server.endpoints();
        VxcClient client = VxcClient.create(
                new VxcOptions(endpoints).transport(server.transport(endpoints)).timeoutMs(Wait.HANG_MS));
        open.push(client);
        Wait.of(client.openSession(Wait.NEVER_MS));
        return client;
    }

    private static long increment(VxcClient client) {
        return Wait.of(client.counter("n").addAndGet(1));
    }

    private long count(String text) {
        return logged.stream().filter(line -> line.contains(text)).count();
    }

    private void killNode() {
        long pid = Bundle.pid(data());
        Signals.send(pid, "KILL");
        awaitExit(pid);
    }

    private static void awaitExit(long pid) {
        Wait.until("vxcd exits", () -> !Bundle.isAlive(pid));
    }

    private String script(String text) throws IOException {
        Path script = Files.write(top.resolve("script"), ("#!/bin/sh\n" + text + "\n").getBytes(UTF_8));
        assertTrue(script.toFile().setExecutable(true));
        return script.toString();
    }

    @Test
    void aKilledNodeIsRestartedOnItsPortWithGrowingPauses() {
        ManagedServer server = acquire(VXCD);
        String endpoint = server.endpoint();
        VxcClient client = client(server);
        for (int round = 1; round <= 3; round++) {
            killNode();
            assertEquals(round, increment(client));
        }
        assertEquals(endpoint, server.endpoint());
        List<String> restarts = logged.stream().filter(line -> line.startsWith("restarting"))
                .collect(Collectors.toList());
        assertEquals(3, restarts.size(), logged::toString);
        assertTrue(restarts.get(0).endsWith("exited with status 137 (signal 9)"), restarts::toString);
        assertTrue(count("in 200 ms") > 0, restarts::toString);
    }

    @Test
    void clientsFollowANodeWhosePortWasTaken() throws IOException {
        Path gate = top.resolve("closed");
        ManagedServer server = acquire(
                script("while [ -e '" + gate + "' ]; do sleep 0.05; done; exec '" + VXCD + "' \"$@\""));
        String endpoint = server.endpoint();
        VxcClient client = client(server);
        increment(client);
        Files.createFile(gate);
        killNode();
        Wait.until("the exit is noticed", () -> count("restarting") == 1);
        open.push(new ServerSocket(Integer.parseInt(endpoint.split(":")[1]), 1, InetAddress.getLoopbackAddress()));
        Files.delete(gate);
        assertEquals(2, increment(client));
        assertNotEquals(endpoint, server.endpoint());
    }

    @Test
    void corruptDataStopsTheRestartsUntilTheNextAcquire() throws IOException {
        ManagedServer server = acquire(VXCD);
        VxcClient client = client(server);
        byte[] identity = Files.readAllBytes(data().resolve("node"));
        Files.write(data().resolve("node"), new byte[identity.length]);
        killNode();
        String reason = Wait.of(server.failure()).getMessage();
        assertTrue(reason.contains("exited with status 6"), reason);
        assertEquals(1, count("vxcd is not restarted"), logged::toString);
        assertEquals(1, count("restarting"), logged::toString);
        Files.write(data().resolve("node"), identity);
        acquire(VXCD);
        assertEquals(1, increment(client));
    }

    @Test
    void warningsOfTheNodeReachTheLog() {
        acquire(VXCD, "--backup", top.resolve("missing").toString());
        Wait.until("the warning is forwarded", () -> count("vxcd: backup_failed") == 1);
    }

    @Test
    void aRemovedLockFileIsReplaced() throws IOException {
        VxcClient client = client(acquire(VXCD));
        long pid = Bundle.pid(data());
        Files.delete(top.resolve("data.lock"));
        awaitExit(pid);
        assertEquals(1, increment(client));
        assertTrue(Files.exists(top.resolve("data.lock")));
    }

    @Test
    void classLoadersDoNotReleaseEachOthersLocks() throws Exception {
        VxcClient client = client(acquire(VXCD));
        long pid = Bundle.pid(data());
        ClassLoader loader = Deployment.isolatedLoader();
        for (int round = 0; round < 3; round++) {
            Deployment.call(loader, Owner.class, "acquire", VXCD, data().toString()).run();
        }
        System.gc();
        String inode = ":" + Files.getAttribute(top.resolve("data.lock"), "unix:ino") + " ";
        assertEquals(2, Files.readAllLines(Paths.get("/proc/locks")).stream()
                .filter(line -> line.contains(inode) && !line.contains("->")).distinct().count(),
                "the locks of the owner and the supervisor");
        assertEquals(1, increment(client));
        assertEquals(pid, Bundle.pid(data()));
        closeAll();
        assertFalse(Bundle.isAlive(pid));
    }

    @Test
    void eightJvmsShareOneNodeThatOutlivesAllButTheLast() throws Exception {
        List<Process> jvms = new ArrayList<>();
        for (int i = 0; i < 8; i++) {
            jvms.add(jvm(VXCD, data().toString()));
        }
        for (Process jvm : jvms) {
            awaitDirectory(jvm);
        }
        long pid = Bundle.pid(data());
        assertEquals(1, Bundle.text(top.resolve("data.log")).split("listening on", -1).length - 1);
        ManagedServer server = acquire(VXCD);
        assertFalse(server.isOwn());
        VxcClient client = client(server);
        for (Process jvm : jvms) {
            jvm.destroyForcibly().waitFor();
        }
        assertEquals(1, increment(client));
        assertEquals(pid, Bundle.pid(data()));
        killNode();
        assertEquals(2, increment(client));
        assertTrue(server.isOwn());
    }

    @Test
    void aPausedSupervisorBlocksNeitherARestartNorTheLastRelease() throws Exception {
        Process paused = jvm(VXCD, data().toString());
        awaitDirectory(paused);
        ManagedServer server = acquire(VXCD);
        VxcClient client = client(server);
        Signals.send(paused, "STOP");
        killNode();
        assertEquals(1, increment(client));
        long pid = Bundle.pid(data());
        open.pop().close();
        open.pop().close();
        assertTrue(Bundle.isAlive(pid), "the paused JVM is still an owner");
        Signals.send(paused, "CONT");
        paused.getOutputStream().close();
        assertEquals(0, paused.waitFor());
        awaitExit(pid);
    }

    @Test
    void aJvmThatIsPausedWhileItStartsTheNodeDoesNotBlockAnother() throws Exception {
        Path gate = Files.createFile(top.resolve("closed"));
        Process paused = jvm(script("while [ -e '" + gate + "' ]; do sleep 0.05; done; exec '" + VXCD + "' \"$@\""),
                data().toString());
        Wait.until("it launches the node", () -> Files.exists(top.resolve("data.log")));
        Signals.send(paused, "STOP");
        VxcClient client = client(acquire(VXCD));
        long pid = Bundle.pid(data());
        open.addLast(() -> awaitExit(pid)); // it outlives the other JVM, and writes to the directory when it stops
        Files.delete(gate);
        Signals.send(paused, "CONT");
        assertEquals(data(), awaitDirectory(paused));
        Wait.until("the redundant node exits", () -> Bundle.text(top.resolve("data.log")).contains("in use"));
        assertEquals(1, increment(client));
        assertEquals(pid, Bundle.pid(data()));
    }

    @Test
    void aJvmThatIsPausedWhileItTestsTheLockFileDoesNotBlockANewOwner() throws IOException {
        LockFile paused = LockFile.open(top.resolve("data.lock"));
        open.push(paused);
        assertTrue(paused.tryLock(0, 1L << 32));
        VxcClient client = client(acquire(VXCD));
        paused.close();
        assertEquals(1, increment(client));
    }

    @Test
    void aBundledNodeWithoutItsSharedLibrariesNamesTheRemedy() throws Exception {
        byte[] foreign = new String(Files.readAllBytes(Paths.get(VXCD)), "ISO-8859-1")
                .replace("libuv.so.1", "libuv.so.X").getBytes("ISO-8859-1");
        ServerConfig config = new ServerConfig(new JsonObject().put("directory", data().toString()),
                new Bundle(top.resolve("node.jar"), foreign).onClassPath(BundledNode::find));
        String message = assertThrows(IllegalStateException.class,
                () -> ManagedServer.acquire(config, this, 60_000, new CompletableFuture<>())).getMessage();
        assertTrue(message.contains("libuv.so.X") && message.contains("Build in a container"), message);
    }

    @Test
    void slowUnpackingEndsInATimeoutAndStartsNoNode() throws Exception {
        Path fifo = top.resolve("slow");
        assertEquals(0, new ProcessBuilder("mkfifo", fifo.toString()).start().waitFor());
        URL slow = fifo.toUri().toURL();
        BundledNode program = new Bundle(top.resolve("node.jar"), new byte[0]).onClassPath(() -> {
            Thread thread = Thread.currentThread();
            thread.setContextClassLoader(new ClassLoader(thread.getContextClassLoader()) {
                @Override
                public URL getResource(String name) {
                    return name.endsWith("/vxcd") ? slow : super.getResource(name);
                }
            });
            return BundledNode.find();
        });
        ServerConfig config = new ServerConfig(new JsonObject().put("directory", data().toString()), program);
        Wait.until("the timeout expires during the unpacking", () -> assertThrows(IllegalStateException.class,
                () -> ManagedServer.acquire(config, this, 500, new CompletableFuture<>())).getMessage()
                .contains("it was not unpacked within 500 ms (joinTimeoutMs)"));
        Files.newOutputStream(fifo).close();
        Wait.until("the supervisor exits", () -> Thread.getAllStackTraces().keySet().stream()
                .noneMatch(thread -> thread.getName().equals("vert.x-vxc-supervisor")));
        assertFalse(Files.exists(top.resolve("data.log")));
    }

    @Test
    void aClosedClassLoaderCanBeCollectedInAnyOrder() throws Exception {
        List<Runnable> releases = new ArrayList<>();
        List<WeakReference<ClassLoader>> loaders = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            loaders.add(deploy(releases));
        }
        long pid = Bundle.pid(data());
        for (int index : new int[] {2, 0, 3, 1}) { // the first has started the node
            assertTrue(Bundle.isAlive(pid));
            releases.set(index, null).run();
            Deployment.awaitCollection(loaders.get(index));
        }
        assertFalse(Bundle.isAlive(pid));
    }

    private WeakReference<ClassLoader> deploy(List<Runnable> releases) {
        ClassLoader loader = Deployment.isolatedLoader();
        releases.add(Deployment.call(loader, Owner.class, "acquire", VXCD, data().toString()));
        return new WeakReference<>(loader);
    }

    @Test
    void theLastOwnerWaitsForANodeThatAnotherJvmStarted() throws Exception {
        Process first = jvm(VXCD, data().toString());
        awaitDirectory(first);
        long pid = Bundle.pid(data());
        acquire(VXCD);
        first.getOutputStream().close();
        assertEquals(0, first.waitFor());
        assertTrue(Bundle.isAlive(pid));
        closeAll();
        assertTrue(Files.exists(data().resolve("clean")));
    }

    @Test
    void aKilledJvmLeavesNoTemporaryDirectory() throws Exception {
        Process jvm = jvm(VXCD, "");
        Path data = awaitDirectory(jvm);
        long pid = Bundle.pid(data);
        jvm.destroyForcibly();
        Wait.until("the directory is removed", () -> !Files.exists(data.getParent()));
        assertFalse(Bundle.isAlive(pid));
    }

    private Process jvm(String binary, String directory) throws IOException {
        Process jvm = new ProcessBuilder(Paths.get(System.getProperty("java.home"), "bin", "java").toString(),
                "-cp", System.getProperty("java.class.path"), Owner.class.getName(), binary, directory)
                .redirectError(ProcessBuilder.Redirect.INHERIT).start();
        open.addLast(() -> jvm.destroyForcibly().waitFor());
        return jvm;
    }

    private static Path awaitDirectory(Process jvm) throws IOException {
        return Paths.get(new BufferedReader(new InputStreamReader(jvm.getInputStream(), UTF_8)).readLine());
    }

    /** Owns a node in another JVM, until its input closes, or in another class loader. */
    public static final class Owner {
        private static ManagedServer server;

        /** Returns the task that releases the node. */
        public static Runnable acquire(String binary, String directory) {
            server = ManagedServer.acquire(
                    new ServerConfig(binary, directory.isEmpty() ? null : directory, 0, Collections.emptyList()));
            return server::release;
        }

        public static void main(String[] arguments) throws IOException {
            Runnable release = acquire(arguments[0], arguments[1]);
            System.out.println(server.directory());
            System.in.read();
            release.run();
        }
    }
}
