package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.Embedded;

/** On Vert.x 5. */
class EmbeddedIT extends Embedded {
}
