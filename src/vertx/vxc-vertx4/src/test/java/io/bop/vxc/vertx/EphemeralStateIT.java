package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.EphemeralState;

/** On Vert.x 4. */
class EphemeralStateIT extends EphemeralState {
}
