package io.bop.vxc.vertx.node;

import io.bop.vxc.ClientListener;
import io.bop.vxc.VxcClient;
import io.bop.vxc.VxcException;
import io.bop.vxc.VxcOptions;
import io.bop.vxc.net.Transport;
import io.bop.vxc.vertx.config.ManagedServer;
import io.bop.vxc.vertx.config.VxcConfig;
import io.vertx.core.VertxException;
import java.util.Arrays;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;
import java.util.function.Supplier;

/**
 * The client and the session of a node. It reports the client's notifications to the {@link Lifecycle}, and performs
 * the resulting actions. It runs on the dispatcher; its accessors are thread-safe.
 */
final class NodeSession implements ClientListener, Lifecycle.Actions {
    /** Milliseconds before the session can expire at which a node with exclusive work is suspended, to stop it. */
    static final long AHEAD_MS = 1000;
    /** Milliseconds that such a node has to reconnect after a close: a new primary is found within a second. */
    private static final long GRACE_MS = 3000;
    /**
     * Milliseconds that a returning node waits for nodes that lost their sessions with it before it reports their
     * departure, and for the others to finish taking over its verticles.
     */
    private static final long SETTLE_MS = 3000;
    /** Calls of an application that registers all its addresses, or fills a map, at once. */
    private static final int CALLS_WAITING_MAX = 262_144;
    private static final byte[] NO_INFO = new byte[0];

    final Lifecycle lifecycle;
    private final ClusterNode node;
    private final VxcConfig config;
    private final Host host;
    private final Log log;
    private final Backoff backoff = new Backoff();
    private volatile String endpoints;
    private volatile Transport transport;
    private volatile VxcClient client;
    private volatile long id; // of the session in which the node last registered
    private volatile String obstacle;
    private volatile Throwable refusal;
    private volatile boolean disconnected;
    private long graceMsMin; // guarded by this
    private byte[] clusterId; // of that session
    private long epoch;
    private boolean unmarking; // a write of the info is in flight, or about to be retried
    private boolean outlasted; // other nodes may have begun a failover, for which this one has not waited yet

    NodeSession(ClusterNode node, Host host) {
        this.node = node;
        this.host = host;
        config = node.config();
        log = node.log();
        lifecycle = new Lifecycle(this, config.onExpired() != VxcConfig.OnExpired.CLOSE);
    }

    /** Returns {@code null} before the join. */
    VxcClient client() {
        return client;
    }

    long id() {
        return id;
    }

    boolean isDisconnected() {
        return disconnected;
    }

    /** Returns why the node cannot join or rejoin yet, or {@code null} if no reason is known. */
    String obstacle() {
        return obstacle;
    }

    /** Returns why the cluster refuses the rejoin until an operator acts, or {@code null} if it does not. */
    Throwable refusal() {
        return refusal;
    }

    VxcOptions options() {
        return config.clientOptions(endpoints)
                .transport(transport)
                .queueMax(CALLS_WAITING_MAX)
                .callObserver(node.activity())
                .executor(node.dispatcher);
    }

    /** Returns the grace period that applies to locks, or 0 if they last for the session timeout. */
    private long lockGraceMs() {
        return config.closeGraceForLocks() ? Math.max(config.closeGraceMs(), GRACE_MS) : 0;
    }

    /** From now on, the node is suspended well before any other node can see it leave. May be repeated. */
    synchronized void suspendAhead() {
        graceMsMin = GRACE_MS;
        loseLocksAhead();
    }

    /** From now on, a leader has time to stop before its lock can pass to another node. May be repeated. */
    synchronized void loseLocksAhead() {
        client.doubtAhead(AHEAD_MS, graceMsMin);
    }

    // ---- joining ----

