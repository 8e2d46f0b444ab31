package io.bop.vxc.junit5;

import io.bop.vxc.SessionInfo;
import io.bop.vxc.VxcClient;
import io.bop.vxc.testing.Proxy;
import io.bop.vxc.vertx.config.PrivateServer;
import io.vertx.core.json.JsonObject;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/** A server of the {@link ServerPool}, and its administration. Used by one thread at a time, except for endpoint. */
final class TestServer {
    /** Bytes of data from earlier tests above which a server is replaced. The portable one keeps them in memory. */
    static final long STATE_BYTES_MAX = 16 << 20;

    private final PrivateServer process;
    private VxcClient admin; // null until it is needed
    private volatile boolean stopped;

    /** Starts a server. */
    TestServer(UnaryOperator<String> properties) {
        process = PrivateServer.start(properties);
    }

    /** Returns "host:port", or null while the server is not running. Thread-safe. */
    String endpoint() {
        return process.endpoint();
    }

    /**
     * Returns a new proxy to this server. A server without a token trusts the proxy's account, so the proxy must
     * refuse the other accounts itself.
     */
    Proxy newNetwork() {
        return new Proxy(this::endpoint, tokenFile() == null ? LocalAccounts::isTrusted : client -> true);
    }

    /** Returns null if the server needs no token. */
    String tokenFile() {
        return process.tokenFile();
    }

    /** Returns a directory that is deleted with the server's, also if this JVM is killed. */
    Path temporaryDirectory() {
        return process.temporaryDirectory();
    }

    boolean isStopped() {
        return stopped;
    }

    void stop() {
        stopped = true;
        closeAdmin(); // a new client does not wait for its next attempt to reconnect
        process.kill();
    }

    void start() {
        process.restart();
        stopped = false;
    }

    /** Returns the sessions of all namespaces. */
    List<SessionInfo> sessions(Deadline deadline) {
        return deadline.get("the session list", admin().cluster().sessions());
    }

    void expireSession(String nodeId, Deadline deadline) {
        expireSessions(session -> session.nodeId().equals(nodeId), deadline);
    }

    private void expireSessions(Predicate<SessionInfo> selected, Deadline deadline) {
        for (SessionInfo session : sessions(deadline)) {
            if (selected.test(session)) {
                deadline.get("a session to expire", admin().cluster().expireSession(session.session()));
            }
        }
    }

    /** Expires the sessions that a test has left, and returns whether the next test can use the server. */
    boolean reset() {
        try {
            if (stopped || endpoint() == null) {
                return false;
            }
            Deadline deadline = new Deadline("reset the test server", () -> false);
            expireSessions(session -> true, deadline);
            JsonObject status = new JsonObject(deadline.get("the status", admin().cluster().status()));
            return status.getJsonObject("bounds").getJsonObject("quota").getLong("used") <= STATE_BYTES_MAX;
        } catch (IllegalStateException e) {
            return false; // a new server replaces it, so no test is affected
        }
    }

    private VxcClient admin() {
        if (admin == null) {
            admin = VxcClient.create(process.clientOptions().clientName("vxc-junit5").executor(Runnable::run)
                    .timeoutMs(TimeUnit.SECONDS.toMillis(Deadline.SECONDS_MAX)));
        }
        return admin;
    }

    private void closeAdmin() {
        if (admin != null) {
            admin.abandon(); // it has no session
            admin = null;
        }
    }

    /** Stops the server and deletes its directory. */
    void close() {
        closeAdmin();
        process.close();
    }
}
