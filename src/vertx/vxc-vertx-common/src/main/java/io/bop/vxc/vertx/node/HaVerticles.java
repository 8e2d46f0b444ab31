package io.bop.vxc.vertx.node;

import io.bop.vxc.vertx.node.HaEntry.Verticle;
import io.vertx.core.Vertx;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * The HA deployments that this node owns, each with an identity that outlives restarts and failovers ({@link HaEntry}).
 *
 * <p>Vert.x stops HA verticles a second after it loses its quorum, and restarts them when it regains it, even if
 * another node runs them by then. So this class stops them as soon as the node is cut off or the quorum is about to
 * be lost, and restarts those that no other node has taken over.
 *
 * <p>Vert.x reports deployments only by writing its entry of the HA map, and a restarted deployment has a new
 * deployment id. It is recognized by its name and options; equal deployments are interchangeable.
 *
 * <p>Thread-safe. Vert.x is never called with the monitor held.
 */
final class HaVerticles {
    /**
     * Ids of the latest undeployed verticles that the entry lists, so that a node with an outdated copy drops it. Every
     * HA node reads the entry when the membership changes, and this many add 10 KB to it.
     */
    static final int UNDEPLOYED_MAX = 256;
    /** Milliseconds until a failed restart is retried. It doubles after each failure, so as not to flood the log. */
    private static final long RETRY_MS_MIN = 1000;
    private static final long RETRY_MS_MAX = 16_000;

    private enum State {
        RUNNING,
        STOPPING,
        STOPPED,
        /** This class has asked Vert.x to deploy it. */
        STARTING,
        /** Its restart has failed, and the retry is not due yet. */
        FAILED,
        /** Vert.x has undeployed it for lack of a quorum, and will redeploy it. */
        SUSPENDED
    }

    private static final class Deployment {
        Verticle verticle;
        ClassLoader loader;
        State state = State.RUNNING;
        boolean identified; // false while it may be part of a failover that is in progress
        boolean superseded;
        long retryMs = RETRY_MS_MIN;
        CompletableFuture<Void> stopped; // while it is STOPPING
    }

    private final String self;
    private final Vertx vertx;
    private final Log log;
    private final Runnable changed;
    private final BiConsumer<Long, Runnable> timer;
    private final List<Deployment> deployments = new ArrayList<>();
    private final Set<String> undeployed = new LinkedHashSet<>();
    private final List<Verticle> offered = new ArrayList<>(); // to Vert.x, by the failover in progress
    private HaEntry reported; // by Vert.x; null without HA, and once Vert.x closes
    private boolean cutOff;
    private boolean paused; // there are too few nodes for the quorum
    private boolean awaitsQuorum; // from a pause until Vert.x has counted enough nodes

    /**
     * @param changed called when {@link #entry} has changed on this class's own initiative
     * @param timer runs a task after so many milliseconds
     */
    HaVerticles(String self, Vertx vertx, Log log, Runnable changed, BiConsumer<Long, Runnable> timer) {
        this.self = self;
        this.vertx = vertx;
        this.log = log;
        this.changed = changed;
        this.timer = timer;
    }

    /** What the other nodes must fail over if this node dies; {@code null} without HA. */
    synchronized HaEntry entry() {
        return reported == null ? null : reported.with(deployments.stream()
                .filter(each -> each.identified && !each.superseded)
                .map(each -> each.verticle).collect(Collectors.toList()), undeployed);
    }

    synchronized boolean isEnabled() {
        return reported != null;
    }

    synchronized boolean isEmpty() {
        return deployments.isEmpty();
    }

    // ---- reports from Vert.x ----

    /** Vert.x has written its entry. Called on the thread that deployed. */
    void report(String json) {
        Set<String> deployed = vertx.deploymentIDs();
        synchronized (this) {
            Set<String> before = deploymentIds(reported);
            reported = HaEntry.parse(self, json);
            Set<String> after = deploymentIds(reported);
            select(each -> each.state == State.RUNNING && !after.contains(each.verticle.deploymentId))
                    .forEach(this::retire);
            noteSuspended(deployed);
            reported.verticles.stream().filter(each -> !before.contains(each.deploymentId)).forEach(this::add);
        }
        stopUnwanted();
    }

    /** Vert.x closes. */
    synchronized void withdraw() {
        reported = null;
        deployments.clear();
    }

    private static Set<String> deploymentIds(HaEntry entry) {
        return entry == null ? Collections.emptySet()
                : entry.verticles.stream().map(each -> each.deploymentId).collect(Collectors.toSet());
    }

