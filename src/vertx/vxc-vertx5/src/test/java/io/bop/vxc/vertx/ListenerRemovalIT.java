package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.ListenerRemoval;

/** On Vert.x 5. */
class ListenerRemovalIT extends ListenerRemoval {
}
