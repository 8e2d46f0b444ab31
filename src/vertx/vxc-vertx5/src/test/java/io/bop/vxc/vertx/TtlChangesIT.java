package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.TtlChanges;

/** On Vert.x 5. */
class TtlChangesIT extends TtlChanges {
}
