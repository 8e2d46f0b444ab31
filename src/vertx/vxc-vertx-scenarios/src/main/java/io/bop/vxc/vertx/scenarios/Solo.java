package io.bop.vxc.vertx.scenarios;

import io.bop.vxc.testing.Wait;
import io.bop.vxc.vertx.node.Candidate;
import io.bop.vxc.vertx.node.Leadership;
import io.vertx.core.AbstractVerticle;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;

/** A singleton verticle, which counts as running from the beginning of its start to the end of its stop. */
final class Solo extends AbstractVerticle {
    private static final Generation GENERATION = Generation.present();

    /** The instances of one singleton in this JVM. */
    static final class Group {
        final String name;
        final List<Solo> running = new CopyOnWriteArrayList<>();
        final List<Solo> started = new CopyOnWriteArrayList<>();
        final List<String> overlaps = new CopyOnWriteArrayList<>();
        /** A start or stop finishes only when its gate has completed, and fails if that fails. */
        volatile CompletableFuture<Void> startGate = CompletableFuture.completedFuture(null);
        volatile CompletableFuture<Void> stopGate = CompletableFuture.completedFuture(null);

        Group(String name) {
            this.name = name;
        }

        Future<Candidate> deploy(Vertx vertx) {
            return deploy(vertx, new DeploymentOptions());
        }

        Future<Candidate> deploy(Vertx vertx, DeploymentOptions options) {
            return GENERATION.deploySingleton(vertx, name, leadership -> new Solo(this, leadership), options);
        }

        /** Waits for the start with this zero-based number. */
        Solo awaitStart(int index) {
            Wait.until("start " + index + " of " + name, () -> started.size() > index);
            return started.get(index);
        }
    }

    final Leadership leadership;
    volatile boolean stopping;
    private final Group group;

    private Solo(Group group, Leadership leadership) {
        this.group = group;
        this.leadership = leadership;
    }

    boolean isOn(Node node) {
        return vertx == node.vertx;
    }

    /** Makes a call on this verticle's context. */
    <T> Future<T> call(Supplier<Future<T>> call) {
        return Future.fromCompletionStage(CompletableFuture.completedFuture(null), context).compose(none -> call.get());
    }

    long token() {
        return leadership.fencingToken();
    }

    @Override
    public void start(Promise<Void> done) {
        CompletableFuture<Void> gate = group.startGate; // a test may replace it once this is listed
        synchronized (group) {
            group.running.forEach(other -> group.overlaps.add(token() + " started beside " + other.token()));
            group.running.add(this);
            group.started.add(this);
        }
        Future.fromCompletionStage(gate, context).onSuccess(open -> done.complete()).onFailure(failure -> {
            group.running.remove(this);
            done.fail(failure);
        });
    }

    @Override
    public void stop(Promise<Void> done) {
        CompletableFuture<Void> gate = group.stopGate;
        stopping = true;
        Future.fromCompletionStage(gate, context).onComplete(outcome -> group.running.remove(this))
                .onSuccess(open -> done.complete()).onFailure(done::fail);
    }
}
