package io.bop.vxc;

import static io.bop.vxc.Failure.failure;
import static io.bop.vxc.testing.Wait.of;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.testing.Project;
import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Both clients against release 0.5.0, which keeps writes in order only from state format 7 on. */
class HeldFormatIT {
    private static final String REMEDY = "remove --state-format";
    private static final long TIMEOUT_MS = 3000;

    @TempDir
    Path directory;
    private Vxcd[] servers = new Vxcd[0];

    @AfterEach
    void stop() {
        Arrays.stream(servers).forEach(Vxcd::close);
    }

    /** Runs vxc, checks its exit status, and returns its output. */
    private String vxc(Path programs, int status, long timeoutMs, String command)
            throws IOException, InterruptedException {
        Path output = directory.resolve("output");
        ProcessBuilder builder = new ProcessBuilder(programs.resolve("vxc").toString(), "-e", Vxcd.endpoints(servers),
                "--timeout", timeoutMs + "ms").redirectErrorStream(true).redirectOutput(output.toFile());
        builder.command().addAll(Arrays.asList(command.split(" ")));
        int actual = builder.start().waitFor();
        String text = new String(Files.readAllBytes(output), UTF_8);
        assertEquals(status, actual, text);
        return text;
    }

    private void assertRefused(Function<VxcClient, CompletionStage<?>> call) {
        try (VxcClient client = VxcClient.create(new VxcOptions(Vxcd.endpoints(servers)).timeoutMs(TIMEOUT_MS))) {
            VxcException refusal = failure(call.apply(client));
            assertTrue(refusal.getMessage().contains(REMEDY) && !refusal.isUnknown(), refusal.getMessage());
        }
    }

    @Test
    void aHeldFormatIsRefusedWithTheRemedyAndNothingIsWritten() throws IOException, InterruptedException {
        Path released = Project.releasedPrograms();
        servers = Vxcd.cluster(released, directory, 3, "--state-format", "6");
        vxc(released, 0, Wait.HANG_MS, "counter add c 1");
        assertRefused(client -> client.counter("c").addAndGet(1));
        assertRefused(client -> client.openSession(Wait.NEVER_MS));
        for (String command : Arrays.asList("counter add c 1", "lock run l -- true", "status")) {
            String output = vxc(Project.programs(), 3, TIMEOUT_MS, command);
            assertTrue(output.contains(REMEDY), output);
        }
        assertEquals("1\n", vxc(released, 0, Wait.HANG_MS, "counter get c"));
        assertEquals("", vxc(released, 0, Wait.HANG_MS, "session list"));
    }

    @Test
    void aCallWaitsUntilTheClusterHasMigrated() throws IOException, InterruptedException {
        Path released = Project.releasedPrograms();
        servers = Vxcd.cluster(released, directory, 1, "--state-format", "6");
        vxc(released, 0, Wait.HANG_MS, "counter add c 1");
        try (VxcClient client = VxcClient.create(new VxcOptions(Vxcd.endpoints(servers)).timeoutMs(Wait.HANG_MS))) {
            CompletionStage<Long> sum = client.counter("c").addAndGet(1);
            assertRefused(other -> other.counter("c").get());
            servers[0].stop();
            servers[0] = Vxcd.on(directory.resolve("1"), servers[0].port);
            servers[0].start(released);
            assertEquals(2, of(sum));
        }
        assertEquals("3\n", vxc(Project.programs(), 0, Wait.HANG_MS, "counter add c 1"));
    }
}
