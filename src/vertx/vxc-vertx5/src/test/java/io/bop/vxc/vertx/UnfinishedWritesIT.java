package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.UnfinishedWrites;

/** On Vert.x 5. */
class UnfinishedWritesIT extends UnfinishedWrites {
}
