package io.bop.vxc.junit5;

import java.util.Optional;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionConfigurationException;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolutionException;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.platform.commons.support.AnnotationSupport;

/**
 * Implements {@link VertxCluster}. It has no state: the cluster is in the store of its test, which JUnit closes after
 * the callbacks of all extensions, and the servers are in the store of the run. It resolves no {@code Vertx} parameter,
 * because vertx-junit5 does.
 */
final class ClusterExtension implements BeforeEachCallback, ParameterResolver {
    private static final Namespace NAMESPACE = Namespace.create(ClusterExtension.class);

    @Override
    public void beforeEach(ExtensionContext context) {
        requireManager();
        VertxCluster annotation = nearestAnnotation(context);
        NodeSettings settings = new NodeSettings(annotation);
        TestCluster cluster = new TestCluster(pool(context.getRoot()), settings);
        context.getStore(NAMESPACE).put(TestCluster.class, new Stored(cluster, cluster::close));
        cluster.start(annotation.nodes());
    }

    private static void requireManager() {
        try {
            Class.forName("io.bop.vxc.vertx.BopClusterManager");
        } catch (ClassNotFoundException | NoClassDefFoundError e) {
            throw new ExtensionConfigurationException("@VertxCluster needs Vert.x and its cluster manager; add the"
                    + " dependency io.bop:vxc-vertx5-embedded or vxc-vertx4-embedded", e);
        }
    }

    private static VertxCluster nearestAnnotation(ExtensionContext test) {
        for (ExtensionContext context = test; context != null; context = context.getParent().orElse(null)) {
            Optional<VertxCluster> found = AnnotationSupport.findAnnotation(context.getElement(), VertxCluster.class);
            if (found.isPresent()) {
                return found.get();
            }
        }
        throw new ExtensionConfigurationException("@VertxCluster has no effect where it is; put it on the test method"
                + " or its class");
    }

    private static ServerPool pool(ExtensionContext root) {
        synchronized (NAMESPACE) {
            Stored stored = root.getStore(NAMESPACE).get(ServerPool.class, Stored.class);
            if (stored == null) {
                ServerPool pool = new ServerPool(root::getConfigurationParameter);
                stored = new Stored(pool, pool::close);
                root.getStore(NAMESPACE).put(ServerPool.class, stored);
            }
            return (ServerPool) stored.value;
        }
    }

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        return parameter.getParameter().getType() == TestCluster.class;
    }

    @Override
    public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
        Stored stored = context.getStore(NAMESPACE).get(TestCluster.class, Stored.class);
        if (stored == null) {
            throw new ParameterResolutionException("cannot pass a TestCluster to " + parameter.getDeclaringExecutable()
                    + ": each test has its own cluster, so declare the parameter in a test, @BeforeEach or @AfterEach"
                    + " method");
        }
        return stored.value;
    }

    /** JUnit closes a CloseableResource before release 5.13, and an AutoCloseable from then on. */
    @SuppressWarnings("deprecation")
    private static final class Stored implements AutoCloseable, ExtensionContext.Store.CloseableResource {
        final Object value;
        private final Runnable close;

        Stored(Object value, Runnable close) {
            this.value = value;
            this.close = close;
        }

        @Override
        public void close() {
            boolean interrupted = Thread.interrupted(); // by a timeout, which must not skip the cleanup
            try {
                close.run();
            } finally {
                if (interrupted) {
                    Thread.currentThread().interrupt();
                }
            }
        }
    }
}
