package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.NearCacheBounds;

/** On Vert.x 4. */
class NearCacheBoundsIT extends NearCacheBounds {
}
