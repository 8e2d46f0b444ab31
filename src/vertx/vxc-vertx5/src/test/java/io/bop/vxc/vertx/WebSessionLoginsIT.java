package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.WebSessionLogins;

/** On Vert.x 5. */
class WebSessionLoginsIT extends WebSessionLogins {
}
