package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.PausesAndCrashes;

/** On Vert.x 5. */
class PausesAndCrashesIT extends PausesAndCrashes {
}
