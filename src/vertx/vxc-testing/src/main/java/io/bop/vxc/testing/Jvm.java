package io.bop.vxc.testing;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.Paths;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Runs a child JVM, for tests of JVM options, class paths and module paths. */
public final class Jvm {
    private Jvm() {
    }

    /** Returns its standard output and standard error, which must end with the expected exit status. */
    public static String run(Path directory, int expectedStatus, String... arguments) {
        List<String> command = new ArrayList<>(Arrays.asList(arguments));
        command.add(0, Paths.get(System.getProperty("java.home"), "bin", "java").toString());
        try {
            Path log = Files.createTempFile(directory, "jvm", ".log");
            Process process = new ProcessBuilder(command).directory(directory.toFile()).redirectErrorStream(true)
                    .redirectOutput(log.toFile()).start();
            try {
                boolean exited = process.waitFor(Wait.NEVER_MS, TimeUnit.MILLISECONDS);
                String output = new String(Files.readAllBytes(log), StandardCharsets.UTF_8);
                if (!exited || process.exitValue() != expectedStatus) {
                    throw new AssertionError((exited ? "exit status " + process.exitValue() : "hang") + ": " + output);
                }
                return output;
            } finally {
                process.destroyForcibly();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError("interrupted while waiting for a JVM", e);
        }
    }
}
