package io.bop.vxc.vertx.node;

import io.bop.vxc.impl.ExponentialBackoff;
import io.bop.vxc.vertx.node.HaEntry.Verticle;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Decides which HA verticles this node runs, lists, takes over and gives up, and when Vert.x may count its quorum. It
 * does no I/O and reads no clock: {@link HighAvailability} and {@link HaFailover} report the events, and
 * {@link HaActions} performs the actions.
 *
 * <p>Vert.x stops HA verticles a second after it loses its quorum, and restarts them when it regains it, even if
 * another node runs them by then. So this class stops them as soon as the node is cut off or the quorum is about to
 * be lost, and restarts those that no other node has taken over.
 *
 * <p>Each deployment has an identity that outlives restarts and failovers ({@link HaEntry}). Vert.x reports deployments
 * only by writing its entry of the HA map, and a restarted deployment has a new deployment id. It is recognized by its
 * name and options; equal deployments are interchangeable. Thread-safe.
 */
final class HaDecisions {
    /**
     * Ids of the latest undeployed verticles that the entry lists, so that a node with an outdated copy drops it. Every
     * HA node reads the entry when the membership changes, and this many add 10 KB to it.
     */
    static final int UNDEPLOYED_MAX = 256;
    /** Milliseconds until a failed start is retried. It doubles after each failure, so as not to flood the log. */
    private static final long RETRY_MS_MIN = 1000;
    private static final long RETRY_MS_MAX = 16_000;

    /** Called with the monitor held, so an action must not block, and reports its outcome later. */
    interface Actions {
        /** @param done receives false if the application or Vert.x has undeployed the verticle first */
        void stop(Verticle verticle, Consumer<Boolean> done);

        /** @param done runs after a failure, or after the {@link #report} that shows the success */
        void start(Verticle verticle, ClassLoader loader, Runnable done);

        void retry(Verticle verticle, long delayMs, Runnable due);

        /** Another node owns the verticle from now on, or has undeployed it. */
        void yielded(Verticle verticle);

        /** The {@link #entry} has changed, and Vert.x is not about to write it. */
        void publish();

        /** A count that had to {@linkplain Quorum#WAIT wait} can be repeated. */
        void recount();
    }

    enum Quorum {
        ATTAINED,
        LOST,
        /** It is lost, but Vert.x must not learn that until the verticles have stopped. */
        WAIT
    }

    private enum State {
        RUNNING,
        STOPPING,
        STOPPED,
        /** This class has asked Vert.x to deploy it. */
        STARTING,
        /** Its start has failed, and the retry is not due yet. */
        FAILED,
        /** Vert.x has undeployed it for lack of a quorum, and will redeploy it. */
        SUSPENDED
    }

    private static final class Copy {
        Verticle verticle;
        final ClassLoader loader;
        State state = State.RUNNING;
        boolean identified; // false while it may be part of a failover that is in progress
        boolean superseded;
        long retryMs = RETRY_MS_MIN;
        CompletableFuture<Void> stopped; // while it is STOPPING

        Copy(Verticle verticle, ClassLoader loader) {
            this.verticle = verticle;
            this.loader = loader;
        }
    }

    private final String self;
    private final Actions actions;
    private final List<Copy> copies = new ArrayList<>();
    private final Set<String> undeployed = new LinkedHashSet<>();
    private final Map<String, List<Verticle>> offers = new HashMap<>(); // of the failover in progress, by dead node
    private final List<Verticle> starts = new ArrayList<>(); // the restarts in progress
    private HaEntry reported; // by Vert.x; null without HA, and once Vert.x closes
    private boolean cutOff;
    private int quorumSize;
    private boolean paused; // there are too few nodes for the quorum
    private boolean awaitsQuorum; // from a pause until Vert.x has counted enough nodes

    HaDecisions(String self, int quorumSize, Actions actions) {
        this.self = self;
        this.quorumSize = quorumSize;
        this.actions = actions;
    }

    /** Must precede the first {@link #count}. */
    synchronized void setQuorumSize(int size) {
        quorumSize = size;
    }

    // ---- queries ----

    /** What the other nodes must fail over if this node dies; {@code null} without HA. */
    synchronized HaEntry entry() {
        return reported == null ? null : reported.with(select(each -> each.identified && !each.superseded).stream()
                .map(each -> each.verticle).collect(Collectors.toList()), undeployed);
    }

    synchronized boolean isEnabled() {
        return reported != null;
    }

    synchronized boolean isEmpty() {
        return copies.isEmpty();
    }

    /** Whether a restart or a failover is starting a verticle. */
    synchronized boolean isStarting() {
        return !offers.isEmpty() || !starts.isEmpty();
    }

    /** Returns the entries of this node's HA group whose nodes are gone and have not been failed over. */
    synchronized List<HaEntry> orphaned(Map<String, String> entries, Predicate<String> isMember) {
        return entries.keySet().stream().filter(id -> reported != null && !isMember.test(id))
                .map(id -> HaEntry.parse(id, entries.get(id))).filter(this::isInGroup).collect(Collectors.toList());
    }

    private boolean isInGroup(HaEntry entry) {
        return Objects.equals(entry.group(), reported.group());
    }

