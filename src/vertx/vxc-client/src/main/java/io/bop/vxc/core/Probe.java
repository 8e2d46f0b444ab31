package io.bop.vxc.core;

import io.bop.vxc.wire.Frame;
import io.bop.vxc.wire.Kind;
import io.bop.vxc.wire.Message;
import java.nio.ByteBuffer;

/**
 * The protocol of a probe connection: it repeats the hello, one at a time, to learn a node's epoch and role. After a
 * reply, {@link Core#adopt} can continue on the connection. It does no I/O.
 */
public final class Probe {
    private static final int REQUEST_ID = 1;

    private final Handshake handshake;
    private final Input in = new Input();
    final byte[] token;
    Message reply; // to the latest hello; null while it is outstanding, or if it cannot be adopted
    boolean anonymous; // that hello had neither the namespace nor the token

    Probe(Handshake handshake, byte[] token) {
        this.handshake = handshake;
        this.token = token;
        handshake.begin(token);
    }

    /** Returns the next hello to send. */
    public ByteBuffer request(boolean forSession, boolean resumes) {
        reply = null;
        anonymous = handshake.anonymous;
        Message hello = handshake.request(forSession, resumes);
        return Frame.encode(Frame.REQUEST, Kind.HELLO.number, REQUEST_ID, hello.encode());
    }

    /** Returns the buffer for incoming bytes. Call {@link #received} after filling it. */
    public ByteBuffer space() {
        return in.space();
    }

    /**
     * Returns whether the hello has been answered.
     *
     * @throws io.bop.vxc.VxcException the node must not be used
     */
    public boolean received() {
        ByteBuffer bytes = in.beginReading();
        boolean answered = false;
        for (Frame frame; (frame = Frame.decode(bytes)) != null; ) {
            if (!frame.has(Frame.EVENT)) {
                reply = frame.message();
                handshake.accept(reply);
                answered = true;
            }
        }
        if (bytes.hasRemaining()) {
            reply = null; // the core must start at a frame boundary
        }
        in.endReading();
        return answered;
    }

    /** Whether there is a current reply. The methods below require one. */
    public boolean hasReply() {
        return reply != null;
    }

    public boolean isPrimary() {
        return reply.truth("primary");
    }

    public boolean isDenied() {
        return !anonymous && reply.bytes("refusal").length > 0;
    }

    /** Returns the address that the node redirects to, or "". */
    public String primaryAddress() {
        return reply.text("primary_address");
    }
}
