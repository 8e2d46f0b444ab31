package io.bop.vxc.vertx.node;

import io.vertx.core.Vertx;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/** Undeploys a singleton or HA verticle, which must not keep running when another node takes over. */
final class Undeployment {
    /** Each attempt stops all remaining children, so further ones are needed only for slow or deeply nested ones. */
    private static final int ATTEMPTS_MAX = 16;

    private Undeployment() {
    }

    /**
     * If a child fails to stop, Vert.x forgets that child and leaves the parent running, so the call is repeated.
     *
     * @param childFailed receives each such failure
     * @return fails if the verticle's own stop fails, or if it {@linkplain #isPreempted was undeployed by someone else}
     */
    static CompletionStage<Void> run(Vertx vertx, String id, Consumer<Throwable> childFailed) {
        CompletableFuture<Void> result = new CompletableFuture<>();
        attempt(vertx, id, childFailed, ATTEMPTS_MAX, result);
        return result;
    }

    private static void attempt(Vertx vertx, String id, Consumer<Throwable> childFailed, int left,
            CompletableFuture<Void> result) {
        Stages.whenDone(Stages.of(() -> vertx.undeploy(id).toCompletionStage()), (done, failure) -> {
            if (failure == null || left == 1 || !vertx.deploymentIDs().contains(id)) {
                Stages.complete(result, null, failure);
                return;
            }
            if (!isPreempted(failure)) {
                childFailed.accept(failure);
            }
            attempt(vertx, id, childFailed, left - 1, result);
        });
    }

    /** A verticle's own stop method can throw the same exception class. */
    static boolean isPreempted(Throwable failure) {
        return failure instanceof IllegalStateException && ("Already undeployed".equals(failure.getMessage())
                || "Unknown deployment".equals(failure.getMessage()));
    }
}
