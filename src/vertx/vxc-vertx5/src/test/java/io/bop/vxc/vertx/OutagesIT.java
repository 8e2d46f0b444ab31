package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.Outages;

/** On Vert.x 5. */
class OutagesIT extends Outages {
}
