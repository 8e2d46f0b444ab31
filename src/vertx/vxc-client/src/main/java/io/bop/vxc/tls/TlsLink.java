package io.bop.vxc.tls;

import io.bop.vxc.net.Link;
import java.io.EOFException;
import java.io.IOException;
import java.net.ProtocolException;
import java.net.SocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SelectableChannel;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLEngineResult.Status;
import javax.net.ssl.SSLException;

/**
 * One connection under TLS. The handshake's computations, some milliseconds, run on the thread that drives.
 *
 * <pre>
 *     read:   link below → arrived → engine → the reader's buffer, or opened when that is too small for a record
 *     write:  the writer's buffers → engine → leaving → link below
 * </pre>
 *
 * <p>An end of the stream without farewell is an ordinary end: frames have lengths, so nothing can be cut off unseen.
 */
final class TlsLink implements Link {
    private static final ByteBuffer[] NOTHING = {ByteBuffer.allocate(0)};
    /** The first byte of a record: 20 to 23. */
    private static final int RECORD_MIN = 20;
    private static final int RECORD_MAX = 23;

    private final Link under;
    private final SSLEngine engine;
    private final String name; // that the server's certificate must have
    private final TlsTransport owner;
    private final TlsBuffers buffers;
    private final ByteBuffer arrived;
    private final ByteBuffer[] leaving;
    private final ByteBuffer opened;
    private boolean connected; // the link below
    private boolean greeted;
    private boolean heard; // something has arrived
    private boolean ended; // nothing more arrives
    private boolean more; // the last reader had no room for all that there was
    private boolean closed;

    TlsLink(Link under, SSLEngine engine, String name, TlsTransport owner) {
        this.under = under;
        this.engine = engine;
        this.name = name;
        this.owner = owner;
        buffers = owner.takeBuffers();
        arrived = buffers.arrived;
        leaving = new ByteBuffer[] {buffers.leaving};
        opened = buffers.opened;
    }

    // ---- the handshake ----

    @Override
    public boolean finishConnect() throws IOException {
        if (!connected) {
            connected = under.finishConnect();
            if (!connected) {
                return false;
            }
            engine.beginHandshake();
        }
        try {
            if (greet()) {
                checkServer();
                greeted = true;
            }
            more = greeted; // something may have come right behind
            return greeted;
        } catch (SSLException e) {
            tellWhy();
            throw (IOException) new ProtocolException(reason(e)).initCause(e);
        }
    }

    /** The trust manager may be the application's, which need not check any of this. */
    private void checkServer() throws IOException {
        try {
            NodeCertificate.check((X509Certificate) engine.getSession().getPeerCertificates()[0], name);
        } catch (CertificateException e) {
            throw (IOException) new ProtocolException(e.getMessage()).initCause(e);
        }
    }

    @Override
    public boolean isGreeting() {
        return connected && !greeted;
    }

    /** As far as it goes now. */
    private boolean greet() throws IOException {
        send(); // what did not leave the last time
        while (true) {
            switch (engine.getHandshakeStatus()) {
                case NEED_TASK:
                    runTasks();
                    break;
                case NEED_WRAP:
                    if (!send()) {
                        return false;
                    }
                    seal(NOTHING);
                    send();
                    break;
                case NEED_UNWRAP:
                    if (!takeGreeting()) {
                        return false;
                    }
                    break;
                default:
                    return true;
            }
        }
    }

    /** One record of the handshake. False when it is not there yet. */
    private boolean takeGreeting() throws IOException {
        if (arrived.hasRemaining() && !heard) {
            heard = true;
            int first = arrived.get(arrived.position());
            if (first < RECORD_MIN || first > RECORD_MAX) {
                throw new ProtocolException("the server does not use TLS");
            }
        }
        Status status = open(opened).getStatus();
        if (status == Status.BUFFER_UNDERFLOW && fill()) {
            return true; // look again
        }
        if (ended || status == Status.CLOSED) {
            throw new EOFException("the server closed the connection during the TLS handshake");
        }
        return status == Status.OK;
    }

    private void runTasks() {
        for (Runnable task; (task = engine.getDelegatedTask()) != null; ) {
            task.run();
        }
    }

    /** The server hears why it is left, if it can be told at once. */
    private void tellWhy() {
        try {
            if (send() && engine.getHandshakeStatus() == HandshakeStatus.NEED_WRAP) {
                seal(NOTHING);
                send();
            }
        } catch (IOException e) {
            // then it is not told
        }
    }

