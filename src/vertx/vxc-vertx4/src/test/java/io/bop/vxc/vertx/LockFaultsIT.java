package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.LockFaults;

/** On Vert.x 4. */
class LockFaultsIT extends LockFaults {
}
