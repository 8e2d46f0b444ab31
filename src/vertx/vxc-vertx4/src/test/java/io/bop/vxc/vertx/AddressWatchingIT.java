package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.AddressWatching;

/** On Vert.x 4. */
class AddressWatchingIT extends AddressWatching {
}
