package io.bop.vxc;

import io.bop.vxc.core.ClusterMemory;
import io.bop.vxc.net.Resolver;
import io.bop.vxc.net.TcpTransport;
import io.bop.vxc.net.Transport;
import io.bop.vxc.tls.TokenFile;
import java.util.Objects;
import java.util.concurrent.Executor;
import javax.net.ssl.SSLContext;

/**
 * The configuration of a client. Set the options that differ from the defaults and pass the object to
 * {@link VxcClient#create}, which copies it. Not thread-safe.
 */
public final class VxcOptions {
    static final ClientListener NO_LISTENER = new ClientListener() { };

    String endpoints;
    String namespace = "";
    String clientName = "vxc-client";
    long timeoutMs = 5000;
    long pingIntervalMs = 20_000;
    long closeGraceMs;
    long withdrawRegistrationsMs;
    long markNodeMs;
    boolean locksOutlastGrace;
    long maxStalenessMs;
    ClusterMemory memory; // null: the client has its own
    int queueMax;
    boolean onlyGiven;
    boolean deltaEvents;
    boolean transientObjects;
    boolean keepLostLocks;
    CallObserver callObserver; // null: none
    Transport transport = new TcpTransport();
    CredentialOptions credentials = new CredentialOptions();
    Resolver resolver = Resolver.system();
    Executor executor;
    ClientListener listener = NO_LISTENER;

    /** @param endpoints a comma-separated list of "host:port"; one member is enough to discover the others */
    public VxcOptions(String endpoints) {
        this.endpoints = Objects.requireNonNull(endpoints, "endpoints");
    }

    VxcOptions(VxcOptions other) {
        endpoints = other.endpoints;
        namespace = other.namespace;
        clientName = other.clientName;
        timeoutMs = other.timeoutMs;
        pingIntervalMs = other.pingIntervalMs;
        closeGraceMs = other.closeGraceMs;
        withdrawRegistrationsMs = other.withdrawRegistrationsMs;
        markNodeMs = other.markNodeMs;
        locksOutlastGrace = other.locksOutlastGrace;
        maxStalenessMs = other.maxStalenessMs;
        memory = other.memory;
        queueMax = other.queueMax;
        onlyGiven = other.onlyGiven;
        deltaEvents = other.deltaEvents;
        transientObjects = other.transientObjects;
        keepLostLocks = other.keepLostLocks;
        callObserver = other.callObserver;
        transport = other.transport;
        credentials = new CredentialOptions(other.credentials);
        resolver = other.resolver;
        executor = other.executor;
        listener = other.listener;
    }

    /** Sets the namespace. Namespaces are isolated from each other. Default: "", the default namespace. */
    public VxcOptions namespace(String namespace) {
        this.namespace = Objects.requireNonNull(namespace, "namespace");
        return this;
    }

    /** Sets the name that the server shows in its listings. Default: "vxc-client". */
    public VxcOptions clientName(String name) {
        this.clientName = Objects.requireNonNull(name, "name");
        return this;
    }

    /** Sets the timeout in milliseconds for calls that do not specify their own. Default: 5000. */
    public VxcOptions timeoutMs(long timeoutMs) {
        this.timeoutMs = positive(timeoutMs);
        return this;
    }

    /**
     * Sets the longest time in milliseconds that a connected client goes without sending a frame. With a session, it is
     * at most a third of the session timeout. Default: 20000.
     */
    public VxcOptions pingIntervalMs(long intervalMs) {
        this.pingIntervalMs = positive(intervalMs);
        return this;
    }

    /**
     * Sets how long the server keeps the session after the client's connection closes. Default: 0, which means the
     * whole session timeout.
     *
     * <p>The connections of a killed process close immediately, so a short grace period removes its registrations
     * quickly. A live client reconnects within milliseconds, unless the network closes the connection and then fails. A
     * client that relies on the full session timeout, such as a lock holder, should not set a grace period.
     */
    public VxcOptions closeGraceMs(long graceMs) {
        if (graceMs < 0 || graceMs > 0xffffffffL) {
            throw new IllegalArgumentException("invalid grace period: " + graceMs + " ms");
        }
        this.closeGraceMs = graceMs;
        return this;
    }

    /**
     * Sets whether a session that holds a lock outlasts its {@linkplain #closeGraceMs(long) grace period}. It then only
     * {@linkplain ClientListener#registrationsWithdrawn loses its registrations}, and expires after the session
     * timeout. Default: false.
     */
    public VxcOptions locksOutlastGrace(boolean outlast) {
        this.locksOutlastGrace = outlast;
        return this;
    }

