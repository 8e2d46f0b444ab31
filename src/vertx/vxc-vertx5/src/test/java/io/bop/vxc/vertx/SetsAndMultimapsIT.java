package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.SetsAndMultimaps;

/** On Vert.x 5. */
class SetsAndMultimapsIT extends SetsAndMultimaps {
}
