package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.WebSessionLogins;

/** On Vert.x 4. */
class WebSessionLoginsIT extends WebSessionLogins {
}
