package io.bop.vxc.vertx.node;

import io.bop.vxc.VxcClient;
import io.vertx.core.spi.cluster.NodeListener;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Makes every HA verticle run exactly once across lost sessions, partitions and restores. Connects the node's life
 * cycle with {@link HaVerticles}, {@link HaRegistry} and {@link HaFailover}. Thread-safe.
 */
final class HighAvailability {
    private final ClusterNode node;
    private final String self;
    private final Sessions sessions;
    private final Membership members;
    private final HaVerticles verticles;
    private final HaRegistry registry;
    private final HaFailover failover;
    private final int quorumSize;
    private final AtomicBoolean enabled = new AtomicBoolean();
    private volatile boolean closing; // Vert.x must not wait for the cluster
    private volatile CompletionStage<?> entryRemoved = CompletableFuture.completedFuture(null);
    private volatile CompletableFuture<Void> returned = new CompletableFuture<>(); // when the node is next back or gone
    private volatile CompletableFuture<Void> mayLoseQuorum = CompletableFuture.completedFuture(null);

    HighAvailability(ClusterNode node, Log log, Membership members, Sessions sessions, Supplier<VxcClient> client,
            int quorumSize) {
        this.node = node;
        self = node.id();
        this.sessions = sessions;
        this.members = members;
        this.quorumSize = quorumSize;
        verticles = new HaVerticles(self, node.vertx(), log, this::publish, sessions::dispatchAfter);
        registry = new HaRegistry(node, log, sessions, client, verticles::entry, this::observe);
        failover = new HaFailover(self, sessions, members, verticles, registry, quorumSize);
    }

    private void publish() {
        registry.publish();
    }

    private void observe(String id, String entry) {
        if (!verticles.isEmpty()) {
            verticles.yieldTo(HaEntry.parse(id, entry));
        }
        failover.entryWritten(id);
    }

    boolean supervise(NodeListener listener) {
        boolean supervised = failover.supervise(listener);
        if (supervised && quorumSize == 0) {
            node.log().warn("cannot read Vert.x's quorumSize, because Vert.x did not discover this cluster manager;"
                    + " if it is above 1, an HA verticle may briefly run twice after a partition. Merge the files"
                    + " META-INF/services/io.vertx.core.spi.VertxServiceProvider in the fat jar");
        }
        return supervised;
    }

    /** A node with HA must learn ahead of time that its session may expire. May be repeated. */
    void enable() {
        if (enabled.compareAndSet(false, true)) {
            node.session.suspendAhead();
            registry.follow();
        }
    }

    boolean isEnabled() {
        return enabled.get();
    }

    // ---- Vert.x's blocking calls of the HA map ----

    boolean isCutOff() {
        return registry.isCutOff();
    }

    /** A missing entry can cost Vert.x its quorum, so it is withheld for the reason given at {@link #cutOff}. */
    String get(Object id) {
        String entry = failover.get(id);
        if (entry != null) {
            return entry;
        }
        mayLoseQuorum.join();
        return failover.placeholder(id);
    }

    Map<String, String> entries() {
        return failover.entries();
    }

    /** Returns the previous entry. */
    String putOwn(String json) {
        HaEntry previous = verticles.entry();
        enable();
        verticles.report(json);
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
            verticles.withdraw();
            if (closing || isCutOff()) { // a node that is cut off may have a session, and must not be failed over
                entryRemoved = registry.deleteOwn();
                return false;
            }
        }
        return !failover.complete(id) && !isCutOff();
    }

    // ---- the node's life cycle ----

    /**
     * Stops the verticles. The returned task withdraws Vert.x's quorum once they have stopped or the node is back.
     * Before that, Vert.x would suspend them too, and later restart a second copy.
     */
    Runnable cutOff() {
        CompletableFuture<Void> wait = new CompletableFuture<>();
        mayLoseQuorum = wait; // before the registry releases a count that is in progress
        registry.cutOff();
        CompletableFuture<Void> stopped = verticles.cutOff();
        node.urgentStops().add(stopped);
        Stages.then(CompletableFuture.anyOf(stopped, returned), () -> wait.complete(null));
        return () -> {
            wait.join();
            failover.recountQuorum();
        };
    }

    /**
     * The node has a new session. Completes when it has yielded the verticles that other nodes took over.
     *
     * @param deadlineNs until when it waits for failovers in progress
     * @param current false once that session is lost too
     */
    CompletionStage<Void> rejoined(long deadlineNs, BooleanSupplier current) {
        CompletableFuture<Void> settled = new CompletableFuture<>();
        settle(deadlineNs, current, settled);
        return settled;
    }

    private void settle(long deadlineNs, BooleanSupplier current, CompletableFuture<Void> settled) {
        if (!verticles.isEnabled() || !current.getAsBoolean()) {
            settled.complete(null);
            return;
        }
        Stages.whenDone(registry.read(), (entries, failure) -> {
            if (failure != null || System.nanoTime() - deadlineNs < 0 && isUnsettled(entries)) {
                sessions.later(() -> settle(deadlineNs, current, settled));
                return;
            }
            boolean failedOver = entries.remove(self) == null;
            entries.forEach((id, text) -> {
                HaEntry entry = HaEntry.parse(id, text);
                verticles.yieldTo(entry);
                if (failedOver && !entry.hasIdentities()) {
                    verticles.yieldToSimilar(entry);
                }
            });
            settled.complete(null);
        });
    }

    /** The node that takes over the verticles of another removes its entry once they run. */
    private boolean isUnsettled(Map<String, String> entries) {
        boolean takeoverPossible = !verticles.isEmpty() && entries.containsKey(self)
                && entries.keySet().stream().anyMatch(id -> !id.equals(self) && members.isMember(id));
        return takeoverPossible || failover.orphaned(entries).stream().anyMatch(entry -> !entry.verticles.isEmpty());
    }

    /** The node's membership is certain. Completes after an attempt to publish its entry. */
    CompletionStage<?> back() {
        CompletableFuture<Void> awaited = returned;
        returned = new CompletableFuture<>();
        awaited.complete(null);
        verticles.back();
        registry.back();
        if (verticles.isEnabled()) {
            registry.follow();
        }
        return registry.publish();
    }

    /** Vert.x has been notified of the other nodes. */
    void restartVerticles() {
        failover.resume();
        verticles.startStopped();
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
