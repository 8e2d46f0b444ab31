package io.bop.vxc.vertx.node;

import io.bop.vxc.ClientListener;
import io.bop.vxc.NodeView;
import io.bop.vxc.VxcClient;
import io.bop.vxc.VxcError;
import io.bop.vxc.VxcException;
import io.bop.vxc.VxcOptions;
import io.bop.vxc.net.TcpTransport;
import io.bop.vxc.net.Transport;
import io.bop.vxc.vertx.config.ManagedServer;
import io.bop.vxc.vertx.config.Roster;
import io.bop.vxc.vertx.config.VxcConfig;
import io.bop.vxc.vertx.data.FencedLock;
import io.bop.vxc.vertx.data.LockTimeoutException;
import io.bop.vxc.vertx.data.NearCaches;
import io.bop.vxc.vertx.data.SharedCounter;
import io.bop.vxc.vertx.data.SharedMap;
import io.bop.vxc.vertx.data.SharedMultimap;
import io.bop.vxc.vertx.data.SharedSet;
import io.bop.vxc.vertx.data.SyncMap;
import io.bop.vxc.vertx.data.Values;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxException;
import io.vertx.core.eventbus.ReplyException;
import io.vertx.core.eventbus.ReplyFailure;
import io.vertx.core.json.JsonObject;
import io.vertx.core.shareddata.AsyncMap;
import io.vertx.core.shareddata.Counter;
import io.vertx.core.shareddata.Lock;
import io.vertx.core.spi.cluster.NodeInfo;
import io.vertx.core.spi.cluster.NodeListener;
import io.vertx.core.spi.cluster.RegistrationInfo;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.Supplier;

/**
 * A Vert.x instance as a node of the cluster. The managers for Vert.x 4 and 5 are thin adapters around this class.
 *
 * <p>The node is tied to one session. While it is disconnected, the event bus uses its cached registrations, and calls
 * wait until their timeout. If the session expires, because the JVM was paused or partitioned for longer than the
 * session timeout, the node rejoins under the same id. It restores the session, the node entry and info, the HA info
 * and its own registrations, in that order, and then refreshes each list of the event bus. The locks of the old session
 * are reported as lost.
 *
 * <p>Thread-safe. Only {@linkplain #syncMap sync maps} block. Stages complete on the dispatcher, a single thread that
 * preserves Raft log order. Those of maps, counters and locks are {@linkplain io.bop.vxc.Handle#direct direct}: they
 * may complete on a client's I/O thread, so they must move to a context before they run application code.
 */
public final class ClusterNode {
    /** Calls of an application that registers all its addresses, or fills a map, in one go. */
    private static final int CALLS_WAITING_MAX = 262_144;
    private static final byte[] NO_INFO = new byte[0];
    /** Milliseconds before the session can expire at which a node with exclusive work is suspended, to stop it. */
    static final long AHEAD_MS = 1000;
    /** Milliseconds that such a node has to reconnect after a close: a new primary is found within a second. */
    private static final long GRACE_MS = 3000;
    /**
     * Milliseconds that a returning node waits for nodes that lost their sessions with it before it reports their
     * departure, and for the others to finish taking over its verticles.
     */
    private static final long SETTLE_MS = 3000;

    private enum State { NEW, JOINING, ACTIVE, REJOINING, LEFT }

    private final String id;
    private final Vertx vertx;
    private final Host host;
    private final Log log;
    private final VxcConfig config;
    private final Values values;
    private final OrderedThread dispatcher;
    private final Membership members;
    private final ConnectionStates connection;
    private final Outage outage;
    private final NodeDirectory directory;
    private final Registrations registrations;
    private final Sessions sessions;
    private final Locks locks;
    private final Elections elections;
    private final UrgentStops urgentStops = new UrgentStops();
    private final Activity activity = new Activity();
    private final NearCaches nearCaches;
    private final Readiness readiness;
    private final AtomicReference<State> state = new AtomicReference<>(State.NEW);
    private final CompletableFuture<Void> left = new CompletableFuture<>();
    private final AtomicReference<ManagedServer> server = new AtomicReference<>();
    private volatile Roster roster; // set before server
    private CompletionStage<Void> serverReleased = CompletableFuture.completedFuture(null); // guarded by this
    private volatile long serverStartMs; // the part of joinTimeoutMs that starting the server took
    private volatile String endpoints;
    private volatile Transport transport = new TcpTransport();
    private volatile String machineAddress; // for the event bus, if the node is reached over loopback; or null
    private volatile VxcClient client;
    private volatile NodeInfo info;
    private final HighAvailability ha;
    // the following on the dispatcher alone
    private volatile int attempt; // to come back
    private byte[] clusterId; // where the node last entered
    private volatile long sessionId; // in which it did
    private long epoch; // of that session
    private boolean doubtful; // the session may be over
    private String lossReason; // why it was lost during the join, or null
    private boolean away; // it was, and all is not as before yet
    private final Backoff rejoinBackoff = new Backoff();
    private volatile String obstacle; // why it cannot come back yet; null: nothing is known against it

