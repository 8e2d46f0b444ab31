package io.bop.vxc.tls;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.bop.vxc.ClientListener;
import io.bop.vxc.VxcClient;
import io.bop.vxc.VxcError;
import io.bop.vxc.VxcException;
import io.bop.vxc.VxcOptions;
import io.bop.vxc.testing.Authority;
import io.bop.vxc.testing.Wait;
import io.bop.vxc.wire.Frame;
import io.bop.vxc.wire.Kind;
import io.bop.vxc.wire.Message;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import javax.net.ServerSocketFactory;
import javax.net.ssl.ExtendedSSLSession;
import javax.net.ssl.SNIServerName;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Servers of the test's own, with certificates and without: whom a client trusts, and what it says of the others. */
class TlsTest {
    private static final String SECRET = String.join("", Collections.nCopies(43, "s"));
    private static final int VALUE_SIZE = 1 << 20;

    @TempDir
    static Path folder;
    private static Authority authority;
    private static Path node;

    private final List<ServerSocket> listeners = new CopyOnWriteArrayList<>();
    private final List<String> tokens = new CopyOnWriteArrayList<>(); // of each hello
    private final List<String> problems = new CopyOnWriteArrayList<>(); // of the servers with their clients

    /** What a server does with one connection. */
    private interface Behaviour {
        void serve(Socket socket) throws IOException;
    }

    @BeforeAll
    static void makeCertificates() {
        assumeTrue(Authority.isAvailable(), "OpenSSL 3 creates the certificates");
        authority = new Authority(folder.resolve("ca"));
        node = authority.issue("DNS:node.vxc.internal");
    }

    @AfterEach
    void stop() throws IOException {
        for (ServerSocket listener : listeners) {
            listener.close();
        }
    }

    /** Begins to listen on loopback. Returns the endpoint. */
    private String listen(ServerSocketFactory sockets, Behaviour behaviour) throws IOException {
        ServerSocket listener = sockets.createServerSocket(0, 50, InetAddress.getByName("127.0.0.1"));
        listeners.add(listener);
        start(() -> {
            while (!listener.isClosed()) {
                try {
                    Socket socket = listener.accept();
                    start(() -> {
                        try {
                            behaviour.serve(socket);
                            socket.close();
                        } catch (IOException e) {
                            problems.add(String.valueOf(e.getMessage()));
                        }
                    });
                } catch (IOException e) {
                    // the test is over
                }
            }
        });
        return "127.0.0.1:" + listener.getLocalPort();
    }

    private static void start(Runnable task) {
        Thread thread = new Thread(task, "tls-test");
        thread.setDaemon(true);
        thread.start();
    }

    /** A node with that certificate. */
    private String node(Path certificate) throws IOException {
        return listen(authority.sockets(certificate), this::answer);
    }

    /** Answers hello, each counter with 5, and each map key with a large value. */
    private void answer(Socket socket) throws IOException {
        DataInputStream in = new DataInputStream(socket.getInputStream());
        byte[] head = new byte[8];
        while (true) {
            in.readFully(head);
            byte[] all = Arrays.copyOf(head, ByteBuffer.wrap(head).order(ByteOrder.LITTLE_ENDIAN).getInt(4));
            in.readFully(all, 8, all.length - 8);
            Frame frame = Frame.decode(ByteBuffer.wrap(all));
            if (frame.kind == Kind.HELLO.number) {
                tokens.add(frame.message().text("token"));
                send(socket, frame, Kind.HELLO_REPLY, 1L, 4096L, 7L, new byte[16], 1L, new byte[0], true, new byte[0],
                        1L << 24, new byte[0], new byte[0], 1L, 1L, new byte[0], 1L);
            } else if (frame.kind == Kind.COUNTER_GET.number) {
                send(socket, frame, Kind.NUMBER_REPLY, 1L, 5L, true);
            } else if (frame.kind == Kind.MAP_GET.number) {
                send(socket, frame, Kind.VALUE_REPLY, 1L, new byte[VALUE_SIZE]);
            }
        }
    }

