package io.bop.vxc.tls;

import io.bop.vxc.net.Link;
import io.bop.vxc.net.Transport;
import java.io.IOException;
import java.net.InetSocketAddress;
import javax.net.ssl.SSLEngine;

/** TLS 1.3 over the connections of another transport. For one client, whose next connection reuses the buffers. */
final class TlsTransport implements Transport {
    private final Transport under;
    private final Tls tls;
    private TlsBuffers spare = new TlsBuffers(); // null while a connection has them

    TlsTransport(Transport under, Tls tls) {
        this.under = under;
        this.tls = tls;
    }

    @Override
    public Link open(InetSocketAddress address, String host) throws IOException {
        String name = tls.serverName(host);
        SSLEngine engine = tls.engine(name);
        return new TlsLink(under.open(address, host), engine, name, this);
    }

    TlsBuffers takeBuffers() {
        TlsBuffers taken = spare == null ? new TlsBuffers() : spare;
        spare = null;
        return taken;
    }

    void giveBack(TlsBuffers buffers) {
        buffers.clear();
        spare = buffers;
    }
}
