package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.NearCacheFaults;

/** On Vert.x 4. */
class NearCacheFaultsIT extends NearCacheFaults {
}
