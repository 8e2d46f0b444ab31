package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.Singletons;

/** On Vert.x 5. */
class SingletonsIT extends Singletons {
}
