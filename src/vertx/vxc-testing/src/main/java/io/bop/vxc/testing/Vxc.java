package io.bop.vxc.testing;

import java.io.IOException;
import java.io.UncheckedIOException;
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

    private static int status(String... words) {
        List<String> command = new ArrayList<>();
        command.add(Project.programs().resolve("vxc").toString());
        command.addAll(Arrays.asList(words));
        try {
            return new ProcessBuilder(command).inheritIO().start().waitFor();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }
}