    /** @param id the node id, which is fixed for the lifetime of the Vert.x instance */
    public ClusterNode(String id, VxcConfig config, Vertx vertx, Host host) {
        this.id = id;
        this.config = config;
        this.vertx = vertx;
        this.host = host;
        log = host.log();
        values = config.values();
        OrderedThreads threads =
                new OrderedThreads(failure -> log.error("a cluster listener threw an exception", failure));
        left.thenRun(threads::retire);
        dispatcher = threads.create("dispatch");
        members = new Membership(id, config.nodeLeftWhenSuspended(), () -> threads.create("nodes"));
        connection = new ConnectionStates(() -> threads.create("connection"));
        sessions = new Sessions(vertx, dispatcher, this::isActive);
        outage = new Outage(sessions);
        directory = new NodeDirectory(this::client, sessions, members, outage);
        registrations = new Registrations(this, host, dispatcher, this::client, sessions, outage);
        ha = new HighAvailability(this, log, members, sessions, this::client);
        locks = new Locks(this, Locks.Use.LOCKS);
        elections = new Elections(this, dispatcher, new Locks(this, Locks.Use.ELECTIONS));
        nearCaches = new NearCaches(this, log, sessions::dispatchAfter);
        readiness = new Readiness(config, this::client, server::get);
    }

    // ---- coming and going ----

    /**
     * Joins the cluster, or fails with a message that suggests a remedy. A node cannot join again after a failure or
     * after leaving.
     */
    public CompletionStage<Void> join() {
        if (!state.compareAndSet(State.NEW, State.JOINING)) {
            return Stages.failed(new VertxException("cannot join the cluster: node " + id + " is already in state "
                    + state, true));
        }
        CompletableFuture<Void> joined = new CompletableFuture<>();
        Runnable release = Threads.holdJvm("join");
        Stages.unwrapped(Stages.of(this::enterFirst)).whenCompleteAsync((done, failure) -> {
            if (failure == null && state.compareAndSet(State.JOINING, State.ACTIVE)) {
                log.info("node " + id + " has joined the cluster at " + endpoints);
                obstacle = null;
                if (connection.hasListeners()) {
                    suspendAhead();
                }
                connection.connected();
                if (lossReason != null) { // after the node had entered, so no step of the join has noticed
                    sessionLost(lossReason);
                } else if (doubtful) {
                    cutOff();
                }
                joined.complete(null); // in here Vert.x starts the threads that hold the JVM from now on
                release.run();
                return;
            }
            leave().whenComplete((gone, none) -> {
                joined.completeExceptionally(failure == null ? hasLeft() : failure);
                release.run();
            });
        }, dispatcher);
        return joined;
    }

    private CompletionStage<Void> enterFirst() {
        config.warnings().forEach(log::warn);
        if (config.server() == null) {
            return CompletableFuture.completedFuture(config.endpoints()).thenComposeAsync(this::connect, dispatcher);
        }
        return CompletableFuture.supplyAsync(this::startServer, task -> Threads.run("server", task))
                .thenComposeAsync(this::connectTo, dispatcher);
    }

