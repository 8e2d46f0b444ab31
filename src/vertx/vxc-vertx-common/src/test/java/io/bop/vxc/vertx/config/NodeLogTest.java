package io.bop.vxc.vertx.config;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Arrays.asList;
import static java.util.Collections.singletonList;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.testing.Wait;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.Paths;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class NodeLogTest {
    private static final String TIME = "2030-01-31T14:05:06.123Z ";

    @TempDir
    private Path top;

    private Path append(String text) throws IOException {
        return Files.write(top.resolve("data.log"), text.getBytes(UTF_8), StandardOpenOption.CREATE,
                StandardOpenOption.APPEND);
    }

    private static List<String> forwarded(NodeLog log) {
        List<String> lines = new ArrayList<>();
        log.forward(lines::add);
        return lines;
    }

    @Test
    void newCompleteWarningsAreForwardedOnce() throws IOException {
        NodeLog log = new NodeLog(append(TIME + "warn old\n"));
        append(TIME + "info stopping why=\" warn \"\n" + TIME + "error disk_full name=\u001b[2J\n"
                + "warning: plaintext\n{\"time\":\"t\",\"level\":\"warn\"}\n" + TIME + "warn disk");
        assertEquals(asList("vxcd: error disk_full name=?[2J", "vxcd: plaintext",
                "vxcd: {\"time\":\"t\",\"level\":\"warn\"}"), forwarded(log));
        append("_slow\n");
        assertEquals(singletonList("vxcd: disk_slow"), forwarded(log));
    }

    @Test
    void rotationBoundsTheFilesAndOtherOwnersFollowIt() throws IOException {
        NodeLog supervisor = new NodeLog(append(""));
        NodeLog other = new NodeLog(append(""));
        for (int round = 0; round < 3; round++) {
            append(new String(new char[NodeLog.FILE_SIZE_MAX + 100]) + "\n");
            assertTrue(forwarded(other).get(0).startsWith("vxcd logs faster"));
            supervisor.rotate();
            append(TIME + "warn after\n");
            assertEquals(singletonList("vxcd: after"), forwarded(other));
        }
        assertEquals(2, top.toFile().list().length);
        assertEquals(NodeLog.FILE_SIZE_MAX, Files.size(top.resolve("data.log.1")));
    }

    @Test
    void aLogIsRotatedWhileAProcessAppendsToIt() throws Exception {
        NodeLog log = new NodeLog(top.resolve("data.log"));
        Process writer = new ProcessBuilder(Paths.get(System.getProperty("java.home"), "bin", "java").toString(),
                "-cp", System.getProperty("java.class.path"), Writer.class.getName()).redirectOutput(log.redirect())
                .start();
        try {
            append(new String(new char[NodeLog.FILE_SIZE_MAX + 100]));
            log.rotate();
            writer.getOutputStream().close();
            assertTrue(writer.waitFor(Wait.HANG_MS, TimeUnit.MILLISECONDS));
        } finally {
            writer.destroyForcibly();
        }
        assertEquals(singletonList("vxcd: after"), forwarded(log));
    }

    /** Prints a warning when its input closes. */
    static final class Writer {
        public static void main(String[] arguments) throws IOException {
            System.in.read();
            System.out.print(TIME + "warn after\r\n");
            System.out.flush();
        }
    }
}
