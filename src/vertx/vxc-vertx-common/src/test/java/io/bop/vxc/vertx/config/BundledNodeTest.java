package io.bop.vxc.vertx.config;

import static java.util.Arrays.asList;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.testing.Bundle;
import io.bop.vxc.testing.Project;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BundledNodeTest {
    @TempDir
    private Path top;
    private Path java;
    private final Map<String, String> properties = new HashMap<>();

    @BeforeEach
    void runOnJava11OnAMac() throws IOException {
        java = Files.createFile(Files.createDirectory(top.resolve("bin")).resolve("java"));
        properties.put("java.home", top.toString());
        properties.put("java.specification.version", "11");
        properties.put("os.name", "Mac OS X");
        properties.put("os.arch", "aarch64");
    }

    private BundledNode node() {
        return new Bundle(top.resolve("node.jar"), new byte[1])
                .onClassPath(() -> new BundledNode(Thread.currentThread().getContextClassLoader(), properties::get));
    }

    private void assertRefused(String reason) {
        String message = assertThrows(IllegalStateException.class, node()::requirePortableRuntime).getMessage();
        assertTrue(message.contains("no native vxcd for Mac OS X (aarch64)") && message.contains(reason), message);
        assertTrue(message.contains("\n    docker run ") && message.contains("-Dvxc.endpoints=127.0.0.1:7400"));
    }

    @Test
    void itIsAbsentWithoutTheArtifact() {
        assertNull(BundledNode.find());
    }

    @ParameterizedTest
    @CsvSource({"Mac OS X,aarch64", "Mac OS X,x86_64", "Windows 11,amd64", "Linux,riscv64"})
    void otherPlatformsGetThePortableNode(String system, String processor) {
        properties.put("os.name", system);
        properties.put("os.arch", processor);
        assertTrue(new ServerConfig(new JsonObject(), node()).isPortable());
        node().requirePortableRuntime();
    }

    @Test
    void linuxGetsTheNativeNodeUnlessItsArchitectureWasOmitted() {
        String bundled = System.getProperty("os.arch");
        properties.put("os.name", "Linux");
        properties.put("os.arch", bundled);
        assertFalse(new ServerConfig(new JsonObject(), node()).isPortable());
        properties.put("os.arch", bundled.equals("aarch64") ? "amd64" : "aarch64");
        assertTrue(new ServerConfig(new JsonObject(), node()).isPortable());
    }

    @Test
    void thePortableNodeRunsOnTheApplicationsRuntime() throws IOException {
        assertEquals(asList(java.toString(), "-Xss1m", "-Xms8m"), node().javaCommand());
    }

    @Test
    void java8IsRefused() {
        properties.put("java.specification.version", "1.8");
        assertRefused("needs Java 11 or later, not 1.8");
    }

    @Test
    void aRuntimeWithoutALauncherIsRefused() throws IOException {
        Files.delete(java);
        assertRefused("needs the program bin/java");
        properties.remove("java.home");
        assertRefused("as do native images");
    }

    @Test
    void theImageCommandIsTheOneInTheManual() {
        String version = String.join("", Project.lines("src/vertx/pom.xml"))
                .replaceFirst(".*?<revision>(.*?)</revision>.*", "$1");
        String command = BundledNode.imageCommand(version);
        assertTrue(Project.lines("docs/operators/containers.md").stream().anyMatch(line -> line.endsWith(command)),
                command);
    }
}
