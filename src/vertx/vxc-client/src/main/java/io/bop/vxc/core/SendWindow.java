package io.bop.vxc.core;

import io.bop.vxc.Limits;
import io.bop.vxc.core.Pending.State;
import io.bop.vxc.wire.Frame;
import io.bop.vxc.wire.Kind;

/**
 * How much a client has in flight, and what it sheds when it is overloaded. The rules and their reasons are those of
 * {@code src/client/core/window.c}.
 */
final class SendWindow {
    private static final long NONE = Long.MAX_VALUE;
    private static final int RESPONSE_OVERHEAD = 32; // bytes by which a cached response can weigh more than its frame

    /** The size of a set of requests. */
    private final class Load {
        long bytes; // of their frames
        long count;
        long dataReads;
        long writes;

        /** @param sign 1 or -1 */
        void add(Pending p, int sign) {
            bytes += sign * sizeOf(p);
            count += sign;
            dataReads += p.read && p.onData ? sign : 0;
            writes += p.read ? 0 : sign;
        }

        /** Includes the expected responses. */
        long weight() {
            return bytes + dataReads * readBytes + writes * writeBytes;
        }
    }

    private final Load sent = new Load();
    private final Load waiting = new Load();
    private long readBytes; // the expected size of a response
    private long writeBytes;
    private long moreReads; // that may be in flight, beyond the minimum
    private long bytesMax = Limits.WINDOW_BYTES_FIRST;
    private long latencyMs; // of the latest response
    private long roundTripMs; // of one without a queue
    private long raisedMs = NONE; // when it rose sharply, until that is confirmed
    private long lateSinceMs = NONE; // since when calls leave the queue late
    private Load submitted = new Load(); // since then
    private Load answered = new Load();
    private long overdueCount; // of requests that have timed out in flight, and occupy the window until answered
    private long overdueBytes;

    // ---- accounting ----

    /** A new call begins to wait. */
    void submit(Pending p) {
        waiting.add(p, 1);
        submitted.add(p, 1);
    }

    /** @param sign 1 when the call enters its state, and -1 when it leaves it */
    void count(Pending p, int sign) {
        if (p.state != State.QUEUED) {
            (p.state == State.SENT ? sent : waiting).add(p, sign);
        }
    }

    /** Follows {@link #count} when a request has been written. */
    void sent(Pending p, long nowMs) {
        p.windowBytes = bytes();
        p.otherReads = sent.dataReads - 1;
        p.writtenMs = nowMs;
    }

    boolean hasSent() {
        return sent.count > 0;
    }

    boolean hasOverdue() {
        return overdueCount > 0;
    }

    private long bytes() {
        return sent.weight() + overdueBytes;
    }

    private long weightOf(Pending p) {
        return sizeOf(p) + (p.read ? readBytes : writeBytes);
    }

    private static long sizeOf(Pending p) {
        return Frame.HEADER_SIZE + p.call.payload.length;
    }

    // ---- the limits ----

    /** Whether this call, the next one, must wait for a response. */
    boolean isFull(Pending p) {
        // Closing has no sequence number, so it would pass a write that the server refuses.
        if (sent.count >= Limits.PENDING_MAX || p.kind == Kind.SESSION_CLOSE && sent.writes > 0) {
            return true;
        }
        if (p.read && p.onData && sent.dataReads >= Limits.WINDOW_READS_MIN + moreReads) {
            return true; // a burst of reads can have much larger responses than the reads before it
        }
        // A stall looks like a long round trip, so the queue that it has allowed is drained to measure again.
        long limit = raisedMs != NONE && latencyMs >= 2 * roundTripMs ? Limits.WINDOW_BYTES_MIN : bytesMax;
        return bytes() >= Math.min(limit, Limits.PENDING_BYTES_MAX) || (p.sequence != 0 || p.needsSequence)
                && (sent.writes >= Limits.PENDING_MAX || sent.writes * writeBytes >= Limits.RESPONSE_CACHE_BYTES);
    }

    // ---- measuring ----

    /** Resizes the window after a successful response of this many bytes. */
    void answered(Pending p, long size, long nowMs) {
        answered.add(p, 1);
        if (!p.onData) { // others can take long for reasons of their own
            return;
        }
        latencyMs = latencyOf(p, nowMs);
        if (showsRoundTrip(p)) {
            measureRoundTrip(p, nowMs);
        }
        roundTripMs = Math.min(roundTripMs, latencyMs);
        long bytes = bytesInTarget(p, latencyMs);
        // A fast response to a small load does not show that a larger one would be slow.
        bytesMax = Math.max(bytes, bytes < p.windowBytes ? Limits.WINDOW_BYTES_MIN : bytesMax);
        if (p.read) {
            moreReads = Math.max(Limits.WINDOW_READS_GROWTH * p.otherReads, moreReads * 7 / 8);
            readBytes = estimate(readBytes, size + RESPONSE_OVERHEAD);
        } else {
            writeBytes = estimate(writeBytes, size + RESPONSE_OVERHEAD);
        }
    }

