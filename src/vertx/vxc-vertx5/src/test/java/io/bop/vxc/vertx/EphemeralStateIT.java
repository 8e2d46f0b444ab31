package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.EphemeralState;

/** On Vert.x 5. */
class EphemeralStateIT extends EphemeralState {
}
