package io.bop.vxc.vertx;

import io.bop.vxc.vertx.impl.ManagerDiscovery;
import io.bop.vxc.vertx.impl.UnusedManager;
import io.bop.vxc.vertx.node.Candidate;
import io.bop.vxc.vertx.node.ClusterManagerBase;
import io.bop.vxc.vertx.node.ClusterNode;
import io.bop.vxc.vertx.node.Contexts;
import io.bop.vxc.vertx.node.Host;
import io.bop.vxc.vertx.node.Leadership;
import io.bop.vxc.vertx.node.Log;
import io.bop.vxc.vertx.node.Stages;
import io.bop.vxc.vertx.node.VertxGeneration;
import io.vertx.core.Completable;
import io.vertx.core.Context;
import io.vertx.core.Deployable;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxException;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.PromiseInternal;
import io.vertx.core.internal.VertxBootstrap;
import io.vertx.core.internal.VertxInternal;
import io.vertx.core.internal.logging.Logger;
import io.vertx.core.internal.logging.LoggerFactory;
import io.vertx.core.json.JsonObject;
import io.vertx.core.shareddata.AsyncMap;
import io.vertx.core.shareddata.Counter;
import io.vertx.core.shareddata.Lock;
import io.vertx.core.spi.cluster.ClusterManager;
import io.vertx.core.spi.cluster.NodeInfo;
import io.vertx.core.spi.cluster.RegistrationInfo;
import io.vertx.core.spi.cluster.RegistrationListener;
import io.vertx.core.spi.cluster.RegistrationUpdateEvent;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;

/**
 * The vertx-cluster cluster manager for Vert.x 5, a thin adapter around {@link ClusterNode}. Vert.x discovers it on the
 * class path automatically, or you can set it explicitly:
 *
 * <pre>
 *     Vertx.builder().withClusterManager(new BopClusterManager()).buildClustered();
 * </pre>
 *
 * <p>In order of increasing precedence, it is configured by {@code vxc.json} on the class path, the file named by
 * {@code -Dvxc.config}, environment variables such as {@code VERTX_CLUSTER_ENDPOINTS}, system properties such as
 * {@code -Dvxc.endpoints}, and the constructor argument. See {@link io.bop.vxc.vertx.config.VxcConfig} for the keys.
 * Thread-safe. Each Vert.x instance needs its own manager.
 */
public class BopClusterManager extends ClusterManagerBase implements ClusterManager {
    private volatile int quorumSize; // of the Vert.x that joins next; 0 = unknown
    private volatile Class<?> displaced; // the manager that its Vert.x discovered first; null: none
    private Vertx vertx; // that joins next
    private RegistrationListener registrationListener; // its

    /** Creates a manager that is configured only by files, environment variables and system properties. */
    public BopClusterManager() {
        this(null);
    }

    /** Creates a manager with settings that take precedence over all other sources. */
    public BopClusterManager(JsonObject config) {
        super(config);
        VertxGeneration.require(5);
    }

    /**
     * Creates a manager that uses the application's TLS context.
     *
     * @param config may be {@code null}
     * @param sslContext for all connections to vxcd, instead of the keys {@code tls}, {@code keyStore} and {@code
     *     trustStore}; see {@link io.bop.vxc.VxcOptions#sslContext}
     */
    public BopClusterManager(JsonObject config, SSLContext sslContext) {
        super(config, sslContext);
        VertxGeneration.require(5);
    }

    /**
     * Returns the manager of a Vert.x instance, for the operations that are not part of the Vert.x API.
     *
     * @throws VertxException if the instance is not clustered, or uses another manager
     */
    public static BopClusterManager of(Vertx vertx) {
        ClusterManager manager = ((VertxInternal) vertx).clusterManager();
        if (!(manager instanceof BopClusterManager)) {
            throw new VertxException("this Vert.x instance does not use BopClusterManager; its cluster manager is "
                    + (manager == null ? "none" : manager.getClass().getName()));
        }
        return (BopClusterManager) manager;
    }

    /** Deploys a singleton verticle with the default options. */
    public Future<Candidate> deploySingleton(String name, Function<Leadership, ? extends Deployable> factory) {
        return deploySingleton(name, factory, new DeploymentOptions());
    }

    /**
     * Runs a verticle on at most one of the nodes that make this call: the leader of the {@linkplain #election
     * election} with this name. The verticle is undeployed when its lock is in doubt, and the node campaigns again.
     *
     * <p>The future completes when the verticle has started here, or another node leads. If it fails, the node is not a
     * candidate; afterward, every failure is retried.
     *
     * @param factory creates a new verticle each time that this node is elected. It runs on the caller's context
     */
    public Future<Candidate> deploySingleton(String name, Function<Leadership, ? extends Deployable> factory,
            DeploymentOptions options) {
        return campaign(name, factory, options, node().vertx()::deployVerticle);
    }

    // ---- the life of a node ----

    /**
     * Vert.x calls this on the instance that it discovers, even if the application has chosen another one.
     *
     * @hidden
     */
    @Override
    public void init(VertxBootstrap builder) {
        UnusedManager.rejectQuarkusClustering();
        ClusterManager.super.init(builder);
        ClusterManager chosen = builder.clusterManager();
        if (!(chosen instanceof BopClusterManager) && ManagerOrigin.isDiscovered(chosen)) {
            displaced = chosen.getClass();
            builder.clusterManager(this); // see ManagerDiscovery
        }
        if (builder.clusterManager() instanceof BopClusterManager && builder.options() != null) {
            ((BopClusterManager) builder.clusterManager()).quorumSize = builder.options().getQuorumSize();
            UnusedManager.onVertxCreated(message -> new VertxLog().warn(message));
        }
    }

