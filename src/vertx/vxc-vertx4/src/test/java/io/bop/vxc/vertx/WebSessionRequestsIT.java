package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.WebSessionRequests;

/** On Vert.x 4. */
class WebSessionRequestsIT extends WebSessionRequests {
}
