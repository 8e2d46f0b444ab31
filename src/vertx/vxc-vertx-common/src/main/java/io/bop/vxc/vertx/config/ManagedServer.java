package io.bop.vxc.vertx.config;

import io.bop.vxc.core.Endpoint;
import io.bop.vxc.net.TcpTransport;
import io.bop.vxc.net.Transport;
import io.bop.vxc.vertx.node.Log;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.logging.Level;
import java.util.logging.Logger;

/**
 * A supervised vxcd child process: the bundled one, native or portable, or the one that {@code server.binary} names.
 *
 * <p>Callers that name the same directory share a vxcd, also across JVMs and class loaders. So do callers in one JVM
 * that have the same settings and a temporary directory. The first {@link #acquire} starts it, the remaining users
 * restart it if it exits, and it stops when the last one has called {@link #release} or has exited. A vxcd that was
 * started by hand on the directory is used as it is and left running.
 *
 * <p>{@code DIRECTORY.log} and {@code DIRECTORY.lock} are created next to the directory. A temporary directory is
 * deleted when its vxcd stops. Thread-safe. The methods block, so do not call them on an event loop.
 *
 * @hidden
 */
public final class ManagedServer {
    /** How long vxcd may take to become ready by default, in milliseconds. It may have a long Raft log to replay. */
    public static final int START_MS_MAX = 30_000;
    /** How long vxcd may take to stop before it is killed, in milliseconds. Killing it loses no data. */
    public static final int STOP_MS_MAX = 10_000;

    /**
     * Those of this class loader, by directory or, with a temporary one, by settings. Guards itself and users, and is
     * not held while a server starts or stops.
     */
    private static final Map<Object, ManagedServer> SERVERS = new HashMap<>();

    private final ServerConfig config;
    private final Object key;
    private final Path directory;
    private final Supervisor supervisor;
    private int users;

    private ManagedServer(ServerConfig config, Object key, Path directory, Supervisor supervisor) {
        this.config = config;
        this.key = key;
        this.directory = directory;
        this.supervisor = supervisor;
    }

    /** Like {@link #acquire(ServerConfig, Log)}, with java.util.logging. */
    public static ManagedServer acquire(ServerConfig config) {
        return acquire(config, new JdkLog());
    }

    /**
     * Starts vxcd, or shares the running one, and blocks until it is ready. For a cluster member, it only waits until
     * the process runs.
     *
     * @param log receives the warnings of vxcd and its restarts; that of the first user applies
     * @throws IllegalStateException if it cannot be started, is not ready within {@link #START_MS_MAX}, or already runs
     *     in this JVM with different settings
     */
    public static ManagedServer acquire(ServerConfig config, Log log) {
        return acquire(config, log, START_MS_MAX, "", new CompletableFuture<>());
    }

    /**
     * Like {@link #acquire(ServerConfig, Log)}, for a cluster manager that joins.
     *
     * @param timeoutMs the time for unpacking and starting vxcd. A cluster member has at least {@link #START_MS_MAX},
     *     because the other members may need it for a quorum
     * @param abandoned when it completes, a call that is still waiting fails
     */
    public static ManagedServer acquire(ServerConfig config, Log log, long timeoutMs, CompletionStage<?> abandoned) {
        return acquire(config, log, config.isMember() ? Math.max(timeoutMs, START_MS_MAX) : timeoutMs,
                " (joinTimeoutMs)", abandoned);
    }

    private static ManagedServer acquire(ServerConfig config, Log log, long timeoutMs, String setting,
            CompletionStage<?> abandoned) {
        long begunNs = System.nanoTime();
        if (config.isPortable()) {
            config.bundled().requirePortableRuntime();
        }
        ManagedServer server = share(config, log);
        boolean acquired = false;
        try {
            CompletableFuture<Void> usable = server.supervisor.start();
            abandoned.thenRun(() -> usable.completeExceptionally(
                    new IllegalStateException("the cluster manager was closed while vxcd was starting")));
            usable.get(TimeUnit.MILLISECONDS.toNanos(timeoutMs) - (System.nanoTime() - begunNs), TimeUnit.NANOSECONDS);
            acquired = true;
            return server;
        } catch (ExecutionException e) {
            throw (IllegalStateException) e.getCause();
        } catch (TimeoutException e) {
            throw new IllegalStateException(server.supervisor.describeDelay(timeoutMs + " ms" + setting));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while waiting for vxcd to start", e);
        } finally {
            if (!acquired) {
                server.release();
            }
        }
    }

