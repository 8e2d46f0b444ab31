package io.bop.vxc.vertx.node;

import io.bop.vxc.vertx.node.HaEntry.Verticle;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * Performs the actions of {@link HaDecisions} on the manager's threads. These have no verticle, which would otherwise
 * become the parent of a restarted one.
 */
final class HaActions implements HaDecisions.Actions {
    private final ClusterNode node;
    private final Log log;
    private final Executor starter;
    private final Runnable publish;
    private final Runnable recount;

    /** @param starter runs the constructors of verticles, which may block */
    HaActions(ClusterNode node, Executor starter, Runnable publish, Runnable recount) {
        this.node = node;
        log = node.log();
        this.starter = starter;
        this.publish = publish;
        this.recount = recount;
    }

    @Override
    public void stop(Verticle verticle, Consumer<Boolean> done) {
        Stages.whenDone(node.dispatcher.call(() -> node.undeployment.run(verticle.deploymentId,
                failure -> log.error("a child of HA verticle " + verticle.name + " failed to stop", failure))),
                (stopped, failure) -> {
                    if (!Undeployment.isPreempted(failure)) {
                        log.info("HA verticle " + verticle.name + " was stopped because this node may have lost its"
                                + " cluster membership or its quorum"
                                + (failure == null ? "" : "; its stop method failed: " + failure));
                    }
                    node.dispatcher.execute(() -> done.accept(!Undeployment.isPreempted(failure)));
                });
    }

    @Override
    public void start(Verticle verticle, ClassLoader loader, Runnable done) {
        starter.execute(() -> Stages.whenDone(Stages.of(() -> node.vertx()
                .deployVerticle(verticle.name, verticle.options().setClassLoader(loader)).toCompletionStage()),
                (id, failure) -> {
                    if (failure == null) {
                        log.info("HA verticle " + verticle.name + " was restarted on this node");
                    } else {
                        log.error("HA verticle " + verticle.name + " failed to restart", failure);
                    }
                    done.run();
                }));
    }

    @Override
    public void retry(Verticle verticle, long delayMs, Runnable due) {
        log.warn("retrying the start of HA verticle " + verticle.name + " in " + delayMs + " ms");
        node.dispatchAfter(delayMs, due);
    }

    @Override
    public void yielded(Verticle verticle) {
        log.info("HA verticle " + verticle.name
                + " failed over to another node while this node was disconnected, and stays there");
    }

    @Override
    public void publish() {
        node.dispatcher.execute(publish);
    }

    @Override
    public void recount() {
        node.dispatcher.execute(recount);
    }
}
