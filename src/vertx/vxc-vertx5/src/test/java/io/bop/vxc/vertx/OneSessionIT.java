package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.OneSession;

/** On Vert.x 5. */
class OneSessionIT extends OneSession {
}
