package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.Sites;

/** On Vert.x 5. */
class SitesIT extends Sites {
}
