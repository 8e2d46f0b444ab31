package io.bop.vxc.vertx.impl;

import io.vertx.core.Context;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * A verticle instance, with what it has opened; see {@link Owners}. Its ancestors are found when they are first needed,
 * and at the latest when its undeployment begins. If its start fails, what it has opened passes to the verticle that
 * has deployed it. The manager never stops a verticle of another Vert.x instance. Thread-safe.
 */
public final class Owner {
    final Context context;
    private final Owners owners;
    private final Deployment deployment; // null if it was undeployed before it opened anything
    // The following are guarded by this.
    private final List<String> lineage = new ArrayList<>(); // its id, then those of the known ancestors
    private final Set<Runnable> releases = new LinkedHashSet<>();
    private final Set<Supplier<CompletionStage<?>>> undeployActions = new LinkedHashSet<>();
    private final Set<Object> canceled = new HashSet<>();
    private Deployment top; // the last one of the lineage
    private boolean settled; // the lineage is complete, or can no longer grow
    private Long singletonSession; // null: not known to be part of a singleton
    private CompletableFuture<Void> stop; // the manager's, which this undeployment is part of; or null
    private Owner heir; // after a failed start; or null
    private boolean undeployed;
    private volatile Future<?> blockingEnded; // the blocking code that ran at the undeployment; null: unknown
    private boolean released;
    private final List<Runnable> hooks = new ArrayList<>(); // each cancels one, which Vert.x 4 may hold weakly

    Owner(Owners owners, Context context) {
        this.owners = owners;
        this.context = context;
        deployment = owners.deployments.of(context);
        top = deployment;
        settled = isForeign();
        lineage.add(context.deploymentID());
    }

    private boolean isForeign() {
        return context.owner() != owners.vertx;
    }

    void attach() {
        if (isForeign()) {
            addHook(owners.vertx.getOrCreateContext(), () -> {
                detach();
                return CompletableFuture.completedFuture(null);
            });
        } else if (deployment == null || !deployment.beforeUndeploy(this::undeploying)) {
            undeploying(null);
        }
        addHook(context, this::undeployed);
    }

    private void addHook(Context of, Supplier<CompletionStage<?>> action) {
        Runnable hook = owners.deployments.onUndeploy(of, action);
        synchronized (this) {
            hooks.add(hook);
        }
    }

    /** Neither of two Vert.x instances may retain what has ended in the other. */
    private void detach() {
        drain(hooks).forEach(Runnable::run);
        if (!isUndeployed()) {
            owners.deployments.dataOf(context).remove(owners);
        }
    }

    private synchronized <T> List<T> drain(Collection<T> actions) {
        List<T> all = new ArrayList<>(actions);
        actions.clear();
        return all;
    }

    // ---- ancestors ----

    /** Returns the session of the leadership if this verticle is a singleton or descends from one, otherwise null. */
    public Long singletonSession() {
        Owner next;
        synchronized (this) {
            resolve();
            if (singletonSession != null || heir == null) {
                return singletonSession;
            }
            next = heir;
        }
        return next.singletonSession();
    }

    /** False while this verticle or an ancestor is starting, because it may yet turn out to be part of a singleton. */
    public synchronized boolean isSettled() {
        resolve();
        return settled;
    }

    private void resolve() {
        if (!settled) {
            boolean started = climb();
            settled = started || singletonSession != null;
        }
    }

    /** Extends the lineage, and returns whether all of it has started. */
    private boolean climb() {
        Deployment parent;
        while (top != null && top.isChild() && (parent = owners.parentOf(top)) != null) {
            top = parent;
            lineage.add(parent.id());
        }
        for (int i = 0; singletonSession == null && i < lineage.size(); i++) {
            singletonSession = owners.singletonSessionOf(lineage.get(i));
        }
        return top == null || !top.isChild() && owners.vertx.deploymentIDs().contains(top.id());
    }

    // ---- the end of the verticle ----

    /** @param by the context that has requested it, or {@code null} if that is unknown */
    private void undeploying(Context by) {
        if (owners.isUnused()) {
            return; // the search for ancestors takes time in proportion to all deployments
        }
        Deployment starting;
        synchronized (this) {
            boolean started = climb();
            settled = true;
            // The outermost stop ends last.
            lineage.stream().map(owners::stopOf).filter(Objects::nonNull).forEach(each -> stop = each);
            if (stop != null || by == null || top == null) {
                return;
            }
            if (!top.isChild() && top.id().equals(by.deploymentID())) {
                // Vert.x undeploys an orphan: a verticle whose start completes after the undeployment of its parent. It
                // never links the two, so an orphan is treated like part of a stopped singleton.
                if (owners.hasStoppedAny() && (!started || !owners.deployments.isInUndeployCall())) {
                    singletonSession = 0L;
                    stop = CompletableFuture.completedFuture(null);
                }
                return;
            }
            if (started) {
                return;
            }
            starting = top;
        }
        Owner deployer = owners.of(by);
        boolean ofHa = deployer == null && (starting.isChild() || starting.options().isHa())
                && owners.haIsStarting.getAsBoolean();
        synchronized (this) {
            heir = lineage.contains(by.deploymentID()) ? null : deployer;
            stop = ofHa ? CompletableFuture.completedFuture(null) : null;
        }
    }

