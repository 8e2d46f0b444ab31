package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.Metrics;

/** On Vert.x 4. */
class MetricsIT extends Metrics {
}
