package io.bop.vxc.wire;

import io.bop.vxc.Limits;
import io.bop.vxc.VxcError;
import io.bop.vxc.VxcException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.zip.CRC32;

/**
 * A frame: a 16-byte header, a sequence number and a floor if it is SEQUENCED, and the payload.
 *
 * <p>The checksum is the CRC-32 (IEEE) of everything after it. Invalid input throws a {@link VxcException}, after which
 * the rest of the stream cannot be trusted. A frame must not be modified.
 */
public final class Frame {
    private static final String NO_SERVER = ": the server is not vxcd, or the stream is corrupt";

    public static final int REQUEST = 1;
    public static final int RESPONSE = 2;
    public static final int PING = 4;
    public static final int PONG = 8;
    public static final int EVENT = 16;
    public static final int SEQUENCED = 32;
    public static final int STALE = 64;
    public static final int MORE = 128;

    public static final int VERSION = 1;
    public static final int HEADER_SIZE = 16;
    static final int SEQUENCED_SIZE = 16;
    private static final int AT_SIZE = 4;
    private static final int AT_KIND = 10;

    public final int flags;
    public final int kind;
    public final int requestId;
    /** The sequence number, or 0 if the frame is not SEQUENCED. */
    public final long sequence;
    public final long floor;
    /** The size of the whole frame in bytes. */
    public final int size;
    private final byte[] bytes;
    private final int payloadAt;
    private final int payloadSize;

    private Frame(ByteBuffer in, int start, int size) {
        this.size = size;
        flags = in.get(start + 9) & 0xff;
        kind = in.getShort(start + AT_KIND) & 0xffff;
        requestId = requestId(in, start);
        boolean sequenced = (flags & SEQUENCED) != 0;
        int head = sequenced ? HEADER_SIZE + SEQUENCED_SIZE : HEADER_SIZE;
        if (size < head) {
            throw VxcException.failed(VxcError.EPROTO, "a sequenced frame has no sequence number");
        }
        sequence = sequenced ? in.getLong(start + HEADER_SIZE) : 0;
        floor = sequenced ? in.getLong(start + HEADER_SIZE + 8) : 0;
        bytes = in.array();
        payloadAt = in.arrayOffset() + start + head;
        payloadSize = size - head;
    }

    /**
     * Consumes the next frame between the buffer's position and limit, or returns {@code null} if it is incomplete. The
     * frame shares the buffer's array, so read its message before the buffer changes.
     *
     * @param in a buffer that is backed by an array
     * @throws VxcException EPROTO, ETOOBIG, ECRC or EVERSION if the frame is invalid; the buffer is unchanged
     */
    public static Frame decode(ByteBuffer in) {
        in.order(ByteOrder.LITTLE_ENDIAN);
        int start = in.position();
        if (in.remaining() < AT_SIZE + 4) {
            return null;
        }
        long size = in.getInt(start + AT_SIZE) & 0xffffffffL;
        if (size < HEADER_SIZE) {
            throw VxcException.failed(VxcError.EPROTO, "invalid frame size of " + size + " bytes" + NO_SERVER);
        }
        if (size > Limits.FRAME_SIZE_MAX) {
            throw VxcException.failed(VxcError.ETOOBIG, "invalid frame size of " + size + " bytes" + NO_SERVER);
        }
        if (in.remaining() < size) {
            return null;
        }
        // The checksum comes before the version: a flipped bit is damage, not a newer server.
        int checksum = checksum(in.array(), in.arrayOffset() + start, (int) size);
        if (checksum != in.getInt(start)) {
            throw VxcException.failed(VxcError.ECRC, "frame checksum mismatch");
        }
        int version = in.get(start + 8) & 0xff;
        if (version != VERSION) {
            throw VxcException.failed(VxcError.EVERSION, "unsupported protocol version " + version);
        }
        Frame frame = new Frame(in, start, (int) size);
        in.position(start + frame.size);
        return frame;
    }

    /**
     * Returns the size of the frame at the buffer's position, as far as it is known yet.
     *
     * @return at least {@link #HEADER_SIZE}; unspecified for input that {@link #decode} rejects
     */
    public static long sizeNeeded(ByteBuffer in) {
        in.order(ByteOrder.LITTLE_ENDIAN);
        return in.remaining() < AT_SIZE + 4 ? HEADER_SIZE : in.getInt(in.position() + AT_SIZE) & 0xffffffffL;
    }

    /** The request id in the header at this index. The frame need not be complete. */
    public static int requestId(ByteBuffer in, int start) {
        return in.order(ByteOrder.LITTLE_ENDIAN).getInt(start + 12);
    }

    /** Returns a view of the payload. */
    public ByteBuffer payload() {
        return ByteBuffer.wrap(bytes, payloadAt, payloadSize);
    }

    /**
     * The message of this frame.
     *
     * @throws VxcException EKIND, EPROTO
     */
    public Message message() {
        return Message.decode(kind, bytes, payloadAt, payloadSize);
    }

    public boolean has(int flag) {
        return (flags & flag) != 0;
    }

    // ---- writing ----

    /** Encodes a whole frame, including its header. Throws ETOOBIG if it exceeds the size limit. */
    public static ByteBuffer encode(int flags, int kind, int requestId, byte[] payload) {
        return encode(flags, kind, requestId, 0, 0, payload);
    }

    /** Encodes a whole frame. With the SEQUENCED flag, the sequence number and the floor precede the payload. */
    public static ByteBuffer encode(int flags, int kind, int requestId, long sequence, long floor, byte[] payload) {
        boolean sequenced = (flags & SEQUENCED) != 0;
        int head = sequenced ? HEADER_SIZE + SEQUENCED_SIZE : HEADER_SIZE;
        if (payload.length > Limits.FRAME_SIZE_MAX - head) {
            throw VxcException.failed(VxcError.ETOOBIG,
                    "the request exceeds the frame size limit of " + Limits.FRAME_SIZE_MAX + " bytes");
        }
        ByteBuffer out = ByteBuffer.allocate(head + payload.length).order(ByteOrder.LITTLE_ENDIAN);
        out.putInt(0).putInt(out.capacity()); // the checksum comes last
        out.put((byte) VERSION).put((byte) flags).putShort((short) kind).putInt(requestId);
        if (sequenced) {
            out.putLong(sequence).putLong(floor);
        }
        out.put(payload);
        out.putInt(0, checksum(out.array(), 0, out.capacity()));
        out.flip();
        return out;
    }

    private static int checksum(byte[] bytes, int start, int size) {
        CRC32 crc = new CRC32();
        int kind = bytes[start + AT_KIND] & 0xff | (bytes[start + AT_KIND + 1] & 0xff) << 8;
        // The frame that a fragment is part of has its own checksum.
        crc.update(bytes, start + AT_SIZE, (kind == Kind.FRAGMENT.number ? HEADER_SIZE : size) - AT_SIZE);
        return (int) crc.getValue();
    }
}
