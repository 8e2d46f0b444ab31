package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.LockSessions;

/** On Vert.x 5. */
class LockSessionsIT extends LockSessions {
}