    /** Finds or creates the server for these settings, and counts the caller as a user. */
    private static ManagedServer share(ServerConfig config, Log log) {
        Directories directories = new Directories(System::getenv, System::getProperty);
        try {
            Object key = config.isTemporary() ? config : directories.data(config, log::warn);
            synchronized (SERVERS) {
                ManagedServer server = SERVERS.get(key);
                if (server == null) {
                    Path data = config.isTemporary() ? directories.data(config, log::warn) : (Path) key;
                    server = new ManagedServer(config, key, data,
                            new Supervisor(config, new NodeFiles(data), directories, log));
                    SERVERS.put(key, server);
                } else if (!server.config.equals(config)) {
                    throw new IllegalStateException("this JVM already runs vxcd for " + key + " with the settings "
                            + server.config + "; cannot start it with " + config);
                }
                server.users++;
                return server;
            }
        } catch (IOException e) {
            throw new IllegalStateException(cannotStart(config) + Directories.reason(e) + " (server.directory or"
                    + " VERTX_CLUSTER_DATA sets the data directory, whose parent must be writable too)", e);
        } catch (InvalidPathException e) {
            throw new IllegalStateException(cannotStart(config) + e.getMessage(), e);
        }
    }

    static String cannotStart(ServerConfig config) {
        return config.bundled() != null ? "cannot start the bundled vxcd: "
                : "cannot start vxcd (\"server\" in vxc.json): ";
    }

    /** Returns the server's latest address as "host:port". */
    public String endpoint() {
        return config.isMember() ? new MemberAddresses(config).own() : supervisor.lastEndpoint().toString();
    }

    /** Returns the endpoints for a client: this server and, in a cluster, the other members. */
    public String endpoints() {
        return config.isMember() ? new MemberAddresses(config).all() : endpoint();
    }

    /**
     * Returns the transport for a client that was given these {@link #endpoints}. It follows a standalone server to
     * another port, and does not connect while the server is down, because another program may then have its port.
     */
    public Transport transport(String endpoints) {
        Transport tcp = new TcpTransport();
        if (config.isMember()) {
            return tcp;
        }
        Endpoint given = Endpoint.parse(endpoints).get(0);
        Transport own = new TcpTransport(() -> NodeFiles.token(directory));
        return (address, host) -> {
            if (address.getPort() != given.port || !host.equals(given.host)) {
                return tcp.open(address, host); // another member of a cluster that server.arguments has set up
            }
            Endpoint now = supervisor.endpoint();
            if (now == null) {
                throw new IOException("the vxcd for " + directory + " is not running");
            }
            return own.open(new InetSocketAddress(address.getAddress(), now.port), host);
        };
    }

    /**
     * Returns an address of this machine that the other members' machines can reach, or {@code null} if the server is
     * standalone or its cluster is on loopback. It may resolve host names.
     */
    public String machineAddress() {
        return config.isMember() ? new MemberAddresses(config).machine() : null;
    }

    /** Returns whether the server is a cluster member whose process is running, with or without a cluster. */
    public boolean isRunningMember() {
        return config.isMember() && supervisor.isRunning();
    }

    /** Completes with the reason if the server has exited and will not be restarted. */
    public CompletionStage<IllegalStateException> failure() {
        return supervisor.failure().thenApply(reason -> reason);
    }

    /** Returns the data directory. */
    public Path directory() {
        return directory;
    }

    /** Returns whether this JVM started the running server. */
    public boolean isOwn() {
        return supervisor.isOwn();
    }

    /**
     * Releases the server; call it once for each {@link #acquire}. The last call blocks until vxcd has exited, unless
     * other JVMs still use it.
     */
    public void release() {
        synchronized (SERVERS) {
            if (users == 0) {
                throw new IllegalStateException("the vxcd for " + directory + " was released more often than acquired");
            }
            if (--users > 0) {
                return;
            }
            SERVERS.remove(key);
        }
        supervisor.stop();
    }

    Supervisor supervisor() {
        return supervisor;
    }

    Process process() {
        return supervisor.lastChild();
    }

    private static final class JdkLog implements Log {
        private final Logger logger = Logger.getLogger(ManagedServer.class.getName());

        @Override
        public void info(String message) {
            logger.info(message);
        }

        @Override
        public void warn(String message) {
            logger.warning(message);
        }

        @Override
        public void error(String message, Throwable cause) {
            logger.log(Level.SEVERE, message, cause);
        }
    }
}
