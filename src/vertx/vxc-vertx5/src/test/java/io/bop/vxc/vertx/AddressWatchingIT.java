package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.AddressWatching;

/** On Vert.x 5. */
class AddressWatchingIT extends AddressWatching {
}