    // ---- reports from Vert.x ----

    /**
     * Vert.x has written its entry. It does not report a suspension: it keeps the old deployment in its entry, and adds
     * the new one later.
     *
     * @param deployed the ids of all deployments
     * @param loader that of the thread that has deployed
     */
    synchronized void report(String json, Set<String> deployed, ClassLoader loader) {
        Set<String> before = listedIds();
        reported = HaEntry.parse(self, json);
        Set<String> after = listedIds();
        for (Copy each : select(each -> each.state == State.RUNNING)) {
            if (!after.contains(each.verticle.deploymentId)) {
                retire(each);
            } else if (!deployed.contains(each.verticle.deploymentId)) {
                each.state = State.SUSPENDED;
            }
        }
        reported.verticles.stream().filter(each -> !before.contains(each.deploymentId))
                .forEach(each -> add(new Copy(each, loader)));
        stopUnwanted();
    }

    /** Vert.x closes. */
    synchronized void withdraw() {
        reported = null;
        copies.clear();
    }

    private Set<String> listedIds() {
        return reported == null ? Collections.emptySet()
                : reported.verticles.stream().map(each -> each.deploymentId).collect(Collectors.toSet());
    }

    /** Ends an identity permanently: any copy on another node is undeployed too. */
    private void retire(Copy copy) {
        copies.remove(copy);
        undeployed.add(copy.verticle.id);
        if (undeployed.size() > UNDEPLOYED_MAX) {
            undeployed.remove(undeployed.iterator().next());
        }
    }

    private void add(Copy added) {
        copies.add(added);
        if (offers.values().stream().flatMap(List::stream).noneMatch(added.verticle::isLike)) {
            identify(added);
        }
    }

    /** A deployment that is not part of a failover is either an expected restart, or new. */
    private void identify(Copy added) {
        Copy expected = find(each -> each.identified && (each.state == State.STARTING || each.state == State.SUSPENDED)
                && each.verticle.isLike(added.verticle));
        if (expected != null) {
            copies.remove(expected);
            added.verticle = added.verticle.withIdentity(expected.verticle.id, expected.verticle.generation);
            added.superseded = expected.superseded;
        }
        added.identified = true;
    }

    // ---- the quorum ----

    /**
     * Decides what Vert.x will find when it counts the nodes with these entries, which include this node's unless the
     * view is empty. Without a quorum, Vert.x queues the verticles that it stops or is asked to start, and a queued
     * start cannot be canceled if another node takes the verticle over. The verticles therefore stop first.
     */
    synchronized Quorum count(Map<String, String> entries) {
        paused = quorumSize > 1 && reported != null && entries.keySet().stream()
                .filter(id -> isInGroup(HaEntry.parse(id, entries.get(id)))).count() < quorumSize;
        if (!paused) {
            return Quorum.ATTAINED;
        }
        awaitsQuorum = true;
        CompletableFuture<Void> stopped = stopAll();
        if (stopped.isDone()) {
            return Quorum.LOST;
        }
        stopped.thenRun(actions::recount);
        return Quorum.WAIT;
    }

    /** Vert.x has counted too. Before that, it would have queued a restart. */
    synchronized void counted() {
        if (awaitsQuorum && !paused) {
            awaitsQuorum = false;
            startStopped();
        }
    }

    // ---- failover to this node ----

    /**
     * Returns the entry of a dead node without the verticles that another node owns or has undeployed. Vert.x deploys
     * the rest if it chooses this node.
     */
    synchronized HaEntry offer(String dead, Map<String, String> entries) {
        HaEntry entry = HaEntry.parse(dead, entries.get(dead));
        List<Verticle> orphans = new ArrayList<>(entry.verticles);
        HaEntry own = entry();
        orphans.removeIf(verticle -> own != null && own.supersedes(verticle, dead));
        entries.forEach((id, text) -> {
            if (!id.equals(dead) && !id.equals(self) && !orphans.isEmpty()) {
                HaEntry other = HaEntry.parse(id, text);
                orphans.removeIf(verticle -> other.supersedes(verticle, dead));
            }
        });
        offers.put(dead, orphans);
        return entry.with(orphans, Collections.emptyList());
    }

    /**
     * Vert.x has chosen this node, and has tried to deploy the offered verticles. Each becomes its next generation.
     * Vert.x ignores a failed start, such as one that has timed out waiting for a lock of the dead node.
     *
     * @param loader for the verticles that have failed to start
     */
    synchronized void adopt(String dead, ClassLoader loader) {
        for (Verticle original : offers.remove(dead)) {
            select(each -> each.identified && each.verticle.id.equals(original.id)).forEach(this::supersede);
            Copy copy = find(each -> !each.identified && each.verticle.isLike(original));
            if (copy == null) {
                copy = new Copy(original, loader);
                copies.add(copy);
                retryLater(copy);
            }
            copy.verticle = copy.verticle.withIdentity(original.id, original.generation + 1);
            copy.identified = true;
        }
        stopUnwanted();
    }

