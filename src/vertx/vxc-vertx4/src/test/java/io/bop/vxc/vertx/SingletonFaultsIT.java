package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.SingletonFaults;

/** On Vert.x 4. */
class SingletonFaultsIT extends SingletonFaults {
}
