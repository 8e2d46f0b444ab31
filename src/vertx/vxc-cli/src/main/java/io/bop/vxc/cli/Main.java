package io.bop.vxc.cli;

import io.bop.vxc.vertx.config.BundledVxc;
import java.io.IOException;

/** Runs the bundled vxc with this process's arguments, standard streams and signals, and exits with its status. */
public final class Main {
    /** As in a shell. vxc itself uses the low statuses, such as 1 for "not found". */
    private static final int CANNOT_RUN = 126;

    private Main() {
    }

    public static void main(String[] arguments) throws InterruptedException {
        System.exit(run(arguments));
    }

    private static int run(String[] arguments) throws InterruptedException {
        try {
            ProcessBuilder vxc = new ProcessBuilder(CommandLine.of(BundledVxc.unpack().toString(), arguments));
            return new SignalRelay().run(vxc.inheritIO());
        } catch (IOException | IllegalStateException e) {
            System.err.println("vxc: " + e.getMessage());
            return CANNOT_RUN;
        }
    }
}
