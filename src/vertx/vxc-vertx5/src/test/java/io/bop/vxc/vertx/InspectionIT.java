package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.Inspection;

/** On Vert.x 5. */
class InspectionIT extends Inspection {
}
