package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.Sites;

/** On Vert.x 4. */
class SitesIT extends Sites {
}
