package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.WebSessionUsers;

/** On Vert.x 4. */
class WebSessionUsersIT extends WebSessionUsers {
}
