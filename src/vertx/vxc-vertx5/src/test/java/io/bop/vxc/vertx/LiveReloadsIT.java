package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.LiveReloads;

/** On Vert.x 5. */
class LiveReloadsIT extends LiveReloads {
}
