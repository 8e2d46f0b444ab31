package io.bop.vxc.vertx.impl;

import io.vertx.core.Context;
import io.vertx.core.DeploymentOptions;
import java.util.function.Consumer;

/** A Vert.x deployment, whose interface differs between Vert.x 4 and 5. Thread-safe. */
public interface Deployment {
    String id();

    String verticleName();

    DeploymentOptions options();

    /** Whether it has a parent. Vert.x links the two when the start of the child has succeeded. */
    boolean isChild();

    /** False once the undeployment of the other has begun. */
    boolean isParentOf(Deployment other);

    /**
     * Calls the action when an undeployment begins, or a start has failed, and before the deployment is unlinked from
     * its parent. The action receives the context that has requested the undeployment or the failed deployment.
     *
     * @return false if that has already happened
     */
    boolean beforeUndeploy(Consumer<Context> action);
}
