package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.WebSessionMerges;

/** On Vert.x 5. */
class WebSessionMergesIT extends WebSessionMerges {
}
