package io.bop.vxc.vertx.node;

import io.bop.vxc.vertx.config.VxcConfig;
import io.vertx.core.Vertx;
import io.vertx.core.VertxException;
import io.vertx.core.json.JsonObject;
import io.vertx.core.spi.cluster.NodeInfo;
import io.vertx.core.spi.cluster.NodeListener;
import io.vertx.core.spi.cluster.RegistrationInfo;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.WeakHashMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import javax.net.ssl.SSLContext;

/**
 * What the cluster managers of both generations have in common: the methods of Vert.x's SPI that did not change.
 *
 * <p>Quarkus copies a manager that it finds on the class path into the application that it builds. It calls the getters
 * of lists, long before anything is joined, and refuses a field that is named like a property without a setter
 * ({@code nodeId}, {@code nodes}, {@code nodeInfo}, {@code active}).
 */
public abstract class ClusterManagerBase {
    private final JsonObject given;
    private final SSLContext givenContext; // null: none
    private final Set<Vertx> refused = Collections.newSetFromMap(new WeakHashMap<>()); // guarded by this
    private final List<NodeListener> early = new ArrayList<>(); // set before joining; guarded by this
    private String id; // guarded by this
    private Vertx owner; // guarded by this; null: no Vert.x has joined by this manager, or it has left
    private volatile ClusterNode node;
    private volatile Farewell farewell;
    private volatile AddressCheck addressCheck;

    protected ClusterManagerBase(JsonObject config) {
        given = config == null ? null : config.copy();
        givenContext = null;
    }

    protected ClusterManagerBase(JsonObject config, SSLContext sslContext) {
        given = config == null ? null : config.copy();
        givenContext = Objects.requireNonNull(sslContext, "sslContext");
    }

    /** Fails when another Vert.x has joined by this manager and has not left: that one goes on. */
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
            farewell = new Farewell(joining);
            addressCheck = new AddressCheck(joining, host.log());
            joining.nodeListener(addressCheck);
            early.forEach(joining::nodeListener);
        }
        CompletableFuture<Void> joined = Stages.unwrapped(joining.join());
        JoinWatch.start(joined, joining.config(), host.log());
        return joined;
    }

    /** A Vert.x begins to close: from now on it waits for nothing that a cluster which is away would have to answer. */
    protected synchronized void closing(Vertx vertx) {
        if (vertx == owner) {
            farewell.begin();
        }
    }

    /** Always completes, and may be repeated. */
    protected CompletionStage<Void> leave() {
        return leave(null);
    }

    /**
     * Always completes, and may be repeated.
     *
     * @param caller whose place is given back; one that was refused has none. {@code null}: it is not known
     */
    protected CompletionStage<Void> leave(Vertx caller) {
        synchronized (this) {
            if (node == null || caller != null && refused.remove(caller)) {
                return CompletableFuture.completedFuture(null);
            }
            owner = null;
        }
        return farewell.leave();
    }

    /** The node in the cluster, for what Vert.x does not ask for. */
    public ClusterNode node() {
        ClusterNode now = node;
        if (now == null) {
            throw new VertxException("the cluster manager has not joined the cluster yet", true);
        }
        return now;
    }

    /** As {@link ClusterNode#health}, but answers within the second that Vert.x' health checks have. */
    public CompletionStage<JsonObject> health() {
        return Stages.of(() -> new Answers(node()).health());
    }

    public boolean isActive() {
        return node != null && node.isActive();
    }

    /** The address of this host from which the cluster was reached, unless the configuration names another. */
    public String clusterHost() {
        return node == null ? null : node.clusterHost();
    }

    public String clusterPublicHost() {
        return node == null ? null : node.config().clusterPublicHost();
    }

    /**
     * Vert.x stamps it into every message, for its life. It is made when it is first asked for: a manager may be part
     * of an image from which many processes start.
     */
    public synchronized String getNodeId() {
        if (id == null) {
            id = UUID.randomUUID().toString();
        }
        return id;
    }

    /** Nobody before joining. */
    public List<String> getNodes() {
        return node == null ? Collections.emptyList() : node.nodes();
    }

    /** One that is set before joining is told of every cluster that this manager joins. */
    public synchronized void nodeListener(NodeListener listener) {
        if (owner != null) {
            node.nodeListener(listener);
        } else if (listener != null) {
            early.add(listener);
        }
    }

    /** {@code null} before the event bus listens. */
    public NodeInfo getNodeInfo() {
        return node == null ? null : node.info();
    }

    protected CompletionStage<Void> setInfo(NodeInfo info) {
        return node().setInfo(info).thenRun(addressCheck::begin);
    }

    /** While Vert.x closes, what the cluster does not take back ends with the session. */
    protected CompletionStage<Void> removeRegistration(String address, RegistrationInfo registration) {
        return farewell.unlessAway(node().removeRegistration(address, registration));
    }

    /** Returns a {@link java.util.concurrent.ConcurrentMap}. It blocks: use it on worker threads. */
    public <K, V> Map<K, V> getSyncMap(String name) {
        Map<K, V> map = node().syncMap(name);
        return name.equals(HaRegistry.MAP) ? new ClosingMap<>(map, farewell) : map;
    }
}
