package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.NearCaching;

/** On Vert.x 5. */
class NearCachingIT extends NearCaching {
}
