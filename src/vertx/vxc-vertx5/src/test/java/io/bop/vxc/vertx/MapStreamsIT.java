package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.MapStreams;

/** On Vert.x 5. */
class MapStreamsIT extends MapStreams {
}
