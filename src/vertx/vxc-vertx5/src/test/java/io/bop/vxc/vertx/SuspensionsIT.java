package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.Suspensions;

/** On Vert.x 5. */
class SuspensionsIT extends Suspensions {
}
