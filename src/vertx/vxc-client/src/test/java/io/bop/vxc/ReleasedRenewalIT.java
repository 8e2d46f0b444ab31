package io.bop.vxc;

import io.bop.vxc.testing.Project;
import java.nio.file.Path;

/** Against the first release with users, which keeps a denied connection open and gives no reason in its hello. */
class ReleasedRenewalIT extends Renewal {
    @Override
    Path programs() {
        return Project.releasedPrograms("5016105cd3b0d64722bfd00c033a761528e3582c");
    }
}
