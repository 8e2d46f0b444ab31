package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.SingletonFaults;

/** On Vert.x 5. */
class SingletonFaultsIT extends SingletonFaults {
}
