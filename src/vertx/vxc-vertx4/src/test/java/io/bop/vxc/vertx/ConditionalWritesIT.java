package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.ConditionalWrites;

/** On Vert.x 4. */
class ConditionalWritesIT extends ConditionalWrites {
}
