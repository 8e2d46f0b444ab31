package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.WriteOrder;

/** On Vert.x 5. */
class WriteOrderIT extends WriteOrder {
}
