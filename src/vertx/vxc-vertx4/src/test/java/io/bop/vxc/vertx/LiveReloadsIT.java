package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.LiveReloads;

/** On Vert.x 4. */
class LiveReloadsIT extends LiveReloads {
}
