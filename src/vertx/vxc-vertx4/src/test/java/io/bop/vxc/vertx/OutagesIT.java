package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.Outages;

/** On Vert.x 4. */
class OutagesIT extends Outages {
}