    /**
     * Sets how long after the connection closes the server {@linkplain ClientListener#registrationsWithdrawn removes
     * the registrations} of a session that has not expired. Default: 0, which leaves that to the grace period.
     */
    public VxcOptions withdrawRegistrationsMs(long delayMs) {
        if (delayMs < 0 || delayMs > 0xffffffffL) {
            throw new IllegalArgumentException("invalid withdrawal delay: " + delayMs + " ms");
        }
        this.withdrawRegistrationsMs = delayMs;
        return this;
    }

    /**
     * Sets the {@code mark_ms} of docs/reference/protocol.md. Default: 0, for no marks.
     *
     * @hidden
     */
    public VxcOptions markNodeMs(long delayMs) {
        this.markNodeMs = delayMs;
        return this;
    }

    /**
     * Limits {@linkplain Handle#stale stale reads} to nodes whose replication lag is known to be at most this many
     * milliseconds. Other nodes redirect them to the primary. Default: 0, which means no limit.
     *
     * <p>The first endpoint is the local node. A client without a session returns to it for a stale read, once it has
     * not needed the primary for {@link Limits#LOCAL_RETURN_MS}.
     */
    public VxcOptions maxStalenessMs(long limitMs) {
        if (limitMs < 0 || limitMs > 0xffffffffL) {
            throw new IllegalArgumentException("invalid staleness limit: " + limitMs + " ms; expected 1 to "
                    + 0xffffffffL + ", or 0 for no limit");
        }
        this.maxStalenessMs = limitMs;
        return this;
    }

    /**
     * Starts with the members that another client of the same cluster has learned, and shares the highest epoch with
     * it. The new client then works even if the configured endpoints were lost with their site, and neither client uses
     * an epoch that the other knows to be outdated. The other client may be closed.
     */
    public VxcOptions clusterOf(VxcClient client) {
        memory = client.memory();
        return this;
    }

    /**
     * Sets how many calls may queue, in order, while {@link Limits#PENDING_MAX} are in flight. The queue also holds at
     * most {@link Limits#QUEUE_BYTES_MAX} bytes. Time in the queue counts toward a call's timeout. Default: 0, so
     * excess calls fail with EBUSY.
     */
    public VxcOptions queueMax(int calls) {
        if (calls < 0) {
            throw new IllegalArgumentException("invalid queue size: " + calls + " calls");
        }
        this.queueMax = calls;
        return this;
    }

    /**
     * Connects only to the configured endpoints, never to addresses that the servers advertise. Use it for tools that
     * query specific nodes and for clients that reach the members through forwarded ports.
     */
    public VxcOptions onlyGivenEndpoints() {
        this.onlyGiven = true;
        return this;
    }

    /**
     * Requests membership and registration events that carry only the change instead of the full list; default false.
     */
    public VxcOptions deltaEvents(boolean enabled) {
        this.deltaEvents = enabled;
        return this;
    }

    /**
     * Makes the maps, sets and multimaps that this client's writes create vanish with their last element; default
     * false.
     *
     * @hidden
     */
    public VxcOptions transientObjects(boolean enabled) {
        this.transientObjects = enabled;
        return this;
    }

    /**
     * Enables TLS 1.3 for all connections. Default: plaintext.
     *
     * @param folder a directory with {@code ca.crt}, the CA certificates that verify the nodes, and optionally
     *     {@code tls.crt} and {@code tls.key}, which authenticate this client. The files are reread before each
     *     connection. If they are unusable then, the client logs the reason and keeps their previous contents.
     */
    public VxcOptions tls(String folder) {
        credentials.tls = path("tls", folder);
        return this;
    }

    /**
     * Enables TLS 1.3 with the trusted certificates of a PKCS #12 file, instead of {@link #tls}. Like all files, it is
     * read again before each connection.
     */
    public VxcOptions trustStore(String file) {
        credentials.trustStore.file = path("trustStore", file);
        return this;
    }

    /** Sets the password of the trust store. The array is copied. Default: none. */
    public VxcOptions trustStorePassword(char[] password) {
        credentials.trustStore.password = password.clone();
        return this;
    }

    /** A file with the password, which is read with the store. Surrounding white space is ignored. */
    public VxcOptions trustStorePasswordFile(String file) {
        credentials.trustStore.passwordFile = path("trustStorePasswordFile", file);
        return this;
    }