    private static String reason(SSLException failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof CertificateException) {
                return cause.getMessage();
            }
        }
        String text = String.valueOf(failure.getMessage());
        return text.endsWith("protocol_version") ? "the server does not use TLS, or does not support TLS 1.3 (" + text
                + ")"
                : "the TLS handshake failed: " + text;
    }

    // ---- bytes ----

    @Override
    public int read(ByteBuffer to) throws IOException {
        int before = to.position();
        boolean emptied = false; // the link below has been, as far as can be told
        more = false;
        takeOpened(to);
        while (to.hasRemaining()) {
            SSLEngineResult result = open(to);
            if (result.getStatus() == Status.BUFFER_OVERFLOW) { // also reported for an incomplete record
                result = open(opened);
                takeOpened(to);
            }
            if (result.getStatus() == Status.BUFFER_UNDERFLOW) {
                if (emptied || !fill()) {
                    break;
                }
                emptied = arrived.limit() < arrived.capacity();
            } else if (result.getStatus() == Status.BUFFER_OVERFLOW) {
                throw new IOException("the server sent an oversized TLS record");
            } else if (result.getStatus() == Status.CLOSED) {
                ended = true;
                break;
            } else if (engine.getHandshakeStatus() == HandshakeStatus.NEED_TASK) {
                runTasks();
            } else if (result.bytesConsumed() == 0) {
                break;
            }
        }
        more = !to.hasRemaining();
        int count = to.position() - before;
        return count == 0 && ended ? -1 : count;
    }

    private void takeOpened(ByteBuffer to) {
        int limit = opened.limit();
        opened.limit(Math.min(limit, opened.position() + to.remaining()));
        to.put(opened);
        opened.limit(limit);
    }

    @Override
    public boolean hasInput() {
        return more;
    }

    /** Opens a record, if a whole one has arrived. What is in {@link #opened} already stays there. */
    private SSLEngineResult open(ByteBuffer to) throws SSLException {
        if (to != opened) {
            return engine.unwrap(arrived, to);
        }
        opened.compact();
        try {
            return engine.unwrap(arrived, opened);
        } finally {
            opened.flip();
        }
    }

    /** False when nothing has arrived. */
    private boolean fill() throws IOException {
        arrived.compact();
        try {
            int got = under.read(arrived);
            ended = got < 0;
            return got > 0;
        } finally {
            arrived.flip();
        }
    }

    @Override
    public long write(ByteBuffer[] parts) throws IOException {
        if (!send()) {
            return 0;
        }
        long taken = seal(parts);
        send();
        return taken;
    }

    /** Makes records of as much as there is room for: of one at least. Returns how many bytes that were. */
    private long seal(ByteBuffer[] parts) throws IOException {
        ByteBuffer out = leaving[0];
        long taken = 0;
        out.clear();
        try {
            SSLEngineResult result;
            do {
                result = engine.wrap(parts, out);
                taken += result.bytesConsumed();
                if (result.getStatus() == Status.CLOSED && parts != NOTHING) {
                    throw new EOFException("the connection is closed");
                }
            } while (result.getStatus() == Status.OK && result.bytesProduced() > 0 && hasRemaining(parts));
        } finally {
            out.flip();
        }
        return taken;
    }

    private static boolean hasRemaining(ByteBuffer[] parts) {
        for (ByteBuffer part : parts) {
            if (part.hasRemaining()) {
                return true;
            }
        }
        return false;
    }

    /** True when nothing is left to be sent. */
    private boolean send() throws IOException {
        while (leaving[0].hasRemaining()) {
            if (under.write(leaving) <= 0) {
                return false;
            }
        }
        return true;
    }

    @Override
    public void flush() throws IOException {
        if (send() && engine.getHandshakeStatus() == HandshakeStatus.NEED_WRAP) { // new keys were asked for
            seal(NOTHING);
            send();
        }
    }

    // ---- the link below ----

    @Override
    public SelectableChannel channel() {
        return under.channel();
    }

    @Override
    public int interest(boolean output) {
        return under.interest(leaving[0].hasRemaining() || greeted && output);
    }

    @Override
    public SocketAddress localAddress() throws IOException {
        return under.localAddress();
    }

    @Override
    public boolean isPrivate() {
        return true;
    }

    // ---- the end ----

    @Override
    public void abort() throws IOException {
        release();
        under.abort();
    }

    @Override
    public void close() throws IOException {
        if (greeted && !closed) {
            engine.closeOutbound();
            tellWhy();
        }
        release();
        under.close();
    }

    private void release() {
        if (!closed) {
            closed = true;
            owner.giveBack(buffers);
        }
    }
}
