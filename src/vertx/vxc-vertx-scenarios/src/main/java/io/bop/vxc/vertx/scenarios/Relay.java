package io.bop.vxc.vertx.scenarios;

import io.bop.vxc.VxcError;
import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.wire.Frame;
import io.bop.vxc.wire.Kind;
import io.bop.vxc.wire.Message;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/** Passes frames between clients and a {@linkplain Vxcd#hidden hidden} server, counts them, and can refuse requests. */
final class Relay implements AutoCloseable {
    /** Returns the error with which a request is answered in place of the server, or {@code null}. */
    volatile Function<Message, VxcError> refusal = request -> null;
    /** A frame of this kind closes the connection instead of being passed on; null: none. */
    volatile Kind cutAt;

    private final Map<Kind, Integer> counts = new ConcurrentHashMap<>();
    private final ServerSocket listener;

    Relay(Vxcd server) {
        try {
            listener = new ServerSocket(server.port, 0, InetAddress.getByName("127.0.0.1"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        start(() -> {
            while (!listener.isClosed()) {
                Socket client = listener.accept();
                Socket upstream = new Socket(server.endpoint().split(":")[0], server.port);
                start(() -> pass(client, upstream));
                start(() -> pass(upstream, client));
            }
        });
    }

    /** Frames of these kinds so far, in either direction, including refused ones. */
    int count(Kind... kinds) {
        return Arrays.stream(kinds).mapToInt(kind -> counts.getOrDefault(kind, 0)).sum();
    }

    private void pass(Socket source, Socket target) throws IOException {
        try (Socket from = source; Socket to = target) {
            to.setTcpNoDelay(true);
            DataInputStream in = new DataInputStream(new BufferedInputStream(from.getInputStream()));
            while (true) {
                byte[] bytes = new byte[Frame.HEADER_SIZE];
                in.readFully(bytes);
                bytes = Arrays.copyOf(bytes, (int) Frame.sizeNeeded(ByteBuffer.wrap(bytes)));
                in.readFully(bytes, Frame.HEADER_SIZE, bytes.length - Frame.HEADER_SIZE);
                forward(bytes, from, to);
            }
        }
    }

    private void forward(byte[] bytes, Socket from, Socket to) throws IOException {
        Frame frame = Frame.decode(ByteBuffer.wrap(bytes));
        Kind kind = Kind.of(frame.kind);
        counts.merge(kind, 1, Integer::sum);
        if (kind == cutAt) {
            throw new IOException("cut at " + kind);
        }
        VxcError error = frame.has(Frame.REQUEST) && !frame.has(Frame.PING) ? refusal.apply(frame.message()) : null;
        if (error != null) {
            write(from, Frame.RESPONSE, frame, new Message(Kind.ERROR_REPLY, (long) error.code, 0L, new byte[0]));
        } else {
            write(to, bytes);
        }
    }

    private static void write(Socket to, int flags, Frame request, Message message) throws IOException {
        write(to, Frame.encode(flags, message.kind.number, request.requestId, message.encode()).array());
    }

    private static void write(Socket to, byte[] bytes) throws IOException {
        synchronized (to) {
            to.getOutputStream().write(bytes);
        }
    }

    private interface Work {
        void run() throws IOException;
    }

    private static void start(Work work) {
        Thread thread = new Thread(() -> {
            try {
                work.run();
            } catch (IOException closed) {
                // a peer or the relay has closed the socket
            }
        }, "relay");
        thread.setDaemon(true);
        thread.start();
    }

    @Override
    public void close() throws IOException {
        listener.close();
    }
}