    /** Whether the latest latency is a round trip without a queue, or a sharp rise that has yet to be confirmed. */
    private boolean showsRoundTrip(Pending p) {
        long lightBytes = weightOf(p) + Limits.WINDOW_BYTES_MIN;
        return p.windowBytes < lightBytes
                && (bytes() < lightBytes || raisedMs == NONE && latencyMs > 2 * targetOf(roundTripMs));
    }

    private void measureRoundTrip(Pending p, long nowMs) {
        if (latencyMs > roundTripMs + Limits.WINDOW_QUEUE_MS) {
            raisedMs = nowMs;
        } else if (p.writtenMs >= raisedMs) {
            raisedMs = NONE;
            bytesMax = Math.max(bytesMax * targetOf(latencyMs) / targetOf(roundTripMs), Limits.WINDOW_BYTES_MIN);
        }
        roundTripMs = latencyMs;
    }

    private static long targetOf(long tripMs) {
        return Limits.WINDOW_QUEUE_MS + 2 * tripMs;
    }

    void timedOut(Pending p, long nowMs) {
        if (p.state == State.SENT && p.onData) {
            long bytes = bytesInTarget(p, latencyOf(p, nowMs));
            if (bytes < p.windowBytes) {
                bytesMax = Math.max(Math.min(bytes, bytesMax), Limits.WINDOW_BYTES_MIN);
            }
            overdueCount++;
            overdueBytes += weightOf(p);
        }
    }

    /** A response has arrived for a call that has ended. Its size is no longer known, so it counts as the average. */
    void answeredLate() {
        if (overdueCount > 0) {
            overdueBytes -= overdueBytes / overdueCount--;
        }
    }

    /** No earlier request will be answered. */
    void restart() {
        endBacklog();
        overdueCount = 0;
        overdueBytes = 0;
    }

    private static long latencyOf(Pending p, long nowMs) {
        return Math.max(nowMs - p.writtenMs, 1);
    }

    private static long timeoutOf(Pending p) {
        return p.call.timeoutMs == Call.FOREVER ? Integer.MAX_VALUE : Math.min(p.call.timeoutMs, Integer.MAX_VALUE);
    }

    /** Returns the bytes that would complete within the target latency at the rate that this request has seen. */
    private long bytesInTarget(Pending p, long tookMs) {
        long bytes = p.windowBytes * Math.min(targetOf(roundTripMs), timeoutOf(p) / 2) / tookMs;
        return Math.min(bytes, Limits.WINDOW_BYTES_GROWTH * p.windowBytes);
    }

    /** Follows an increase faster than a decrease, because an underestimate causes refusals. */
    private static long estimate(long expected, long size) {
        if (expected == 0) {
            return size;
        }
        return size >= expected ? (expected + size + 1) / 2 : expected - (expected - size + 7) / 8;
    }

    // ---- overload ----

    /** Whether the call, which is about to be sent, should fail instead. */
    boolean sheds(Pending p, long nowMs) {
        long marginMs = timeoutOf(p) / Limits.WINDOWS_PER_TIMEOUT;
        long halfMs = timeoutOf(p) / 2;
        if (!p.onData || p.everSent && !p.read || nowMs + Math.min(latencyMs, halfMs) + marginMs <= p.deadlineMs) {
            return false;
        }
        if (lateSinceMs == NONE) {
            lateSinceMs = nowMs;
            submitted = new Load();
            answered = new Load();
        }
        long measuredMs = nowMs - lateSinceMs; // not from earlier, because a fault may have caused the backlog
        long usualMs = Math.min(latencyMs, 2 * targetOf(roundTripMs)); // without a stall
        boolean overloaded = submitted.weight() > answered.weight()
                && (double) waiting.weight() * measuredMs > (double) answered.weight() * halfMs;
        return measuredMs >= marginMs / 2 && (overloaded || nowMs + usualMs > p.deadlineMs);
    }

    /** The queue was empty, or the connection is new, so the measured throughput no longer applies. */
    void endBacklog() {
        lateSinceMs = NONE;
    }
}
