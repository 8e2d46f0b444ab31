package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.WriteOrder;

/** On Vert.x 4. */
class WriteOrderIT extends WriteOrder {
}
