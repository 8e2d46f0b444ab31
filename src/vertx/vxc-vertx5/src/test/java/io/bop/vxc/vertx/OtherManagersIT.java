package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.OtherManagers;
import io.vertx.test.fakecluster.FakeClusterManager;

/** On Vert.x 5. */
class OtherManagersIT extends OtherManagers {
    /** The in-memory manager of Vert.x's tests, as a class that no other test instantiates. */
    public static final class Other extends FakeClusterManager {
    }

    OtherManagersIT() {
        super(Other.class);
    }
}
