package io.bop.vxc.vertx;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.deployment.DeploymentContext;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/**
 * A child deployment without a verticle. Vert.x exposes neither the parent nor the children of a deployment, and
 * reports no undeployment before {@code stop}. It does let any caller add and remove children, which provides both.
 */
class EmptyChild implements DeploymentContext {
    private final Consumer<Context> undeploying;

    EmptyChild(Consumer<Context> undeploying) {
        this.undeploying = undeploying;
    }

    /** Searches the parent's set of children by removing an object that has the child's hash code and equals none. */
    static boolean isChildOf(DeploymentContext parent, DeploymentContext child) {
        AtomicBoolean found = new AtomicBoolean();
        parent.removeChild(new EmptyChild(null) {
            @Override
            public int hashCode() {
                return child.hashCode();
            }

            @Override
            public boolean equals(Object element) {
                found.compareAndSet(false, element == child);
                return false;
            }
        });
        return found.get();
    }

    @Override
    public Future<Void> undeploy(ContextInternal caller) {
        undeploying.accept(caller);
        return Future.succeededFuture();
    }

    @Override
    public boolean addChild(DeploymentContext child) {
        return false;
    }

    @Override
    public boolean removeChild(DeploymentContext child) {
        return false;
    }

    @Override
    public boolean isChild() {
        return true;
    }

    @Override
    public String id() {
        return null;
    }

    @Override
    public io.vertx.core.internal.deployment.Deployment deployment() {
        return null;
    }
}
