package io.bop.vxc.junit5;

import io.vertx.core.VertxOptions;
import io.vertx.core.json.JsonObject;

/** Adjusts a node of a {@link TestCluster} before it starts. */
@FunctionalInterface
public interface NodeCustomizer {
    /**
     * Modifies the settings of one node.
     *
     * @param index the node's index in the cluster
     * @param options the options of its Vert.x instance
     * @param config the settings of its cluster manager, with the keys of {@code vxc.json}. Adding a key that {@link
     *     TestCluster#managerConfig} sets is an error
     */
    void customize(int index, VertxOptions options, JsonObject config);
}
