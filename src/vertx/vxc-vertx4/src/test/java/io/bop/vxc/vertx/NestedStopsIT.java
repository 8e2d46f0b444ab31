package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.NestedStops;

/** On Vert.x 4. */
class NestedStopsIT extends NestedStops {
}