    @Override
    public void init(Vertx vertx) {
        this.vertx = vertx;
    }

    @Override
    public void join(Completable<Void> promise) {
        UnusedManager.onJoin();
        if (displaced != null) {
            promise.fail(ManagerDiscovery.conflict(displaced));
            return;
        }
        Vertx joining = vertx;
        ((VertxInternal) joining).addCloseHook(closed -> {
            closing(joining);
            drain(joining).whenComplete((done, failure) -> closed.succeed());
        });
        // Last, because a join that fails immediately closes Vert.x, which may then reject a hook.
        answer(promise, () -> join(joining, new VertxHost(joining, registrationListener)));
    }

    @Override
    public void leave(Completable<Void> promise) {
        Context context = contextOf(promise);
        answer(promise, () -> leave(context == null ? null : context.owner()));
    }

    // ---- nodes ----

    @Override
    public void setNodeInfo(NodeInfo info, Completable<Void> promise) {
        answer(promise, () -> setInfo(info));
    }

    @Override
    public void getNodeInfo(String nodeId, Completable<NodeInfo> promise) {
        answer(EventLoops::ofCaller, promise, () -> node().infoOf(nodeId));
    }

    // ---- registrations ----

    @Override
    public void registrationListener(RegistrationListener listener) {
        registrationListener = listener;
    }

    @Override
    public void addRegistration(String address, RegistrationInfo registration, Completable<Void> promise) {
        answer(Vertx::getOrCreateContext, promise, () -> node().addRegistration(address, registration));
    }

    @Override
    public void removeRegistration(String address, RegistrationInfo registration, Completable<Void> promise) {
        answer(Vertx::getOrCreateContext, promise, () -> super.removeRegistration(address, registration));
    }

    @Override
    public void getRegistrations(String address, Completable<List<RegistrationInfo>> promise) {
        answer(promise, () -> node().registrations(address));
    }

    // ---- shared data ----

    @Override
    public <K, V> void getAsyncMap(String name, Completable<AsyncMap<K, V>> promise) {
        Contexts.continueOn(node(), contextOf(promise));
        promise.complete(node().asyncMap(name), null);
    }

    @Override
    public void getCounter(String name, Completable<Counter> promise) {
        Contexts.continueOn(node(), contextOf(promise));
        promise.complete(node().counter(name), null);
    }

    @Override
    public void getLockWithTimeout(String name, long timeoutMs, Completable<Lock> promise) {
        answer(promise, () -> node().lock(name, timeoutMs, contextOf(promise)));
    }

    private static Context contextOf(Completable<?> promise) {
        return promise instanceof PromiseInternal ? ((PromiseInternal<?>) promise).context() : null;
    }

    private static <T> void answer(Completable<T> promise, Supplier<CompletionStage<T>> call) {
        Stages.whenDone(Stages.of(call), (result, failure) -> promise.complete(result, failure));
    }

    /** The same, told on a context of the node's Vert.x: what follows an answer must not hold up those of others. */
    private <T> void answer(Function<Vertx, Context> where, Completable<T> promise, Supplier<CompletionStage<T>> call) {
        if (!isActive()) {
            answer(promise, call); // it ends at once
            return;
        }
        Context context = where.apply(node().vertx());
        Stages.whenDone(Stages.of(call), (result, failure) ->
                Contexts.run(context, () -> promise.complete(result, failure)));
    }

    private final class VertxHost extends VertxDeployments implements Host {
        private final Vertx vertx;
        private final RegistrationListener listener;

        VertxHost(Vertx vertx, RegistrationListener listener) {
            super((VertxInternal) vertx);
            this.vertx = vertx;
            this.listener = listener;
        }

        @Override
        public void registrationsUpdated(RegistrationUpdateEvent event) {
            listener.registrationsUpdated(event);
        }

        @Override
        public boolean wantsUpdatesFor(String address) {
            return listener != null && listener.wantsUpdatesFor(address); // null: used without an event bus
        }

        @Override
        public boolean selectsInTurn() {
            return listener.getClass().getName().startsWith("io.vertx.core.");
        }

        @Override
        public void closeVertx() {
            vertx.close();
        }

        @Override
        public Context detach(Context context) {
            return ((VertxInternal) vertx).contextBuilder().withThreadingModel(context.threadingModel())
                    .withCloseFuture(((VertxInternal) vertx).closeFuture())
                    .withClassLoader(((ContextInternal) context).classLoader()).build();
        }

        @Override
        public int quorumSize() {
            return quorumSize;
        }

        @Override
        public Log log() {
            return new VertxLog();
        }
    }

    private static final class VertxLog implements Log {
        // Not in the manager, which must initialize under the wrong Vert.x to report it.
        private static final Logger LOGGER = LoggerFactory.getLogger(BopClusterManager.class);

        @Override
        public void info(String message) {
            LOGGER.info(message);
        }

        @Override
        public void warn(String message) {
            LOGGER.warn(message);
        }

        @Override
        public void error(String message, Throwable cause) {
            LOGGER.error(message, cause);
        }
    }
}
