package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.UnfinishedWrites;

/** On Vert.x 4. */
class UnfinishedWritesIT extends UnfinishedWrites {
}
