package io.bop.vxc.vertx.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Collections.emptyList;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.testing.Bundle;
import io.bop.vxc.vertx.config.VxcConfig;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.Paths;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ServerWarningTest {
    private static final JsonObject DEFAULT = new JsonObject().put("port", 0);
    private static final JsonObject MEMBER = new JsonObject().put("discover", "a");
    private static final String MOUNTS = "1 0 0:1 / / rw - overlay overlay rw\n"
            + "2 1 8:1 /pvc /data rw shared:1 - ext4 /dev/sda rw\n"
            + "3 1 8:1 /kubelet/pods/1/volumes/kubernetes.io~empty-dir/a /scratch rw - ext4 /dev/sda rw\n"
            + "4 2 0:2 / /data/memory rw - tmpfs tmpfs rw\n"
            + "5 1 8:1 /pvc /my\\040data rw - ext4 /dev/sda rw\n";

    @TempDir
    private Path root;
    private final Map<String, String> environment = new HashMap<>();

    private List<String> warnings(JsonObject server, String data) {
        return warnings(server, data, "127.0.0.1");
    }

    private List<String> warnings(JsonObject server, String data, String eventBusHost) {
        VxcConfig config = new Bundle(root.resolve("node.jar"), new byte[1])
                .onClassPath(() -> VxcConfig.load(new JsonObject().put("server", server)));
        List<String> logged = new ArrayList<>();
        ServerWarning warning = new ServerWarning(config.server(), new Container(environment::get, root), logged::add);
        warning.serverStarted(Paths.get(data));
        warning.eventBusAdvertised(eventBusHost);
        return logged;
    }

    private void write(String file, String text) throws IOException {
        Files.createDirectories(root.resolve(file).getParent());
        Files.write(root.resolve(file), text.getBytes(UTF_8));
    }

    private void assertWarned(String evidence) {
        String warning = String.join("", warnings(DEFAULT, "/data/vxc"));
        assertTrue(warning.contains(evidence) && warning.contains("server.discover"), warning);
        assertEquals(emptyList(), warnings(new JsonObject().put("standalone", true), "/data/vxc"));
        environment.put("VERTX_CLUSTER_JOIN", "a:1");
        assertEquals(emptyList(), warnings(DEFAULT, "/data/vxc"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"KUBERNETES_SERVICE_HOST", "ECS_CONTAINER_METADATA_URI_V4", "K_SERVICE", "container"})
    void aVariableRevealsAContainer(String variable) {
        environment.put(variable, "1");
        assertWarned(variable);
    }

    @Test
    void theSettingsOfAnotherManagerRevealACluster() {
        System.setProperty("vertx.hazelcast.config", "production.xml");
        try {
            assertWarned("ignores vertx.hazelcast.config");
        } finally {
            System.clearProperty("vertx.hazelcast.config");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {".dockerenv", "run/.containerenv"})
    void aFileRevealsAContainer(String file) throws IOException {
        write(file, "");
        assertWarned("/" + file);
    }

    @ParameterizedTest
    @ValueSource(strings = {"10.9.0.1", "0.0.0.0", "fd00::1", "shop-1", "127.example.com"})
    void anEventBusOnTheNetworkGetsOneWarningUnlessTheServerWasChosen(String host) {
        assertTrue(warnings(DEFAULT, "/data/vxc", host).get(0).contains("advertises " + host));
        for (JsonObject chosen : Arrays.asList(MEMBER, new JsonObject(), new JsonObject().put("standalone", true),
                new JsonObject().put("binary", "vxcd"))) {
            assertEquals(emptyList(), warnings(chosen, "/data/vxc", host));
        }
        environment.put("container", "podman");
        assertEquals(1, warnings(DEFAULT, "/data/vxc", host).size());
    }

    @ParameterizedTest
    @ValueSource(strings = {"localhost", "127.0.1.1", "::1", "[::1]", "0:0:0:0:0:0:0:1"})
    void anEventBusOnLoopbackGetsNoWarning(String host) {
        assertEquals(emptyList(), warnings(DEFAULT, "/data/vxc", host));
    }

    @Test
    void theRootFileSystemRevealsAContainer() throws IOException {
        write("proc/self/mountinfo", MOUNTS);
        assertWarned("overlay");
    }

    @Test
    void aHostThatRunsContainersGetsNoWarning() throws IOException {
        write("proc/self/mountinfo", "1 0 8:1 / / rw - ext4 /dev/sda rw\n2 1 0:1 / /c rw - overlay overlay rw\n"
                + "3 1 0:2 / /memory rw - tmpfs tmpfs rw\nmalformed -\n");
        assertEquals(emptyList(), warnings(DEFAULT, "/data/vxc"));
        assertEquals(emptyList(), warnings(MEMBER, "/memory/vxc"));
    }

    @ParameterizedTest
    @CsvSource({"/data/vxc,", "/data,", "/my data/vxc,", "/database/vxc, own file system", "/scratch/vxc, emptyDir",
        "/data/memory/vxc, tmpfs"})
    @EnabledOnOs(value = OS.LINUX, disabledReason = "mount points are Linux paths")
    void aMemberNeedsAVolume(String data, String storage) throws IOException {
        write("proc/self/mountinfo", MOUNTS);
        String warning = String.join("", warnings(MEMBER, data));
        assertTrue(storage == null ? warning.isEmpty() : warning.contains(storage), warning);
    }
}
