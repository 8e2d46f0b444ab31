package io.bop.vxc.vertx;

import io.vertx.core.Context;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Verticle;
import io.vertx.core.impl.ContextInternal;
import io.vertx.core.json.JsonObject;
import java.util.Collections;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/**
 * A child deployment without a verticle. Vert.x exposes neither the parent nor the children of a deployment, and
 * reports no undeployment before {@code stop}. It does let any caller add and remove children, which provides both.
 */
class EmptyChild implements io.vertx.core.impl.Deployment {
    private final Consumer<Context> undeploying;

    EmptyChild(Consumer<Context> undeploying) {
        this.undeploying = undeploying;
    }

    /** Searches the parent's set of children by removing an object that has the child's hash code and equals none. */
    static boolean isChildOf(io.vertx.core.impl.Deployment parent, io.vertx.core.impl.Deployment child) {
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
    public Future<Void> doUndeploy(ContextInternal caller) {
        undeploying.accept(caller);
        return Future.succeededFuture();
    }

    @Override
    public boolean addChild(io.vertx.core.impl.Deployment child) {
        return false;
    }

    @Override
    public void removeChild(io.vertx.core.impl.Deployment child) {
        // It has none.
    }

    @Override
    public boolean isChild() {
        return true;
    }

    @Override
    public String deploymentID() {
        return null;
    }

    @Override
    public String verticleIdentifier() {
        return null;
    }

    @Override
    public JsonObject config() {
        return null;
    }

    @Override
    public DeploymentOptions deploymentOptions() {
        return null;
    }

    @Override
    public Set<Context> getContexts() {
        return Collections.emptySet();
    }

    @Override
    public Set<Verticle> getVerticles() {
        return Collections.emptySet();
    }

    @Override
    public void undeployHandler(Handler<Void> handler) {
        // Vert.x calls only doUndeploy on a child.
    }
}