    private static void send(Socket socket, Frame to, Kind kind, Object... values) throws IOException {
        socket.getOutputStream().write(
                Frame.encode(Frame.RESPONSE, kind.number, to.requestId, new Message(kind, values).encode()).array());
    }

    private static void untilClosed(Socket socket) throws IOException {
        while (socket.getInputStream().read() >= 0) {
            // whatever it says
        }
    }

    /**
     * Runs a handshake that is expected to fail, with one write per flight. An SSLSocket writes record by record, so it
     * can fail with a broken pipe before it reads the client's alert.
     */
    private static void handshake(SSLEngine engine, Socket socket) throws IOException {
        DataInputStream in = new DataInputStream(socket.getInputStream());
        ByteBuffer flight = ByteBuffer.allocate(1 << 16);
        byte[] record = new byte[1 << 16];
        engine.setUseClientMode(false);
        while (true) {
            if (engine.getHandshakeStatus() == HandshakeStatus.NEED_TASK) {
                engine.getDelegatedTask().run();
            } else if (engine.getHandshakeStatus() == HandshakeStatus.NEED_WRAP) {
                engine.wrap(ByteBuffer.allocate(0), flight);
            } else {
                socket.getOutputStream().write(flight.array(), 0, flight.position());
                flight.clear();
                in.readFully(record, 0, 5);
                int length = ByteBuffer.wrap(record).getChar(3);
                in.readFully(record, 5, length);
                engine.unwrap(ByteBuffer.wrap(record, 0, 5 + length), ByteBuffer.allocate(record.length));
            }
        }
    }

    private static VxcOptions options(String endpoint) {
        return new VxcOptions(endpoint).tls(authority.trusting().toString());
    }

    private static long ask(VxcOptions options) {
        try (VxcClient client = VxcClient.create(options.timeoutMs(Wait.HANG_MS))) {
            return Wait.of(client.counter("c").get());
        }
    }

    /** Why the client does not like it there. */
    private static String refusal(VxcOptions options) {
        return refusal(options, "");
    }

    /** The same, once it ends so: what a call says first may be that there was no connection yet. */
    private static String refusal(VxcOptions options, String end) {
        AtomicReference<String> said = new AtomicReference<>();
        try (VxcClient client = VxcClient.create(options.timeoutMs(200))) {
            Wait.until("a call says why", () -> {
                VxcException failure = assertThrows(VxcException.class, () -> Wait.of(client.counter("c").get()));
                assertEquals(VxcError.ETIMEOUT, failure.error());
                said.set(failure.getMessage());
                return said.get().matches(".*:\\d+: .*") && said.get().endsWith(end);
            });
        }
        return said.get().replaceFirst(".*?:\\d+: ", "");
    }

    // ---- names and authorities ----

    @Test
    void allNodesHaveOneNameWhereverTheyAre() throws IOException {
        assertEquals(5, ask(options(node(node))));
    }

    @Test
    void anotherNameIsTold() throws IOException {
        String endpoint = node(authority.issue("DNS:shop.example", "DNS:www.shop.example", "IP:127.0.0.1"));
        assertEquals("the server's certificate is for shop.example, www.shop.example, 127.0.0.1, not for"
                + " node.vxc.internal", refusal(options(endpoint)));
        assertEquals(5, ask(options(endpoint).tlsName("www.shop.example")));
        assertEquals(5, ask(options(endpoint).tlsName("address")));
        refusal(options(endpoint.replace("127.0.0.1", "localhost")).tlsName("address"), " not for localhost");
    }

    @Test
    void anotherAuthorityIsTold() throws IOException {
        Path others = new Authority(folder.resolve("others")).trusting();
        SSLContext server = authority.context(node);
        String endpoint = listen(ServerSocketFactory.getDefault(),
                socket -> handshake(server.createSSLEngine(), socket));
        assertEquals("the server's certificate (for node.vxc.internal) chains to the CA CN=ca, which is not in "
                + others.resolve("ca.crt"), refusal(new VxcOptions(endpoint).tls(others.toString())));
        Wait.until("the server hears why", () -> problems.stream().anyMatch(text -> text.contains("certificate")));
    }