    /** Ends an identity for good: any copy on another node is undeployed too. */
    private void retire(Deployment deployment) {
        deployments.remove(deployment);
        undeployed.add(deployment.verticle.id);
        if (undeployed.size() > UNDEPLOYED_MAX) {
            undeployed.remove(undeployed.iterator().next());
        }
    }

    /** Vert.x does not report a suspension: it keeps the old deployment in its entry, and adds the new one later. */
    private void noteSuspended(Set<String> deployed) {
        select(each -> each.state == State.RUNNING && !deployed.contains(each.verticle.deploymentId))
                .forEach(each -> each.state = State.SUSPENDED);
    }

    private void add(Verticle verticle) {
        Deployment added = new Deployment();
        added.verticle = verticle;
        added.loader = Thread.currentThread().getContextClassLoader();
        deployments.add(added);
        if (offered.stream().noneMatch(verticle::isLike)) {
            identify(added);
        }
    }

    /** A deployment that is not part of a failover is either an expected restart, or new. */
    private void identify(Deployment added) {
        Deployment expected = find(each -> each.identified
                && (each.state == State.STARTING || each.state == State.SUSPENDED)
                && each.verticle.isLike(added.verticle));
        if (expected != null) {
            deployments.remove(expected);
            added.verticle = added.verticle.withIdentity(expected.verticle.id, expected.verticle.generation);
            added.superseded = expected.superseded;
        }
        added.identified = true;
    }

    // ---- failover to this node ----

    /** Vert.x has read these verticles of a dead node, and deploys them if it chooses this node. */
    synchronized void offer(List<Verticle> verticles) {
        offered.addAll(verticles);
    }

    /** Vert.x has chosen this node and deployed the verticles. Each copy here becomes their next generation. */
    void adopt(List<Verticle> verticles) {
        synchronized (this) {
            for (Verticle original : verticles) {
                offered.remove(original);
                Deployment copy = find(each -> !each.identified && each.verticle.isLike(original));
                if (copy != null) { // otherwise its start has failed, which Vert.x logs
                    select(each -> each.verticle.id.equals(original.id)).forEach(this::supersede);
                    copy.verticle = copy.verticle.withIdentity(original.id, original.generation + 1);
                    copy.identified = true;
                }
            }
        }
        stopUnwanted();
    }

    /** The failover has ended. Deployments that merely resembled the offered ones get their own identity. */
    void endFailover() {
        List<Deployment> rest;
        synchronized (this) {
            offered.clear();
            rest = select(each -> !each.identified);
            rest.forEach(this::identify);
        }
        if (!rest.isEmpty()) {
            stopUnwanted();
            changed.run();
        }
        startStopped();
    }

    // ---- failover to other nodes ----

    /** Gives up the deployments that another node owns or has undeployed. */
    void yieldTo(HaEntry other) {
        List<Deployment> lost;
        synchronized (this) {
            lost = select(each -> each.identified && !each.superseded && other.supersedes(each.verticle, self));
            lost.forEach(this::supersede);
        }
        if (!lost.isEmpty()) {
            stopUnwanted();
            changed.run();
        }
    }

    /** The same by name and options, for an entry without identities. Only right if this node was failed over. */
    synchronized void yieldToSimilar(HaEntry other) {
        for (Verticle running : other.verticles) {
            Deployment lost = find(each -> !each.superseded && each.verticle.isLike(running));
            if (lost != null) {
                supersede(lost);
            }
        }
    }

    private void supersede(Deployment deployment) {
        log.info("HA verticle " + deployment.verticle.name
                + " failed over to another node while this node was disconnected, and stays there");
        deployment.superseded = true;
        if (deployment.state == State.STOPPED) {
            deployments.remove(deployment);
        }
    }

    // ---- stopping and restarting ----

    /**
     * Stops all verticles, because another node may start them soon.
     *
     * @return completes when they have stopped
     */
    CompletableFuture<Void> cutOff() {
        synchronized (this) {
            cutOff = true;
        }
        return stopAll();
    }

    /** Like {@link #cutOff}, for a lost quorum and until {@link #resume}. */
    CompletableFuture<Void> pause() {
        synchronized (this) {
            paused = true;
            awaitsQuorum = true;
        }
        return stopAll();
    }

    /** Vert.x is about to attain its quorum, and then starts the deployments that it has queued. */
    synchronized void allowRunning() {
        paused = false;
    }

