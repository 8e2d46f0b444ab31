package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.Inspection;

/** On Vert.x 4. */
class InspectionIT extends Inspection {
}
