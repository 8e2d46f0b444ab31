package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.LockCallers;

/** On Vert.x 5. */
class LockCallersIT extends LockCallers {
}
