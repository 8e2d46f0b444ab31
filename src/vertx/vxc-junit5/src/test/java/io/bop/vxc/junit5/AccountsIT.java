package io.bop.vxc.junit5;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.bop.vxc.testing.Project;
import io.bop.vxc.testing.Wait;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

@VertxCluster(config = Calls.PATIENT)
@EnabledIfSystemProperty(named = "user.name", matches = "root", disabledReason = "it runs vxc as another account")
class AccountsIT {
    @TempDir
    private Path directory;

    private String counterAs(int uid, JsonObject config, String... options) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(Arrays.asList("setpriv", "--reuid=" + uid, "./vxc",
                "-e", config.getString("endpoints"), "-n", config.getString("namespace")));
        command.addAll(Arrays.asList(options));
        command.addAll(Arrays.asList("counter", "get", "counter"));
        Path output = directory.resolve("output");
        new ProcessBuilder(command).directory(directory.toFile()).redirectError(ProcessBuilder.Redirect.INHERIT)
                .redirectOutput(output.toFile()).start().waitFor();
        return new String(Files.readAllBytes(output), UTF_8).trim();
    }

    @Test
    void anotherAccountCannotReadTheDataOfATest(TestCluster cluster) throws IOException, InterruptedException {
        Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxr-xr-x"));
        Files.copy(Project.programs().resolve("vxc"), directory.resolve("vxc"));
        JsonObject config = cluster.managerConfig();
        Calls.increment(cluster.vertx(0));
        assertNotEquals("1", counterAs(65532, config, "--timeout=1s"));

        String token = config.getString("token");
        String timeout = "--timeout=" + Wait.HANG_MS + "ms";
        assertEquals("1", token == null ? counterAs(0, config, timeout)
                : counterAs(0, config, timeout, "--token-file=" + token));
    }
}
