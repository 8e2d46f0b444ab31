package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.WebSessionRequests;

/** On Vert.x 5. */
class WebSessionRequestsIT extends WebSessionRequests {
}
