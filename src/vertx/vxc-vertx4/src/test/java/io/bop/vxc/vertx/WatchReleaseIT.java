package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.WatchRelease;

/** On Vert.x 4. */
class WatchReleaseIT extends WatchRelease {
}
