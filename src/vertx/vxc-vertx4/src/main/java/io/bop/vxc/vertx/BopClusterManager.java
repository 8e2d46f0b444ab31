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
import io.netty.channel.EventLoop;
import io.vertx.core.Context;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Verticle;
import io.vertx.core.Vertx;
import io.vertx.core.VertxException;
import io.vertx.core.impl.ContextInternal;
import io.vertx.core.impl.VertxBuilder;
import io.vertx.core.impl.VertxInternal;
import io.vertx.core.impl.future.PromiseInternal;
import io.vertx.core.impl.logging.Logger;
import io.vertx.core.impl.logging.LoggerFactory;
import io.vertx.core.json.JsonObject;
import io.vertx.core.shareddata.AsyncMap;
import io.vertx.core.shareddata.Counter;
import io.vertx.core.shareddata.Lock;
import io.vertx.core.spi.cluster.ClusterManager;
import io.vertx.core.spi.cluster.NodeInfo;
import io.vertx.core.spi.cluster.NodeSelector;
import io.vertx.core.spi.cluster.RegistrationInfo;
import io.vertx.core.spi.cluster.RegistrationUpdateEvent;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;

/**
 * The vertx-cluster cluster manager for Vert.x 4, a thin adapter around {@link ClusterNode}. Vert.x discovers it on the
 * class path automatically, or you can set it explicitly:
 *
 * <pre>
 *     VertxOptions options = new VertxOptions().setClusterManager(new BopClusterManager());
 *     Vertx.clusteredVertx(options, clustered -&gt; …);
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
    private NodeSelector selector; // its

    /** Creates a manager that is configured only by files, environment variables and system properties. */
    public BopClusterManager() {
        this(null);
    }

    /** Creates a manager with settings that take precedence over all other sources. */
    public BopClusterManager(JsonObject config) {
        super(config);
        VertxGeneration.require(4);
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
        VertxGeneration.require(4);
    }

    /**
     * Returns the manager of a Vert.x instance, for the operations that are not part of the Vert.x API.
     *
     * @throws VertxException if the instance is not clustered, or uses another manager
     */
    public static BopClusterManager of(Vertx vertx) {
        ClusterManager manager = ((VertxInternal) vertx).getClusterManager();
        if (!(manager instanceof BopClusterManager)) {
            throw new VertxException("this Vert.x instance does not use BopClusterManager; its cluster manager is "
                    + (manager == null ? "none" : manager.getClass().getName()));
        }
        return (BopClusterManager) manager;
    }

    /** Deploys a singleton verticle with the default options. */
    public Future<Candidate> deploySingleton(String name, Function<Leadership, ? extends Verticle> factory) {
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
    public Future<Candidate> deploySingleton(String name, Function<Leadership, ? extends Verticle> factory,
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
    public void init(VertxBuilder builder) {
        ClusterManager.super.init(builder);
        ClusterManager chosen = builder.clusterManager();
        if (!(chosen instanceof BopClusterManager) && isDiscovered(builder)) {
            displaced = chosen.getClass();
            builder.clusterManager(this); // see ManagerDiscovery
        }
        if (builder.clusterManager() instanceof BopClusterManager && builder.options() != null) {
            ((BopClusterManager) builder.clusterManager()).quorumSize = builder.options().getQuorumSize();
            UnusedManager.onVertxCreated(message -> new VertxLog().warn(message));
        }
    }

    /** Vert.x 4 takes an explicit manager from the options or from this property. */
    @SuppressWarnings("deprecation") // withClusterManager stores it in the options too
    private static boolean isDiscovered(VertxBuilder builder) {
        return builder.options() != null && builder.options().getClusterManager() == null
                && System.getProperty("vertx.cluster.managerClass") == null
                && ManagerDiscovery.finds(builder.clusterManager().getClass());
    }

    @Override
    public void init(Vertx vertx, NodeSelector selector) {
        this.vertx = vertx;
        this.selector = selector;
    }

    @Override
    public void join(Promise<Void> promise) {
        UnusedManager.onJoin();
        if (displaced != null) {
            promise.fail(ManagerDiscovery.conflict(displaced));
            return;
        }
        Vertx joining = vertx;
        ((VertxInternal) joining).addCloseHook(closed -> {
            closing(joining);
            drain(joining).whenComplete((done, failure) -> closed.complete());
        });
        // Last, because a join that fails immediately closes Vert.x, which may then reject a hook.
        answer(promise, () -> join(joining, new VertxHost(joining, selector)));
    }

    @Override
    public void leave(Promise<Void> promise) {
        Context context = contextOf(promise);
        answer(promise, () -> leave(context == null ? null : context.owner()));
    }

    // ---- nodes ----

    @Override
    public void setNodeInfo(NodeInfo info, Promise<Void> promise) {
        answer(promise, () -> setInfo(info));
    }

    @Override
    public void getNodeInfo(String nodeId, Promise<NodeInfo> promise) {
        answer(EventLoops::ofCaller, promise, () -> node().infoOf(nodeId));
    }

    // ---- registrations ----

    @Override
    public void addRegistration(String address, RegistrationInfo registration, Promise<Void> promise) {
        answer(Vertx::getOrCreateContext, promise, () -> node().addRegistration(address, registration));
    }

    @Override
    public void removeRegistration(String address, RegistrationInfo registration, Promise<Void> promise) {
        answer(Vertx::getOrCreateContext, promise, () -> super.removeRegistration(address, registration));
    }

    @Override
    public void getRegistrations(String address, Promise<List<RegistrationInfo>> promise) {
        answer(promise, () -> node().registrations(address));
    }

    // ---- shared data ----

    @Override
    public <K, V> void getAsyncMap(String name, Promise<AsyncMap<K, V>> promise) {
        Contexts.continueOn(node(), contextOf(promise));
        promise.complete(node().asyncMap(name));
    }

    @Override
    public void getCounter(String name, Promise<Counter> promise) {
        Contexts.continueOn(node(), contextOf(promise));
        promise.complete(node().counter(name));
    }

    @Override
    public void getLockWithTimeout(String name, long timeoutMs, Promise<Lock> promise) {
        answer(promise, () -> node().lock(name, timeoutMs, contextOf(promise)));
    }

    private static Context contextOf(Promise<?> promise) {
        return promise instanceof PromiseInternal ? ((PromiseInternal<?>) promise).context() : null;
    }

    private static <T> void answer(Promise<T> promise, Supplier<CompletionStage<T>> call) {
        Stages.whenDone(Stages.of(call), (result, failure) -> complete(promise, result, failure));
    }

    /** The same, told on a context of the node's Vert.x: what follows an answer must not hold up those of others. */
    private <T> void answer(Function<Vertx, Context> where, Promise<T> promise, Supplier<CompletionStage<T>> call) {
        if (!isActive()) {
            answer(promise, call); // it ends at once
            return;
        }
        Context context = where.apply(node().vertx());
        Stages.whenDone(Stages.of(call), (result, failure) ->
                Contexts.run(context, () -> complete(promise, result, failure)));
    }

    private static <T> void complete(Promise<T> promise, T result, Throwable failure) {
        if (failure == null) {
            promise.complete(result);
        } else {
            promise.fail(failure);
        }
    }

    private final class VertxHost extends VertxDeployments implements Host {
        private final Vertx vertx;
        private final NodeSelector selector;

        VertxHost(Vertx vertx, NodeSelector selector) {
            super((VertxInternal) vertx);
            this.vertx = vertx;
            this.selector = selector;
        }

        @Override
        public void registrationsUpdated(RegistrationUpdateEvent event) {
            selector.registrationsUpdated(event);
        }

        @Override
        public boolean wantsUpdatesFor(String address) {
            return selector != null && selector.wantsUpdatesFor(address); // null: used without an event bus
        }

        @Override
        public void routeInOrder(Runnable step) {
            EventLoop loop = ((ContextInternal) vertx.getOrCreateContext()).nettyEventLoop();
            if (loop.inEventLoop()) {
                step.run();
            } else {
                loop.execute(step);
            }
        }

        @Override
        public boolean selectsInTurn() {
            return selector.getClass().getName().startsWith("io.vertx.core.");
        }

        @Override
        public void closeVertx() {
            vertx.close();
        }

        @Override
        public Context detach(Context context) {
            VertxInternal owner = (VertxInternal) vertx;
            ContextInternal old = (ContextInternal) context;
            switch (context.threadingModel()) {
                case WORKER:
                    return owner.createWorkerContext(old.nettyEventLoop(), null, old.classLoader());
                case VIRTUAL_THREAD:
                    return owner.createVirtualThreadContext(old.nettyEventLoop(), old.classLoader());
                default:
                    return owner.createEventLoopContext(old.nettyEventLoop(), null, old.classLoader());
            }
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
