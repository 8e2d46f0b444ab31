package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.Overload;

/** On Vert.x 4. */
class OverloadIT extends Overload {
}
