package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.Draining;

/** On Vert.x 4. */
class DrainingIT extends Draining {
}
