package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.LockSessions;

/** On Vert.x 4. */
class LockSessionsIT extends LockSessions {
}
