package io.bop.vxc.example.quarkus;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.Paths;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Quarkus builds with the cluster manager on its class path, and what it has built runs. */
class QuarkusIT {
    private static final long END_SECONDS_MAX = 60;

    @TempDir
    Path folder;
    private final List<Process> processes = new ArrayList<>();

    @AfterEach
    void endAll() {
        processes.forEach(Process::destroyForcibly);
    }

    private Process start(Path out, String property, String... arguments) throws IOException {
        List<String> command = new ArrayList<>(Arrays.asList(
                Paths.get(System.getProperty("java.home"), "bin", "java").toString(),
                property, "-jar", System.getProperty("example.jar")));
        command.addAll(Arrays.asList(arguments));
        ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(out.toFile());
        builder.environment().keySet()
                .removeIf(name -> name.startsWith("VERTX_CLUSTER_") || name.startsWith("QUARKUS_"));
        Process process = builder.start();
        processes.add(process);
        return process;
    }

    private static String read(Path out) {
        try {
            return Files.readString(out);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void awaitSuccess(Process process, Path out) throws InterruptedException {
        assertTrue(process.waitFor(END_SECONDS_MAX, TimeUnit.SECONDS), () -> "it does not end: " + read(out));
        assertEquals(0, process.exitValue(), () -> read(out));
    }

    @Test
    void instancesAnswerEachOther() throws Exception {
        try (Vxcd server = Vxcd.alone(folder.resolve("data"))) {
            String endpoints = "-Dvxc.endpoints=" + server.endpoint();
            Path firstOut = folder.resolve("first");
            Process first = start(firstOut, endpoints);
            Wait.until("the first answers itself", () -> {
                assertTrue(first.isAlive(), () -> read(firstOut));
                return read(firstOut).contains("hello number 1, this is process " + first.pid());
            });
            Path secondOut = folder.resolve("second");
            Process second = start(secondOut, endpoints, "--once");
            awaitSuccess(second, secondOut);
            String said = read(secondOut);
            assertTrue(said.contains("started as number 2 of the cluster"), said);
            assertTrue(said.contains("hello number 2, this is process " + first.pid()), said);
            assertTrue(said.contains("hello number 2, this is process " + second.pid()), said);
        }
    }

    @Test
    void withoutClusteringItNeedsNoServer() throws Exception {
        Path out = folder.resolve("out");
        awaitSuccess(start(out, "-Dquarkus.vertx.cluster.clustered=false", "--once"), out);
        assertTrue(read(out).contains("started as number 1, not clustered"), () -> read(out));
    }
}
