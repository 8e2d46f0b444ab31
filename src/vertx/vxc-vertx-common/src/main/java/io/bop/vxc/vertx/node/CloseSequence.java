package io.bop.vxc.vertx.node;

import io.bop.vxc.VxcClient;
import java.util.Collections;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * Closes a node in these steps:
 *
 * <ol>
 *   <li>Withdraw its candidates that do not lead and, unless it is alone, the registrations of shared addresses.
 *   <li>Stop the singletons when the accepted requests are answered.
 *   <li>Wait until its consumers are {@linkplain Drain quiet}. Vert.x then stops the other verticles.
 *   <li>Release each leadership when its verticle has stopped, and remove the HA entry.
 *   <li>Leave, by closing the session behind all calls.
 * </ol>
 *
 * <p>Only the first and the last step wait for the cluster. In an outage, Vert.x continues without the response, but
 * no request is skipped: a node that left with its HA entry in place would be failed over. Thread-safe.
 */
final class CloseSequence {
    /** Milliseconds that Vert.x waits for a silent cluster. Closing without a server must take under a second. */
    private static final long SILENCE_MS = 600;
    /** The same for the last step, if the cluster has been silent since the first. */
    private static final long FURTHER_SILENCE_MS = 100;
    /** Milliseconds of {@code drainMs} that the withdrawal may take on an open connection, which may only be slow. */
    private static final long DELAY_MS_MAX = 2000;
    /** Milliseconds that an unfinished leave delays the exit of the JVM: enough for a failover or a restart. */
    private static final long EXIT_MS_MAX = 5000;

    final CompletableFuture<Void> left = new CompletableFuture<>();
    private final ClusterNode node;
    private final long drainMs;
    private final Drain drain;
    private volatile boolean drainSkipped;
    private volatile boolean silent;

    CloseSequence(ClusterNode node) {
        this.node = node;
        drainMs = node.config().drainMs();
        drain = new Drain(drainMs, node.registrations::withdraw);
    }

    /** The event bus is starting. */
    void trackMessages() {
        if (drainMs > 0) {
            drain.track(node.vertx());
        }
    }

    void skipDrain() {
        drainSkipped = true;
    }

    /** Vert.x begins to close. */
    void begin() {
        node.elections.stopCampaigning();
        node.ha.closing();
    }

    /**
     * Completes when Vert.x may undeploy its verticles. It continues on the thread that completes the stage, so that
     * is not a shared one.
     */
    CompletionStage<Void> drainAndStop() {
        if (drainMs == 0 || drainSkipped || !node.isActive() || isAlone()) {
            drain.quiet.complete(null);
        } else {
            withdraw().thenAccept(drain::start);
        }
        // No other node serves a singleton's addresses, so it does not wait for the end of the drain.
        CompletableFuture<Void> stopped = CompletableFuture.allOf(
                drain.quiet.thenRun(() -> node.urgentStops().add(left)),
                drain.answered.thenCompose(done -> node.elections.stop(node.config().sessionTimeoutMs())));
        return stopped.isDone() ? stopped : stopped.thenRunAsync(() -> { }, task -> Threads.run("close", task));
    }

    private boolean isAlone() {
        return node.members.latest().stream().allMatch(node.id()::equals);
    }

    /**
     * Vert.x removes a consumer before it reports that to the manager, and discards what other nodes send until they
     * have learned of it, so they must learn first. Returns the addresses of the cluster-wide consumers.
     *
     * <p>An address that no other node serves stays registered unless it keeps the node busy, because nobody else could
     * take its messages, and Vert.x promises that it is reachable during the verticle's {@code stop}.
     */
    private CompletableFuture<Set<String>> withdraw() {
        long delayMs = Math.min(drainMs, DELAY_MS_MAX);
        return unlessSilent(node.registrations::withdrawShared, delayMs).handle((all, failure) -> {
            if (all != null) {
                return all;
            }
            node.log().warn("closing without draining the event bus, so messages to this node may be lost: "
                    + (failure == null ? "the cluster does not respond" : failure.getMessage()));
            return Collections.emptySet();
        });
    }

