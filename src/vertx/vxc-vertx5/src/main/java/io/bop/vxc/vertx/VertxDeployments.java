package io.bop.vxc.vertx;

import io.bop.vxc.vertx.impl.Deployment;
import io.bop.vxc.vertx.impl.Deployments;
import io.vertx.core.Closeable;
import io.vertx.core.Context;
import io.vertx.core.Deployable;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.ThreadingModel;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.VertxInternal;
import io.vertx.core.internal.deployment.DeploymentContext;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** The deployments of a Vert.x 5 instance. */
class VertxDeployments implements Deployments {
    private final VertxInternal vertx;

    VertxDeployments(VertxInternal vertx) {
        this.vertx = vertx;
    }

    @Override
    public Deployment of(Context context) {
        DeploymentContext deployment = ((ContextInternal) context).deployment();
        return deployment == null ? null : new Adapter(deployment);
    }

    @Override
    public List<Deployment> all() {
        return vertx.deploymentManager().deployments().stream().map(Adapter::new).collect(Collectors.toList());
    }

    @Override
    public boolean isInUndeployCall() {
        String manager = vertx.deploymentManager().getClass().getName();
        return Arrays.stream(new Throwable().getStackTrace())
                .anyMatch(call -> call.getClassName().equals(manager) && call.getMethodName().equals("undeploy"));
    }

    @Override
    public boolean isClosing(Context undeployed) {
        return undeployed.owner().deploymentIDs().contains(undeployed.deploymentID());
    }

    @Override
    public Context unwrap(Context context) {
        return ((ContextInternal) context).unwrap();
    }

    @Override
    public Map<Object, Object> dataOf(Context context) {
        return ((ContextInternal) context).contextData();
    }

    @Override
    public Runnable onUndeploy(Context context, Supplier<CompletionStage<?>> release) {
        // A context without a verticle may belong to the event bus. A new one closes with Vert.x.
        ContextInternal deployment = context.deploymentID() != null ? ((ContextInternal) context).unwrap()
                : vertx.createEventLoopContext();
        Closeable hook = closed -> release.get().whenComplete((done, failure) -> closed.succeed());
        try {
            deployment.closeFuture().add(hook);
        } catch (IllegalStateException undeployed) {
            // Only some releases throw this, so the check follows.
        }
        if (deployment.closeFuture().isClosed()) {
            release.get();
        }
        return () -> deployment.closeFuture().remove(hook);
    }

    @Override
    public Future<Void> undeploy(String id, ExecutorService blocking) {
        ContextInternal caller = vertx.contextBuilder().withThreadingModel(ThreadingModel.EVENT_LOOP)
                .withWorkerPool(vertx.wrapWorkerPool(blocking)).withCloseFuture(vertx.closeFuture())
                .withClassLoader(VertxDeployments.class.getClassLoader()).build();
        Promise<Void> undeployed = Promise.promise();
        caller.dispatch(() -> Future.succeededFuture(id).compose(vertx::undeploy).onComplete(undeployed));
        return undeployed.future();
    }

    @Override
    public Future<?> start(Object verticle, Context context) {
        try {
            return ((Deployable) verticle).deploy(context);
        } catch (Exception e) {
            return Future.failedFuture(e);
        }
    }

    @Override
    public Future<?> stop(Object verticle, Context context) {
        try {
            return ((Deployable) verticle).undeploy(context);
        } catch (Exception e) {
            return Future.failedFuture(e);
        }
    }

    private static final class Adapter implements Deployment {
        private final DeploymentContext deployment;

        Adapter(DeploymentContext deployment) {
            this.deployment = deployment;
        }

        @Override
        public String id() {
            return deployment.id();
        }

        @Override
        public String verticleName() {
            return deployment.deployment().identifier();
        }

        @Override
        public DeploymentOptions options() {
            return deployment.deployment().options();
        }

        @Override
        public boolean isChild() {
            return deployment.isChild();
        }

        @Override
        public boolean isParentOf(Deployment other) {
            return EmptyChild.isChildOf(deployment, ((Adapter) other).deployment);
        }

        @Override
        public boolean beforeUndeploy(Consumer<Context> action) {
            return deployment.addChild(new EmptyChild(action));
        }
    }
}
