package io.bop.vxc.vertx.node;

import io.vertx.core.VertxException;
import io.vertx.core.spi.cluster.NodeListener;
import java.util.Collections;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;

/**
 * Makes every HA verticle run exactly once across lost sessions, partitions and restores. Connects the node's life
 * cycle with {@link HaDecisions}, {@link HaRegistry} and {@link HaFailover}. Thread-safe.
 *
 * <p>HA has its own view of the members. It omits a node whose session has {@linkplain Mark#OUTLASTED outlasted} its
 * grace period, so that a lock does not delay the failover.
 */
final class HighAvailability {
    private static final String NO_GROUP = "{\"verticles\":[],\"group\":\"__vxc.withoutHa\"}";

    private final ClusterNode node;
    private final String self;
    private final Sessions sessions;
    private final Membership members;
    private final HaDecisions decisions;
    private final HaRegistry registry;
    private final HaFailover failover;
    private final int quorumSize;
    private final AtomicBoolean enabled = new AtomicBoolean();
    private Set<String> outlasted = Collections.emptySet(); // guarded by this
    private volatile boolean closing; // Vert.x must not wait for the cluster
    private volatile CompletionStage<?> entryRemoved = CompletableFuture.completedFuture(null);
    private volatile CompletableFuture<Void> returned = new CompletableFuture<>(); // when the node is next back or gone
    private volatile CompletableFuture<Void> mayLoseQuorum = CompletableFuture.completedFuture(null);

    /** @param starter see {@link HaActions} */
    HighAvailability(ClusterNode node, Executor starter, int quorumSize) {
        this.node = node;
        self = node.id();
        sessions = node.sessions;
        members = node.members.newSubset();
        this.quorumSize = quorumSize;
        decisions = new HaDecisions(self, quorumSize, new HaActions(node, starter, this::publish, this::recount));
        registry = new HaRegistry(node, node.log(), sessions, node::client, decisions::entry, this::observe);
        failover = new HaFailover(self, sessions, members, decisions, registry);
    }

    private void publish() {
        registry.publish();
    }

    private void recount() {
        failover.repeat(failover::resume);
    }

    private void observe(String id, String entry) {
        if (!decisions.isEmpty()) {
            decisions.yieldTo(HaEntry.parse(id, entry));
        }
        failover.entryWritten(id);
    }

    /** Returns false unless this is Vert.x's HA listener. */
    boolean supervise(NodeListener listener) {
        if (!HaFailover.isOfVertx(listener)) {
            return false;
        }
        if (quorumSize == 0) { // Vert.x reveals its options only to a manager that it has discovered
            decisions.setQuorumSize(HaFailover.quorumSizeOf(listener));
        }
        enable();
        failover.supervise(listener);
        return true;
    }

    /** A node with HA must learn ahead of time that its session may expire. May be repeated. */
    void enable() {
        if (enabled.compareAndSet(false, true)) {
            updateView();
            node.session.suspendAhead();
            registry.follow();
        }
    }

    boolean isEnabled() {
        return enabled.get();
    }

    /** See {@link HaDecisions#isStarting}. */
    boolean isStarting() {
        return decisions.isStarting();
    }

    synchronized void membersChanged(Set<String> outlastedNodes) {
        outlasted = outlastedNodes;
        if (isEnabled()) {
            updateView();
        }
    }

    private synchronized void updateView() {
        members.update(node.members.latest().stream().filter(id -> id.equals(self) || !outlasted.contains(id))
                .collect(Collectors.toList()));
    }

    // ---- Vert.x's blocking calls of the HA map ----

    boolean isCutOff() {
        return registry.isCutOff();
    }

