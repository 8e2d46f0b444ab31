/**
 * Custom connections and name resolution for the client. A {@link io.bop.vxc.net.Transport} opens each
 * {@link io.bop.vxc.net.Link}, and a {@link io.bop.vxc.net.Resolver} looks up host names. Both are called on the
 * client's I/O thread and must not block. Most applications need neither.
 *
 * <p>This example counts the connection attempts:
 *
 * <pre>{@code
 * VxcClient createClient(AtomicLong attempts) {
 *     Transport tcp = new TcpTransport();
 *     return VxcClient.create(new VxcOptions("127.0.0.1:7400").transport((address, host) -> {
 *         attempts.incrementAndGet();
 *         return tcp.open(address, host);
 *     }));
 * }
 * }</pre>
 */
package io.bop.vxc.net;
