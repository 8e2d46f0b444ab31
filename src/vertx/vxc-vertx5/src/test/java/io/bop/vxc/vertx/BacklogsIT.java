package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.Backlogs;

/** On Vert.x 5. */
class BacklogsIT extends Backlogs {
}
