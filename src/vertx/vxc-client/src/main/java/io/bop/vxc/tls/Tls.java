package io.bop.vxc.tls;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Collections;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SNIServerName;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.StandardConstants;

/**
 * The TLS configuration of a client: either files, which are reread before each connection, or the application's
 * SSLContext. The factory methods throw {@link IllegalArgumentException} if it is unusable. Thread-safe.
 */
public final class Tls {
    /** The name in the certificates of all nodes, regardless of their addresses. */
    public static final String NODE_NAME = "node.vxc.internal";
    /** A special name that stands for the host of the endpoint. */
    public static final String BY_ADDRESS = "address";
    static final String PROTOCOL = "TLSv1.3";

    final Latest<TlsFiles> files; // null with a context
    private final SSLContext context;
    private final String name;

    private Tls(TlsSource source, SSLContext context, String name) {
        this.files = source == null ? null : new Latest<>(source);
        this.context = context;
        this.name = name;
        try {
            engine(NODE_NAME); // fail now if this JVM or context cannot do it
        } catch (IOException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
    }

    /** @param name the name that a server's certificate must contain, or {@link #BY_ADDRESS}; likewise below */
    public static Tls ofDirectory(Path directory, String name) {
        return new Tls(new PemDirectory(directory), null, name);
    }

    /** @param keys the key store, or {@code null} if the client has no certificate */
    public static Tls ofStores(KeyStoreFile keys, KeyStoreFile trust, String name) {
        return new Tls(new KeyStores(keys, trust), null, name);
    }

    public static Tls ofContext(SSLContext context, String name) {
        return new Tls(null, context, name);
    }

    /** The name that the certificate of the server at this host must have. */
    String serverName(String host) {
        String wanted = name.equals(BY_ADDRESS) ? host : name;
        return wanted.endsWith(".") ? wanted.substring(0, wanted.length() - 1) : wanted;
    }

    /** The engine is given no peer host, which keeps the JDK from resuming a session with old certificates. */
    SSLEngine engine(String serverName) throws IOException {
        SSLContext used = context != null ? context : files.get().context(serverName);
        try {
            SSLEngine engine = used.createSSLEngine();
            engine.setUseClientMode(true);
            SSLParameters parameters = engine.getSSLParameters();
            parameters.setProtocols(new String[] {PROTOCOL});
            parameters.setEndpointIdentificationAlgorithm(null); // it accepts a common name; see NodeCertificate
            if (!NodeCertificate.isAddress(serverName)) {
                parameters.setServerNames(Collections.singletonList(indication(serverName)));
            }
            engine.setSSLParameters(parameters);
            if (Arrays.stream(engine.getEnabledCipherSuites()).noneMatch(Tls::isOfProtocol)) {
                throw new IllegalArgumentException("no TLS 1.3 cipher suite is enabled");
            }
            return engine;
        } catch (IllegalArgumentException | IllegalStateException | UnsupportedOperationException e) {
            throw new IOException("the SSLContext cannot be used for TLS 1.3: " + e.getMessage(), e);
        }
    }

    /** Only the suites of earlier versions name a key exchange. */
    private static boolean isOfProtocol(String suite) {
        return !suite.contains("_WITH_") && !suite.endsWith("_SCSV");
    }

    private static SNIServerName indication(String name) {
        try {
            return new SNIHostName(name);
        } catch (IllegalArgumentException e) { // for example an underscore, which container names may have
            return new SNIServerName(StandardConstants.SNI_HOST_NAME, name.getBytes(UTF_8)) { };
        }
    }
}
