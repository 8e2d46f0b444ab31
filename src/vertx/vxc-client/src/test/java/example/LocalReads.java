package example;

import io.bop.vxc.VxcClient;
import io.bop.vxc.VxcOptions;

/** Reads from a nearby node that lags by at most two seconds. */
public final class LocalReads {
    private LocalReads() {
    }

    /** @param arguments endpoints, the local node first */
    public static void main(String[] arguments) {
        try (VxcClient reader = VxcClient.create(new VxcOptions(arguments[0]).maxStalenessMs(2000))) {
            long size = reader.map("greetings").stale().size().toCompletableFuture().join();
            System.out.println(size + " greetings, read from site " + reader.server().site());
        }
    }
}
