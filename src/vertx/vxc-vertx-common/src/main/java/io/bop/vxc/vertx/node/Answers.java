package io.bop.vxc.vertx.node;

import io.bop.vxc.vertx.config.ServerConfig;
import io.vertx.core.VertxException;
import io.vertx.core.json.JsonObject;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Does the cluster answer? For those who cannot wait for as long as a call may take. */
final class Answers {
    /**
     * Milliseconds until a cluster that does not answer counts as away: a health check has a second for all it does.
     */
    private static final int ANSWER_MS_MAX = 600;
    /**
     * Milliseconds until a health check ends, whatever happens. Vert.x gives it a second, and says no more than
     * "Timeout" then.
     */
    private static final int HEALTH_MS_MAX = 850;

    private final ClusterNode node;

    Answers(ClusterNode node) {
        this.node = node;
    }

    /** Fails with the reason when there is no primary, or none that is heard. */
    private CompletionStage<byte[]> ask() {
        long timeMs = Math.min(ANSWER_MS_MAX, node.config().timeoutMs());
        return node.inSession(client -> node.registry().withTimeout(timeMs).get(node.id()));
    }

    CompletionStage<JsonObject> health() {
        CompletableFuture<JsonObject> health = Stages.unwrapped(node.health());
        Stages.whenDone(ask(), (info, failure) -> {
            if (failure != null) {
                health.completeExceptionally(withAdvice(failure));
            }
        });
        long timer = node.vertx().setTimer(HEALTH_MS_MAX, fired -> health.completeExceptionally(new VertxException(
                "the cluster did not respond within " + HEALTH_MS_MAX
                        + " ms: this node may have lost its cluster membership", true)));
        health.whenComplete((done, failure) -> node.vertx().cancelTimer(timer));
        return health;
    }

    /** Says where to look, because a timeout on an open connection does not name a server. */
    private Throwable withAdvice(Throwable failure) {
        ServerConfig server = node.config().server();
        if (server != null && !Stages.isUnavailable(failure)) {
            return failure;
        }
        String advice = server == null ? "endpoints: " + node.config().endpoints()
                : server.isMember() ? "the embedded cluster has no reachable primary; a majority of its applications"
                        + " must be running and connected"
                : "the embedded vxcd does not respond; see its log beside the data directory";
        return new VertxException(failure.getMessage() + " (" + advice + ")", failure, true);
    }
}
