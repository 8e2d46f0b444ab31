package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.NearCaching;

/** On Vert.x 4. */
class NearCachingIT extends NearCaching {
}
