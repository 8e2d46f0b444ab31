package example;

import io.bop.vxc.vertx.BopClusterManager;
import io.bop.vxc.vertx.data.SharedWatch;
import io.bop.vxc.vertx.node.Candidate;
import io.bop.vxc.vertx.node.ClusterMetrics;
import io.bop.vxc.vertx.node.Election;
import io.micrometer.core.instrument.MeterRegistry;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import java.util.function.Consumer;

/** A singleton verticle, its observer, and meters. */
public final class Singleton {
    private Singleton() {
    }

    private static final class Billing extends VerticleBase {
        private final long token;

        Billing(long token) {
            this.token = token;
        }

        @Override
        public Future<?> start() {
            return vertx.eventBus().consumer("billing", request -> request.reply(token)).completion();
        }
    }

    public static Future<Candidate> deploy(Vertx vertx) {
        return BopClusterManager.of(vertx)
                .deploySingleton("billing", leadership -> new Billing(leadership.fencingToken()));
    }

    public static Future<SharedWatch> observe(Vertx vertx, Consumer<String> log) {
        return BopClusterManager.of(vertx).election("billing")
                .watch(leader -> log.accept(leader == null ? "no leader" : leader.nodeId()));
    }

    public static Future<Candidate> campaign(Vertx vertx, Consumer<String> log) {
        Election election = BopClusterManager.of(vertx).election("scheduler");
        return election.campaign(leadership -> {
            log.accept("elected with token " + leadership.fencingToken());
            leadership.ended().onSuccess(reason -> log.accept("no longer the leader: " + reason));
        });
    }

    public static void measure(Vertx vertx, MeterRegistry registry) {
        new ClusterMetrics(BopClusterManager.of(vertx)).bindTo(registry);
    }
}
