package io.bop.vxc.example.quarkus4;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.VxcClient;
import io.bop.vxc.VxcOptions;
import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the example, and an application that was upgraded from Quarkus 3 without following it. */
class Quarkus4IT {
    private static final Path EXAMPLE = Path.of(System.getProperty("example.jar"));
    private static final String HOLDS = "this replica holds the lock";
    private static final String WARNING = "no Vert.x instance uses it";
    private static final String CLUSTERED = "QUARKUS_VERTX_CLUSTER_CLUSTERED";

    @TempDir
    Path directory;
    private final List<Replica> replicas = new ArrayList<>();

    private record Replica(Process process, Path log) {
        String output() {
            try {
                return Files.readString(log);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        Replica await(String text) {
            Wait.until("Quarkus prints " + text, () -> {
                assertTrue(process.isAlive(), this::output);
                return output().contains(text);
            });
            return this;
        }
    }

    @AfterEach
    void stopAll() {
        for (Replica replica : replicas) {
            Wait.of(replica.process.destroyForcibly().onExit());
            System.out.println(replica.output());
        }
    }

    private Replica start(Path jar, Map<String, String> variables) throws IOException {
        return launch(jar, variables).await("Installed features");
    }

    private Replica launch(Path jar, Map<String, String> variables) throws IOException {
        Path log = directory.resolve("replica" + replicas.size());
        ProcessBuilder builder = new ProcessBuilder(Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Dvxc.timeoutMs=" + Wait.HANG_MS, "-Dvxc.sessionTimeoutMs=" + Wait.NEVER_MS, "-jar", jar.toString());
        builder.environment().keySet()
                .removeIf(name -> name.startsWith("VERTX_CLUSTER_") || name.startsWith("QUARKUS_"));
        builder.environment().putAll(variables);
        Replica replica = new Replica(builder.redirectErrorStream(true).redirectOutput(log.toFile()).start(), log);
        replicas.add(replica);
        return replica;
    }

    /** The session outlasts the test's timeout, so the lock moves only if the shutdown leaves the cluster. */
    @Test
    void theLockMovesToTheSecondReplicaWhenTheFirstShutsDown() throws Exception {
        try (Vxcd server = Vxcd.alone(directory.resolve("data"));
                VxcClient operator = VxcClient.create(new VxcOptions(server.endpoint()).timeoutMs(Wait.HANG_MS))) {
            Map<String, String> variables = Map.of("VERTX_CLUSTER_ENDPOINTS", server.endpoint());
            Replica first = start(EXAMPLE, variables).await(HOLDS);
            Replica second = start(EXAMPLE, variables);
            Wait.until("the second waits", () -> Wait.of(operator.lock("job").info()).orElseThrow().waiting() == 1);
            assertFalse(second.output().contains(HOLDS));

            first.process.destroy();
            second.await(HOLDS);
            Wait.of(first.process.onExit());
            assertFalse(first.output().contains("WARN ") || first.output().contains("ERROR"), first::output);
        }
    }

    private static Path upgraded() {
        return EXAMPLE.getParent().resolveSibling("upgraded/quarkus-run.jar");
    }

    @Test
    void anApplicationThatExpectsQuarkusToClusterFailsToStart() throws Exception {
        Replica enabled = launch(upgraded(), Map.of(CLUSTERED, "true"));
        assertEquals(1, Wait.of(enabled.process.onExit()).exitValue(), enabled::output);
        assertTrue(enabled.output().contains("Quarkus 4 has removed clustering"), enabled::output);
    }

    @Test
    void onlyAnApplicationThatLeavesItsEndpointsUnusedIsWarned() throws Exception {
        Path upgraded = upgraded();
        try (Vxcd server = Vxcd.alone(directory.resolve("data"))) {
            // These start first, so their delay has passed when the last one warns.
            Replica example = start(EXAMPLE, Map.of("VERTX_CLUSTER_ENDPOINTS", server.endpoint()));
            Replica idle = start(upgraded, Map.of("VERTX_CLUSTER_ENDPOINTS", server.endpoint(), CLUSTERED, "false"));

            Replica connected = start(upgraded, Map.of("VERTX_CLUSTER_ENDPOINTS", server.endpoint()));
            connected.await("configured by VERTX_CLUSTER_ENDPOINTS, but " + WARNING);
            assertFalse(example.output().contains(WARNING));
            assertFalse(idle.output().contains(WARNING));
        }
    }
}
