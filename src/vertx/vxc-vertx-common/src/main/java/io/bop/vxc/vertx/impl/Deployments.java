package io.bop.vxc.vertx.impl;

import io.vertx.core.Context;
import io.vertx.core.Future;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.function.Supplier;

/** The operations on the verticles of a Vert.x instance that differ between Vert.x 4 and 5. Thread-safe. */
public interface Deployments {
    /** Returns {@code null} for a context without a verticle, and possibly after the undeployment. */
    Deployment of(Context context);

    /** Returns the deployments that have started and have not finished stopping. */
    List<Deployment> all();

    /** Whether this thread is undeploying a {@linkplain #all started} verticle on request, and not as an orphan. */
    boolean isInUndeployCall();

    /** Whether Vert.x has yet to interrupt a verticle whose {@linkplain #onUndeploy hooks} it has called. */
    boolean isClosing(Context undeployed);

    /** Returns the context of which this one is a duplicate, such as that of a request, or otherwise itself. */
    Context unwrap(Context context);

    /** Returns the thread-safe map behind {@code Context.get} and {@code Context.put}, which throw on Quarkus 3. */
    Map<Object, Object> dataOf(Context context);

    /** Calls {@code release} after the verticle's {@code stop} or failed start; see {@code ClusterNode.onUndeploy}. */
    Runnable onUndeploy(Context context, Supplier<CompletionStage<?>> release);

    /** Undeploys like {@code Vertx.undeploy}, whose blocking step with HA runs on this executor. */
    Future<Void> undeploy(String id, ExecutorService blocking);

    /** Calls the start method of a verticle of this Vert.x generation, as Vert.x would. */
    Future<?> start(Object verticle, Context context);

    Future<?> stop(Object verticle, Context context);
}
