package io.bop.vxc.vertx.node;

import io.bop.vxc.NodeView;
import io.bop.vxc.VxcError;
import io.bop.vxc.impl.ExponentialBackoff;
import io.bop.vxc.vertx.config.VxcConfig;
import io.vertx.core.VertxException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Retries the first join of a node that has ephemeral objects. The cluster rejects it until it knows whether any
 * earlier node is alive, which takes up to a session timeout. Used on the dispatcher alone.
 */
final class EphemeralStart {
    /** Milliseconds between attempts. The delay doubles, because each attempt examines every registered node. */
    private static final long RETRY_MS_MIN = 50;
    private static final long RETRY_MS_MAX = 500;
    /** Milliseconds that the cluster leaves expired nodes to rejoin, and one more attempt. */
    private static final long REJOIN_MS = 3000 + RETRY_MS_MAX;
    private static final String REASON = "\"ephemeral\" is set, so this node waits until it is certain whether the"
            + " earlier nodes are alive; \"vxc session list\" shows those that have not expired";

    private final Executor dispatcher;
    private final Consumer<String> waiting;
    private final long limitMs;
    private final long begunNs = System.nanoTime();
    private long retryMs = RETRY_MS_MIN;

    /** @param waiting receives the reason for each retry */
    EphemeralStart(VxcConfig config, Executor dispatcher, Consumer<String> waiting) {
        this.dispatcher = dispatcher;
        this.waiting = waiting;
        limitMs = config.joinTimeoutMs() + Math.max(config.sessionTimeoutMs(), REJOIN_MS);
    }

    CompletionStage<NodeView> run(Supplier<CompletionStage<NodeView>> start) {
        CompletableFuture<NodeView> result = new CompletableFuture<>();
        Stages.whenDone(Stages.of(start), (view, failure) -> {
            if (!Stages.is(failure, VxcError.ECONFLICT)) {
                Stages.complete(result, view, failure);
            } else if (TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begunNs) >= limitMs) {
                result.completeExceptionally(new VertxException(REASON + " (waited for " + limitMs
                        + " ms; raise joinTimeoutMs to wait longer)", failure, true));
            } else {
                waiting.accept(REASON);
                Threads.after(retryMs, () -> dispatcher.execute(() -> Stages.into(result, run(start))));
                retryMs = ExponentialBackoff.nextMs(retryMs, RETRY_MS_MAX);
            }
        });
        return result;
    }
}
