package io.bop.vxc.vertx.node;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

/**
 * The end of a Vert.x. On its way it gives back its registrations, its entry of HA, and its place. Each of them would
 * wait for the whole time of a call while the cluster is away, one after the other. So the cluster is asked all along,
 * and once it does not answer nothing is waited for any more: what it has not taken back ends with the session.
 *
 * <p>Thread-safe.
 */
final class Farewell {
    /**
     * Milliseconds until a cluster that does not answer counts as away. Closing takes a second at most, and a JVM that
     * closes for the first time needs the rest of it for loading classes.
     */
    private static final int ANSWER_MS_MAX = 400;
    /** Milliseconds between an answer and the next question. */
    private static final int PAUSE_MS = 100;

    private final ClusterNode node;
    private final Answers answers;
    private final CompletableFuture<Void> away = new CompletableFuture<>();
    private boolean begun; // guarded by this
    private volatile boolean leaving;

    Farewell(ClusterNode node) {
        this.node = node;
        answers = new Answers(node);
    }

    /** Vert.x begins to close. */
    void begin() {
        synchronized (this) {
            if (begun || !node.isActive()) {
                return;
            }
            begun = true;
        }
        Threads.run("close", () -> {
            while (!leaving && isAnswered(answers.ask())) {
                pause(PAUSE_MS);
            }
        });
    }

    /**
     * Vert.x removes a consumer before it reports that to the manager, and discards what other nodes send until they
     * have learned of it. With {@code drainMs}, they learn first. Vert.x continues to close on the thread that
     * completes the stage, so that is not a shared one.
     */
    CompletionStage<Void> drain() {
        return node.config().drainMs() == 0 || !node.isActive() ? CompletableFuture.completedFuture(null)
                : CompletableFuture.runAsync(this::withdrawAndWait, task -> Threads.run("drain", task));
    }

    private void withdrawAndWait() {
        try {
            Boolean hasConsumers = unlessAway(node.withdrawRegistrations()).toCompletableFuture().join();
            if (hasConsumers == null) {
                warnUndrained("the cluster does not respond");
            } else if (hasConsumers) {
                pause(node.config().drainMs());
            }
        } catch (CompletionException e) {
            warnUndrained(e.getCause().getMessage());
        }
    }

    private void warnUndrained(String reason) {
        node.log().warn("closing without draining the event bus, so messages to this node may be lost: " + reason);
    }

    /** Gives the place back. When nobody takes it, that goes on behind the end of the returned stage. */
    CompletionStage<Void> leave() {
        boolean first;
        synchronized (this) {
            begun = true;
            first = !leaving && node.isActive();
            leaving = true;
        }
        if (first && !away.isDone()) {
            CompletionStage<?> last = answers.ask(); // before the place is gone: who has none gets no answer
            Threads.run("leave", () -> isAnswered(last));
        }
        return unlessAway(node.leave());
    }

    private boolean isAnswered(CompletionStage<?> answer) {
        try {
            answer.toCompletableFuture().get(ANSWER_MS_MAX, TimeUnit.MILLISECONDS);
            return true;
        } catch (InterruptedException | ExecutionException | TimeoutException e) {
            away.complete(null);
            return false;
        }
    }

    private static void pause(long ms) {
        try {
            Thread.sleep(ms);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt(); // the next question ends at once
        }
    }

    private synchronized boolean hasBegun() {
        return begun;
    }

    /** The same outcome, or none when Vert.x closes while the cluster is away. */
    <T> CompletionStage<T> unlessAway(CompletionStage<T> stage) {
        if (!hasBegun()) {
            return stage;
        }
        CompletableFuture<T> result = Stages.unwrapped(stage);
        away.thenRun(() -> result.complete(null));
        return result;
    }

    /** The same for a call that blocks. */
    <T> T unlessAway(Supplier<T> call) {
        if (!hasBegun()) {
            return call.get();
        }
        CompletableFuture<T> result = new CompletableFuture<>();
        away.thenRun(() -> result.complete(null));
        if (!result.isDone()) {
            Stages.into(result, CompletableFuture.supplyAsync(call, task -> Threads.run("map", task)));
        }
        try {
            return result.join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof RuntimeException ? (RuntimeException) e.getCause() : e;
        }
    }
}
