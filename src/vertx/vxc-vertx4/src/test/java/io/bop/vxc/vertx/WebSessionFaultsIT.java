package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.WebSessionFaults;

/** On Vert.x 4. */
class WebSessionFaultsIT extends WebSessionFaults {
}
