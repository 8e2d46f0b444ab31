package io.bop.vxc.vertx;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.vertx.core.impl.launcher.commands.VersionCommand;
import org.junit.jupiter.api.Test;

/** The tests run with several releases of Vert.x. This one checks that the class path has the requested release. */
class VersionIT {
    @Test
    void theRequestedVertxIsLoaded() {
        assertEquals(System.getProperty("vertxVersion"), VersionCommand.getVersion());
    }
}
