package io.bop.vxc.vertx.node;

import io.bop.vxc.vertx.config.VxcConfig;
import io.bop.vxc.vertx.data.FencedData;
import io.bop.vxc.vertx.data.FencedLock;
import io.bop.vxc.vertx.data.SharedMultimap;
import io.bop.vxc.vertx.data.SharedSet;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Verticle;
import io.vertx.core.Vertx;
import io.vertx.core.VertxException;
import io.vertx.core.json.JsonObject;
import io.vertx.core.shareddata.Lock;
import io.vertx.core.spi.cluster.NodeInfo;
import io.vertx.core.spi.cluster.NodeListener;
import io.vertx.core.spi.cluster.RegistrationInfo;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.WeakHashMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;

/**
 * The methods that {@code BopClusterManager} has on both Vert.x 4 and 5: membership, listeners, elections, sets and
 * multimaps. Applications do not extend this class. Thread-safe.
 */
public abstract class ClusterManagerBase {
    // Quarkus copies a manager that it finds on the class path into the application at build time. It calls list
    // getters long before the manager joins, and rejects a field that is named like a property without a setter
    // (nodeId, nodes, nodeInfo, active).
    private final JsonObject given;
    private final SSLContext givenContext; // null: none
    private final Set<Vertx> refused = Collections.newSetFromMap(new WeakHashMap<>()); // guarded by this
    private final List<NodeListener> early = new ArrayList<>(); // set before joining; guarded by this
    private final List<ConnectionListener> connectionListeners = new ArrayList<>(); // guarded by this
    // The following cancel the removal of a listener at a live reload, and are guarded by this.
    private final Map<NodeListener, Runnable> nodeHooks = new IdentityHashMap<>();
    private final Map<ConnectionListener, Runnable> connectionHooks = new IdentityHashMap<>();
    private String id; // guarded by this
    private Vertx owner; // guarded by this; null: no Vert.x has joined by this manager, or it has left
    private volatile ClusterNode node;

    protected ClusterManagerBase(JsonObject config) {
        given = config == null ? null : config.copy();
        givenContext = null;
    }

    protected ClusterManagerBase(JsonObject config, SSLContext sslContext) {
        given = config == null ? null : config.copy();
        givenContext = Objects.requireNonNull(sslContext, "sslContext");
    }

    /** Joins the cluster. Fails if another Vert.x instance is using this manager; that instance is not affected. */
    protected CompletionStage<Void> join(Vertx vertx, Host host) {
        ClusterNode joining;
        synchronized (this) {
            if (owner != null && owner != vertx) {
                refused.add(vertx);
                return Stages.failed(new VertxException("this cluster manager is already used by another Vert.x"
                        + " instance, node "
                        + getNodeId() + ": create a separate BopClusterManager for each instance", true));
            }
            joining = new ClusterNode(getNodeId(), VxcConfig.load(given, givenContext), vertx, host);
            owner = vertx;
            node = joining;
            nodeHooks.clear();
            early.forEach(joining::nodeListener);
            connectionListeners.forEach(joining::addConnectionListener);
        }
        CompletableFuture<Void> joined = Stages.unwrapped(joining.join());
        JoinWatch.start(joined, joining, host.log());
        return joined;
    }

    /** Called when Vert.x starts to close. From then on, it does not wait for an unreachable cluster. */
    protected synchronized void closing(Vertx vertx) {
        if (vertx == owner) {
            node.closing.begin();
        }
    }

    /** Called after {@link #closing}. The stage completes when Vert.x may undeploy its verticles. */
    protected synchronized CompletionStage<Void> drain(Vertx vertx) {
        return vertx == owner ? node.closing.drainAndStop() : CompletableFuture.completedFuture(null);
    }

    /** Leaves the cluster. Always completes, and is idempotent. */
    protected CompletionStage<Void> leave() {
        return leave(null);
    }

    /**
     * Leaves the cluster. Always completes, and is idempotent.
     *
     * @param caller the instance that is leaving, or {@code null} if unknown. The call has no effect for an instance
     *     whose join was rejected
     */
    protected CompletionStage<Void> leave(Vertx caller) {
        synchronized (this) {
            if (node == null || caller != null && refused.remove(caller)) {
                return CompletableFuture.completedFuture(null);
            }
            owner = null;
        }
        return node.closing.finish();
    }

    /** Returns the cluster node, which has the operations that are not part of the Vert.x SPI. */
    public ClusterNode node() {
        ClusterNode now = node;
        if (now == null) {
            throw new VertxException("the cluster manager has not joined the cluster yet", true);
        }
        return now;
    }

    /** Like {@link ClusterNode#health}, but completes within the one-second timeout of Vert.x health checks. */
    public CompletionStage<JsonObject> health() {
        return Stages.of(() -> new Answers(node()).health());
    }

    public boolean isActive() {
        return node != null && node.isActive();
    }

    /** Returns the configured host or, by default, the local address of the connection to the cluster. */
    public String clusterHost() {
        return node == null ? null : node.clusterHost();
    }

    public String clusterPublicHost() {
        return node == null ? null : node.config().clusterPublicHost();
    }

    /**
     * Returns the node id, which Vert.x puts in every message for as long as it runs. The id is generated on first use,
     * because a manager may be part of a prebuilt application image from which many processes start.
     */
    public synchronized String getNodeId() {
        if (id == null) {
            id = UUID.randomUUID().toString();
        }
        return id;
    }

    /**
     * Returns the ids of all nodes as a list that the caller may modify. It is empty before joining, and the last known
     * one while this node is not {@linkplain #connectionState connected}.
     */
    public List<String> getNodes() {
        return node == null ? new ArrayList<>() : node.nodes();
    }

