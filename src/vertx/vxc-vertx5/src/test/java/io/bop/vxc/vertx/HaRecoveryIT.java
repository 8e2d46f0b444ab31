package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.HaRecovery;

/** On Vert.x 5. */
class HaRecoveryIT extends HaRecovery {
}
