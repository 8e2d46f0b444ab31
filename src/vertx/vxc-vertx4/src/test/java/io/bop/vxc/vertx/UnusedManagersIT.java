package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.UnusedManagers;

/** On Vert.x 4. */
class UnusedManagersIT extends UnusedManagers {
}
