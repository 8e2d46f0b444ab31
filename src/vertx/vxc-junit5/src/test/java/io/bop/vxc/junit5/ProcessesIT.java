package io.bop.vxc.junit5;

import static io.bop.vxc.junit5.Calls.increment;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.testing.Wait;
import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.SocketTimeoutException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.Paths;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Test runs in JVMs of their own, as a build tool forks them. */
class ProcessesIT {
    private final List<Process> forks = new ArrayList<>();
    private String classPath = System.getProperty("java.class.path");
    @TempDir
    private Path directory;
    private Path temporary;

    @BeforeEach
    void createTheTemporaryDirectory() throws IOException {
        temporary = Files.createDirectory(directory.resolve("tmp"));
    }

    /** Windows cannot delete an open file, and may close a process's files after it has reported its exit. */
    @AfterEach
    void killTheForks() {
        forks.forEach(Process::destroyForcibly);
        File output = directory.resolve("output").toFile();
        Wait.until("the forks have closed their output", () -> output.delete() || !output.exists());
    }

    /** Paths in arguments are relative, because Windows converts them to its code page. */
    private Process fork(Class<?> tests, Map<String, String> variables, String... options) throws IOException {
        List<String> command = new ArrayList<>(List.of(Paths.get(System.getProperty("java.home"), "bin", "java")
                .toString(), "-cp", classPath, "-Djava.io.tmpdir=" + temporary.getFileName()));
        command.addAll(List.of(options));
        command.addAll(List.of(Run.class.getName(), tests.getName()));
        ProcessBuilder builder = new ProcessBuilder(command).directory(directory.toFile()).redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(directory.resolve("output").toFile()));
        builder.environment().put("XDG_STATE_HOME", directory.resolve("state").toString());
        builder.environment().put("XDG_CACHE_HOME", directory.resolve("cache").toString());
        builder.environment().putAll(variables);
        forks.add(builder.start());
        return forks.get(forks.size() - 1);
    }

    /** The JVM does not call System.exit, so a thread that is not a daemon would be a hang. */
    private String finish(Process fork, int status) throws IOException, InterruptedException {
        boolean exited = fork.waitFor(Wait.NEVER_MS, TimeUnit.MILLISECONDS);
        String output = Files.readString(directory.resolve("output"), ISO_8859_1);
        assertTrue(exited, output);
        assertEquals(status, fork.exitValue(), output);
        return output;
    }

    private List<String> temporaryFiles() {
        return List.of(temporary.toFile().list());
    }

    private Process forkAndHang(String... options) throws IOException {
        Process fork = fork(Hanging.class, Map.of(), options);
        Wait.until("the test runs", () -> Files.exists(directory.resolve("running")) || !fork.isAlive());
        assertTrue(fork.isAlive(), Files.readString(directory.resolve("output"), ISO_8859_1));
        return fork;
    }

    @VertxCluster(config = Calls.PATIENT)
    static class Hanging {
        @Test
        void hangs(TestCluster cluster) throws IOException, InterruptedException {
            increment(cluster.vertx(0));
            if (Boolean.getBoolean("stop")) {
                cluster.stopServer();
            } else {
                cluster.restartServer();
            }
            Files.createFile(Paths.get("running"));
            Thread.sleep(Wait.NEVER_MS);
        }
    }

    @VertxCluster(config = Calls.PATIENT)
    static class Counting {
        @Test
        void counts(TestCluster cluster) {
            assertEquals(1, increment(cluster.vertx(0)));
            assertEquals("127.0.0.1", cluster.node(0).manager().getNodeInfo().host());
            assertEquals(System.getProperty("expectedName", "vertx"),
                    cluster.node(0).manager().node().config().clientName());
        }
    }

    @Test
    void nothingRemainsAfterKill9() throws IOException {
        Process fork = forkAndHang();
        List<ProcessHandle> children = fork.descendants().collect(Collectors.toList());
        assertFalse(children.isEmpty());
        assertEquals(1, temporaryFiles().size());
        fork.destroyForcibly();
        // An orphan that nobody reaps counts as alive, but has no program.
        Wait.until("the server has exited", () -> children.stream().noneMatch(each -> each.info().command()
                .isPresent()));
        Wait.until("its directory is deleted", () -> temporaryFiles().isEmpty());
    }

    @Test
    void theDirectoryOfAStoppedServerRemainsOnlyAsLongAsItsFork() throws IOException, InterruptedException {
        Process stopped = forkAndHang("-Dstop=true");
        List<String> inUse = temporaryFiles();
        finish(fork(Counting.class, Map.of()), 0);
        assertEquals(inUse, temporaryFiles());
        stopped.destroyForcibly().waitFor();
        finish(fork(Counting.class, Map.of()), 0);
        assertEquals(List.of(), temporaryFiles());
    }

    @Test
    void theConfiguredClusterAndDirectoriesAreNotUsed() throws IOException, InterruptedException {
        try (ServerSocket other = new ServerSocket(0, 0, InetAddress.getByName("127.0.0.1"))) {
            String endpoint = "127.0.0.1:" + other.getLocalPort();
            Path resources = Files.createDirectory(directory.resolve("resources"));
            Files.writeString(resources.resolve("vxc.json"), "{\"clientName\": \"shop\", \"endpoints\": \"" + endpoint
                    + "\", \"trustStore\": \"missing\", \"keyStore\": \"missing\", \"clusterHost\": \"127.0.0.2\","
                    + " \"clusterPublicHost\": \"127.0.0.3\", \"server\": {\"directory\": \"state\"}}");
            classPath = resources.getFileName() + File.pathSeparator + classPath;
            finish(fork(Counting.class, Map.of("VERTX_CLUSTER_ENDPOINTS", endpoint, "VERTX_CLUSTER_JOIN", endpoint,
                    "VERTX_CLUSTER_DISCOVER", endpoint, "VERTX_CLUSTER_DATA", "state", "VERTX_CLUSTER_BACKUP", "state",
                    "VERTX_CLUSTER_CLIENT_TLS", "missing", "VERTX_CLUSTER_TOKEN_FILE", "missing"),
                    "-Dvxc.endpoints=" + endpoint, "-Dvxc.server.directory=state", "-DexpectedName=shop"), 0);
            other.setSoTimeout(1);
            assertThrows(SocketTimeoutException.class, other::accept);
            assertFalse(Files.exists(directory.resolve("state")));
        }
    }

    @ParameterizedTest
    @CsvSource({"vxc-node, io.bop:vxc-node is not on the class path", "vxc-vertx, Vert.x and its cluster manager"})
    void aMissingDependencyIsExplained(String artifact, String message) throws IOException, InterruptedException {
        classPath = Arrays.stream(classPath.split(File.pathSeparator)).filter(entry -> !entry.contains(artifact))
                .collect(Collectors.joining(File.pathSeparator));
        String output = finish(fork(Counting.class, Map.of()), 1);
        assertTrue(output.contains(message), output);
    }
}
