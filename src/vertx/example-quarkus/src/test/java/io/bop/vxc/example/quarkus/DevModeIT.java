package io.bop.vxc.example.quarkus;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.SessionInfo;
import io.bop.vxc.VxcClient;
import io.bop.vxc.VxcOptions;
import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import io.bop.vxc.vertx.BopClusterManager;
import io.bop.vxc.vertx.data.SharedMap;
import io.quarkus.runtime.Quarkus;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Edits a copy of the example while it runs under {@code mvn quarkus:dev}. */
class DevModeIT {
    private static final Path EXAMPLE = Path.of(System.getProperty("test.root"), "src/vertx/example-quarkus");

    @TempDir
    Path project;
    private Process maven;

    @AfterEach
    void stop() {
        if (maven != null) {
            List<ProcessHandle> all = Stream.concat(maven.descendants(), Stream.of(maven.toHandle())).toList();
            all.forEach(ProcessHandle::destroyForcibly);
            Wait.of(maven.onExit());
            System.out.println(output());
        }
    }

    private void copyExample() throws Exception {
        try (Stream<Path> files = Files.walk(EXAMPLE.resolve("src/main"))) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                Path copy = project.resolve(EXAMPLE.relativize(file));
                Files.createDirectories(copy.getParent());
                Files.copy(file, copy);
            }
        }
        StringBuilder jars = new StringBuilder();
        for (Class<?> type : List.of(BopClusterManager.class, SharedMap.class, VxcClient.class)) {
            jars.append("""
                    <dependency><groupId>example</groupId><artifactId>%s</artifactId><version>1</version>
                    <scope>system</scope><systemPath>%s</systemPath></dependency>
                    """.formatted(type.getSimpleName(),
                    Path.of(type.getProtectionDomain().getCodeSource().getLocation().toURI())));
        }
        String pom = Files.readString(EXAMPLE.resolve("src/test/resources/dev-mode-pom.xml"));
        Files.writeString(project.resolve("pom.xml"), pom.replace("@jars@", jars)
                .replace("@quarkus@", Quarkus.class.getPackage().getImplementationVersion()));
    }

    private void start(String endpoint) throws IOException {
        ProcessBuilder builder = new ProcessBuilder("mvn", "-B", "-ntp", "quarkus:dev", "-Ddebug=false",
                "-Dquarkus.analytics.disabled=true", "-Dquarkus.devservices.enabled=false",
                "-Dquarkus.console.basic=true", "-Dvxc.endpoints=" + endpoint, "-Dvxc.timeoutMs=" + Wait.HANG_MS,
                "-Dvxc.sessionTimeoutMs=" + Wait.NEVER_MS);
        builder.environment().keySet()
                .removeIf(name -> name.startsWith("VERTX_CLUSTER_") || name.startsWith("QUARKUS_"));
        maven = builder.directory(project.toFile()).redirectErrorStream(true)
                .redirectOutput(project.resolve("output").toFile()).start();
    }

    private void reload(String prefix) throws IOException {
        Path source = project.resolve("src/main/java/io/bop/vxc/example/quarkus/Jobs.java");
        Files.writeString(source, Files.readString(source).replaceFirst("\"jobs\\d*: ", "\"" + prefix));
        maven.getOutputStream().write("s\n".getBytes(UTF_8)); // the console's key for a restart
        maven.getOutputStream().flush();
    }

    private String output() {
        try {
            return new String(Files.readAllBytes(project.resolve("output")), UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The timeout includes Maven's downloads. */
    private void await(String text) {
        Wait.until("Quarkus prints " + text, Wait.NEVER_MS, () -> {
            assertTrue(maven.isAlive(), "Maven has exited");
            return output().contains(text);
        });
    }

    private static SessionInfo session(VxcClient operator) {
        return Wait.of(operator.cluster().sessions()).stream().filter(each -> !each.nodeId().isEmpty()).findFirst()
                .orElseThrow();
    }

    @Test
    void aReloadRunsOnlyTheNewCode() throws Exception {
        try (Vxcd server = Vxcd.alone(project.resolve("data"));
                VxcClient operator = VxcClient.create(new VxcOptions(server.endpoint()).timeoutMs(Wait.HANG_MS))) {
            copyExample();
            start(server.endpoint());
            await("jobs: the scheduler runs here");
            await("hello number 1");
            SessionInfo first = session(operator);
            for (int version = 2; version <= 3; version++) {
                reload("jobs" + version + ": ");
                await("hello number " + version);
                Wait.until("the old watch is gone", () -> session(operator).watches() <= first.watches());
                await("jobs" + version + ": the scheduler runs here");
            }
            assertEquals(first.session(), session(operator).session());
            assertEquals(0, Wait.of(operator.lock("scheduler").info()).orElseThrow().waiting());

            Wait.of(operator.cluster().expireSession(first.session())); // notifies every listener and watch
            await("jobs3: this instance is REJOINED");
            await("jobs3: MISSED");
            String latest = output().substring(output().indexOf("jobs3: "));
            assertFalse(latest.contains("jobs: ") || latest.contains("jobs2: "), latest);
        }
    }
}
