package io.bop.vxc.vertx;

import io.bop.vxc.vertx.node.Stages;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.healthchecks.Status;

/**
 * A procedure for vertx-health-check that verifies that this node is a member of a cluster that has a quorum.
 *
 * <pre>
 *     HealthChecks checks = HealthChecks.create(vertx);
 *     checks.register("cluster", ClusterHealthCheck.createProcedure(vertx));
 * </pre>
 */
public final class ClusterHealthCheck {
    private ClusterHealthCheck() {
    }

    /**
     * Creates a procedure that reports the number of nodes or the reason for failure, within the one-second timeout of
     * Vert.x health checks.
     */
    public static Handler<Promise<Status>> createProcedure(Vertx vertx) {
        return createProcedure(vertx, true);
    }

    /** @param detailed if false, the status is only up or down, without data */
    public static Handler<Promise<Status>> createProcedure(Vertx vertx, boolean detailed) {
        BopClusterManager manager = BopClusterManager.of(vertx);
        return promise -> Stages.whenDone(Stages.of(manager::health),
                (details, failure) -> {
                    Status status = new Status().setOk(failure == null);
                    if (detailed) {
                        status.setData(failure == null
                                ? details : new JsonObject().put("reason", failure.getMessage()));
                    }
                    promise.complete(status);
                });
    }
}
