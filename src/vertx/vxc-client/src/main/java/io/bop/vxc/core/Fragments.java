package io.bop.vxc.core;

import io.bop.vxc.Limits;
import io.bop.vxc.VxcError;
import io.bop.vxc.VxcException;
import io.bop.vxc.wire.Frame;
import java.nio.ByteBuffer;

/** Reassembles a large frame that the server has split so that renewals can overtake it. */
final class Fragments {
    private ByteBuffer joined = ByteBuffer.allocate(Frame.HEADER_SIZE);

    /**
     * Returns the whole frame after its last fragment, and {@code null} before.
     *
     * @throws VxcException the connection must be dropped
     */
    Frame add(Frame fragment) {
        ByteBuffer payload = fragment.payload();
        while (joined.position() < Frame.HEADER_SIZE && payload.hasRemaining()) {
            joined.put(payload.get());
        }
        if (payload.remaining() > joined.remaining()) {
            grow(joined.position() + payload.remaining());
        }
        joined.put(payload);
        if (fragment.has(Frame.MORE)) {
            return null;
        }
        joined.flip();
        Frame frame = Frame.decode(joined);
        if (frame == null || joined.hasRemaining()) {
            throw invalid();
        }
        clear();
        return frame;
    }

    /** The size in the header is not verified yet, so it only limits the growth. */
    private void grow(int needed) {
        long size = Frame.sizeNeeded(ByteBuffer.wrap(joined.array()));
        if (needed > size || size > Limits.FRAME_SIZE_MAX) {
            throw invalid();
        }
        joined = ByteBuffer.allocate((int) Math.min(4L * needed, size)).put(joined.array(), 0, joined.position());
    }

    private static VxcException invalid() {
        return VxcException.failed(VxcError.EPROTO, "the server sent fragments of an invalid frame");
    }

    /** The request id of the incomplete frame. */
    int requestId() {
        return Frame.requestId(joined, 0);
    }

    void clear() {
        joined = ByteBuffer.allocate(Frame.HEADER_SIZE);
    }
}
