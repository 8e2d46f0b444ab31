package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.Overload;

/** On Vert.x 5. */
class OverloadIT extends Overload {
}
