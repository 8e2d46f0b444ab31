package io.bop.vxc.vertx;

import io.bop.vxc.testing.Project;
import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.vertx.scenarios.TtlChanges;
import java.nio.file.Path;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/** Starts with the previous release. Maven skips it, like {@link UpgradeIT}. */
@EnabledIfSystemProperty(named = "test.name", matches = ".*[.]upgrade",
        disabledReason = "run it with tests/java/run vxc-vertx5 upgrade")
class TtlUpgradeIT extends TtlChanges {
    @Override
    protected Vxcd startOldServer(Path data) {
        Vxcd server = Vxcd.on(data, Vxcd.freePorts(1)[0]);
        server.start(Project.releasedPrograms());
        return server;
    }
}