    @Test
    void aCertificateOutOfItsTimeIsToldWithItsDateAndTheClock() throws IOException {
        String expired = refusal(options(node(
                authority.issue(Duration.ofDays(-9), Duration.ofDays(-1), "DNS:node.vxc.internal"))));
        assertTrue(expired.matches("the server's certificate \\(for node.vxc.internal\\) expired at 2\\S+Z;"
                + " the local time is 2\\S+Z"), expired);
        String early = refusal(options(node(
                authority.issue(Duration.ofDays(1), Duration.ofDays(9), "DNS:node.vxc.internal"))));
        assertTrue(early.contains(" is not valid before 2"), early);
    }

    /** A new authority counts from the next connection on, without a new client. */
    @Test
    void filesAreReadAgainForEachConnection() throws IOException {
        Path trusted = authority.trusting();
        Path theirs = new Authority(folder.resolve("new")).trusting();
        byte[] right = Files.readAllBytes(trusted.resolve("ca.crt"));
        Files.write(trusted.resolve("ca.crt"), Files.readAllBytes(theirs.resolve("ca.crt")));
        try (VxcClient client = VxcClient.create(new VxcOptions(node(node)).tls(trusted.toString()))) {
            Wait.until("it was refused", () -> !problems.isEmpty());
            Files.write(trusted.resolve("ca.crt"), right);
            assertEquals(5, (long) Wait.of(client.counter("c").get()));
        }
    }

    @Test
    void theWantedNameIsSentAsSniButNoAddress() throws IOException {
        List<String> seen = new CopyOnWriteArrayList<>();
        Path certificate = authority.issue("DNS:node.vxc.internal", "DNS:localhost", "IP:127.0.0.1");
        String endpoint = listen(authority.sockets(certificate), socket -> {
            List<SNIServerName> names = ((ExtendedSSLSession) ((SSLSocket) socket).getSession())
                    .getRequestedServerNames();
            seen.add(names.isEmpty() ? "none" : new String(names.get(0).getEncoded(), UTF_8));
            answer(socket);
        });
        ask(options(endpoint).tlsName("node.vxc.internal."));
        ask(options(endpoint.replace("127.0.0.1", "localhost")).tlsName("address"));
        ask(options(endpoint).tlsName("address"));
        ask(new VxcOptions(endpoint).sslContext(authority.context(node)));
        assertEquals(Arrays.asList("node.vxc.internal", "localhost", "none", "node.vxc.internal"), seen);
    }

    // ---- the application's context ----

    @Test
    void aContextStillRequiresTheNodeNameAndTls13() throws IOException {
        SSLContext context = authority.context(node);
        assertEquals("the server's certificate is for shop.example, not for node.vxc.internal",
                refusal(new VxcOptions(node(authority.issue("DNS:shop.example"))).sslContext(context)
                        .tokenFile(tokenFile()), "node.vxc.internal"));
        assertEquals(Collections.emptyList(), tokens);
        String old = listen(authority.sockets(node), socket -> {
            ((SSLSocket) socket).setEnabledProtocols(new String[] {"TLSv1.2"});
            answer(socket);
        });
        refusal(new VxcOptions(old).sslContext(context), "protocol_version)");
    }

    private static String invalid(VxcOptions options) {
        return assertThrows(IllegalArgumentException.class, () -> VxcClient.create(options)).getMessage();
    }

