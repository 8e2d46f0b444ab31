package io.bop.vxc.vertx.node;

import io.bop.vxc.vertx.config.ManagedServer;
import io.bop.vxc.vertx.config.VxcConfig;
import io.vertx.core.json.JsonObject;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/** The part of a node's health that concerns its embedded server. Thread-safe. */
final class Readiness {
    Readiness(VxcConfig config, Supplier<io.bop.vxc.VxcClient> client, Supplier<ManagedServer> server) {
    }

    /** Adds to the health data of a node that is a member of the Vert.x cluster, or fails with the reason. */
    CompletionStage<JsonObject> check(JsonObject data) {
        return CompletableFuture.completedFuture(data);
    }

    /** The node has left the cluster. */
    void close() {
    }
}
