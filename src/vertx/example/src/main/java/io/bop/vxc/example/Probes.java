package io.bop.vxc.example;

import io.bop.vxc.vertx.ClusterHealthCheck;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.ext.healthchecks.HealthChecks;

/** Serves the readiness and liveness probes of statefulset.yaml. */
public final class Probes extends VerticleBase {
    private final int port;
    private HealthChecks checks;

    Probes(int port) {
        this.port = port;
    }

    @Override
    public Future<?> start() {
        checks = HealthChecks.create(vertx).register("cluster", ClusterHealthCheck.createProcedure(vertx));
        return vertx.createHttpServer().requestHandler(this::respond).listen(port);
    }

    private void respond(HttpServerRequest request) {
        if ("/readyz".equals(request.path())) {
            checks.checkStatus().onSuccess(result -> request.response().setStatusCode(result.getUp() ? 200 : 503)
                    .putHeader("Content-Type", "application/json").end(result.toJson().encode() + "\n"));
        } else {
            // Liveness does not depend on the cluster, because a restart does not restore a quorum.
            request.response().setStatusCode("/livez".equals(request.path()) ? 200 : 404).end();
        }
    }
}
