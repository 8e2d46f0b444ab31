package io.bop.vxc.core;

import io.bop.vxc.wire.Frame;
import io.bop.vxc.wire.Message;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;

/** Frames to be sent; small ones are put together, so that one write takes many. */
final class Output {
    private static final int CHUNK_SIZE = 64 << 10;
    private static final int SMALL_SIZE_MAX = 8 << 10;
    private static final int PARTS_MAX = 16;

    /** Records when the last byte of a frame was handed to the socket. */
    static final class Receipt {
        private final long endOffset;
        private long sentMs = Long.MIN_VALUE;

        private Receipt(long endOffset) {
            this.endOffset = endOffset;
        }

        boolean isSent() {
            return sentMs != Long.MIN_VALUE;
        }

        long sentMs() {
            return sentMs;
        }

        boolean isAfter(Receipt other) {
            return endOffset > other.endOffset;
        }
    }

    private final ArrayDeque<Receipt> unsent = new ArrayDeque<>();
    private final ArrayDeque<ByteBuffer> parts = new ArrayDeque<>();
    private ByteBuffer chunk; // the last part, with room behind its limit; null when the last one is no chunk
    private ByteBuffer spare; // a chunk that was sent, to be used again
    private long addedBytes;
    private long sentBytes;
    private int requestId; // the latest

    int nextRequestId() {
        requestId++;
        if (requestId == 0) { // 0 marks events
            requestId = 1;
        }
        return requestId;
    }

    /** Adds an unsequenced request and returns its id. */
    int request(Message message) {
        int id = nextRequestId();
        add(Frame.encode(Frame.REQUEST, message.kind.number, id, message.encode()));
        return id;
    }

    /** Returns a receipt for the frame that has just been added. */
    Receipt receipt() {
        Receipt receipt = new Receipt(addedBytes);
        unsent.add(receipt);
        return receipt;
    }

    void add(ByteBuffer frame) {
        int size = frame.remaining();
        if (size > SMALL_SIZE_MAX) {
            parts.add(frame);
            chunk = null;
        } else {
            addSmall(frame, size);
        }
        addedBytes += size;
    }

    private void addSmall(ByteBuffer frame, int size) {
        if (chunk == null || chunk.capacity() - chunk.limit() < size) {
            chunk = spare != null ? spare : ByteBuffer.allocate(CHUNK_SIZE);
            spare = null;
            chunk.position(0).limit(0);
            parts.add(chunk);
        }
        int end = chunk.limit();
        chunk.limit(end + size);
        System.arraycopy(frame.array(), frame.arrayOffset() + frame.position(), chunk.array(), end, size);
    }

    boolean isEmpty() {
        return parts.isEmpty();
    }

    /** What is to be sent first; the reader moves their positions, then says {@link #sent}. */
    ByteBuffer[] parts() {
        ByteBuffer[] some = new ByteBuffer[Math.min(parts.size(), PARTS_MAX)];
        int count = 0;
        for (ByteBuffer part : parts) {
            if (count == some.length) {
                break;
            }
            some[count++] = part;
        }
        return some;
    }

    void sent(long size, long nowMs) {
        sentBytes += size;
        while (!unsent.isEmpty() && unsent.peek().endOffset <= sentBytes) {
            unsent.poll().sentMs = nowMs;
        }
        while (!parts.isEmpty() && !parts.peek().hasRemaining()) {
            ByteBuffer done = parts.poll();
            if (done == chunk) {
                spare = chunk;
                chunk = null;
            }
        }
    }

    void clear() {
        parts.clear();
        unsent.clear();
        chunk = null;
        addedBytes = 0;
        sentBytes = 0;
    }
}
