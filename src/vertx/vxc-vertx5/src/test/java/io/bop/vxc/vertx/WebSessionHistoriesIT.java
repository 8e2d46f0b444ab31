package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.WebSessionHistories;

/** On Vert.x 5. */
class WebSessionHistoriesIT extends WebSessionHistories {
}
