package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.Draining;

/** On Vert.x 5. */
class DrainingIT extends Draining {
}