    private CompletionStage<?> undeployed() {
        CompletableFuture<Void> awaited;
        Owner next;
        watchBlockingCode();
        synchronized (this) {
            undeployed = true;
            awaited = stop;
            next = releases.isEmpty() ? null : heir;
        }
        CompletableFuture<?>[] actions = drain(undeployActions).stream()
                .map(action -> action.get().toCompletableFuture()).toArray(CompletableFuture<?>[]::new);
        if (isForeign()) {
            detach();
        } else if (awaited != null) {
            awaited.thenRun(this::release);
        } else if (next != null) {
            next.onRelease(this::release);
        }
        return CompletableFuture.allOf(actions);
    }

    /** Vert.x 4 does not show when it has interrupted that code, but an ordered task runs only after its end. */
    private void watchBlockingCode() {
        try {
            blockingEnded = context.isEventLoopContext() ? context.executeBlocking(() -> null) : null;
        } catch (RejectedExecutionException poolClosed) {
            // no such code is left
        }
    }

    private void release() {
        List<Runnable> due;
        synchronized (this) {
            released = true;
            due = drain(releases);
        }
        due.forEach(Runnable::run);
    }

    /**
     * Runs the action once the manager has stopped this verticle, or immediately if it already has.
     *
     * @return cancels the action
     */
    public Runnable onRelease(Runnable action) {
        synchronized (this) {
            if (!released) {
                releases.add(action);
                return () -> forget(action);
            }
        }
        action.run();
        return () -> { };
    }

    private synchronized void forget(Object action) {
        releases.remove(action);
        undeployActions.remove(action);
    }

    /**
     * Runs the action when anyone undeploys this verticle: after its {@code stop}. Vert.x interrupts the verticle's
     * code when the stage has completed. The action does not run if that has already happened.
     *
     * @return cancels the action
     */
    public synchronized Runnable onUndeploy(Supplier<CompletionStage<?>> action) {
        if (!undeployed) {
            undeployActions.add(action);
        }
        return () -> forget(action);
    }

    private synchronized boolean isUndeployed() {
        return undeployed;
    }

    /** Whether this verticle has stopped, and Vert.x is about to interrupt the calling code or has done so. */
    public boolean isClosing() {
        return isUndeployed() && (owners.deployments.isClosing(context) || Thread.currentThread().isInterrupted()
                || Context.isOnWorkerThread() && blockingEnded != null && !blockingEnded.isComplete());
    }

    public synchronized boolean isReleased() {
        return released;
    }

    /** Records a call that the end of the verticle has failed, because its code may still retry it. */
    public synchronized void canceled(Object call) {
        canceled.add(call);
    }

    public synchronized boolean wasCanceled(Object call) {
        return canceled.contains(call);
    }

    // ---- what outlives a verticle ----

    /**
     * Lets a thing outlive this verticle, until a later copy replaces it; see {@link Bequests}.
     *
     * @param handler the class of the application's code that the thing runs
     * @param open is called first, with the thing of an undeployed copy that this one replaces, or with {@code null}
     * @param close is called if a running copy has replaced the thing, or if this verticle turns out to have been
     *     part of a singleton
     * @return withdraws the thing
     */
    public Runnable bequeath(Object key, Class<?> handler, Object thing, Consumer<Object> open, Runnable close) {
        if (deployment == null || singletonSession() != null) {
            open.accept(null);
            return () -> { };
        }
        Bequests.Bequest bequest = new Bequests.Bequest(key, handler, thing, deployment);
        open.accept(owners.bequests.add(bequest));
        Runnable cancelOffer = owners.deployments.onUndeploy(context, () -> {
            if (!owners.bequests.offer(bequest, isStoppedByManager())) {
                close.run();
            }
            return CompletableFuture.completedFuture(null);
        });
        // A verticle that has failed to start can turn out to be part of a singleton only after its undeployment.
        Runnable cancelClose = onRelease(() -> {
            if (singletonSession() != null) {
                close.run();
            }
        });
        return () -> {
            cancelOffer.run();
            cancelClose.run();
            owners.bequests.remove(bequest);
        };
    }

    private synchronized boolean isStoppedByManager() {
        return stop != null;
    }
}
