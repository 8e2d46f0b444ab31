package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.ClosedConnections;

/** On Vert.x 5. */
class ClosedConnectionsIT extends ClosedConnections {
}