    CompletionStage<Void> open(String at, Transport via) {
        if (events().state() == Lifecycle.State.LEFT) {
            throw ClusterNode.hasLeft();
        }
        endpoints = at;
        transport = via;
        try {
            client = VxcClient.create(options()
                    .closeGraceMs(Math.max(config.closeGraceMs(), lockGraceMs()))
                    .markNodeMs(config.closeGraceMs())
                    .locksOutlastGrace(!config.closeGraceForLocks())
                    .deltaEvents(true)
                    .transientObjects(true) // the Vert.x API cannot destroy a map
                    .listener(this));
        } catch (IllegalArgumentException e) { // unusable TLS or token files
            throw new VertxException("cannot join the cluster at " + at + ": " + e.getMessage(), e, true);
        }
        ManagedServer server = node.server.get();
        LongFunction<CompletionStage<Void>> enter = session -> {
            events().sessionOpened();
            CompletionStage<?> prepared = server == null ? node.address.findServerAddress()
                    : node.server.expireDeparted(client);
            return prepared.thenComposeAsync(done -> start(session), node.dispatcher);
        };
        return new JoinAttempts(config, log, client, server, this::isJoining, enter).run(at, node.server.startMs());
    }

    /** Returns false if the node has left meanwhile. */
    boolean joined() {
        obstacle = null;
        if (!events().joined()) {
            return false;
        }
        log.info("node " + node.id() + " has joined the cluster at " + endpoints);
        if (node.connection.hasListeners()) {
            suspendAhead();
        }
        return true;
    }

    private boolean isJoining() {
        return lifecycle.state() == Lifecycle.State.JOINING;
    }

    /**
     * Only a node that is starting may destroy the ephemeral state: one that rejoins still depends on it. This precedes
     * the watches, which a namespace at its byte limit rejects. The second join then only returns the view.
     */
    private CompletionStage<Void> start(long session) {
        if (!isJoining() || config.ephemeral().isEmpty()) {
            return enter(session, Supplier::get);
        }
        return new EphemeralStart(config, node.dispatcher, reason -> obstacle = reason)
                .run(() -> client.nodes().start(node.id(), info(), obsoleteMap(session), config.ephemeral()))
                .thenCompose(view -> enter(session, Supplier::get));
    }

    private CompletionStage<Void> enter(long session, MemberWatch.Attempts attempts) {
        byte[] cluster = client.server().clusterId();
        epoch = client.epoch();
        String obsoleteMap = obsoleteMap(session);
        CompletionStage<Void> addresses = node.registrations.sessionStarted();
        return new MemberWatch(node.registry(), node.sessions, node.members, node.directory, node.registrations::left)
                .start(attempts, () -> node.registry().joinWithView(node.id(), info(), obsoleteMap))
                .thenCompose(done -> {
                    clusterId = cluster;
                    id = session;
                    return addresses;
                });
    }

    /**
     * HA entries are obsolete in a restored cluster, but not when its nodes have merely lost their sessions. Restoring
     * a snapshot twice repeats the cluster id, but session ids never decrease within one history. They also outlast a
     * site failover, so that the verticles of nodes in the lost site are failed over.
     */
    private String obsoleteMap(long session) {
        return Arrays.equals(client.server().clusterId(), clusterId) && session > id ? null : HaRegistry.MAP;
    }

    private byte[] info() {
        return node.info() == null ? NO_INFO : node.address.encode(node.info());
    }

    // ---- actions ----

    @Override
    public void connect() {
        node.members.back();
        node.ha.connected();
        node.connection.connected();
    }

    @Override
    public void suspendHa() {
        node.ha.cutOff();
    }

    @Override
    public void suspend() {
        node.connection.suspended();
        node.members.cutOff();
    }

    @Override
    public void lose(String reason) {
        node.members.sessionLost();
        node.ha.sessionLost();
        node.connection.lost();
        String message = "node " + node.id() + " has lost its cluster membership (" + reason + ") and is ";
        if (config.onExpired() == VxcConfig.OnExpired.CLOSE) {
            log.error(message + "closing because onExpired is \"close\"", null);
        } else {
            log.warn(message + "rejoining");
        }
    }

    @Override
    public void closeVertx() {
        node.sessions.end();
        host.closeVertx();
    }

