package io.bop.vxc.vertx.node;

import io.vertx.core.DeploymentOptions;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * Follows Vert.x's HA quorum. Without a quorum, Vert.x queues the verticles that it stops and those that it is asked to
 * start. A queued start cannot be canceled if another node takes the verticle over, so the manager keeps verticles out
 * of that queue. Immutable.
 */
final class HaQuorum {
    private static final String MISSING_CLASS = "vxc-quorum-probe";

    private final Vertx vertx;
    private final int size;
    private final Executor dispatcher;

    /** @param size Vert.x's {@code quorumSize}, or 0 if it is unknown */
    HaQuorum(Vertx vertx, int size, Executor dispatcher) {
        this.vertx = vertx;
        this.size = size;
        this.dispatcher = dispatcher;
    }

    /** Returns whether Vert.x would count too few nodes in the group of this entry. */
    boolean isLost(HaEntry own, List<String> nodes, Supplier<Map<String, String>> entries) {
        return size > 1 && own != null && entries.get().entrySet().stream()
                .filter(entry -> nodes.contains(entry.getKey()))
                .filter(entry -> Objects.equals(HaEntry.parse(entry.getKey(), entry.getValue()).group(), own.group()))
                .count() < size;
    }

    /** Runs the task once Vert.x has a quorum, which is when it attempts an HA deployment. This one always fails. */
    void whenAttained(Runnable task) {
        if (size <= 1) {
            task.run();
        } else {
            Stages.then(vertx.deployVerticle(MISSING_CLASS, new DeploymentOptions().setHa(true)).toCompletionStage(),
                    () -> dispatcher.execute(task));
        }
    }
}