    /** Vert.x has a quorum. */
    void resume() {
        synchronized (this) {
            if (!awaitsQuorum) {
                return;
            }
            awaitsQuorum = false;
        }
        startStopped();
    }

    private CompletableFuture<Void> stopAll() {
        stopUnwanted();
        synchronized (this) {
            return CompletableFuture.allOf(select(each -> each.state == State.STOPPING).stream()
                    .map(each -> each.stopped).toArray(CompletableFuture[]::new));
        }
    }

    private void stopUnwanted() {
        List<Deployment> unwanted;
        synchronized (this) {
            unwanted = select(each -> each.state == State.RUNNING && (cutOff || paused || each.superseded));
            for (Deployment each : unwanted) {
                each.state = State.STOPPING;
                each.stopped = new CompletableFuture<>();
            }
        }
        unwanted.forEach(each -> Stages.into(each.stopped, stop(each)));
    }

    private CompletionStage<Void> stop(Deployment deployment) {
        Set<String> deployed = vertx.deploymentIDs();
        Verticle verticle;
        synchronized (this) {
            verticle = deployment.verticle;
            if (!deployed.contains(verticle.deploymentId) && deploymentIds(reported).contains(verticle.deploymentId)) {
                deployment.state = State.SUSPENDED;
                return CompletableFuture.completedFuture(null);
            }
        }
        CompletionStage<Void> undeployment = Undeployment.runWithHa(vertx, verticle.deploymentId,
                failure -> log.error("a child of HA verticle " + verticle.name + " failed to stop", failure));
        return undeployment.handle((done, failure) -> {
            if (Undeployment.isPreempted(failure)) {
                vanished(deployment);
            } else {
                log.info("HA verticle " + verticle.name + " was stopped because this node may have lost its cluster"
                        + " membership or its quorum"
                        + (failure == null ? "" : "; its stop method failed: " + failure));
                stopped(deployment);
            }
            return null;
        });
    }

    /**
     * The application has undeployed it first, or Vert.x has suspended it. Once it is no longer listed, the two look
     * the same, and it is retired: Vert.x redeploys a suspended one, which then has a new identity.
     */
    private void vanished(Deployment deployment) {
        synchronized (this) {
            if (deploymentIds(reported).contains(deployment.verticle.deploymentId)) {
                deployment.state = State.SUSPENDED;
            } else {
                retire(deployment);
            }
        }
        changed.run();
    }

    private void stopped(Deployment deployment) {
        synchronized (this) {
            deployment.state = State.STOPPED;
            if (deployment.superseded) {
                deployments.remove(deployment);
            }
        }
        startStopped();
    }

    /** The node is a member again, and has yielded what the others have taken over. */
    synchronized void back() {
        cutOff = false;
    }

    /** Restarts the stopped verticles, unless the node is cut off or has no quorum. */
    void startStopped() {
        List<Deployment> due;
        synchronized (this) {
            due = select(each -> !cutOff && !awaitsQuorum && each.state == State.STOPPED && each.identified);
            due.forEach(each -> each.state = State.STARTING);
        }
        due.forEach(this::start);
    }

    private void start(Deployment deployment) {
        Verticle verticle = deployment.verticle;
        vertx.deployVerticle(verticle.name, verticle.options().setClassLoader(deployment.loader)).onComplete(done -> {
            if (done.succeeded()) {
                log.info("HA verticle " + verticle.name + " was restarted on this node");
            } else {
                startFailed(verticle, done.cause());
            }
        });
    }

    /** The start may have needed the cluster during another outage. The verticle stays in the entry meanwhile. */
    private void startFailed(Verticle verticle, Throwable cause) {
        Deployment failed;
        long delayMs;
        synchronized (this) { // an equal deployment may have taken its identity
            failed = find(each -> each.state == State.STARTING && each.verticle.isLike(verticle));
            if (failed == null || failed.superseded) {
                deployments.remove(failed);
                return;
            }
            failed.state = State.FAILED;
            delayMs = failed.retryMs;
            failed.retryMs = Math.min(2 * delayMs, RETRY_MS_MAX);
        }
        log.error("HA verticle " + verticle.name + " failed to restart; retrying in " + delayMs + " ms", cause);
        timer.accept(delayMs, () -> stopped(failed));
    }

    private List<Deployment> select(Predicate<Deployment> condition) {
        return deployments.stream().filter(condition).collect(Collectors.toList());
    }

    private Deployment find(Predicate<Deployment> condition) {
        return deployments.stream().filter(condition).findFirst().orElse(null);
    }
}
