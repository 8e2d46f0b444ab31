package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.OneSession;

/** On Vert.x 4. */
class OneSessionIT extends OneSession {
}
