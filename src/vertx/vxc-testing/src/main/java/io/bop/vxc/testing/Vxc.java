package io.bop.vxc.testing;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** The command line. */
public final class Vxc {
    private Vxc() {
    }

    /** Runs it to its end, which has to be a good one. */
    public static void run(String... words) {
        int status = status(words);
        if (status != 0) {
            throw new IllegalStateException("vxc " + String.join(" ", words) + " ended with status " + status);
        }
    }

    public static boolean succeeds(String... words) {
        return status(words) == 0;
    }

    /** Repeats it until it succeeds, and returns its standard output. */
    public static String awaitOutput(String... words) {
        try {
            Path file = Files.createTempFile("vxc", ".out");
            try {
                Wait.until("vxc " + String.join(" ", words), () -> status(Redirect.to(file.toFile()), words) == 0);
                return new String(Files.readAllBytes(file), StandardCharsets.UTF_8);
            } finally {
                Files.delete(file);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static int status(String... words) {
        return status(Redirect.INHERIT, words);
    }

    private static int status(Redirect output, String... words) {
        List<String> command = new ArrayList<>();
        command.add(Project.programs().resolve("vxc").toString());
        command.addAll(Arrays.asList(words));
        try {
            return new ProcessBuilder(command).inheritIO().redirectOutput(output).start().waitFor();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }
}
