package io.bop.vxc.vertx.node;

import io.bop.vxc.HeldLock;
import io.bop.vxc.VxcError;
import io.bop.vxc.VxcLock;
import io.bop.vxc.impl.ExponentialBackoff;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.VertxException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * This node's participation in an {@link Election}. It campaigns until it is closed, the verticle that created it is
 * undeployed, or Vert.x closes. Thread-safe.
 *
 * <p>It repeats these steps: acquire the lock, start the verticle, wait for the end of the {@link Leadership}, stop the
 * verticle, release the lock. Each step waits for the previous one, so a successor starts only after the verticle has
 * stopped, unless the session expires first.
 */
public final class Candidate {
    /** Milliseconds before a leader that gave up campaigns again. It doubles after each failed start. */
    private static final long PAUSE_MS_MIN = 1000;
    private static final long PAUSE_MS_MAX = 16_000;

    private final ClusterNode node;
    private final Elections elections;
    private final Log log;
    private final String name;
    private final Context context;
    private final Context owner;
    private final Function<Leadership, Future<String>> deploy;
    private final Consumer<HeldLock> holder;
    private final Backoff backoff = new Backoff();
    private final CompletableFuture<Candidate> opened = new CompletableFuture<>();
    private final CompletableFuture<Void> closed = new CompletableFuture<>();
    private volatile Leadership leadership; // until its verticle has stopped; or null
    private volatile boolean closing;
    // The following are used on the dispatcher.
    private final List<Runnable> cancelHooks = new ArrayList<>();
    private CompletableFuture<Void> cancelAcquire = new CompletableFuture<>();
    private boolean starting;
    private long pauseMs = PAUSE_MS_MIN;
    private String obstacle; // the last reason why it could not campaign

    /** @param deploy runs on the caller's context, and returns the deployment id or {@code null} if there is none */
    Candidate(ClusterNode node, Elections elections, String name, Function<Leadership, Future<String>> deploy) {
        this.node = node;
        this.elections = elections;
        log = node.log();
        this.name = name;
        this.deploy = deploy;
        context = node.vertx().getOrCreateContext();
        owner = Contexts.ofOwner(node, context);
        Contexts.continueOn(node, context);
        holder = node.order.ofLeader();
    }

    /** Returns whether this candidate {@linkplain Leadership#isHeld holds the leadership}. It sends no request. */
    public boolean isLeader() {
        Leadership current = leadership;
        return current != null && current.isHeld();
    }

    /**
     * Stops campaigning. The future completes when the verticle, if this node ran it, has stopped; the lock is then
     * released in the background. Calling it again has no further effect.
     */
    public Future<Void> close() {
        return Contexts.future(node.vertx(), withdraw());
    }

    // ---- campaigning ----

    /** The first attempt does not wait, so that the caller learns of a failure or of the first start. */
    CompletionStage<Candidate> open() {
        elections.dispatch(() -> {
            Supplier<CompletionStage<?>> release = () -> withdraw(node.config().sessionTimeoutMs());
            cancelHooks.add(node.liveReload.onReload(release));
            if (owner.deploymentID() != null) { // the close sequence covers the other contexts
                cancelHooks.add(node.onUndeploy(owner, release));
            }
            campaign(0);
        });
        return opened;
    }

    private void campaign(long waitMs) {
        node.dispatcher.assertHere();
        if (closing) {
            return;
        }
        cancelAcquire = new CompletableFuture<>();
        elections.whenDone(elections.acquire(name, waitMs, cancelAcquire, holder), (lock, failure) -> {
            if (failure != null) {
                cannotCampaign(failure);
            } else if (lock.isPresent()) {
                lead(lock.get());
            } else {
                campaign(VxcLock.FOREVER);
                opened.complete(this);
            }
        });
    }

    private void campaignAfter(long delayMs) {
        node.dispatchAfter(Math.max(delayMs, 1), () -> campaign(VxcLock.FOREVER));
    }

    private void cannotCampaign(Throwable failure) {
        if (closing || opened.completeExceptionally(failure)) {
            withdraw();
            return;
        }
        if (!Stages.is(failure, VxcError.ECANCELED) && !Objects.equals(failure.getMessage(), obstacle)) {
            obstacle = failure.getMessage();
            log.warn("cannot campaign in election " + name + ", retrying: " + obstacle);
        }
        campaignAfter(backoff.after(failure));
    }

    // ---- leading ----

    private void lead(HeldLock lock) {
        if (closing) {
            elections.release(lock);
            return;
        }
        backoff.reset();
        obstacle = null;
        Leadership term = new Leadership(node, lock);
        leadership = term;
        node.holders.elected(term);
        starting = true;
        log.info("this node leads election " + name + " with fencing token " + lock.token());
        Stages.then(term.end, () -> warnIfStuck(term));
        Stages.then(lock.lost(), () -> node.urgentStops().add(term.stopped));
        elections.whenDone(start(term), (id, failure) -> {
            starting = false;
            Throwable startFailure = failure != null ? failure : term.startFailure;
            CompletionStage<Void> gone = id == null ? null : elections.undeployment(id);
            if (startFailure != null) {
                boolean held = term.isHeld();
                term.end.complete(lock.isHeld() ? "its start failed" : "the lock was lost");
                elections.whenDone(stop(id, gone), (done, none) -> startFailed(term, held, startFailure));
                return;
            }
            pauseMs = PAUSE_MS_MIN;
            opened.complete(this);
            if (gone != null) {
                Stages.then(gone, () -> term.end.complete("its verticle was undeployed"));
            }
            elections.whenDone(term.end.thenComposeAsync(reason -> stop(id, gone), elections::dispatch),
                    (done, none) -> stopped(term, lock.lost().toCompletableFuture().isDone() ? 0 : PAUSE_MS_MIN));
        });
    }