    @Test
    void conflictingSettingsAreErrors() throws GeneralSecurityException {
        SSLContext context = SSLContext.getDefault();
        assertTrue(invalid(options("a:1").sslContext(context)).startsWith("tls and sslContext conflict"));
        assertTrue(invalid(options("a:1").trustStore("t")).startsWith("tls and trustStore conflict"));
        assertTrue(invalid(new VxcOptions("a:1").keyStore("k").sslContext(context))
                .startsWith("keyStore and sslContext conflict"));
        assertTrue(invalid(new VxcOptions("a:1").keyStore("k")).startsWith("keyStore is set, but trustStore is not"));
        assertEquals("keyStorePasswordFile is set, but keyStore is not",
                invalid(options("a:1").keyStorePasswordFile("p")));
        assertEquals("trustStorePassword and trustStorePasswordFile are both set: set only one", invalid(
                new VxcOptions("a:1").trustStore("t").trustStorePassword(new char[1]).trustStorePasswordFile("p")));
        assertTrue(invalid(new VxcOptions("a:1").sslContext(SSLContext.getInstance("TLS")))
                .startsWith("the SSLContext cannot be used"), "it is not initialized");
    }

    @Test
    void anEmptyPathIsAnError() {
        VxcOptions options = new VxcOptions("a:1");
        for (Consumer<String> option : Arrays.<Consumer<String>>asList(options::tls, options::tokenFile,
                options::keyStore, options::trustStore, options::keyStorePasswordFile,
                options::trustStorePasswordFile)) {
            assertThrows(IllegalArgumentException.class, () -> option.accept(""));
        }
        assertFalse(assertThrows(IllegalArgumentException.class, () -> options.tokenFile("shop." + SECRET))
                .getMessage().contains(SECRET));
    }

    // ---- who the client is ----

    @Test
    void aClientShowsItsCertificateIfItHasOne() throws IOException {
        List<String> seen = new CopyOnWriteArrayList<>();
        String endpoint = listen(authority.sockets(node), socket -> {
            SSLSocket tls = (SSLSocket) socket;
            tls.setWantClientAuth(true);
            tls.startHandshake();
            try {
                seen.add(tls.getSession().getPeerPrincipal().toString());
            } catch (SSLPeerUnverifiedException e) {
                seen.add("nobody");
            }
            answer(socket);
        });
        assertEquals(5, ask(options(endpoint)));
        assertEquals(5, ask(new VxcOptions(endpoint).tls(authority.issue("DNS:client.vxc.internal").toString())));
        assertEquals(Arrays.asList("nobody", "CN=somebody"), seen);
    }

    private static String tokenFile() throws IOException {
        return Files.write(folder.resolve("token"), ("shop." + SECRET + "\n").getBytes(UTF_8)).toString();
    }

    @Test
    void aTokenIsSentOverTlsAndToLoopback() throws IOException {
        ask(options(node(node)).tokenFile(tokenFile()));
        ask(new VxcOptions(listen(ServerSocketFactory.getDefault(), this::answer)).tokenFile(tokenFile()));
        ask(options(node(node)));
        assertEquals(Arrays.asList("shop." + SECRET, "shop." + SECRET, ""), tokens);
    }

    /** The connection is one to loopback that does not say so, as one to another machine. */
    @Test
    void elsewhereATokenDoesNotLeaveInTheClear() throws IOException {
        String endpoint = listen(ServerSocketFactory.getDefault(), this::answer);
        VxcException failure = assertThrows(VxcException.class, () -> ask(new VxcOptions(endpoint)
                .tokenFile(tokenFile()).transport(Pieces.transport(1 << 20))));
        assertEquals("EDENIED: " + endpoint + ": cannot send a token in plaintext to a remote host: set the tls option",
                failure.getMessage());
        assertEquals(Collections.emptyList(), tokens);
    }

    // ---- servers that speak no TLS, or not in time ----

    @Test
    void aServerInTheClearIsTold() throws IOException {
        String endpoint = listen(ServerSocketFactory.getDefault(), socket -> {
            socket.getOutputStream().write("HTTP/1.1 400 Bad Request\r\n\r\n".getBytes(UTF_8));
            untilClosed(socket);
        });
        assertEquals("the server does not use TLS", refusal(options(endpoint)));
        String closing = listen(ServerSocketFactory.getDefault(), socket -> socket.getInputStream().read());
        String text = refusal(options(closing));
        assertTrue(text.equals("the server closed the connection during the TLS handshake")
                || text.contains("reset"), text);
    }

