package io.bop.vxc.vertx;

import io.bop.vxc.vertx.node.Candidate;
import io.bop.vxc.vertx.node.Leadership;
import io.bop.vxc.vertx.scenarios.Generation;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.Verticle;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.eventbus.MessageConsumer;
import io.vertx.core.json.JsonObject;
import io.vertx.core.spi.cluster.ClusterManager;
import io.vertx.ext.healthchecks.Status;
import java.util.function.Function;
import javax.net.ssl.SSLContext;

/** Vert.x 5. */
public final class ThisGeneration implements Generation {
    @Override
    public ClusterManager manager(JsonObject config) {
        return new BopClusterManager(config);
    }

    @Override
    public ClusterManager manager(JsonObject config, SSLContext sslContext) {
        return new BopClusterManager(config, sslContext);
    }

    @Override
    public Future<Vertx> clustered(ClusterManager manager, VertxOptions options) {
        return Vertx.builder().with(options).withClusterManager(manager).buildClustered();
    }

    @Override
    public Future<Candidate> deploySingleton(Vertx vertx, String name, Function<Leadership, Verticle> factory,
            DeploymentOptions options) {
        return BopClusterManager.of(vertx).deploySingleton(name, factory, options);
    }

    @Override
    public Future<Void> registered(MessageConsumer<?> consumer) {
        return consumer.completion();
    }

    @Override
    public Handler<Promise<Status>> healthCheck(Vertx vertx) {
        return ClusterHealthCheck.createProcedure(vertx);
    }

    @Override
    public Handler<Promise<Status>> healthCheck(Vertx vertx, boolean detailed) {
        return ClusterHealthCheck.createProcedure(vertx, detailed);
    }
}