    private CompletionStage<String> start(Leadership term) {
        CompletableFuture<String> started = new CompletableFuture<>();
        // The context may be busy for longer than the lock lasts.
        Contexts.run(context, () -> Stages.into(started, Stages.of(() -> term.isHeld()
                ? deploy.apply(term).toCompletionStage() : CompletableFuture.completedFuture(null))));
        return started;
    }

    /** @param held whether the leadership had not ended when the start failed */
    private void startFailed(Leadership term, boolean held, Throwable failure) {
        if (!held) { // the likely cause
            opened.complete(this);
        } else if (opened.completeExceptionally(failure)) {
            withdraw();
        } else {
            log.error("the leader of election " + name + " failed to start; campaigning again in " + pauseMs + " ms",
                    failure);
        }
        stopped(term, pauseMs);
        pauseMs = ExponentialBackoff.nextMs(pauseMs, PAUSE_MS_MAX);
    }

    /** Completes when the verticle is gone, even if another undeployment has preempted this one. */
    private CompletionStage<Void> stop(String id, CompletionStage<Void> gone) {
        if (id == null) {
            return CompletableFuture.completedFuture(null);
        }
        AtomicBoolean childFailed = new AtomicBoolean();
        CompletableFuture<Void> stopped = new CompletableFuture<>();
        Consumer<Throwable> onChildFailure = failure -> {
            childFailed.set(true);
            log.error("a child of the singleton verticle of election " + name + " failed to stop", failure);
        };
        CompletionStage<Void> undeployment = node.undeployment.run(id, onChildFailure);
        Stages.whenDone(undeployment, (done, failure) -> {
            if (failure != null && !Undeployment.isPreempted(failure)) {
                log.error("the singleton verticle of election " + name + " failed to stop", failure);
            }
            elections.checkUndeployments();
        });
        // After one child has failed, Vert.x no longer waits for the others, so they get the usual time to stop.
        Stages.then(gone, () -> Threads.after(childFailed.get() ? NodeSession.AHEAD_MS : 0,
                () -> stopped.complete(null)));
        return stopped;
    }

    private void stopped(Leadership term, long delayMs) {
        leadership = null;
        term.stopped.complete(null);
        log.info("this node no longer leads election " + name + ": " + term.end.getNow(null));
        elections.release(term.lock);
        if (closing) {
            finish();
        } else {
            campaignAfter(delayMs);
        }
    }

    private void warnIfStuck(Leadership term) {
        CompletableFuture<Void> due = Threads.delay(node.config().sessionTimeoutMs());
        Stages.into(due, term.stopped); // so that the timer does not retain the candidate
        elections.whenDone(due, (done, none) -> {
            if (leadership == term && node.isActive()) {
                log.warn("the singleton verticle of election " + name + " has not finished its "
                        + (starting ? "start" : "stop") + " within sessionTimeoutMs after its leadership ended ("
                        + term.end.getNow(null) + "); it blocks the election, or overlaps its successor if the"
                        + " session has expired");
            }
        });
    }

    // ---- closing ----

    /** A leader continues until it is withdrawn. */
    void stopCampaigning() {
        closing = true;
        elections.dispatch(() -> cancelAcquire.complete(null));
    }

    CompletionStage<Void> withdraw() {
        closing = true;
        endLeadership(); // now, so that isLeader is false when close returns
        elections.dispatch(() -> {
            cancelAcquire.complete(null);
            endLeadership();
            if (leadership == null) {
                finish();
            }
        });
        return closed;
    }

    private void endLeadership() {
        Leadership current = leadership;
        if (current != null) {
            current.end.complete("the candidate was closed");
        }
    }

    /** A start cannot be interrupted, and one that never completes must not prevent Vert.x from closing. */
    CompletableFuture<Void> withdraw(long startMs) {
        CompletableFuture<Void> done = Stages.unwrapped(withdraw());
        elections.dispatch(() -> {
            if (starting) {
                Threads.after(startMs, () -> done.complete(null));
            }
        });
        return done;
    }

    private void finish() {
        cancelHooks.forEach(Runnable::run);
        elections.remove(this);
        opened.completeExceptionally(new VertxException("the campaign in election " + name + " was canceled because its"
                + " verticle was undeployed or Vert.x closed", true));
        closed.complete(null);
    }

    /** Whether a verticle of this candidate may be running. */
    boolean isRunning() {
        return leadership != null;
    }
}
