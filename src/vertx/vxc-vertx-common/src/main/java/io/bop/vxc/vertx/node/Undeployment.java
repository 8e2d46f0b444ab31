package io.bop.vxc.vertx.node;

import io.bop.vxc.vertx.impl.Deployments;
import io.bop.vxc.vertx.impl.Owners;
import io.vertx.core.Vertx;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** Undeploys a singleton or HA verticle, which must not keep running when another node takes over. */
final class Undeployment {
    /** Each attempt stops all remaining children, so further ones are needed only for slow or deeply nested ones. */
    private static final int ATTEMPTS_MAX = 16;

    private final Vertx vertx;
    private final Deployments deployments;
    private final Owners owners;
    // With HA, an undeployment begins on a worker pool, and the application's may be waiting for the cluster.
    private final ExecutorService blocking = new ThreadPoolExecutor(0, 1, 1, TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(), task -> Threads.daemon(Threads.name("undeploy"), task));

    Undeployment(Vertx vertx, Deployments deployments, Owners owners) {
        this.vertx = vertx;
        this.deployments = deployments;
        this.owners = owners;
    }

    /**
     * Undeploys the verticle, and releases {@linkplain Owners what it owns}. If a child fails to stop, Vert.x forgets
     * that child and leaves the parent running, so the call is repeated.
     *
     * @param childFailed receives each such failure
     * @return fails if the verticle's own stop fails, or if it {@linkplain #isPreempted was undeployed by someone else}
     */
    CompletionStage<Void> run(String id, Consumer<Throwable> childFailed) {
        Runnable release = owners.stopping(id);
        CompletableFuture<Void> undeployed = new CompletableFuture<>();
        attempt(id, childFailed, ATTEMPTS_MAX, undeployed);
        return Stages.unwrapped(undeployed.whenComplete((done, failure) -> release.run()));
    }

    private void attempt(String id, Consumer<Throwable> childFailed, int left, CompletableFuture<Void> result) {
        Stages.whenDone(Stages.of(() -> deployments.undeploy(id, blocking).toCompletionStage()), (done, failure) -> {
            if (failure == null || left == 1 || !vertx.deploymentIDs().contains(id)) {
                Stages.complete(result, null, failure);
                return;
            }
            if (!isPreempted(failure)) {
                childFailed.accept(failure);
            }
            attempt(id, childFailed, left - 1, result);
        });
    }

    /** A verticle's own stop method can throw the same exception class. */
    static boolean isPreempted(Throwable failure) {
        return failure instanceof IllegalStateException && ("Already undeployed".equals(failure.getMessage())
                || "Unknown deployment".equals(failure.getMessage()));
    }
}
