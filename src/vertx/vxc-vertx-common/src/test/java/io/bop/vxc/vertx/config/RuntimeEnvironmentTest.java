package io.bop.vxc.vertx.config;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.Paths;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class RuntimeEnvironmentTest {
    private static final String MOUNTS = "1 0 0:1 / / rw - overlay overlay rw\n"
            + "2 1 8:1 /pvc /data rw shared:1 - ext4 /dev/sda rw\n"
            + "3 1 8:1 /kubelet/pods/1/volumes/kubernetes.io~empty-dir/a /scratch rw - ext4 /dev/sda rw\n"
            + "4 2 0:2 / /data/memory rw - tmpfs tmpfs rw\n"
            + "5 1 8:1 /pvc /my\\040data rw - ext4 /dev/sda rw\n";
    private static final String BEHIND_A_SCRIPT = "7 1 1 java; 1 0 1 sh entry.sh";

    @TempDir
    private Path root;
    private final Map<String, String> environment = new HashMap<>();
    private final Map<String, String> properties = new HashMap<>();

    private RuntimeEnvironment runtime() {
        return new RuntimeEnvironment(environment::get, properties::get, root, () -> false);
    }

    private void write(String file, String text) throws IOException {
        Files.createDirectories(root.resolve(file).getParent());
        Files.write(root.resolve(file), text.getBytes(UTF_8));
    }

    /** Writes /proc for a list of "PID PARENT SESSION COMMAND", of which the first is the JVM. */
    private void processes(String list, int terminal) throws IOException {
        for (String process : list.split("; ")) {
            String[] words = process.split(" ", 4);
            String directory = "proc/" + (list.startsWith(process) ? "self" : words[0]);
            write(directory + "/stat", String.format("%s (a) b) S %s 0 %s %d 0 0 0 0 0 0 0 0 0 0 0 0 1 0\n", words[0],
                    words[1], words[2], terminal));
            write(directory + "/cmdline", words[3].replace(' ', '\0') + '\0');
        }
    }

    @ParameterizedTest
    @CsvSource({"true, 1 0 1 java", "true, " + BEHIND_A_SCRIPT,
        "true, 9 7 1 java; 7 1 1 /bin/bash /entry; 1 0 1 /sbin/docker-init -- /entry",
        "true, 7 1 7 java; 1 0 1 dumb-init java", "true, 7 1 1 java; 1 0 1 python3 /usr/bin/supervisord",
        "true, 9 7 9 java; 7 1 1 s6-supervise app; 1 0 1 s6-svscan", "true, 7 0 7 java; 1 0 1 /pause",
        "false, 9 7 7 java; 7 0 7 bash try.sh; 1 0 1 sleep infinity", "false, 9 1 7 java; 1 0 1 sh -c idle",
        "false, 9 1 9 java; 1 0 1 tini sleep", "false, 9 7 1 java; 7 1 1 bash try.sh; 1 0 1 node ide.js",
        "false, 9 7 1 java; 7 1 1 make test; 1 0 1 sh ci.sh", "false, 7 1 1 java; 1 0 1 bash /bin/bats",
        "false, 7 1 1 java; 1 0 1 python3 -m pytest"})
    void onlyTheMainProcessOfAContainerIsDeployed(boolean deployed, String list) throws IOException {
        processes(list, 0);
        write(".dockerenv", "");
        assertEquals(deployed ? "it is the main process of a container" : null, runtime().deployment(null));
    }

    @ParameterizedTest
    @CsvSource({"true, 7, 7 1 7 java", "true, 7, 9 7 7 java; 7 1 7 sh start", "true, , 7 1 7 java",
        "true, 7, 9 1 7 java", "true, , 9 5 9 java; 5 1 5 /lib/systemd/systemd --user",
        "false, 7, 9 7 7 java; 7 1 7 agent", "false, , 9 7 7 java; 7 1 7 cron", "false, 7, 9 1 7 java; 7 1 7 agent"})
    void onlyTheMainProcessOfAServiceIsDeployed(boolean deployed, String startedPid, String list) throws IOException {
        processes(list + "; 1 0 1 /sbin/init", 0);
        assertNull(runtime().deployment(null));
        environment.put("INVOCATION_ID", "a");
        environment.put("SYSTEMD_EXEC_PID", startedPid);
        assertEquals(deployed ? "it is the main process of a systemd service" : null, runtime().deployment(null));
    }

    @ParameterizedTest
    @ValueSource(strings = {"KUBERNETES_SERVICE_HOST", "K_SERVICE", "container", ".dockerenv", "run/.containerenv",
        "proc/self/mountinfo"})
    void aVariableAFileOrTheRootFileSystemRevealsAContainer(String sign) throws IOException {
        processes(BEHIND_A_SCRIPT, 0);
        write("proc/self/mountinfo", "1 0 8:1 / / rw - ext4 /dev/sda rw\n2 1 0:1 / /c rw - overlay overlay rw\n-\n");
        assertNull(runtime().deployment(null));
        environment.put(sign, "1");
        write(sign, MOUNTS);
        assertNotNull(runtime().deployment(null));
    }

    @Test
    void terminalsCiJobsAndToolsAreExempt() throws IOException {
        processes("1 0 1 java", 0);
        environment.put("CI", "false");
        assertNotNull(runtime().deployment("shop-1"));
        environment.put("CI", "true");
        assertNull(runtime().deployment("shop-1"));
        environment.clear();
        processes("1 0 1 java", 34_816);
        assertNull(runtime().deployment("shop-1"));
        processes("9 7 7 java; 7 0 7 java org.gradle.launcher.daemon.bootstrap.GradleDaemon", 0);
        assertNull(runtime().deployment("shop-1"));
        assertNull(new RuntimeEnvironment(name -> null, name -> null).deployment("shop-1"), "this is a JUnit test");
    }

    @Test
    void aScriptMayRunASourceFileAndAnIdeItsBuildOutput() throws IOException {
        properties.put("java.class.path", "/shop/target/classes");
        assertNull(runtime().deployment("shop-1"));
        processes(BEHIND_A_SCRIPT, 0);
        write(".dockerenv", "");
        assertNotNull(runtime().deployment(null));
        properties.put("sun.java.command", "jdk.compiler/com.sun.tools.javac.launcher.SourceLauncher Hello.java");
        assertNull(runtime().deployment(null));
    }

    @Test
    void theSettingsOfAnotherManagerRevealADeployment() {
        properties.put("vertx.hazelcast.config", "production.xml");
        assertTrue(runtime().deployment(null).contains("vertx.hazelcast.config"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"10.9.0.1", "0.0.0.0", "fd00::1", "shop-1", "127.example.com"})
    void anEventBusOnTheNetworkRevealsADeployment(String host) {
        assertTrue(runtime().deployment(host).contains("advertises " + host));
    }

    @ParameterizedTest
    @ValueSource(strings = {"localhost", "127.0.1.1", "::1", "[::1]", "0:0:0:0:0:0:0:1"})
    void anEventBusOnLoopbackDoesNot(String host) {
        assertNull(runtime().deployment(host));
    }

    @ParameterizedTest
    @CsvSource({"/data/vxc,", "/data,", "/my data/vxc,", "/database/vxc, own file system", "/scratch/vxc, emptyDir",
        "/data/memory/vxc, tmpfs"})
    @EnabledOnOs(value = OS.LINUX, disabledReason = "mount points are Linux paths")
    void onlyAVolumeOutlastsADeployedContainer(String data, String storage) throws IOException {
        write("proc/self/mountinfo", MOUNTS);
        assertNull(runtime().temporaryStorage(Paths.get(data)));
        processes(BEHIND_A_SCRIPT, 0);
        String found = runtime().temporaryStorage(Paths.get(data));
        assertTrue(storage == null ? found == null : found.contains(storage), found);
    }
}