    /** As a node without TLS answers: by the alert "protocol version". */
    @Test
    void anAlertInPlaceOfAHandshakeIsTold() throws IOException {
        String endpoint = listen(ServerSocketFactory.getDefault(), socket -> {
            socket.getOutputStream().write(new byte[] {21, 3, 3, 0, 2, 2, 70});
            untilClosed(socket);
        });
        String text = refusal(options(endpoint));
        assertTrue(text.startsWith("the server does not use TLS, or does not support TLS 1.3"), text);
    }

    @Test
    void anOlderTlsIsNotSpoken() throws IOException {
        String endpoint = listen(authority.sockets(node), socket -> {
            ((SSLSocket) socket).setEnabledProtocols(new String[] {"TLSv1.2"});
            answer(socket);
        });
        String text = refusal(options(endpoint));
        assertTrue(text.startsWith("the server does not use TLS, or does not support TLS 1.3"), text);
    }

    @Test
    void aHandshakeThatDoesNotEndIsLeftForTheNextServer() throws IOException {
        String silent = listen(ServerSocketFactory.getDefault(), TlsTest::untilClosed);
        String half = listen(ServerSocketFactory.getDefault(), socket -> {
            socket.getOutputStream().write(new byte[] {22, 3, 3, 0, 100, 2, 0});
            untilClosed(socket);
        });
        assertEquals(5, ask(options(silent + "," + half + "," + node(node))));
    }

    // ---- records and frames ----

    /** Each read and write of the connection below moves so many bytes: records come in halves, and leave so. */
    @Test
    void recordsMayComeAndLeaveInAnyPieces() throws IOException {
        for (int size : new int[] {1, 2, 5, 100, 4099}) {
            assertEquals(5, ask(options(node(node)).transport(Pieces.transport(size))),
                    "pieces of " + size);
        }
    }

    @Test
    void anIncompleteRecordMayExceedTheInputBuffer() throws IOException {
        try (VxcClient client = VxcClient.create(options(node(node)).transport(Pieces.transport(1000)))) {
            assertEquals(VALUE_SIZE, Wait.of(client.map("m").get(new byte[1])).length);
            assertEquals(1, tokens.size());
        }
    }

    @Test
    void anEndWithoutFarewellIsAnOrdinaryEnd() throws IOException {
        String endpoint = listen(ServerSocketFactory.getDefault(), socket -> {
            SSLSocket tls = (SSLSocket) authority.context(node).getSocketFactory().createSocket(socket, null, false);
            tls.setUseClientMode(false);
            tls.startHandshake();
            new DataInputStream(tls.getInputStream()).readFully(new byte[20]);
            socket.shutdownOutput(); // below TLS
            untilClosed(socket);
        });
        List<String> ends = new CopyOnWriteArrayList<>();
        VxcOptions options = options(endpoint).listener(new ClientListener() {
            @Override
            public void disconnected(String reason) {
                ends.add(reason);
            }
        });
        try (VxcClient client = VxcClient.create(options.timeoutMs(Wait.HANG_MS))) {
            Wait.until("it has ended", () -> !ends.isEmpty());
            assertEquals(endpoint + ": the server closed the connection", ends.get(0));
            assertNotNull(client.localAddress(), "it stood before");
        }
    }

    @Test
    void optionsThatCannotBeUsedAreRefusedAtOnce() {
        assertThrows(IllegalArgumentException.class, () -> VxcClient.create(new VxcOptions("a:1").tls("/nowhere")));
        assertThrows(IllegalArgumentException.class, () -> VxcClient.create(new VxcOptions("a:1").tokenFile("/none")));
        assertThrows(IllegalArgumentException.class, () -> VxcClient.create(new VxcOptions("a:1").tlsName("b")));
        assertThrows(IllegalArgumentException.class, () -> new VxcOptions("a:1").tlsName("two words"));
    }
}
