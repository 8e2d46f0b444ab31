package io.bop.vxc.vertx.node;

import io.bop.vxc.VxcClient;
import io.bop.vxc.VxcError;
import io.bop.vxc.VxcNodes;
import io.bop.vxc.core.Ordering;
import io.bop.vxc.net.TcpTransport;
import io.bop.vxc.vertx.config.VxcConfig;
import io.bop.vxc.vertx.data.NearCaches;
import io.bop.vxc.vertx.data.SharedCounter;
import io.bop.vxc.vertx.data.SharedMap;
import io.bop.vxc.vertx.data.SharedMultimap;
import io.bop.vxc.vertx.data.SharedSet;
import io.bop.vxc.vertx.data.SyncMap;
import io.bop.vxc.vertx.data.Values;
import io.bop.vxc.vertx.impl.Deployments;
import io.bop.vxc.vertx.impl.LiveReload;
import io.bop.vxc.vertx.impl.Owner;
import io.bop.vxc.vertx.impl.Owners;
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
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * A Vert.x instance as a node of the cluster. The managers for Vert.x 4 and 5 are thin adapters around this class.
 *
 * <p>One session owns the node's entry, registrations, watches, locks and leaderships. While the node is disconnected,
 * the event bus uses its cached registrations, and calls wait until their timeout. If the session expires, the node
 * rejoins under the same id, without its locks.
 *
 * <p>Thread-safe. Only sync maps block. Stages complete on the dispatcher, a single thread that preserves Raft log
 * order. Those of maps, counters and locks are {@linkplain io.bop.vxc.Handle#direct direct}: they may complete on a
 * client's I/O thread, so they must move to a context before they run application code.
 */
public final class ClusterNode {
    // The parts that NodeSession and CloseSequence drive.
    final OrderedThread dispatcher;
    final NodeSession session;
    final EmbeddedServer server;
    final Membership members;
    final ConnectionStates connection;
    final Outage outage;
    final NodeDirectory directory;
    final Registrations registrations;
    final Sessions sessions;
    final HighAvailability ha;
    final Locks locks;
    final Elections elections;
    final HolderSessions holders = new HolderSessions(this);
    final EventBusAddress address = new EventBusAddress(this);
    final CallOrder order;
    final Readiness readiness;
    final CloseSequence closing;
    final LiveReload liveReload;
    final Deployments deployments;
    final Owners owners;
    final Undeployment undeployment;

    private final String id;
    private final Vertx vertx;
    private final Host host;
    private final Log log;
    private final VxcConfig config;
    private final Values values;
    private final Lifecycle lifecycle;
    private final UrgentStops urgentStops = new UrgentStops();
    private final Activity activity = new Activity();
    private final NearCaches nearCaches;
    private final AtomicBoolean touchSupported = new AtomicBoolean();
    private volatile NodeInfo info;

    /**
     * @param id the node id, which is fixed for the lifetime of the Vert.x instance
     * @hidden
     */
    public ClusterNode(String id, VxcConfig config, Vertx vertx, Host host) {
        this.id = id;
        this.config = config;
        this.vertx = vertx;
        this.host = host;
        log = host.log();
        values = config.values();
        deployments = host instanceof Deployments ? (Deployments) host : null;
        order = new CallOrder(this);
        OrderedThreads threads =
                new OrderedThreads(failure -> log.error("a cluster listener threw an exception", failure));
        Stages.logTo(log);
        dispatcher = threads.create("dispatch");
        liveReload = new LiveReload(vertx, dispatcher);
        session = new NodeSession(this, host);
        lifecycle = session.lifecycle;
        server = new EmbeddedServer(id, config, log);
        members = new Membership(id, () -> threads.create("nodes"));
        connection = new ConnectionStates(() -> threads.create("connection"));
        sessions = new Sessions(dispatcher, this::isActive);
        outage = new Outage(sessions);
        directory = new NodeDirectory(this::registry, sessions, members, outage, session::membersChanged);
        registrations = new Registrations(this, host, dispatcher, this::client, sessions, outage);
        ha = new HighAvailability(this, threads.create("ha"), host.quorumSize());
        owners = new Owners(vertx, deployments, ha::isEnabled, ha::isStarting, this::dispatchAfter, config.timeoutMs());
        undeployment = new Undeployment(vertx, deployments, owners);
        locks = new Locks(this);
        elections = new Elections(this);
        nearCaches = new NearCaches(this, log, sessions::dispatchAfter);
        readiness = new Readiness(config, this::client, server::get);
        closing = new CloseSequence(this);
        Stages.then(closing.left, threads::retire);
    }

    // ---- coming and going ----

    /**
     * Joins the cluster, or fails with a message that suggests a remedy. A node cannot join again after a failure or
     * after leaving.
     *
     * @hidden
     */
    public CompletionStage<Void> join() {
        if (!lifecycle.join()) {
            return Stages.failed(new VertxException("cannot join the cluster: node " + id + " is already in state "
                    + lifecycle.state(), true));
        }
        CompletableFuture<Void> joined = new CompletableFuture<>();
        Runnable release = Threads.holdJvm("join");
        Stages.whenDone(Stages.of(this::connect), dispatcher, (done, failure) -> {
            if (failure == null && session.joined()) {
                joined.complete(null); // in here Vert.x starts the threads that hold the JVM from now on
                release.run();
                return;
            }
            Stages.then(leave(), () -> {
                joined.completeExceptionally(failure == null ? hasLeft() : failure);
                release.run();
            });
        });
        return joined;
    }

    private CompletionStage<Void> connect() {
        if (config.server() == null) {
            return dispatcher.call(() -> session.open(config.endpoints(), new TcpTransport()));
        }
        return server.start(closing.left).thenComposeAsync(started -> {
            String endpoints = started.endpoints();
            return server.supervise(started, session.open(endpoints, started.transport(endpoints)));
        }, dispatcher);
    }

    static VertxException hasLeft() {
        return new VertxException("this node has left the cluster", true);
    }

    /**
     * Atomically releases everything that the node owns. Always completes, is idempotent, and may be called during a
     * join.
     *
     * @hidden
     */
    public CompletionStage<Void> leave() {
        return closing.leave(true);
    }

    /**
     * Closes the connections without leaving, as if the process had crashed: the node, its registrations and its locks
     * remain until its session expires. For tests. Always completes, and later calls fail as after {@link #leave}.
     *
     * @hidden
     */
    public CompletionStage<Void> abandon() {
        return closing.leave(false);
    }

    /**
     * Makes Vert.x close without draining the event bus. For the end of a test.
     *
     * @hidden
     */
    public void skipDrain() {
        closing.skipDrain();
    }

    /** @hidden */
    public boolean isActive() {
        return lifecycle.isActive();
    }

    /**
     * Returns the configured host or, by default, the local address of the connection to the cluster, which is
     * {@code null} before the first connection. If that is loopback, but a server on this machine advertises a network
     * address, it returns that address.
     *
     * @hidden
     */
    public String clusterHost() {
        return config.clusterHost() != null ? config.clusterHost() : address.defaultHost();
    }

    // ---- nodes ----

    /** Returns the node id. */
    public String id() {
        return id;
    }

    /** Returns the effective configuration and its sources. */
    public VxcConfig config() {
        return config;
    }

    /**
     * Returns a copy of the node ids in join order. While the node is not connected, they are the last known ones.
     *
     * @hidden
     */
    public List<String> nodes() {
        return new ArrayList<>(members.nodes());
    }

    /** @hidden */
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
            session.suspendAhead();
        }
    }

    void removeConnectionListener(ConnectionListener listener) {
        connection.remove(listener);
    }

    /** @hidden */
    public NodeInfo info() {
        return info;
    }

    /**
     * Publishes the info, and fails if this node and another cannot reach each other. This is a step of starting
     * Vert.x, so it is retried for as long as a join.
     *
     * @hidden
     */
    public CompletionStage<Void> setInfo(NodeInfo info) {
        this.info = info;
        server.checkEventBus(info.host());
        closing.trackMessages();
        CompletableFuture<Void> result = new CompletableFuture<>();
        publishInfo(System.nanoTime(), result);
        return result;
    }

    private void publishInfo(long begunNs, CompletableFuture<Void> result) {
        Stages.whenDone(call(() -> address.publish(info)), (done, failure) -> {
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

    /** @hidden */
    public CompletionStage<NodeInfo> infoOf(String nodeId) {
        return call(() -> dispatcher.call(() -> directory.get(nodeId)));
    }

    /**
     * Succeeds if the primary, backed by a quorum, confirms within the call timeout that this node is a member. The
     * result is informational: the node id, the number of nodes and the server that responded.
     */
    public CompletionStage<JsonObject> health() {
        return call(() -> registry().list().thenApply(nodes -> {
            if (!nodes.containsKey(id) || !lifecycle.isMember()) {
                String why = session.obstacle();
                throw new VertxException("this node has lost its cluster membership"
                        + (why == null ? "" : ": " + why), true);
            }
            return new JsonObject()
                    .put("nodeId", id)
                    .put("nodes", nodes.size())
                    .put("server", "node " + client().server().nodeId() + ", vxcd " + client().server().version());
        }).thenCompose(readiness::check));
    }

    // ---- registrations ----

    /** @hidden */
    public CompletionStage<Void> addRegistration(String address, RegistrationInfo registration) {
        return call(() -> registrations.add(address, registration, order.ofCoordination()));
    }

    /**
     * Removes a registration. It does nothing after leaving, because closing the session has removed it.
     *
     * @hidden
     */
    public CompletionStage<Void> removeRegistration(String address, RegistrationInfo registration) {
        return isActive()
                ? urgentStops.unlessUrgent(registrations.remove(address, registration, order.ofCoordination()))
                : CompletableFuture.completedFuture(null);
    }

    /**
     * Returns the registrations of an address. It fails with a ReplyException, the only type of failure that the event
     * bus passes on to the sender of a request.
     *
     * @hidden
     */
    public CompletionStage<List<RegistrationInfo>> registrations(String address) {
        CompletableFuture<List<RegistrationInfo>> found = new CompletableFuture<>();
        Stages.whenDone(call(() -> registrations.get(address)), (list, failure) -> Stages.complete(found, list,
                failure == null ? null : new ReplyException(ReplyFailure.ERROR,
                        "cannot look up the consumers of an event bus address: " + failure.getMessage())));
        return found;
    }

    // ---- data ----

    /** @hidden */
    public <K, V> AsyncMap<K, V> asyncMap(String name) {
        return new SharedMap<>(this, Objects.requireNonNull(name, "name"), values);
    }

    /** @hidden */
    public <K, V> Map<K, V> syncMap(String name) {
        SyncMap<K, V> map = new SyncMap<>(this, Objects.requireNonNull(name, "name"), values);
        return name.equals(HaRegistry.MAP) ? haInfoMap(map) : map;
    }

    @SuppressWarnings("unchecked") // Vert.x has texts in it
    private <K, V> Map<K, V> haInfoMap(Map<K, V> map) {
        return (Map<K, V>) new HaInfoMap(id, (Map<String, String>) map, ha);
    }

    /** @hidden */
    public <E> SharedSet<E> set(String name) {
        return new SharedSet<>(this, Objects.requireNonNull(name, "name"), values);
    }

    /** @hidden */
    public <K, V> SharedMultimap<K, V> multimap(String name) {
        return new SharedMultimap<>(this, Objects.requireNonNull(name, "name"), values);
    }

    /** @hidden */
    public Counter counter(String name) {
        return new SharedCounter(this, Objects.requireNonNull(name, "name"));
    }

    /**
     * Acquires a lock. Fails with "Timed out waiting to get lock …" if it is not granted in time.
     *
     * @hidden
     */
    public CompletionStage<Lock> lock(String name, long timeoutMs) {
        return lock(name, timeoutMs, null);
    }

    /**
     * @param holder the context on which the caller receives the lock, or {@code null} for its current one
     * @hidden
     */
    public CompletionStage<Lock> lock(String name, long timeoutMs, Context holder) {
        Context context = holder != null ? holder : vertx.getOrCreateContext();
        return call(() -> activity.lockWait(locks.lock(name, timeoutMs, context)));
    }

    /** @param deploy runs on the caller's context each time that the node is elected */
    Future<Candidate> campaign(String name, Function<Leadership, Future<String>> deploy) {
        return Contexts.future(vertx, call(() -> elections.campaign(name, deploy)));
    }

    // ---- for what is shared ----

    /** @hidden */
    public Vertx vertx() {
        return vertx;
    }

    /** @hidden */
    public NearCaches nearCaches() {
        return nearCaches;
    }

    /**
     * Runs a call in the session. If it is rejected because the session has just expired, it is retried in the next.
     */
    public <T> CompletionStage<T> inSession(Function<VxcClient, CompletionStage<T>> call) {
        return call(() -> sessions.retried(() -> call.apply(client())));
    }

    /**
     * The same if {@code session} is 0. Otherwise it must bind its writes to that session, and is not retried.
     *
     * @hidden
     */
    public <T> CompletionStage<T> inSession(long session, Function<VxcClient, CompletionStage<T>> call) {
        return session == 0 ? inSession(call) : call(() -> call.apply(client()));
    }

    /**
     * Returns the place in the send queue for the caller's calls on shared data.
     *
     * @param session the only session in which a write may be sent, or 0
     * @hidden
     */
    public Ordering orderOfData(long session) {
        return order.ofData(session);
    }

    /**
     * Returns the queue in which calls wait for unfinished writes.
     *
     * @param type its class, which is internal and so cannot be part of this signature
     * @hidden
     */
    public <Q> Q callQueue(Class<Q> type) {
        return type.cast(order.queue);
    }

    /**
     * Returns the record of whether the cluster is known to change a TTL in one request.
     *
     * @hidden
     */
    public AtomicBoolean touchSupported() {
        return touchSupported;
    }

    /**
     * Returns the session of the caller's locks and leaderships, otherwise that of the node's, or 0 without any.
     *
     * @hidden
     */
    public long lockSession() {
        long ofCaller = holders.ofCaller();
        return ofCaller == 0 && isActive() ? client().lockSession() : ofCaller;
    }

    /**
     * Returns whether the context belongs to a singleton verticle, or to a verticle that one has deployed.
     *
     * @hidden
     */
    public boolean isInSingleton(Context context) {
        Owner owner = owners.of(context);
        return owner != null && owner.singletonSession() != null;
    }

    /**
     * Lets a thing outlive the verticle of the context; see {@link Owner#bequeath}.
     *
     * @hidden
     */
    public Runnable bequeath(Context context, Object key, Class<?> handler, Object thing, Consumer<Object> open,
            Runnable close) {
        return owners.of(context).bequeath(key, handler, thing, open, close);
    }

    /**
     * Calls {@code release} when the verticle of the context is undeployed or fails to start, or when Vert.x closes if
     * the context has no verticle. If that has already happened, it is called immediately, and possibly twice. The
     * undeployment waits for its result, which therefore must not depend on the cluster.
     *
     * @return cancels the call. The caller must keep it, because Vert.x 4 holds its hooks weakly
     * @hidden
     */
    public Runnable onUndeploy(Context context, Supplier<CompletionStage<?>> release) {
        return deployments.onUndeploy(context, release);
    }

    /**
     * See {@link LiveReload#runOnReload}.
     *
     * @hidden
     */
    public Runnable runOnReload(Runnable action) {
        return liveReload.runOnReload(action);
    }

    /**
     * See {@link Host#detach}.
     *
     * @hidden
     */
    public Context detach(Context context) {
        return host.detach(context);
    }

    /**
     * Runs the task on the dispatcher after the delay, unless the node has left. It outlives the calling verticle.
     *
     * @hidden
     */
    public void dispatchAfter(long delayMs, Runnable task) {
        sessions.dispatchAfter(delayMs, task);
    }

    /**
     * Returns whether the current thread completes stages, in which case it must not block on one.
     *
     * @hidden
     */
    public boolean isDispatcher() {
        return dispatcher.isHere();
    }

    /**
     * Enables HA handling if this node is publishing its HA info, because it must then be warned before a failover.
     *
     * @hidden
     */
    public void haInfoPut(String map, Object key, Object json) {
        if (map.equals(HaRegistry.MAP) && id.equals(key)) {
            ha.enable();
        }
    }

    /** @hidden */
    public void warn(String message) {
        log.warn(message);
    }

    VxcClient client() {
        return session.client();
    }

    /** The node registry. Its calls are urgent, because locks, the event bus and health checks depend on them. */
    VxcNodes registry() {
        return client().nodes().ordered(Ordering.URGENT);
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
            return Stages.failed(lifecycle.state() == Lifecycle.State.LEFT
                    ? hasLeft() : new VertxException("this node has not joined the cluster", true));
        }
        return Stages.of(call);
    }
}
