package io.bop.vxc.vertx.scenarios;

import io.bop.vxc.testing.Wait;
import io.bop.vxc.vertx.data.FencedLock;
import io.vertx.core.AbstractVerticle;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** A verticle whose start and stop a test supplies under a name, so that Vert.x can recreate it. */
public final class Scripted extends AbstractVerticle {
    static final Map<String, Function<Scripted, Future<?>>> STARTS = new ConcurrentHashMap<>();
    static final Map<String, Function<Scripted, Future<?>>> STOPS = new ConcurrentHashMap<>();
    static final List<Scripted> RUNNING = new CopyOnWriteArrayList<>();

    /** Of the scripts. */
    private static volatile Caller.Kind kind = Caller.Kind.EVENT_LOOP;

    static void reset() {
        reset(Caller.Kind.EVENT_LOOP);
    }

    static void reset(Caller.Kind caller) {
        kind = caller;
        STARTS.clear();
        STOPS.clear();
        RUNNING.clear();
    }

    static DeploymentOptions options(String script) {
        return kind.options().setConfig(new JsonObject().put("script", script));
    }

    static Future<String> deploy(Vertx vertx, DeploymentOptions options) {
        return vertx.deployVerticle("java:" + Scripted.class.getName(), options);
    }

    static Future<String> deploy(Vertx vertx, String script) {
        return deploy(vertx, options(script));
    }

    static List<Scripted> running(String script) {
        return RUNNING.stream().filter(each -> each.script.equals(script)).collect(Collectors.toList());
    }

    /** Waits for an instance other than the given one, which may be {@code null}. */
    static Scripted awaitNext(String script, Scripted former) {
        Wait.until("a new " + script + " runs", () -> running(script).stream().anyMatch(each -> each != former));
        return running(script).stream().filter(each -> each != former).findFirst().orElseThrow(AssertionError::new);
    }

    private volatile String script;

    Future<String> child(String child) {
        return deploy(vertx, child);
    }

    Future<FencedLock> lock(String name) {
        return vertx.sharedData().getLockWithTimeout(name, Wait.NEVER_MS).map(lock -> (FencedLock) lock);
    }

    /** Makes a call on this verticle's context, even after its undeployment. */
    <T> Future<T> call(Supplier<Future<T>> call) {
        return Future.fromCompletionStage(CompletableFuture.completedFuture(null), context).compose(none -> call.get());
    }

    @Override
    public void start(Promise<Void> started) {
        script = config().getString("script");
        run(STARTS).onSuccess(done -> RUNNING.add(this)).onSuccess(started::complete).onFailure(started::fail);
    }

    @Override
    public void stop(Promise<Void> stopped) {
        run(STOPS).onComplete(done -> RUNNING.remove(this)).onSuccess(stopped::complete).onFailure(stopped::fail);
    }

    private Future<Void> run(Map<String, Function<Scripted, Future<?>>> scripts) {
        Function<Scripted, Future<?>> body = scripts.getOrDefault(script, none -> Future.succeededFuture());
        return kind.executesBlocking ? context.executeBlocking(() -> body.apply(this)).compose(Future::mapEmpty)
                : body.apply(this).mapEmpty();
    }
}
