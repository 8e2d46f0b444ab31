package io.bop.vxc.vertx.suites;

import io.bop.vxc.testing.Wait;
import io.bop.vxc.vertx.BopClusterManager;
import io.bop.vxc.vertx.config.ManagedServer;
import io.bop.vxc.vertx.config.VxcConfig;
import io.bop.vxc.vertx.node.Log;
import io.bop.vxc.vertx.testing.Managed;
import io.vertx.core.json.JsonObject;
import java.util.concurrent.CompletableFuture;

/** What all suites have: a namespace for each method, and the manager under test. */
final class Suites {
    /** The node from the vxc-node jar, if tests/java/run asks for it. It runs until the JVM exits. */
    private static final ManagedServer EMBEDDED = Boolean.getBoolean("test.embedded")
            ? ManagedServer.acquire(VxcConfig.load(new JsonObject()).server(), new ConsoleLog(), Wait.HANG_MS,
                    new CompletableFuture<>())
            : null;

    private Suites() {
    }

    static Managed<BopClusterManager> managed() {
        Managed<BopClusterManager> managed = new Managed<>(BopClusterManager.class,
                configuration -> new BopClusterManager(new JsonObject(configuration)), BopClusterManager::getNodeId);
        return EMBEDDED == null ? managed : managed.onEmbeddedNode(EMBEDDED.endpoint());
    }

    private static final class ConsoleLog implements Log {
        @Override
        public void info(String message) {
            System.err.println(message);
        }

        @Override
        public void warn(String message) {
            info(message);
        }

        @Override
        public void error(String message, Throwable cause) {
            info(message + ": " + cause);
        }
    }
}
