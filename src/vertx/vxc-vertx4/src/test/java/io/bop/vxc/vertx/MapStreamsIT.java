package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.MapStreams;

/** On Vert.x 4. */
class MapStreamsIT extends MapStreams {
}
