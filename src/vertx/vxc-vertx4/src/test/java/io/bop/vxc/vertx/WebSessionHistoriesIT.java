package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.WebSessionHistories;

/** On Vert.x 4. */
class WebSessionHistoriesIT extends WebSessionHistories {
}
