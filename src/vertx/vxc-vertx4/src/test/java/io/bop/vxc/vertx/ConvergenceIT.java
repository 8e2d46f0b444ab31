package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.Convergence;

/** On Vert.x 4. */
class ConvergenceIT extends Convergence {
}
