package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.LockFaults;

/** On Vert.x 5. */
class LockFaultsIT extends LockFaults {
}