    @Override
    public void restoreRegistrations() {
        log.warn("node " + node.id() + " registers its consumers again, because it was disconnected for longer than"
                + " its grace period");
        node.registrations.restoreOwn();
    }

    @Override
    public void rejoin(long step) {
        CompletionStage<Void> registered = client
                .openSession(config.sessionTimeoutMs(), config.clientName(), VxcClient.FOREVER)
                .thenCompose(session -> {
                    events().sessionOpened();
                    return enter(session, new UntilPermitted(step));
                })
                .thenCompose(done -> node.registrations.addAllAgain());
        node.sessions.next();
        Stages.whenDone(registered, (done, failure) -> {
            if (failure == null) {
                events().done(step);
            } else {
                events().failed(step, failure);
            }
        });
    }

    /** A node that may not rejoin keeps its new session, and with it the watches that are still permitted. */
    private final class UntilPermitted implements MemberWatch.Attempts {
        private final long step;

        UntilPermitted(long step) {
            this.step = step;
        }

        @Override
        public <T> CompletionStage<T> run(Supplier<CompletionStage<T>> call) {
            CompletableFuture<T> result = new CompletableFuture<>();
            Stages.whenDone(Stages.of(call), (done, failure) -> {
                if (!Stages.isDeniedOrLimited(failure) || !lifecycle.isCurrent(step)) {
                    Stages.complete(result, done, failure);
                    return;
                }
                cannotRejoin(failure);
                node.dispatchAfter(backoff.after(failure),
                        () -> Stages.into(result, lifecycle.isCurrent(step) ? run(call) : Stages.failed(failure)));
            });
            return result;
        }
    }

    private void cannotRejoin(Throwable failure) {
        if (!Objects.equals(failure.getMessage(), obstacle)) {
            obstacle = failure.getMessage();
            log.warn("node " + node.id() + " cannot rejoin the cluster yet: " + obstacle);
        }
        refusal = Stages.isDeniedOrLimited(failure) ? failure : null;
        if (refusal != null) {
            node.registrations.refused();
        }
    }

    @Override
    public void backOff(long step, Throwable failure) {
        node.registrations.sessionEnded();
        cannotRejoin(failure);
        long delayMs = backoff.after(failure);
        Stages.then(client.closeSession(), () -> node.dispatchAfter(delayMs, () -> events().done(step)));
    }

    @Override
    public void settle(long step) {
        log.info("node " + node.id() + " has rejoined the cluster");
        obstacle = null;
        refusal = null;
        backoff.reset();
        outlasted = false;
        settle(step, settleDeadlineNs());
    }

    private static long settleDeadlineNs() {
        return System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(SETTLE_MS);
    }

    /** An outage or a site failover expires all sessions together, and their nodes rejoin within moments. */
    private void settle(long step, long deadlineNs) {
        if (lifecycle.isCurrent(step) && node.members.missesNodes() && System.nanoTime() - deadlineNs < 0) {
            node.sessions.later(() -> settle(step, deadlineNs));
        } else {
            finish(step, node.ha.settle(deadlineNs, () -> lifecycle.isCurrent(step)));
        }
    }

    /** The session has survived, but a mark may have let other nodes take over the HA verticles. */
    @Override
    public void resume(long step) {
        if (!node.ha.isEnabled()) {
            finish(step, node.ha.back());
            return;
        }
        Stages.whenDone(node.registry().get(node.id()), node.dispatcher, (info, failure) -> {
            if (!lifecycle.isCurrent(step)) {
                return;
            }
            if (failure != null || Mark.of(info) == Mark.OUTLASTED) {
                node.sessions.later(() -> resume(step));
            } else if (outlasted) {
                Stages.whenDone(node.ha.settle(settleDeadlineNs(), () -> lifecycle.isCurrent(step)), node.dispatcher,
                        (done, none) -> {
                            if (lifecycle.isCurrent(step)) {
                                outlasted = false;
                                finish(step, node.ha.back());
                            }
                        });
            } else {
                finish(step, node.ha.back());
            }
        });
    }

