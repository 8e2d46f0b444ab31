package io.bop.vxc.vertx.node;

import io.vertx.core.Vertx;
import java.util.logging.Logger;

/**
 * Detects a manager artifact that was built for another major version of Vert.x.
 *
 * @hidden
 */
public final class VertxGeneration {
    private VertxGeneration() {
    }

    /** @throws IllegalStateException if another major version is present; the message names the right artifact */
    public static void require(int generation) {
        int present = present();
        if (present != generation) {
            String message = "io.bop:vxc-vertx" + generation + " does not work with Vert.x " + present
                    + ", which this application uses: replace the dependency with io.bop:vxc-vertx" + present;
            // ServiceLoader hides the exception behind a message of its own. Vert.x's logger differs by generation.
            Logger.getLogger("io.bop.vxc.vertx.BopClusterManager").severe(message);
            throw new IllegalStateException(message);
        }
    }

    private static int present() {
        try {
            Class.forName("io.vertx.core.spi.cluster.RegistrationListener", false, Vertx.class.getClassLoader());
            return 5;
        } catch (ClassNotFoundException e) {
            return 4;
        }
    }
}
