package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.TransientObjects;

/** On Vert.x 4. */
class TransientObjectsIT extends TransientObjects {
}
