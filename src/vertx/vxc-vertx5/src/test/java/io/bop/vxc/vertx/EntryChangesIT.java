package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.EntryChanges;

/** On Vert.x 5. */
class EntryChangesIT extends EntryChanges {
}
