package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.OrderFaults;

/** On Vert.x 5. */
class OrderFaultsIT extends OrderFaults {
}
