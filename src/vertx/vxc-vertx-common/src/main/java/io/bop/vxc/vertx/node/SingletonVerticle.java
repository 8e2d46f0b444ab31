package io.bop.vxc.vertx.node;

import io.vertx.core.AbstractVerticle;
import io.vertx.core.Future;
import io.vertx.core.Promise;

/**
 * Runs the application's verticle for one {@link Leadership}. To Vert.x, its start always succeeds, and the manager
 * stops it after a failure as after any other end: Vert.x 5 keeps a failed deployment in the heap until it closes.
 */
final class SingletonVerticle extends AbstractVerticle {
    private final ClusterNode node;
    private final Leadership term;
    private volatile Object verticle; // null unless its stop method is still due

    SingletonVerticle(ClusterNode node, Leadership term, Object verticle) {
        this.node = node;
        this.term = term;
        this.verticle = verticle;
    }

    @Override
    public void start(Promise<Void> started) {
        node.owners.singletonStarts(context, term.session);
        Future.succeededFuture(verticle).compose(own -> node.deployments.start(own, context)).onComplete(outcome -> {
            if (outcome.failed()) {
                verticle = null;
                term.startFailure = outcome.cause();
            }
            started.tryComplete(); // a closing Vert.x 5 fails it
        });
    }

    @Override
    public void stop(Promise<Void> stopped) {
        Object own = verticle;
        verticle = null;
        (own == null ? Future.succeededFuture() : node.deployments.stop(own, context))
                .onSuccess(done -> stopped.tryComplete()).onFailure(stopped::tryFail);
    }
}