    private ManagedServer startServer() {
        long begunNs = System.nanoTime();
        ManagedServer started = ManagedServer.acquire(config.server(), log, config.joinTimeoutMs(), left);
        roster = new Roster(started, id);
        serverStartMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begunNs);
        server.set(started);
        readiness.serverStarted(started, log);
        return started;
    }

    private CompletionStage<Void> connectTo(ManagedServer started) {
        String at = started.endpoints();
        transport = started.transport(at);
        CompletableFuture<Void> result = new CompletableFuture<>();
        // A member's name may resolve only once it runs, so the address is looked up after the cluster has formed.
        Stages.into(result, connect(at)
                .thenRunAsync(() -> {
                    machineAddress = started.machineAddress();
                    roster.removeDeparted();
                }, task -> Threads.run("server", task))
                .thenRunAsync(() -> { }, dispatcher));
        CompletableFuture<IllegalStateException> failure = started.failure().toCompletableFuture();
        failure.thenAcceptAsync(result::completeExceptionally, dispatcher);
        result.whenComplete((done, failed) -> failure.cancel(false)); // a shared server must not retain this node
        return result;
    }

    /** On the dispatcher, so that all that hangs on the stages is there too. */
    private CompletionStage<Void> connect(String endpoints) {
        if (state.get() == State.LEFT) {
            throw hasLeft();
        }
        this.endpoints = endpoints;
        try {
            client = VxcClient.create(
                    options().closeGraceMs(config.closeGraceMs()).deltaEvents(true).listener(new Notices()));
        } catch (IllegalArgumentException e) { // files of TLS, or with the token
            throw new VertxException("cannot join the cluster at " + endpoints + ": " + e.getMessage(), e, true);
        }
        LongFunction<CompletionStage<Void>> enter = session -> roster == null ? enter(session)
                : roster.expireDeparted(client.cluster()).thenComposeAsync(done -> enter(session), dispatcher);
        return new JoinAttempts(config, log, client, server.get(), () -> state.get() == State.JOINING, enter)
                .run(endpoints, serverStartMs);
    }

    private static VertxException hasLeft() {
        return new VertxException("this node has left the cluster", true);
    }

    private VxcOptions options() {
        return config.clientOptions(endpoints)
                .transport(transport)
                .queueMax(CALLS_WAITING_MAX)
                .callObserver(activity)
                .executor(dispatcher);
    }

    /** Returns the options for the further clients that hold locks. */
    VxcOptions lockOptions() {
        return options().credentialsOf(client).clusterOf(client);
    }

    private CompletionStage<Void> enter(long session) {
        VxcClient to = client;
        lossReason = null;
        doubtful = false; // about the previous session, which a failed rejoin may have closed without a verdict
        // HA entries are obsolete in a restored cluster, but not when its nodes have merely lost their sessions.
        // Restoring a snapshot twice repeats the cluster id, but session ids never decrease within one history.
        // They also outlast a site failover, so that the verticles of nodes in the lost site are failed over.
        byte[] cluster = to.server().clusterId();
        epoch = to.epoch();
        String obsoleteMap = Arrays.equals(cluster, clusterId) && session > sessionId ? null : HaRegistry.MAP;
        CompletionStage<Void> addresses = registrations.sessionStarted();
        return new MemberWatch(to, sessions, members, directory, registrations::flush)
                .start(this::untilPermitted, () -> register(to, obsoleteMap))
                .thenCompose(done -> {
                    clusterId = cluster;
                    sessionId = session;
                    return addresses;
                });
    }

    /** Only a node that is starting may destroy the ephemeral state: one that rejoins still depends on it. */
    private CompletionStage<NodeView> register(VxcClient to, String obsoleteMap) {
        byte[] encoded = info == null ? NO_INFO : NodeInfos.encode(info);
        List<String> ephemeral = config.ephemeral();
        if (state.get() != State.JOINING || ephemeral.isEmpty()) {
            return to.nodes().joinWithView(id, encoded, obsoleteMap);
        }
        return new EphemeralStart(config, dispatcher, reason -> obstacle = reason)
                .run(() -> to.nodes().start(id, encoded, obsoleteMap, ephemeral));
    }

    /** Returns why the node cannot join or rejoin yet, or {@code null} if no reason is known. */
    String obstacle() {
        return obstacle;
    }

    /** A node that is not let back in keeps its new session, and with it the watches that are still permitted. */
    private <T> CompletionStage<T> untilPermitted(Supplier<CompletionStage<T>> step) {
        int mine = attempt;
        CompletableFuture<T> result = new CompletableFuture<>();
        Stages.whenDone(Stages.of(step), (done, failure) -> {
            if (!Stages.isDeniedOrLimited(failure) || mine != attempt || state.get() != State.REJOINING) {
                Stages.complete(result, done, failure);
                return;
            }
            cannotComeBack(failure);
            sessions.dispatchAfter(rejoinBackoff.after(failure),
                    () -> Stages.into(result, mine == attempt ? untilPermitted(step) : Stages.failed(failure)));
        });
        return result;
    }

    private void cannotComeBack(Throwable failure) {
        if (!Objects.equals(failure.getMessage(), obstacle)) {
            obstacle = failure.getMessage();
            log.warn("node " + id + " cannot rejoin the cluster yet: " + obstacle);
        }
        if (Stages.isDeniedOrLimited(failure)) {
            registrations.refused();
        }
    }

    private void rejoin() {
        VxcClient to = client;
        int mine = ++attempt;
        CompletionStage<Void> back = to
                .openSession(config.sessionTimeoutMs(), config.clientName(), VxcClient.FOREVER)
                .thenCompose(this::enter)
                .thenCompose(done -> registrations.addAllAgain());
        sessions.next();
        Stages.whenDone(back, (done, failure) -> {
            if (mine != attempt || state.get() != State.REJOINING) {
                return; // the new session was lost, too, and the next attempt is under way; or the node has left
            }
            if (failure == null && state.compareAndSet(State.REJOINING, State.ACTIVE)) {
                log.info("node " + id + " has rejoined the cluster");
                obstacle = null;
                rejoinBackoff.reset();
                settle(mine, System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(SETTLE_MS));
            } else if (failure != null) {
                registrations.sessionEnded();
                cannotComeBack(failure);
                long delayMs = rejoinBackoff.after(failure);
                to.closeSession().whenComplete((closed, none) -> sessions.dispatchAfter(delayMs, () -> {
                    if (mine == attempt) {
                        rejoin();
                    }
                }));
            }
        });
    }

    /** An outage or a site failover expires all sessions together, and their nodes rejoin within moments. */
    private void settle(int mine, long deadlineNs) {
        if (mine == attempt && members.missesNodes() && System.nanoTime() - deadlineNs < 0) {
            sessions.later(() -> settle(mine, deadlineNs));
            return;
        }
        Stages.whenDone(ha.rejoined(deadlineNs, () -> mine == attempt), (known, none) -> {
            if (mine == attempt) {
                away = false;
                comeBack();
            }
        });
    }

    private void sessionLost(String reason) {
        State now = state.get();
        doubtful = false;
        registrations.sessionEnded();
        if (now == State.LEFT || now == State.JOINING) {
            lossReason = reason;
            return;
        }
        away = true;
        cutOff();
        members.sessionLost();
        connection.lost();
        if (config.onExpired() == VxcConfig.OnExpired.CLOSE) {
            log.error("node " + id + " has lost its cluster membership (" + reason + ") and is closing because"
                    + " onExpired is \"close\"", null);
            sessions.end();
            host.closeVertx();
            return;
        }
        if (state.compareAndSet(State.ACTIVE, State.REJOINING) || state.get() == State.REJOINING) {
            log.warn("node " + id + " has lost its cluster membership (" + reason + ") and is rejoining");
            rejoin();
        }
    }

    /** Other nodes may take over this node's work soon, or already have, so it stops. May be repeated. */
    private void cutOff() {
        connection.suspended();
        members.cutOff(ha.cutOff());
    }

    /** Its place is sure, if nothing speaks against it. */
    private void comeBack() {
        if (!doubtful && !away && isActive()) {
            Stages.whenDone(ha.back(), (done, none) -> {
                if (doubtful || away) {
                    cutOff(); // again, meanwhile
                } else {
                    members.back(ha::restartVerticles);
                    connection.connected();
                }
            });
        }
    }

    /**
     * Atomically releases everything that the node owns. Always completes, is idempotent, and may be called during a
     * join.
     */
    public CompletionStage<Void> leave() {
        return leave(true);
    }

    /**
     * Closes the connections without leaving, as if the process had crashed: the node, its registrations and its locks
     * remain until their sessions expire. For tests. Always completes, and later calls fail as after {@link #leave}.
     */
    public CompletionStage<Void> abandon() {
        return leave(false);
    }

    private CompletionStage<Void> leave(boolean clean) {
        boolean first = state.getAndSet(State.LEFT) != State.LEFT;
        connection.close();
        VxcClient own = client;
        CompletionStage<Void> closed = own == null ? CompletableFuture.completedFuture(null)
                : clean ? own.shutdown() : own.abandon();
        sessions.end();
        ha.close();
        nearCaches.close();
        readiness.close();
        CompletionStage<Void> withdrawn = elections.close(clean);
        CompletionStage<Void> all = locks.close(clean).thenCompose(done -> withdrawn).thenCompose(done -> closed)
                .thenCompose(done -> stopServer());
        if (first) {
            all.whenComplete((done, failure) -> left.complete(null));
        }
        return left;
    }

    /** Concurrent calls all wait for the one that releases the server. */
    private synchronized CompletionStage<Void> stopServer() {
        ManagedServer started = server.getAndSet(null);
        if (started != null) {
            serverReleased = CompletableFuture.runAsync(() -> {
                roster.close();
                started.release();
            }, task -> Threads.run("server", task));
        }
        return serverReleased;
    }

    public boolean isActive() {
        State now = state.get();
        return now == State.ACTIVE || now == State.REJOINING;
    }

    /**
     * Returns the configured host or, by default, the local address of the connection to the cluster, which is
     * {@code null} before the first connection. A cluster member that reaches its own vxcd over loopback returns the
     * address at which the other members reach its machine.
     */
    public String clusterHost() {
        if (config.clusterHost() != null) {
            return config.clusterHost();
        }
        VxcClient now = client;
        SocketAddress address = now == null ? null : now.localAddress();
        InetAddress local = address instanceof InetSocketAddress ? ((InetSocketAddress) address).getAddress() : null;
        if (machineAddress != null && (local == null || local.isLoopbackAddress())) {
            return machineAddress;
        }
        return local == null ? null : local.getHostAddress();
    }

    // ---- nodes ----

    public String id() {
        return id;
    }

    public VxcConfig config() {
        return config;
    }

    /** Returns a copy of the node ids in join order. While the node is not connected, they are the last known ones. */
    public List<String> nodes() {
        return new ArrayList<>(members.nodes());
    }

    public void nodeListener(NodeListener listener) {
        if (listener != null && !ha.supervise(listener)) {
            members.listener(listener);
        }
    }

    ConnectionState connectionState() {
        return connection.current();
    }

    void addConnectionListener(ConnectionListener listener) {
        connection.add(listener);
        if (isActive()) {
            suspendAhead();
        }
    }

    void removeConnectionListener(ConnectionListener listener) {
        connection.remove(listener);
    }

    /** From now on, the node is suspended well before any other node can see it leave. May be repeated. */
    void suspendAhead() {
        client.doubtAhead(AHEAD_MS, GRACE_MS);
    }

    public NodeInfo info() {
        return info;
    }

    /** Publishes the info. This is a step of starting Vert.x, so it is retried for as long as a join. */
    public CompletionStage<Void> setInfo(NodeInfo info) {
        this.info = info;
        CompletableFuture<Void> result = new CompletableFuture<>();
        publishInfo(System.nanoTime(), result);
        return result;
    }

    private void publishInfo(long begunNs, CompletableFuture<Void> result) {
        Stages.whenDone(call(() -> client.nodes().setInfo(NodeInfos.encode(info))), (done, failure) -> {
            // ENOTFOUND: the node has a new session, but has not rejoined in it yet.
            boolean temporary = Stages.isUnavailable(failure) || Stages.is(failure, VxcError.ENOTFOUND);
            if (temporary && TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begunNs) < config.joinTimeoutMs()) {
                Threads.after(Backoff.jittered(Backoff.DELAY_MS_MIN),
                        () -> dispatcher.execute(() -> publishInfo(begunNs, result)));
            } else {
                Stages.complete(result, done, failure);
            }
        });
    }

    public CompletionStage<NodeInfo> infoOf(String nodeId) {
        return call(() -> dispatcher.call(() -> directory.get(nodeId)));
    }

    /**
     * Succeeds if the primary, backed by a quorum, confirms within the call timeout that this node is a member. The
     * result is informational: the node id, the number of nodes and the server that responded.
     */
    public CompletionStage<JsonObject> health() {
        return call(() -> client.nodes().list().thenApply(nodes -> {
            if (!nodes.containsKey(id) || state.get() != State.ACTIVE) {
                String why = obstacle;
                throw new VertxException("this node has lost its cluster membership"
                        + (why == null ? "" : ": " + why), true);
            }
            return new JsonObject()
                    .put("nodeId", id)
                    .put("nodes", nodes.size())
                    .put("server", "node " + client.server().nodeId() + ", vxcd " + client.server().version());
        }).thenCompose(readiness::check));
    }

    // ---- registrations ----

    public CompletionStage<Void> addRegistration(String address, RegistrationInfo registration) {
        return call(() -> registrations.add(address, registration));
    }

    /** Removes a registration. It does nothing after leaving, because closing the session has removed it. */
    public CompletionStage<Void> removeRegistration(String address, RegistrationInfo registration) {
        return isActive() ? urgentStops.unlessUrgent(registrations.remove(address, registration))
                : CompletableFuture.completedFuture(null);
    }

    /** Makes other nodes stop sending to this node's current consumers, and returns whether it has any. */
    CompletionStage<Boolean> withdrawRegistrations() {
        return call(registrations::withdrawOwn);
    }

    /**
     * Returns the registrations of an address. It fails with a ReplyException, the only type of failure that the event
     * bus passes on to the sender of a request.
     */
    public CompletionStage<List<RegistrationInfo>> registrations(String address) {
        CompletableFuture<List<RegistrationInfo>> found = new CompletableFuture<>();
        Stages.whenDone(call(() -> registrations.get(address)), (list, failure) -> Stages.complete(found, list,
                failure == null ? null : new ReplyException(ReplyFailure.ERROR,
                        "cannot look up the consumers of an event bus address: " + failure.getMessage())));
        return found;
    }

    // ---- data ----

    public <K, V> AsyncMap<K, V> asyncMap(String name) {
        return new SharedMap<>(this, Objects.requireNonNull(name, "name"), values);
    }

    public <K, V> Map<K, V> syncMap(String name) {
        SyncMap<K, V> map = new SyncMap<>(this, Objects.requireNonNull(name, "name"), values);
        return name.equals(HaRegistry.MAP) ? haInfoMap(map) : map;
    }

    @SuppressWarnings("unchecked") // Vert.x has texts in it
    private <K, V> Map<K, V> haInfoMap(Map<K, V> map) {
        return (Map<K, V>) new HaInfoMap(id, (Map<String, String>) map, ha);
    }

    public <E> SharedSet<E> set(String name) {
        return new SharedSet<>(this, Objects.requireNonNull(name, "name"), values);
    }

    public <K, V> SharedMultimap<K, V> multimap(String name) {
        return new SharedMultimap<>(this, Objects.requireNonNull(name, "name"), values);
    }

    public Counter counter(String name) {
        return new SharedCounter(this, Objects.requireNonNull(name, "name"));
    }

    /** Acquires a lock. Fails with "Timed out waiting to get lock …" if it is not granted in time. */
    public CompletionStage<Lock> lock(String name, long timeoutMs) {
        Context context = vertx.getOrCreateContext();
        return call(() -> activity.lockWait(locks.acquire(name, timeoutMs, null).thenApply(held ->
                new FencedLock(this, held.orElseThrow(() -> new LockTimeoutException(name)), context,
                        locks::release))));
    }

    /** @param deploy runs on the caller's context each time that the node is elected */
    Future<Candidate> campaign(String name, Function<Leadership, Future<String>> deploy) {
        return Contexts.future(vertx, call(() -> elections.campaign(name, deploy)));
    }

    // ---- for what is shared ----

    public Vertx vertx() {
        return vertx;
    }

    public NearCaches nearCaches() {
        return nearCaches;
    }

    /**
     * Runs a call in the session. If it is rejected because the session has just expired, it is retried in the next.
     */
    public <T> CompletionStage<T> inSession(Function<VxcClient, CompletionStage<T>> call) {
        return call(() -> sessions.retried(() -> call.apply(client)));
    }

    /** The same if {@code session} is 0. Otherwise it must bind its writes to that session, and is not retried. */
    public <T> CompletionStage<T> inSession(long session, Function<VxcClient, CompletionStage<T>> call) {
        return session == 0 ? inSession(call) : call(() -> call.apply(client));
    }

    /** Returns the id of the session if the node holds a lock or a leadership, and otherwise 0. */
    public long lockSession() {
        return locks.holdsAny() ? sessionId : 0;
    }

    /** Returns whether the context belongs to a singleton verticle, or to a verticle that one has deployed. */
    public boolean isInSingleton(Context context) {
        return host.isInSingleton(context);
    }

    /**
     * Calls {@code release} when the verticle of the context is undeployed or fails to start, or when Vert.x closes if
     * the context has no verticle. If that has already happened, it is called immediately, and possibly twice. The
     * undeployment waits for its result, which therefore must not depend on the cluster.
     *
     * @return cancels the call. The caller must keep it, because Vert.x 4 holds its hooks weakly
     */
    public Runnable onUndeploy(Context context, Supplier<CompletionStage<?>> release) {
        return host.onUndeploy(context, release);
    }

    /** See {@link Host#detach}. */
    public Context detach(Context context) {
        return host.detach(context);
    }

    /** Runs the task on the dispatcher after the delay, unless the node has left. It outlives the calling verticle. */
    public void dispatchAfter(long delayMs, Runnable task) {
        sessions.dispatchAfter(delayMs, task);
    }

    /** Returns whether the current thread completes stages, in which case it must not block on one. */
    public boolean isDispatcher() {
        return dispatcher.isHere();
    }

    /** Enables HA handling if this node is publishing its HA info, because it must then be warned before a failover. */
    public void haInfoPut(String map, Object key, Object json) {
        if (map.equals(HaRegistry.MAP) && id.equals(key)) {
            ha.enable();
        }
    }

    VxcClient client() {
        return client;
    }

    Log log() {
        return log;
    }

    UrgentStops urgentStops() {
        return urgentStops;
    }

    Activity activity() {
        return activity;
    }

    private <T> CompletionStage<T> call(Supplier<CompletionStage<T>> call) {
        if (!isActive()) {
            return Stages.failed(state.get() == State.LEFT
                    ? hasLeft() : new VertxException("this node has not joined the cluster", true));
        }
        return Stages.of(call);
    }

    // ---- what the client tells, on the dispatcher ----

    private final class Notices implements ClientListener {
        private boolean broken; // and told: each further attempt is none worth telling

        @Override
        public void disconnected(String reason) {
            nearCaches.barrier();
            outage.disconnected();
            if (isActive() && !broken) {
                broken = true;
                log.warn("lost the connection to the cluster, reconnecting: " + reason);
            }
        }

        @Override
        public void denied(VxcException reason) {
            if (isActive()) {
                log.warn("the cluster denied access to node " + id + ", which keeps retrying: " + reason.getMessage());
            }
        }

        @Override
        public void connected(long session) {
            outage.end();
            if (isActive() && session != 0) {
                broken = false;
                log.info("connected to the cluster");
            }
        }

        @Override
        public void sessionDoubtful(long session) {
            doubtful = true;
            nearCaches.barrier();
            outage.begin();
            if (isActive()) {
                log.warn(client.epoch() > epoch
                        ? "a site failover has started epoch " + client.epoch() + " and ended the session: until node "
                                + id + " has a new one, it is suspended and its HA verticles are stopped"
                        : "the cluster has not responded for so long that the session may have expired"
                                + " (sessionTimeoutMs is " + config.sessionTimeoutMs()
                                + ", and less applies after a closed connection): until it responds, this node is"
                                + " suspended and its HA verticles are stopped");
                cutOff();
            }
        }

        @Override
        public void sessionConfirmed(long session) {
            doubtful = false;
            outage.end();
            if (isActive()) {
                log.info("the cluster is responding again: node " + id + " is still a member");
                comeBack();
            }
        }

        @Override
        public void sessionLost(long session, String reason) {
            activity.sessionLosses.increment();
            ClusterNode.this.sessionLost(reason);
        }

        @Override
        public void failed(Throwable cause) {
            if (isActive()) {
                log.error("node " + id + " is closing because its connection to the cluster has failed", cause);
                connection.lost();
                leave();
                host.closeVertx();
            }
        }
    }
}
