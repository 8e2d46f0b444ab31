package io.bop.vxc.vertx.suites;

import io.bop.vxc.testing.Ports;
import io.bop.vxc.vertx.BopClusterManager;
import io.bop.vxc.vertx.testing.Managed;
import io.vertx.core.spi.cluster.ClusterManager;
import io.vertx.ext.web.sstore.ClusteredSessionHandlerTest;
import org.junit.AfterClass;
import org.junit.BeforeClass;
import org.junit.Rule;

/** Upstream's ClusteredSessionHandlerTest. */
public class BopClusteredSessionHandlerTest extends ClusteredSessionHandlerTest {
    /** The first of the ports that the upstream suite hard-codes. */
    private static final int HTTP_PORT = 8080;

    @Rule(order = Managed.INNERMOST)
    public final Managed<BopClusterManager> managed = Suites.managed();

    @BeforeClass
    public static void lockPort() {
        Ports.lock(HTTP_PORT);
    }

    @AfterClass
    public static void unlockPort() {
        Ports.unlock(HTTP_PORT);
    }

    @Override
    protected ClusterManager getClusterManager() {
        return managed.manager();
    }
}
