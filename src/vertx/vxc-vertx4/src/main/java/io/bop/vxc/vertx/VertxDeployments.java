package io.bop.vxc.vertx;

import io.bop.vxc.vertx.impl.Deployment;
import io.bop.vxc.vertx.impl.Deployments;
import io.vertx.core.Closeable;
import io.vertx.core.Context;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Verticle;
import io.vertx.core.impl.ContextInternal;
import io.vertx.core.impl.VertxInternal;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** The deployments of a Vert.x 4 instance. */
class VertxDeployments implements Deployments {
    private final VertxInternal vertx;

    VertxDeployments(VertxInternal vertx) {
        this.vertx = vertx;
    }

    @Override
    public Deployment of(Context context) {
        io.vertx.core.impl.Deployment deployment = ((ContextInternal) context).getDeployment();
        return deployment == null ? null : new Adapter(deployment);
    }

    @Override
    public List<Deployment> all() {
        return vertx.deploymentIDs().stream().map(vertx::getDeployment).filter(Objects::nonNull).map(Adapter::new)
                .collect(Collectors.toList());
    }

    @Override
    public boolean isInUndeployCall() {
        return true; // an orphan never counts as started
    }

    @Override
    public boolean isClosing(Context undeployed) {
        return !((ContextInternal) undeployed).closeFuture().future().isComplete();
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
        Closeable hook = closed -> release.get().whenComplete((done, failure) -> closed.complete());
        try {
            deployment.addCloseHook(hook);
        } catch (IllegalStateException undeployed) {
            // Only some releases throw this, so the check follows.
        }
        if (deployment.closeFuture().isClosed()) {
            release.get();
        }
        return () -> deployment.removeCloseHook(hook);
    }

    @Override
    public Future<Void> undeploy(String id, ExecutorService blocking) {
        ContextInternal caller = vertx.createEventLoopContext(vertx.getEventLoopGroup().next(),
                vertx.wrapWorkerPool(blocking), VertxDeployments.class.getClassLoader());
        Promise<Void> undeployed = Promise.promise();
        caller.dispatch(() -> Future.succeededFuture(id).compose(vertx::undeploy).onComplete(undeployed));
        return undeployed.future();
    }

    @Override
    public Future<?> start(Object verticle, Context context) {
        Promise<Void> started = ((ContextInternal) context).promise();
        try {
            ((Verticle) verticle).init(vertx, context);
            ((Verticle) verticle).start(started);
        } catch (Exception e) {
            started.tryFail(e);
        }
        return started.future();
    }

    @Override
    public Future<?> stop(Object verticle, Context context) {
        Promise<Void> stopped = ((ContextInternal) context).promise();
        try {
            ((Verticle) verticle).stop(stopped);
        } catch (Exception e) {
            if (!stopped.tryFail(e)) {
                ((ContextInternal) context).reportException(e);
            }
        }
        return stopped.future();
    }

    private static final class Adapter implements Deployment {
        private final io.vertx.core.impl.Deployment deployment;

        Adapter(io.vertx.core.impl.Deployment deployment) {
            this.deployment = deployment;
        }

        @Override
        public String id() {
            return deployment.deploymentID();
        }

        @Override
        public String verticleName() {
            return deployment.verticleIdentifier();
        }

        @Override
        public DeploymentOptions options() {
            return deployment.deploymentOptions();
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
