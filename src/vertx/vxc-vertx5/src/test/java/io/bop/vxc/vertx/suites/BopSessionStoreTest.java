package io.bop.vxc.vertx.suites;

import io.bop.vxc.testing.Ports;
import io.bop.vxc.vertx.BopClusterManager;
import io.bop.vxc.vertx.testing.Managed;
import io.bop.vxc.vertx.web.BopSessionStore;
import io.vertx.core.Vertx;
import io.vertx.ext.web.tests.handler.SessionHandlerTestBase;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Upstream's tests for every session store, with BopSessionStore. */
public class BopSessionStoreTest extends SessionHandlerTestBase {
    /** The port that the upstream suite hard-codes. */
    private static final int HTTP_PORT = 8080;

    @RegisterExtension
    public final Managed<BopClusterManager> managed = Suites.managed();

    private Vertx node;

    @BeforeAll
    public static void lockPort() {
        Ports.lock(HTTP_PORT);
    }

    @AfterAll
    public static void unlockPort() {
        Ports.unlock(HTTP_PORT);
    }

    @BeforeEach
    public void join() {
        node = Vertx.builder().withClusterManager(managed.manager()).buildClustered().await();
        store = BopSessionStore.create(node);
    }

    @AfterEach
    public void leave() {
        node.close().await();
    }
}
