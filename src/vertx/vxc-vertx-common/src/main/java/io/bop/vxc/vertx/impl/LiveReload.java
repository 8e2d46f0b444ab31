package io.bop.vxc.vertx.impl;

import io.vertx.core.AbstractVerticle;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * Releases the application's callbacks when Quarkus replaces its classes. Thread-safe.
 *
 * <p>In dev mode, Quarkus restarts the application but keeps its Vert.x instance, so anything that lasts until Vert.x
 * closes would keep running the old code. Quarkus does undeploy the verticles and waits for them, so an empty verticle
 * detects the reload. Elsewhere, undeploying all verticles means no such thing, and this class does nothing.
 */
public final class LiveReload {
    private final boolean enabled = isQuarkusDevMode();
    private final Vertx vertx;
    private final Executor deployer;
    // The following are guarded by this.
    private final Set<Supplier<CompletionStage<?>>> hooks = new LinkedHashSet<>();
    private boolean deployed;

    /** @param deployer runs outside any verticle, which would otherwise become the parent of the empty one */
    public LiveReload(Vertx vertx, Executor deployer) {
        this.vertx = vertx;
        this.deployer = deployer;
    }

    private static boolean isQuarkusDevMode() {
        try {
            Object mode = Class.forName("io.quarkus.runtime.LaunchMode").getMethod("current").invoke(null);
            return "DEVELOPMENT".equals(String.valueOf(mode));
        } catch (ReflectiveOperationException withoutQuarkus) {
            return false;
        }
    }

    /**
     * Calls {@code release} at the next reload. The new code starts after its result, which therefore must not depend
     * on the cluster.
     *
     * @return cancels the call
     */
    public Runnable onReload(Supplier<CompletionStage<?>> release) {
        if (!enabled) {
            return () -> { };
        }
        add(release);
        return () -> remove(release);
    }

    /** Like {@link #onReload}, for an action that has nothing to wait for. */
    public Runnable runOnReload(Runnable action) {
        return onReload(() -> CompletableFuture.runAsync(action, Runnable::run));
    }

    private synchronized void add(Supplier<CompletionStage<?>> release) {
        hooks.add(release);
        if (!deployed) {
            deployed = true;
            deployer.execute(() -> vertx.deployVerticle(Detector::new, new DeploymentOptions()));
        }
    }

    private synchronized void remove(Supplier<CompletionStage<?>> release) {
        hooks.remove(release);
    }

    private synchronized List<Supplier<CompletionStage<?>>> takeHooks() {
        List<Supplier<CompletionStage<?>>> all = new ArrayList<>(hooks);
        hooks.clear();
        deployed = false;
        return all;
    }

    private final class Detector extends AbstractVerticle {
        @Override
        public void stop(Promise<Void> stopped) {
            CompletableFuture.allOf(takeHooks().stream().map(hook -> hook.get().toCompletableFuture())
                    .toArray(CompletableFuture[]::new)).whenComplete((done, failure) -> stopped.complete());
        }
    }
}