    /** The last step, for Vert.x. In an outage, it continues after the stage has completed. */
    CompletionStage<Void> finish() {
        if (!node.isActive()) {
            return silent ? CompletableFuture.completedFuture(null) : leave(true);
        }
        boolean exclusive = node.connectionState().isConnected() && (node.ha.isEnabled() || node.locks.areUsed());
        return unlessSilent(this::leaveBehindCalls, 0).thenCompose(done -> {
            if (node.isActive()) { // calls still wait for the silent cluster
                leave(true);
            }
            if (!left.isDone()) {
                node.log().warn("the cluster has not confirmed that node " + node.id() + " has left; unless it"
                        + " responds soon, it treats the node as crashed");
            }
            return left.isDone() || !exclusive ? CompletableFuture.completedFuture(null) : delayExit();
        });
    }

    private CompletionStage<Void> leaveBehindCalls() {
        return node.order.queue.isIdle() ? leave(true)
                : node.order.queue.drained().thenComposeAsync(drained -> leave(true), node.dispatcher);
    }

    /** An exit before the leave would cause a failover. If the JVM is already exiting, only Vert.x can wait. */
    private CompletableFuture<Void> delayExit() {
        CompletableFuture<Void> mayExit = Threads.delay(EXIT_MS_MAX);
        Stages.into(mayExit, left);
        return Threads.delayExit(mayExit) ? CompletableFuture.completedFuture(null)
                : mayExit.thenRunAsync(() -> { }, node.dispatcher);
    }

    /**
     * Returns the outcome of a step, or {@code null} if the cluster is silent. The step itself may be slow, so a read
     * that precedes it decides that, or any call that is in flight before that read.
     *
     * @param connectedMs a longer limit for an open connection
     */
    private <T> CompletableFuture<T> unlessSilent(Supplier<CompletionStage<T>> step, long connectedMs) {
        long limitMs = silent ? FURTHER_SILENCE_MS : SILENCE_MS;
        silent = true;
        long successes = node.activity().successes.sum();
        node.registry().get(node.id()).thenRun(() -> silent = false);
        CompletableFuture<T> result = Stages.unwrapped(step.get());
        Threads.after(limitMs, () -> Threads.after(node.session.isDisconnected() ? 0 : connectedMs - limitMs, () -> {
            if (node.activity().successes.sum() != successes) {
                silent = false;
            } else if (silent) {
                node.dispatcher.execute(() -> result.complete(null));
            }
        }));
        return result;
    }

    /** @param clean whether the session is closed; otherwise it is left to expire */
    CompletionStage<Void> leave(boolean clean) {
        boolean first = node.session.lifecycle.leave();
        node.connection.close();
        node.ha.close();
        node.nearCaches().close();
        node.readiness.close();
        node.dispatcher.cancelTimers();
        CompletionStage<Void> closed;
        if (clean) {
            closed = closeSessionAfter(node.elections.stop(0));
        } else {
            closed = endSession(false); // first, so that no leadership is released
            node.elections.stop(0);
        }
        // Repeated calls release too, because a join that was in progress may have started the server since.
        Stages.then(closed.thenCompose(done -> node.server.release()), () -> {
            if (first || !clean) {
                left.complete(null);
            }
        });
        return left;
    }

    /** If a singleton may still be running, the session is left to expire, so that no successor starts early. */
    private CompletionStage<Void> closeSessionAfter(CompletableFuture<Void> stopped) {
        Threads.after(NodeSession.AHEAD_MS, () -> stopped.complete(null));
        return stopped.thenCompose(done -> node.ha.entryRemoved())
                .handle((done, failure) -> !Stages.isUnavailable(Stages.unwrap(failure)) && !node.elections.isLeading())
                .thenCompose(this::endSession);
    }

    private CompletionStage<Void> endSession(boolean clean) {
        VxcClient client = node.client();
        CompletionStage<Void> ended = client == null ? CompletableFuture.completedFuture(null)
                : clean ? client.shutdown() : client.abandon();
        node.sessions.end();
        return ended;
    }
}
