package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.LockedWrites;

/** On Vert.x 4. */
class LockedWritesIT extends LockedWrites {
}
