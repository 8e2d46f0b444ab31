package io.bop.vxc.vertx.scenarios;

import io.bop.vxc.vertx.node.Candidate;
import io.bop.vxc.vertx.node.Leadership;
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
import java.util.Iterator;
import java.util.ServiceLoader;
import java.util.function.Function;
import javax.net.ssl.SSLContext;

/** What the generations of Vert.x do not have in common; found on the class path. */
public interface Generation {
    ClusterManager manager(JsonObject config);

    ClusterManager manager(JsonObject config, SSLContext sslContext);

    /** Creates a clustered instance. Scenarios cannot use {@code Vertx.builder()}, which Vert.x 4.5.0 lacks. */
    Future<Vertx> clustered(ClusterManager manager, VertxOptions options);

    Future<Candidate> deploySingleton(Vertx vertx, String name, Function<Leadership, Verticle> factory,
            DeploymentOptions options);

    /** Completes when the whole cluster knows of the consumer. */
    Future<Void> registered(MessageConsumer<?> consumer);

    /** Its {@code ClusterHealthCheck} of a Vert.x. */
    Handler<Promise<Status>> healthCheck(Vertx vertx);

    Handler<Promise<Status>> healthCheck(Vertx vertx, boolean detailed);

    static Generation present() {
        Iterator<Generation> found = ServiceLoader.load(Generation.class).iterator();
        if (!found.hasNext()) {
            throw new IllegalStateException("no generation of Vert.x is on the class path");
        }
        return found.next();
    }
}
