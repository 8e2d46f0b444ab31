package io.bop.vxc.core;

import io.bop.vxc.Limits;
import io.bop.vxc.core.Pending.State;
import io.bop.vxc.wire.Frame;
import io.bop.vxc.wire.Kind;

/**
 * Keeps an overloading client's writes from all timing out, like {@code src/client/core_window.c}.
 *
 * <p>Once responses are slow, the bytes in flight are limited to what completes in a part of the timeout. Later
 * requests are held in order, and a held write that can no longer complete in time fails without being sent.
 *
 * <p>The number of requests is limited too. The cancels of many queued acquires would otherwise overflow the server's
 * response cache, and their unordered retries would complete one at a time.
 */
final class SendWindow {
    private static final long NONE = Long.MAX_VALUE;

    private long bytes; // of the requests that are SENT
    private int count; // of the same requests
    private long bytesMax = NONE;
    private long latencyMs; // of the latest write
    private long latencyMsMin = NONE;
    private long heldMs = NONE; // since when requests have been held

    void add(Pending p, long nowMs) {
        count++;
        bytes += sizeOf(p);
        p.windowBytes = bytes;
        p.writtenMs = nowMs;
    }

    void remove(Pending p) {
        count--;
        bytes -= sizeOf(p);
        if (bytes == 0 && !isHolding()) {
            bytesMax = NONE;
        }
    }

    /** Resizes the window when a request is answered or times out. */
    void measure(Pending p, long nowMs) {
        if (p.state != State.SENT || !isDataWrite(p)) {
            return;
        }
        latencyMs = Math.max(nowMs - p.writtenMs, 1);
        latencyMsMin = Math.min(latencyMsMin, latencyMs);
        // A smaller window would not shorten the round trip of a distant server.
        long targetMs = Math.max(timeoutMs(p) / Limits.WINDOWS_PER_TIMEOUT,
                Math.min(2 * latencyMsMin, timeoutMs(p) / 2));
        bytesMax = isHolding() || latencyMs > targetMs / Limits.WINDOWS_PER_TIMEOUT
                ? Math.max(p.windowBytes * targetMs / latencyMs, Limits.WINDOW_BYTES_MIN) : NONE;
    }

    /** Returns whether the window is full. It then holds all requests until {@link #release}. */
    boolean hold(long nowMs) {
        boolean full = bytes >= bytesMax || count >= Limits.PENDING_MAX;
        if (full) {
            heldMs = Math.min(heldMs, nowMs);
        }
        return full;
    }

    void release() {
        heldMs = NONE;
    }

    boolean isHolding() {
        return heldMs != NONE;
    }

    /** Whether this is a held write that would probably time out if it were sent now. */
    boolean isTooLate(Pending p, long nowMs) {
        long marginMs = timeoutMs(p) / Limits.WINDOWS_PER_TIMEOUT;
        return nowMs - marginMs >= heldMs && !p.mayHaveExecuted() && isDataWrite(p)
                && nowMs + Math.min(latencyMs, timeoutMs(p) / 2) + marginMs > p.deadlineMs;
    }

    void disconnected() {
        bytesMax = NONE;
        latencyMsMin = NONE;
        release();
    }

    private static long sizeOf(Pending p) {
        return Frame.HEADER_SIZE + p.call.payload.length;
    }

    private static long timeoutMs(Pending p) {
        return p.call.timeoutMs == Call.FOREVER ? Integer.MAX_VALUE : Math.min(p.call.timeoutMs, Integer.MAX_VALUE);
    }

    /** The kinds of maps, sets, multimaps and counters are consecutive. */
    private static boolean isDataWrite(Pending p) {
        return !p.read && (p.kind == Kind.TRANSACTION
                || p.kind.number >= Kind.MAP_GET.number && p.kind.number < Kind.LOCK_ACQUIRE.number);
    }
}
