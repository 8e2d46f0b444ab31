package io.bop.vxc.vertx.node;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tag;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/**
 * The Micrometer meters of a cluster manager. The application provides {@code io.micrometer:micrometer-core}; nothing
 * else in the manager needs it. Thread-safe.
 *
 * <pre>
 *     new ClusterMetrics(BopClusterManager.of(vertx)).bindTo(registry);
 * </pre>
 *
 * <p>The meters are removed when the verticle that bound them is undeployed, or when Vert.x closes. Several verticles
 * of a node may bind the same registry: they share the meters, which remain until the last one is undeployed.
 */
public final class ClusterMetrics implements MeterBinder {
    private final ClusterManagerBase manager;
    private final Tags tags;

    public ClusterMetrics(ClusterManagerBase manager) {
        this(manager, Tags.empty());
    }

    /** @param tags added to every meter. They must distinguish Vert.x instances that share a registry */
    public ClusterMetrics(ClusterManagerBase manager, Iterable<Tag> tags) {
        this.manager = Objects.requireNonNull(manager, "manager");
        this.tags = Tags.of(tags);
    }

    /**
     * @throws io.vertx.core.VertxException if the manager has not joined the cluster yet
     * @throws IllegalStateException if another Vert.x instance has meters with the same tags in the registry
     */
    @Override
    public void bindTo(MeterRegistry registry) {
        ClusterNode node = manager.node();
        CompletableFuture<Void> undeployed = new CompletableFuture<>();
        Meters meters = Meters.acquire(node, Objects.requireNonNull(registry, "registry"), tags);
        Runnable hook = node.onUndeploy(node.vertx().getOrCreateContext(), () -> {
            undeployed.complete(null);
            return undeployed;
        });
        meters.keepUntil(undeployed, hook);
        Stages.then(undeployed, node.runOnReload(() -> {
            hook.run();
            undeployed.complete(null);
        }));
    }
}