    /** The failover has ended. Deployments that merely resembled the offered ones get their own identity. */
    synchronized void endFailover() {
        offers.clear();
        List<Copy> rest = select(each -> !each.identified);
        rest.forEach(this::identify);
        retryFailedStarts();
        if (!rest.isEmpty()) {
            stopUnwanted();
            actions.publish();
        }
        startStopped();
    }

    // ---- failover to other nodes ----

    /** Gives up the deployments that another node owns or has undeployed. */
    synchronized void yieldTo(HaEntry other) {
        List<Copy> lost = select(each -> each.identified && !each.superseded && other.supersedes(each.verticle, self));
        lost.forEach(this::supersede);
        if (!lost.isEmpty()) {
            stopUnwanted();
            actions.publish();
        }
    }

    /** Whether a failover may still be in progress. The node that completes one removes the dead node's entry. */
    synchronized boolean isUnsettled(Map<String, String> entries, Predicate<String> isMember) {
        boolean takeoverPossible = !copies.isEmpty() && entries.containsKey(self)
                && entries.keySet().stream().anyMatch(id -> !id.equals(self) && isMember.test(id));
        return takeoverPossible || orphaned(entries, isMember).stream().anyMatch(entry -> !entry.verticles.isEmpty());
    }

    /** The node has returned, and gives up what the others have taken over. */
    synchronized void settle(Map<String, String> entries) {
        entries.forEach((id, text) -> {
            if (!id.equals(self)) {
                yieldTo(HaEntry.parse(id, text));
            }
        });
    }

    private void supersede(Copy copy) {
        actions.yielded(copy.verticle);
        copy.superseded = true;
        if (copy.state == State.STOPPED) {
            copies.remove(copy);
        }
    }

    // ---- stopping and restarting ----

    /** Stops all verticles, because another node may start them soon. The result completes when they have stopped. */
    synchronized CompletableFuture<Void> cutOff() {
        cutOff = true;
        return stopAll();
    }

    /** The node is a member again, and has yielded what the others have taken over. */
    synchronized void back() {
        cutOff = false;
    }

    private CompletableFuture<Void> stopAll() {
        stopUnwanted();
        return CompletableFuture.allOf(select(each -> each.state == State.STOPPING).stream()
                .map(each -> each.stopped).toArray(CompletableFuture[]::new));
    }

    private void stopUnwanted() {
        for (Copy copy : select(each -> each.state == State.RUNNING && (cutOff || paused || each.superseded))) {
            CompletableFuture<Void> stopped = new CompletableFuture<>();
            copy.state = State.STOPPING;
            copy.stopped = stopped;
            actions.stop(copy.verticle, byManager -> {
                if (byManager) {
                    stopped(copy);
                } else {
                    vanished(copy);
                }
                stopped.complete(null);
            });
        }
    }

    /**
     * The application has undeployed it first, or Vert.x has suspended it. Once it is no longer listed, the two look
     * the same, and it is retired: Vert.x redeploys a suspended one, which then has a new identity.
     */
    private synchronized void vanished(Copy copy) {
        if (listedIds().contains(copy.verticle.deploymentId)) {
            copy.state = State.SUSPENDED;
        } else {
            retire(copy);
        }
        actions.publish();
    }

    private synchronized void stopped(Copy copy) {
        copy.state = State.STOPPED;
        if (copy.superseded) {
            copies.remove(copy);
        }
        startStopped();
    }

    /** Restarts the stopped verticles, unless the node is cut off or has no quorum. */
    synchronized void startStopped() {
        for (Copy copy : select(each -> !cutOff && !awaitsQuorum && each.state == State.STOPPED && each.identified)) {
            copy.state = State.STARTING;
            Verticle verticle = copy.verticle;
            starts.add(verticle);
            actions.start(verticle, copy.loader, () -> startEnded(verticle));
        }
    }

    private synchronized void startEnded(Verticle verticle) {
        starts.remove(verticle);
        retryFailedStarts();
    }

    /**
     * Equal deployments take each other's identities, also in a failover, so a failure cannot be attributed to one
     * start. Instead, there must be a start in progress or an unidentified result for each copy that expects one.
     */
    private void retryFailedStarts() {
        List<Verticle> coming = new ArrayList<>(starts);
        select(each -> !each.identified).forEach(each -> coming.add(each.verticle));
        for (Copy copy : select(each -> each.state == State.STARTING)) {
            if (coming.stream().filter(copy.verticle::isLike).findFirst().map(coming::remove).isPresent()) {
                continue;
            }
            if (copy.superseded) {
                copies.remove(copy);
            } else {
                retryLater(copy);
            }
        }
    }

    /** The verticle stays in the entry meanwhile. */
    private void retryLater(Copy copy) {
        copy.state = State.FAILED;
        actions.retry(copy.verticle, copy.retryMs, () -> stopped(copy));
        copy.retryMs = ExponentialBackoff.nextMs(copy.retryMs, RETRY_MS_MAX);
    }

    private List<Copy> select(Predicate<Copy> condition) {
        return copies.stream().filter(condition).collect(Collectors.toList());
    }

    private Copy find(Predicate<Copy> condition) {
        return copies.stream().filter(condition).findFirst().orElse(null);
    }
}