    /** A missing entry can cost Vert.x its quorum, so it is withheld for the reason given at {@link #cutOff}. */
    String get(Object id) {
        if (decisions.isEnabled() && !failover.isSupervising()) { // Vert.x's first count, which is part of its start
            throw new VertxException("cannot enable HA: the cluster manager has not recognized Vert.x's HA listener, so"
                    + " verticles could run twice after a partition. Use a supported Vert.x version, and do not"
                    + " relocate its classes or wrap its NodeListener", true);
        }
        String entry = failover.get(id);
        if (entry != null) {
            return entry;
        }
        mayLoseQuorum.join();
        // Vert.x would poll for the entry of a member, and then count its quorum on a timer that cannot be delayed.
        return failover.isSupervising() && node.members.nodes().contains(id) ? NO_GROUP : null;
    }

    Map<String, String> entries() {
        return failover.entries();
    }

    /** Returns the previous entry. */
    String putOwn(String json) {
        HaEntry previous = decisions.entry();
        enable();
        decisions.report(json, node.vertx().deploymentIDs(), Thread.currentThread().getContextClassLoader());
        if (closing) {
            registry.publish();
        } else {
            registry.publishAndWait();
        }
        return previous == null ? null : previous.encode();
    }

    /** Returns whether the caller still has to remove the entry from the cluster. */
    boolean prepareRemoval(Object id) {
        if (self.equals(id)) {
            decisions.withdraw();
            if (closing || isCutOff()) { // a node that is cut off may have a session, and must not be failed over
                entryRemoved = registry.deleteOwn();
                return false;
            }
        }
        return !failover.complete(id) && !isCutOff();
    }

    // ---- the node's life cycle ----

    /**
     * Stops the verticles, and withdraws Vert.x's quorum once they have stopped or the node is back. Before that,
     * Vert.x would suspend them too, and later restart a second copy.
     */
    void cutOff() {
        CompletableFuture<Void> wait = new CompletableFuture<>();
        mayLoseQuorum = wait; // before the registry releases a count that is in progress
        registry.cutOff();
        CompletableFuture<Void> stopped = decisions.cutOff();
        node.urgentStops().add(stopped);
        Stages.then(CompletableFuture.anyOf(stopped, returned), () -> wait.complete(null));
        members.cutOff();
        members.runWithoutNodes(failover, () -> {
            wait.join();
            failover.recountQuorum();
        });
    }

    void sessionLost() {
        members.sessionLost();
    }

    /**
     * The node has returned from an absence. Completes when it has yielded the verticles that other nodes took over.
     *
     * @param deadlineNs until when it waits for failovers in progress
     * @param current false once it is cut off again
     */
    CompletionStage<Void> settle(long deadlineNs, BooleanSupplier current) {
        CompletableFuture<Void> settled = new CompletableFuture<>();
        settle(deadlineNs, current, settled);
        return settled;
    }

    private void settle(long deadlineNs, BooleanSupplier current, CompletableFuture<Void> settled) {
        if (!decisions.isEnabled() || !current.getAsBoolean()) {
            settled.complete(null);
            return;
        }
        Stages.whenDone(registry.read(), (entries, failure) -> {
            if (failure != null
                    || System.nanoTime() - deadlineNs < 0 && decisions.isUnsettled(entries, members::isMember)) {
                sessions.later(() -> settle(deadlineNs, current, settled));
            } else {
                decisions.settle(entries);
                settled.complete(null);
            }
        });
    }

    /** The node's membership is certain. Completes after an attempt to publish its entry. */
    CompletionStage<?> back() {
        CompletableFuture<Void> awaited = returned;
        returned = new CompletableFuture<>();
        awaited.complete(null);
        decisions.back();
        registry.back();
        if (decisions.isEnabled()) {
            registry.follow();
        }
        return registry.publish();
    }

    /** Notifies Vert.x of the changes that it has missed, and then restarts the verticles. */
    void connected() {
        if (members.back()) {
            failover.repeat(() -> {
                failover.resume();
                decisions.startStopped();
            });
        }
    }

    /** Vert.x begins to close. */
    void closing() {
        closing = true;
    }

    /** Completes when the removal of this node's entry, if Vert.x has requested it, is committed. */
    CompletionStage<?> entryRemoved() {
        return entryRemoved;
    }

    /** The node has left the cluster. */
    void close() {
        returned.complete(null);
        registry.cutOff();
    }
}
