package io.bop.vxc.vertx.node;

import io.bop.vxc.LockInfo;
import io.bop.vxc.vertx.data.SharedWatch;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import java.util.Objects;
import java.util.concurrent.CompletionStage;

/**
 * A named leader election, from {@link ClusterManagerBase#election}. The leader is the holder of the cluster lock with
 * the same name, so candidates take over in the order in which they began to wait. Futures complete on the caller's
 * context. Thread-safe.
 *
 * <p>To run a verticle on the leader, use {@code BopClusterManager.deploySingleton} instead of {@link #campaign}.
 */
public final class Election {
    private final ClusterNode node;
    private final String name;

    Election(ClusterNode node, String name) {
        this.node = node;
        this.name = Objects.requireNonNull(name, "name");
    }

    /** Makes this node a candidate, for code that only asks {@link Candidate#isLeader}. */
    public Future<Candidate> campaign() {
        return campaign(leadership -> { });
    }

    /**
     * Makes this node a candidate. The future completes when the node leads or has found another leader. If it fails,
     * the node is not a candidate; afterward, every failure is retried.
     *
     * @param elected called on the caller's context each time that the node is elected. If it throws, the node steps
     *     down
     */
    public Future<Candidate> campaign(Handler<Leadership> elected) {
        Objects.requireNonNull(elected, "elected");
        return node.campaign(name, leadership -> {
            elected.handle(leadership);
            return Future.succeededFuture();
        });
    }

    /** Reads the current leader, or {@code null} if there is none. Any node can, whether or not it is a candidate. */
    public Future<Leader> leader() {
        return Contexts.future(node.vertx(), read());
    }

    /**
     * Calls the handler on the caller's context with the current leader, and then whenever it changes; {@code null}
     * means that there is none. A brief leadership may be skipped. A disconnected node learns nothing until it
     * reconnects, so use {@link Candidate#isLeader} to decide whether this node may act.
     */
    public Future<SharedWatch> watch(Handler<Leader> handler) {
        return LeaderWatch.open(node, this, name, Objects.requireNonNull(handler, "handler"));
    }

    CompletionStage<Leader> read() {
        return node.inSession(client -> client.lock(name).info()).thenApply(info -> info.filter(LockInfo::isHeld)
                .map(held -> new Leader(held.owner(), held.token())).orElse(null));
    }
}
