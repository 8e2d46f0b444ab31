package io.bop.vxc.vertx.node;

import io.bop.vxc.HeldLock;
import io.bop.vxc.VxcError;
import io.bop.vxc.VxcException;
import io.bop.vxc.VxcLock;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;

/** The {@linkplain Candidate candidates} of a node, and what they share. Thread-safe. */
final class Elections {
    /** Milliseconds between checks for singleton verticles that the application has undeployed. */
    private static final long CHECK_MS = 1000;

    private final ClusterNode node;
    private final OrderedThread dispatcher;
    private final Locks locks;
    private final Set<Candidate> candidates = new HashSet<>(); // guarded by this
    private boolean closed; // guarded by this
    // The following are used on the dispatcher.
    private final Map<String, CompletableFuture<Void>> deployments = new HashMap<>(); // by id
    private boolean checking;

    Elections(ClusterNode node) {
        this.node = node;
        dispatcher = node.dispatcher;
        locks = node.locks;
    }

    /** @param deploy runs on the caller's context each time that the node is elected */
    synchronized CompletionStage<Candidate> campaign(String name, Function<Leadership, Future<String>> deploy) {
        if (closed) {
            return Stages.failed(VxcException.failed(VxcError.ECANCELED, "this node has left the cluster"));
        }
        Candidate candidate = new Candidate(node, this, name, deploy);
        candidates.add(candidate);
        return candidate.open();
    }

    synchronized void remove(Candidate candidate) {
        candidates.remove(candidate);
    }

    // ---- closing ----

    /** No candidate is elected from now on, but the leaders continue. */
    void stopCampaigning() {
        close().forEach(Candidate::stopCampaigning);
    }

    /**
     * Closes all candidates, and completes when their verticles have stopped.
     *
     * @param startMs how long it waits for one that is still starting
     */
    CompletableFuture<Void> stop(long startMs) {
        return CompletableFuture.allOf(
                close().stream().map(each -> each.withdraw(startMs)).toArray(CompletableFuture[]::new));
    }

    private synchronized List<Candidate> close() {
        closed = true;
        return new ArrayList<>(candidates);
    }

    /** Whether a singleton verticle may be running. */
    synchronized boolean isLeading() {
        return candidates.stream().anyMatch(Candidate::isRunning);
    }

    // ---- locks ----

    CompletionStage<Optional<HeldLock>> acquire(String name, long waitMs, CompletionStage<?> cancel,
            Consumer<HeldLock> holder) {
        return locks.acquire(name, waitMs, VxcLock.OnDoubt.KEEP, cancel, holder);
    }

    void release(HeldLock lock) {
        locks.release(lock);
    }

    // ---- deployments ----

    /**
     * Returns a stage that completes when the verticle has stopped, also if the application undeploys it. Vert.x has
     * no notification for that, so the deployments are polled. Called on the dispatcher.
     */
    CompletionStage<Void> undeployment(String id) {
        CompletableFuture<Void> gone = new CompletableFuture<>();
        deployments.put(id, gone);
        scheduleCheck();
        return gone;
    }

    private void scheduleCheck() {
        dispatcher.assertHere();
        if (!checking && !deployments.isEmpty()) {
            checking = true;
            // Not the node's timer, because Vert.x may wait for the result after the node has left.
            Threads.after(CHECK_MS, () -> dispatch(() -> {
                checking = false;
                check();
                scheduleCheck();
            }));
        }
    }

    void checkUndeployments() {
        dispatch(this::check);
    }

    private void check() {
        Set<String> gone = new HashSet<>(deployments.keySet());
        gone.removeAll(node.vertx().deploymentIDs());
        gone.forEach(id -> deployments.remove(id).complete(null));
    }

    // ---- the dispatcher ----

    void dispatch(Runnable task) {
        dispatcher.execute(task);
    }

    <T> void whenDone(CompletionStage<T> stage, BiConsumer<T, Throwable> action) {
        Stages.whenDone(stage, dispatcher, action);
    }
}
