package io.bop.vxc.tls;

import io.bop.vxc.net.Credentials;
import io.bop.vxc.net.Transport;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/** The TLS settings and the token of one or more clients. Thread-safe. */
public final class ClientCredentials implements Credentials {
    private final Tls tls;
    private final TokenFile token;
    private final List<Latest<?>> files = new ArrayList<>();

    /** Either argument may be {@code null}. */
    public ClientCredentials(Tls tls, TokenFile token) {
        this.tls = tls;
        this.token = token;
        if (tls != null && tls.files != null) {
            files.add(tls.files);
        }
        if (token != null) {
            files.add(token.latest());
        }
    }

    /** Returns the transport for one client, wrapped in TLS if that is configured. */
    public Transport secure(Transport under) {
        return tls == null ? under : new TlsTransport(under, tls);
    }

    @Override
    public long revision() {
        return files.stream().mapToLong(Latest::revision).sum();
    }

    @Override
    public byte[] token() {
        return token == null ? null : token.get();
    }

    @Override
    public String problem() {
        return files.stream().map(Latest::problem).filter(text -> !text.isEmpty()).collect(Collectors.joining("; "));
    }

    @Override
    public void denied() {
        if (tls != null && tls.files != null) {
            tls.files.current().denied = true;
        }
    }
}