    /** Returns how certain this node is of its membership; {@code LOST} before joining and after leaving. */
    public ConnectionState connectionState() {
        return node == null ? ConnectionState.LOST : node.connectionState();
    }

    /**
     * Adds a listener, before or after joining. It first receives the current state, and is not notified when Vert.x
     * closes. Like a node with HA, a node that has had a listener is suspended before other nodes can see it leave, and
     * has a close grace period of at least 3 s. The listener outlives the calling verticle, until it is
     * {@linkplain #removeConnectionListener removed}.
     */
    public synchronized void addConnectionListener(ConnectionListener listener) {
        connectionListeners.add(Objects.requireNonNull(listener, "listener"));
        if (node != null) {
            node.addConnectionListener(listener);
            connectionHooks.computeIfAbsent(listener,
                    added -> node.runOnReload(() -> removeConnectionListener(added)));
        }
    }

    /** Removes a listener, if it was added. Only a notification that is already running can still follow. */
    public synchronized void removeConnectionListener(ConnectionListener listener) {
        connectionListeners.removeIf(each -> each == listener);
        if (node != null) {
            node.removeConnectionListener(listener);
            Optional.ofNullable(connectionHooks.remove(listener)).ifPresent(Runnable::run);
        }
    }

    /**
     * Adds a listener. It outlives the calling verticle, until it is {@linkplain #removeNodeListener removed}. One that
     * is added before joining applies to every cluster that this manager joins.
     */
    public synchronized void nodeListener(NodeListener listener) {
        if (owner != null) {
            node.nodeListener(listener);
            nodeHooks.computeIfAbsent(listener, added -> node.runOnReload(() -> removeNodeListener(added)));
        } else if (listener != null) {
            early.add(listener);
        }
    }

    /** Removes a listener, if it was added. Only a notification that is already running can still follow. */
    public synchronized void removeNodeListener(NodeListener listener) {
        early.removeIf(each -> each == listener);
        if (node != null) {
            node.members.removeListener(listener);
            Optional.ofNullable(nodeHooks.remove(listener)).ifPresent(Runnable::run);
        }
    }

    /** Returns this node's info, or {@code null} before the event bus is listening. */
    public NodeInfo getNodeInfo() {
        return node == null ? null : node.info();
    }

    protected CompletionStage<Void> setInfo(NodeInfo info) {
        return node().setInfo(info);
    }

    /** Removes a registration. While Vert.x is closing, one that cannot be removed disappears with the session. */
    protected CompletionStage<Void> removeRegistration(String address, RegistrationInfo registration) {
        return node().removeRegistration(address, registration);
    }

    /** Returns the election with this name, to campaign in it or to observe its leader. It sends no request. */
    public Election election(String name) {
        return new Election(node(), name);
    }

    /** Implements {@code deploySingleton}, whose verticle type differs between Vert.x 4 and 5. */
    protected <V> Future<Candidate> campaign(String name, Function<Leadership, ? extends V> factory,
            DeploymentOptions options, BiFunction<Supplier<Verticle>, DeploymentOptions, Future<String>> deploy) {
        Objects.requireNonNull(name, "name");
        Objects.requireNonNull(factory, "factory");
        Objects.requireNonNull(options, "options");
        if (options.isHa() || options.getInstances() != 1) {
            return Future.failedFuture(new IllegalArgumentException("singleton " + name + " must have one instance and"
                    + " no HA, because the election decides where it runs; it may deploy further verticles itself"));
        }
        DeploymentOptions copy = new DeploymentOptions(options);
        ClassLoader loader = options.getClassLoader(); // a copy lacks it
        ClusterNode current = node();
        return current.campaign(name, leadership -> deploy.apply(() -> {
            V verticle = factory.apply(leadership);
            if (!leadership.isHeld()) {
                throw new VertxException("the leadership ended while the verticle was being created", true);
            }
            return new SingletonVerticle(current, leadership, verticle);
        }, new DeploymentOptions(copy).setClassLoader(loader)));
    }

    /** Like {@link #withLock(String, long, Function)}, with Vert.x's default wait of 10 s. */
    public <T> Future<T> withLock(String name, Function<FencedData, Future<T>> block) {
        Objects.requireNonNull(block, "block");
        return node().vertx().sharedData().getLock(name).compose(lock -> runLocked(lock, block));
    }

    /**
     * Like {@code SharedData.withLock}, but passes the lock's {@linkplain FencedLock#sharedData fenced view} to the
     * block. Its writes fail once the lock is lost, on any thread. The lock is released when the block's future has
     * completed, or the block has thrown.
     *
     * @param timeoutMs how long to wait for the lock
     */
    public <T> Future<T> withLock(String name, long timeoutMs, Function<FencedData, Future<T>> block) {
        Objects.requireNonNull(block, "block");
        return node().vertx().sharedData().getLockWithTimeout(name, timeoutMs).compose(lock -> runLocked(lock, block));
    }

    private static <T> Future<T> runLocked(Lock lock, Function<FencedData, Future<T>> block) {
        return Future.succeededFuture(((FencedLock) lock).sharedData())
                .compose(data -> Objects.requireNonNull(block.apply(data), "the block of withLock returned null"))
                .andThen(outcome -> lock.release());
    }

    /** Returns a {@link java.util.concurrent.ConcurrentMap}. It blocks: use it on worker threads. */
    public <K, V> Map<K, V> getSyncMap(String name) {
        return node().syncMap(name);
    }

    /** Returns the set with this name, which its first element creates. It does not block. */
    public <E> SharedSet<E> getSet(String name) {
        return node().set(name);
    }

    /** Returns the multimap with this name, which its first entry creates. It does not block. */
    public <K, V> SharedMultimap<K, V> getMultimap(String name) {
        return node().multimap(name);
    }
}
