package io.bop.vxc.net;

import java.io.IOException;
import java.net.InetSocketAddress;

/**
 * Opens connections. The default is {@link TcpTransport}. TLS is layered over it, or over a custom transport. While a
 * client searches for the primary, it may have a link to every member.
 */
public interface Transport {
    /**
     * Starts to connect, without blocking.
     *
     * @param address the resolved address
     * @param host the host as configured, which is the name to verify in a certificate
     */
    Link open(InetSocketAddress address, String host) throws IOException;
}