    private void finish(long step, CompletionStage<?> action) {
        Stages.whenDone(action, node.dispatcher, (done, failure) -> events().done(step));
    }

    // ---- marks ----

    /** The members or their {@linkplain Mark marks} may have changed. */
    void membersChanged() {
        Set<String> closed = node.directory.marked(Mark.CLOSED);
        closed.remove(node.id());
        node.registrations.setDisconnected(closed);
        node.ha.membersChanged(node.directory.marked(Mark.OUTLASTED));
        outlasted |= node.directory.markOf(node.id()) == Mark.OUTLASTED;
        removeOwnMark();
    }

    /** A node receives its own mark only after it has reconnected. */
    private void removeOwnMark() {
        if (!unmarking && node.directory.markOf(node.id()) != Mark.NONE) {
            unmarking = true;
            Stages.whenDone(Stages.of(() -> node.registry().setInfo(info())), (done, failure) ->
                    node.dispatchAfter(Sessions.RETRY_MS, () -> {
                        unmarking = false;
                        removeOwnMark();
                    }));
        }
    }

    // ---- notifications ----

    private Lifecycle events() {
        node.dispatcher.assertHere();
        return lifecycle;
    }

    @Override
    public void disconnected(String reason) {
        node.nearCaches().barrier();
        node.outage.disconnected();
        if (lifecycle.isActive() && !disconnected) {
            disconnected = true;
            log.warn("lost the connection to the cluster, reconnecting: " + reason);
        }
    }

    @Override
    public void denied(VxcException reason) {
        if (lifecycle.isActive()) {
            log.warn("the cluster denied access to node " + node.id() + ", which keeps retrying: "
                    + reason.getMessage());
        }
    }

    @Override
    public void connected(long session) {
        node.outage.end();
        if (lifecycle.isActive() && session != 0) {
            disconnected = false;
            log.info("connected to the cluster");
        }
    }

    @Override
    public void sessionDoubtful(long session) {
        node.nearCaches().barrier();
        node.outage.begin();
        if (lifecycle.isActive()) {
            log.warn(client.epoch() > epoch
                    ? "a site failover has started epoch " + client.epoch() + " and ended the session: until node "
                            + node.id() + " has a new one, it is suspended and its HA verticles are stopped"
                    : "the cluster has not responded for so long that the session may have expired"
                            + " (sessionTimeoutMs is " + config.sessionTimeoutMs()
                            + ", and less applies after a closed connection): until it responds, this node is"
                            + " suspended and its HA verticles are stopped");
        }
        events().sessionDoubtful();
    }

    @Override
    public void sessionConfirmed(long session) {
        node.outage.end();
        if (lifecycle.isActive()) {
            log.info("the cluster is responding again: node " + node.id() + " is still a member");
        }
        events().sessionConfirmed();
    }

    @Override
    public void graceEnding(boolean ending) {
        if (node.ha.isEnabled()) {
            if (ending) {
                log.warn("node " + node.id() + " has not reconnected within its grace period: it stays a member, but"
                        + " its HA verticles are stopped until the cluster responds");
            }
            events().graceEnding(ending);
        }
    }

    @Override
    public void sessionLost(long session, String reason) {
        node.activity().sessionLosses.increment();
        node.locks.sessionLost(session);
        node.holders.sessionLost(session);
        node.registrations.sessionEnded();
        events().sessionLost(reason);
    }

    @Override
    public void registrationsWithdrawn() {
        events().registrationsWithdrawn();
    }

    @Override
    public void lockLost(String name, long token, String reason) {
        log.warn("lock " + name + " (fencing token " + token + ") was lost: " + reason);
    }

    @Override
    public void failed(Throwable cause) {
        if (lifecycle.isActive()) {
            log.error("node " + node.id() + " is closing because its connection to the cluster has failed", cause);
            node.connection.lost();
            node.leave();
            host.closeVertx();
        }
    }
}
