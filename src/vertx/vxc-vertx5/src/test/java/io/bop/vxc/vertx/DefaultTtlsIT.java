package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.DefaultTtls;

/** On Vert.x 5. */
class DefaultTtlsIT extends DefaultTtls {
}
