package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.HaRecovery;

/** On Vert.x 4. */
class HaRecoveryIT extends HaRecovery {
}
