package io.bop.vxc.vertx.scenarios;

import io.vertx.core.AbstractVerticle;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;

/** An HA verticle that records where it runs, and consumes at the address of its kind. */
public final class Worker extends AbstractVerticle {
    static final List<Worker> RUNNING = new CopyOnWriteArrayList<>();
    static final List<Worker> STARTING = new CopyOnWriteArrayList<>();
    static final List<Worker> STARTED = new CopyOnWriteArrayList<>(); // including those that have stopped
    static volatile CompletableFuture<Void> stopGate = CompletableFuture.completedFuture(null);
    /** A start finishes only when this has completed, and fails if this fails. */
    static volatile CompletableFuture<Void> gate = CompletableFuture.completedFuture(null);

    static void reset() {
        RUNNING.clear();
        STARTING.clear();
        STARTED.clear();
        stopGate = CompletableFuture.completedFuture(null);
        gate = CompletableFuture.completedFuture(null);
    }

    /** Workers of one kind have equal options. */
    static Future<String> deploy(Node node, String kind) {
        return node.vertx.deployVerticle("java:" + Worker.class.getName(),
                new DeploymentOptions().setHa(true).setConfig(new JsonObject().put("kind", kind)));
    }

    static List<Worker> on(Node node) {
        return RUNNING.stream().filter(worker -> worker.vertx == node.vertx).collect(Collectors.toList());
    }

    String kind() {
        return config().getString("kind");
    }

    @Override
    public void start(Promise<Void> started) {
        CompletableFuture<Void> awaited = gate; // a test may replace the gate once this is listed
        STARTED.add(this);
        STARTING.add(this);
        awaited.whenComplete((opened, failure) -> context.runOnContext(none -> {
            if (failure != null) {
                STARTING.remove(this);
                started.fail(failure);
                return;
            }
            vertx.eventBus().consumer(kind(), message -> message.reply(kind()));
            RUNNING.add(this);
            STARTING.remove(this);
            started.complete();
        }));
    }

    @Override
    public void stop(Promise<Void> stopped) {
        RUNNING.remove(this);
        stopGate.thenRun(stopped::complete);
    }
}
