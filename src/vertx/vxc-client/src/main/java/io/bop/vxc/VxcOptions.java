package io.bop.vxc;

import io.bop.vxc.net.Resolver;
import io.bop.vxc.net.TcpTransport;
import io.bop.vxc.net.Transport;
import io.bop.vxc.tls.TokenFile;
import java.util.Objects;
import java.util.concurrent.Executor;
import javax.net.ssl.SSLContext;

/**
 * How a client is made. Set what differs from the defaults, then give it to {@link VxcClient#create}, which copies it.
 * Not thread-safe.
 */
public final class VxcOptions {
    String endpoints;
    String namespace = "";
    String clientName = "vxc-client";
    long timeoutMs = 5000;
    long pingIntervalMs = 20_000;
    long closeGraceMs;
    int queueMax;
    boolean onlyGiven;
    boolean deltaEvents;
    Transport transport = new TcpTransport();
    CredentialOptions credentials = new CredentialOptions();
    Resolver resolver = Resolver.system();
    Executor executor;
    ClientListener listener = new ClientListener() { };

    /** @param endpoints "host:port", several with commas between; one member of a cluster is enough to begin with */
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
        queueMax = other.queueMax;
        onlyGiven = other.onlyGiven;
        deltaEvents = other.deltaEvents;
        transport = other.transport;
        credentials = new CredentialOptions(other.credentials);
        resolver = other.resolver;
        executor = other.executor;
        listener = other.listener;
    }

    /** Clients of different namespaces see nothing of each other; default "", the one that all share. */
    public VxcOptions namespace(String namespace) {
        this.namespace = Objects.requireNonNull(namespace, "namespace");
        return this;
    }

    /** Shown in the server's lists; default "vxc-client". */
    public VxcOptions clientName(String name) {
        this.clientName = Objects.requireNonNull(name, "name");
        return this;
    }

    /** From a call to its end, in milliseconds, where the call says nothing else; default 5000. */
    public VxcOptions timeoutMs(long timeoutMs) {
        this.timeoutMs = positive(timeoutMs);
        return this;
    }

    /**
     * At least one frame in so many milliseconds while connected, and in a third of a session's lease; default 20000.
     */
    public VxcOptions pingIntervalMs(long intervalMs) {
        this.pingIntervalMs = positive(intervalMs);
        return this;
    }

    /**
     * How long the server waits for a client whose connection was closed, before it ends the session; default 0: for
     * the whole lease. The connections of a process that was killed are closed at once, so a short grace makes its
     * registrations go at once. A client that lives is back within a few milliseconds, unless the network closes
     * connections and then fails: who must be sure of its session for the whole lease (a holder of locks) sets none.
     */
    public VxcOptions closeGraceMs(long graceMs) {
        if (graceMs < 0 || graceMs > 0xffffffffL) {
            throw new IllegalArgumentException("invalid grace period: " + graceMs + " ms");
        }
        this.closeGraceMs = graceMs;
        return this;
    }

    /**
     * So many calls wait, in order, while {@link Limits#PENDING_MAX} are under way; at most
     * {@link Limits#QUEUE_BYTES_MAX} bytes of them. What a call waits is taken off its time, and one whose time is over
     * ends when its turn comes: after two times its time at the latest. Default 0: a call too many fails with EBUSY.
     */
    public VxcOptions queueMax(int calls) {
        if (calls < 0) {
            throw new IllegalArgumentException("invalid queue size: " + calls + " calls");
        }
        this.queueMax = calls;
        return this;
    }

    /**
     * Only the given endpoints are used, not those that the server names: for tools that ask certain nodes, and for
     * clients that reach the members through forwarded ports.
     */
    public VxcOptions onlyGivenEndpoints() {
        this.onlyGiven = true;
        return this;
    }

    /**
     * Requests membership and registration events that carry only the change instead of the full list; default false.
     * A server that does not {@linkplain ServerInfo#supportsDeltaEvents support} them still sends full lists, so
     * listeners must accept both forms.
     */
    public VxcOptions deltaEvents(boolean enabled) {
        this.deltaEvents = enabled;
        return this;
    }

    /**
     * All connections are encrypted, by TLS 1.3. Default: none is.
     *
     * @param folder with {@code ca.crt}, the authorities that nodes must be certified by, and perhaps {@code tls.crt}
     *     and {@code tls.key}, which say who this client is. They are looked at again before each connection; files
     *     that cannot be used then leave those before them in use, and the log says why.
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

    /** The password is copied. Default: none. */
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

    /** For the store and its key. The password is copied. Default: none. */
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
     * The name that the certificates of nodes must have; default {@code node.vxc.internal}. {@code address}: that of
     * the endpoint.
     */
    public VxcOptions tlsName(String name) {
        if (name.isEmpty() || name.chars().anyMatch(c -> c <= ' ')) {
            throw new IllegalArgumentException("\"" + name + "\" is not a valid name for a TLS certificate");
        }
        credentials.tlsName = name;
        return this;
    }

    /**
     * The client says who it is by the token in this file, one line. It is read again before each connection, and sent
     * only over TLS or to loopback addresses; elsewhere all calls fail with EDENIED.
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

    /** How connections are made; default {@link TcpTransport}. */
    public VxcOptions transport(Transport transport) {
        this.transport = Objects.requireNonNull(transport, "transport");
        return this;
    }

    /** How host names are looked up; default {@link Resolver#system}. */
    public VxcOptions resolver(Resolver resolver) {
        this.resolver = Objects.requireNonNull(resolver, "resolver");
        return this;
    }

    /**
     * Where stages complete and listeners run. It must run tasks one after the other, in their order. {@code
     * Runnable::run} is the client's own I/O thread: nothing that blocks may run there. Default: one thread per client.
     */
    public VxcOptions executor(Executor executor) {
        this.executor = Objects.requireNonNull(executor, "executor");
        return this;
    }

    /** Who hears of the connection and the session. */
    public VxcOptions listener(ClientListener listener) {
        this.listener = Objects.requireNonNull(listener, "listener");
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
