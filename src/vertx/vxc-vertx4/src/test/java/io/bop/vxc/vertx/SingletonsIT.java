package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.Singletons;

/** On Vert.x 4. */
class SingletonsIT extends Singletons {
}
