package io.bop.vxc.vertx.config;

import io.bop.vxc.VxcOptions;
import io.bop.vxc.core.Endpoint;
import io.vertx.core.json.JsonObject;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.UnaryOperator;

/**
 * A bundled vxcd with a temporary directory that is shared with no other user, and can therefore be killed. It exists
 * for io.bop:vxc-junit5, and is not meant for applications. No file or variable configures it, except to select the
 * program. Thread-safe. The methods that start or stop it block.
 *
 * @hidden
 */
public final class PrivateServer implements AutoCloseable {
    private final ManagedServer server;

    private PrivateServer(ManagedServer server) {
        this.server = server;
    }

    /**
     * Starts a server.
     *
     * @param properties returns the values of {@code vxc.server.portable} and {@code vxc.server.unpackDirectory}, or
     *     {@code null}
     * @throws IllegalStateException if it cannot be started
     */
    public static PrivateServer start(UnaryOperator<String> properties) {
        BundledNode bundled = BundledNode.find();
        if (bundled == null) {
            throw new IllegalStateException("cannot start a vxcd for the test: io.bop:vxc-node is not on the class"
                    + " path; do not exclude it from the dependencies of io.bop:vxc-junit5");
        }
        JsonObject settings = new JsonObject().putNull("directory").put(ServerConfig.PRIVATE, "" + UUID.randomUUID());
        String variable = ServerConfig.variableOf("portable");
        add(settings, "the environment variable " + variable, "server.portable", System.getenv(variable));
        for (String key : new String[] {"server.portable", "server.unpackDirectory"}) {
            add(settings, "the property vxc." + key, key, properties.apply("vxc." + key));
        }
        return new PrivateServer(ManagedServer.acquire(new ServerConfig(settings, bundled)));
    }

    private static void add(JsonObject settings, String source, String key, String text) {
        if (text != null && !text.isEmpty()) {
            settings.mergeIn(Schema.parse(source, key, text).getJsonObject("server"));
        }
    }

    /** Returns "host:port", or {@code null} while the server is not listening. A restart may change the port. */
    public String endpoint() {
        Endpoint now = server.supervisor().endpoint();
        return now == null ? null : now.toString();
    }

    /** Returns the options of a client that follows the server across restarts. */
    public VxcOptions clientOptions() {
        String endpoint = server.endpoint();
        return new VxcOptions(endpoint).onlyGivenEndpoints().transport(server.transport(endpoint));
    }

    /** Returns the token file that a client without {@link #clientOptions} needs, or {@code null} if it needs none. */
    public String tokenFile() {
        Path file = NodeFiles.tokenFile(server.directory());
        return Files.exists(file) ? file.toString() : null;
    }

    /** Returns the directory that is deleted with the server. The caller may add its own files. */
    public Path temporaryDirectory() {
        return server.directory().getParent();
    }

    /** Kills the process, and returns when it has exited. It stays down until {@link #restart}. */
    public void kill() {
        await(server.supervisor().suspend(), "exit", ManagedServer.STOP_MS_MAX);
    }

    /** Starts the process again on the same data, and returns when it is listening. */
    public void restart() {
        await(server.supervisor().start(), "start", ManagedServer.START_MS_MAX);
    }

    private void await(CompletableFuture<Void> done, String action, int timeoutMs) {
        try {
            done.get(timeoutMs, TimeUnit.MILLISECONDS);
        } catch (ExecutionException e) {
            throw (IllegalStateException) e.getCause();
        } catch (TimeoutException e) {
            throw new IllegalStateException("the vxcd for " + server.directory() + " did not " + action + " within "
                    + timeoutMs + " ms", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while waiting for vxcd to " + action, e);
        }
    }

    /** Stops the server and deletes its directory. */
    @Override
    public void close() {
        server.release();
    }
}
