package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.WatchLifetime;

/** On Vert.x 4. */
class WatchLifetimeIT extends WatchLifetime {
}
