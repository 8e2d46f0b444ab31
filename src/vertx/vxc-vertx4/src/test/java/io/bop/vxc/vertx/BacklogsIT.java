package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.Backlogs;

/** On Vert.x 4. */
class BacklogsIT extends Backlogs {
}