    /** A PKCS #12 file with one private key and its certificate chain. Requires {@link #trustStore}. */
    public VxcOptions keyStore(String file) {
        credentials.keyStore.file = path("keyStore", file);
        return this;
    }

    /** Sets the password of the key store and its key. The array is copied. Default: none. */
    public VxcOptions keyStorePassword(char[] password) {
        credentials.keyStore.password = password.clone();
        return this;
    }

    /** A file with the password, which is read with the store. Surrounding white space is ignored. */
    public VxcOptions keyStorePasswordFile(String file) {
        credentials.keyStore.passwordFile = path("keyStorePasswordFile", file);
        return this;
    }

    /**
     * Enables TLS with the key and trust managers of this context, instead of {@link #tls} or stores. The client still
     * requires TLS 1.3 and {@linkplain #tlsName the node's name}. Sessions are never resumed, so managers that reload
     * their certificates take effect with the next connection.
     */
    public VxcOptions sslContext(SSLContext context) {
        credentials.sslContext = Objects.requireNonNull(context, "context");
        return this;
    }

    /**
     * Sets the name that node certificates must contain. The value {@code address} stands for the host of the endpoint.
     * Default: {@code node.vxc.internal}.
     */
    public VxcOptions tlsName(String name) {
        if (name.isEmpty() || name.chars().anyMatch(c -> c <= ' ')) {
            throw new IllegalArgumentException("\"" + name + "\" is not a valid name for a TLS certificate");
        }
        credentials.tlsName = name;
        return this;
    }

    /**
     * Authenticates the client with the token on the first line of this file, which is reread before each connection.
     * The token is sent only over TLS or to loopback addresses; otherwise all calls fail with EDENIED.
     */
    public VxcOptions tokenFile(String file) {
        if (TokenFile.isToken(file)) {
            throw new IllegalArgumentException("tokenFile: expected the name of a file that contains the token, not the"
                    + " token");
        }
        credentials.tokenFile = path("tokenFile", file);
        return this;
    }

    /**
     * Uses the TLS settings and the token of another client, instead of any that are set here. Both clients then
     * present the same credentials, even while the files are being replaced or are invalid.
     */
    public VxcOptions credentialsOf(VxcClient client) {
        credentials.shared = client.credentials();
        return this;
    }

    /** Sets the transport that opens connections. Default: {@link TcpTransport}. */
    public VxcOptions transport(Transport transport) {
        this.transport = Objects.requireNonNull(transport, "transport");
        return this;
    }

    /** Sets the resolver for host names. Default: {@link Resolver#system}. */
    public VxcOptions resolver(Resolver resolver) {
        this.resolver = Objects.requireNonNull(resolver, "resolver");
        return this;
    }

    /**
     * Sets the executor on which stages complete and listeners run. It must run tasks one at a time, in order. With
     * {@code Runnable::run}, they run on the client's I/O thread and must never block. Default: one thread per client.
     */
    public VxcOptions executor(Executor executor) {
        this.executor = Objects.requireNonNull(executor, "executor");
        return this;
    }

    /** Sets the listener for changes of the connection and the session. */
    public VxcOptions listener(ClientListener listener) {
        this.listener = Objects.requireNonNull(listener, "listener");
        return this;
    }

    /**
     * Sets whether a {@linkplain HeldLock#lost() lost} lock stays held in the cluster until the application releases it
     * or the session expires. If the session recovers, the next holder then waits until this one has stopped its work.
     * Default: false, which releases a lost lock once the application can {@linkplain VxcLock.OnDoubt know of the
     * loss}.
     */
    public VxcOptions keepLostLocks(boolean keep) {
        this.keepLostLocks = keep;
        return this;
    }

    /** Sets the observer of all calls that pass the client's own argument checks. Default: none. */
    public VxcOptions callObserver(CallObserver observer) {
        this.callObserver = Objects.requireNonNull(observer, "observer");
        return this;
    }

    private static String path(String option, String path) {
        if (Objects.requireNonNull(path, option).trim().isEmpty()) {
            throw new IllegalArgumentException(option + " is empty: specify a path, or do not set the option");
        }
        return path;
    }

    private static long positive(long ms) {
        if (ms <= 0) {
            throw new IllegalArgumentException("invalid duration: " + ms + " ms");
        }
        return ms;
    }
}
