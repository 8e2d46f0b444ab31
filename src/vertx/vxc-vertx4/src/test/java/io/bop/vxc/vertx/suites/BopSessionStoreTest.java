package io.bop.vxc.vertx.suites;

import io.bop.vxc.testing.Ports;
import io.bop.vxc.vertx.BopClusterManager;
import io.bop.vxc.vertx.testing.Managed;
import io.bop.vxc.vertx.web.BopSessionStore;
import io.vertx.core.spi.cluster.ClusterManager;
import io.vertx.ext.web.handler.SessionHandlerTestBase;
import org.junit.AfterClass;
import org.junit.BeforeClass;
import org.junit.Rule;

/** Upstream's tests for every session store, with BopSessionStore. */
public class BopSessionStoreTest extends SessionHandlerTestBase {
    /** The port that the upstream suite hard-codes. */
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
    public void setUp() throws Exception {
        super.setUp();
        startNodes(1);
        store = BopSessionStore.create(vertices[0]);
    }

    @Override
    protected ClusterManager getClusterManager() {
        return managed.manager();
    }
}
