package io.bop.vxc.vertx.node;

import io.vertx.core.AbstractVerticle;
import io.vertx.core.Context;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Promise;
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

    /**
     * Like {@link #run}, for a Vert.x instance with HA. There, every undeployment begins on the caller's worker pool,
     * whose threads may all be waiting for the unreachable cluster. Only a deployment can select another pool, so the
     * call is made in the start method of a verticle, which then fails in order to leave nothing deployed.
     */
    static CompletionStage<Void> runWithHa(Vertx vertx, String id, Consumer<Throwable> childFailed) {
        Context caller = vertx.getOrCreateContext();
        CompletableFuture<Void> outcome = new CompletableFuture<>();
        CompletableFuture<Void> result = new CompletableFuture<>();
        CompletionStage<String> deployment = Stages.of(() -> vertx.deployVerticle(() -> new AbstractVerticle() {
            @Override
            public void start(Promise<Void> started) {
                Stages.whenDone(run(vertx, id, childFailed), (done, failure) -> {
                    Stages.complete(outcome, null, failure);
                    started.tryFail("finished");
                });
            }
        }, new DeploymentOptions().setWorkerPoolName("vxc-undeploy").setWorkerPoolSize(1)).toCompletionStage());
        // A closing Vert.x rejects or cancels the deployment.
        Stages.then(deployment, () -> Contexts.run(caller,
                () -> Stages.into(result, outcome.isDone() ? outcome : run(vertx, id, childFailed))));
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
