package io.bop.vxc.vertx.scenarios;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.testing.Jvm;
import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The warning about a manager that is configured but unused. It is logged once per JVM, so each case has its own. */
public abstract class UnusedManagers {
    private static final String NO_SETTING = "-Dunrelated=true";

    @TempDir
    Path directory;

    /** Creates one Vert.x instance per argument, and exits when the manager has decided whether to warn. */
    public static final class Main {
        private Main() {
        }

        public static void main(String[] kinds) throws InterruptedException {
            for (String kind : kinds) {
                if (kind.equals("clustered")) {
                    Node.joined(new JsonObject());
                } else {
                    Wait.of(Vertx.vertx().sharedData().getLock("local").toCompletionStage());
                }
            }
            for (Thread thread : Thread.getAllStackTraces().keySet()) {
                if (thread.getName().equals("vert.x-vxc-unused-check")) {
                    assertTrue(thread.isDaemon());
                    thread.join();
                }
            }
            System.exit(0);
        }
    }

    /** Returns the warnings of a new JVM. The cases that warn run concurrently, because each waits for the delay. */
    private CompletableFuture<List<String>> run(Path resources, String option, String... kinds) {
        String path = resources + File.pathSeparator + System.getProperty("java.class.path");
        String[] command = Stream.concat(Stream.of(option, "-cp", path, Main.class.getName()), Stream.of(kinds))
                .toArray(String[]::new);
        return CompletableFuture.supplyAsync(() -> Arrays.stream(Jvm.run(directory, 0, command).split("\n"))
                .filter(line -> line.contains("no Vert.x instance uses it")).collect(Collectors.toList()),
                task -> new Thread(task).start());
    }

    private static void assertOneWarning(String setting, CompletableFuture<List<String>> run) {
        List<String> warnings = run.join();
        assertEquals(1, warnings.size(), warnings::toString);
        assertTrue(warnings.get(0).contains("configured by " + setting + ","), warnings::toString);
        assertTrue(warnings.get(0).contains("buildClustered()"), warnings::toString);
    }

    @Test
    void aConfiguredManagerWarnsOnceIfNoInstanceIsClustered() throws IOException {
        Path resources = Files.createDirectory(directory.resolve("resources"));
        Files.write(resources.resolve("vxc.json"), "an idle manager does not parse this".getBytes(UTF_8));
        CompletableFuture<List<String>> property = run(directory, "-Dvxc.namespace=shop", "local", "local");
        CompletableFuture<List<String>> file = run(resources, NO_SETTING, "local");
        CompletableFuture.allOf(property, file).join();
        assertOneWarning("-Dvxc.namespace", property);
        assertOneWarning("vxc.json", file);
    }

    @Test
    void aManagerWithoutConfigurationIsSilent() {
        assertEquals(0, run(directory, NO_SETTING, "local").join().size());
    }

    @Test
    void anUnclusteredInstanceBesideAClusteredOneCausesNoWarning() {
        try (Vxcd server = Vxcd.alone(directory.resolve("data"))) {
            String endpoints = "-Dvxc.endpoints=" + server.endpoint();
            assertEquals(0, run(directory, endpoints, "local", "clustered").join().size());
            assertEquals(0, run(directory, endpoints, "clustered", "local").join().size());
        }
    }
}
