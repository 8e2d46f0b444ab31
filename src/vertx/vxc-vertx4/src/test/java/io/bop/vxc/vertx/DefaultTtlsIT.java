package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.DefaultTtls;

/** On Vert.x 4. */
class DefaultTtlsIT extends DefaultTtls {
}
