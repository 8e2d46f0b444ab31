package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.Access;

/** On Vert.x 4. */
class AccessIT extends Access {
}
