package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.LockCallers;

/** On Vert.x 4. */
class LockCallersIT extends LockCallers {
}
