package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.ConditionalWrites;

/** On Vert.x 5. */
class ConditionalWritesIT extends ConditionalWrites {
}
