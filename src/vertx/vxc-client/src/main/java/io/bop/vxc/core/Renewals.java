package io.bop.vxc.core;

import io.bop.vxc.Limits;
import io.bop.vxc.VxcError;
import io.bop.vxc.VxcException;
import io.bop.vxc.wire.Message;

/**
 * The unrequested renewals of one connection (docs/reference/leases.md).
 *
 * <p>A renewal states times of the server's clock. One byte, whose send time and arrival time are both known,
 * translates them into lower bounds on the client's clock.
 */
final class Renewals {
    private static final long UNKNOWN = Long.MIN_VALUE;
    private static final int DRIFT_DIVISOR = 20; // the clock rates differ by at most 5%

    private final Session session;
    // A ring of marks: no byte from this offset on was sent before this time.
    private final long[] offsets = new long[Limits.SEND_MARKS];
    private final long[] timesMs = new long[Limits.SEND_MARKS];
    private long markCount;
    private long sentBytes;
    private long bestSentMs = UNKNOWN;
    private long bestReceivedMs;

    Renewals(Session session) {
        this.session = session;
    }

    /** @param earlierBytes what was sent on this connection before the core got it */
    void connected(long earlierBytes) {
        markCount = 0;
        sentBytes = earlierBytes;
        bestSentMs = UNKNOWN;
    }

    void sent(long size, long nowMs) {
        if (markCount == 0 || nowMs - timesMs[slot(markCount - 1)] > session.leaseMs() / Limits.SEND_MARKS) {
            offsets[slot(markCount)] = sentBytes;
            timesMs[slot(markCount)] = nowMs;
            markCount++;
        }
        sentBytes += size;
    }

    /** @throws VxcException ETIMEOUT: only a new connection can keep the session out of doubt */
    void take(Message renewal, long nowMs) {
        long size = renewal.number("received_bytes");
        if (!session.isOpen() || session.isOpening() || renewal.number("session") != session.id()
                || size > sentBytes) {
            return;
        }
        long sentMs = sendTimeMs(size);
        long receivedMs = renewal.number("received_ms");
        long contactMs = renewal.number("contact_ms");
        if (translate(sentMs, receivedMs, contactMs) > translate(bestSentMs, bestReceivedMs, contactMs)) {
            bestSentMs = sentMs;
            bestReceivedMs = receivedMs;
        }
        session.renewUnrequested(Math.min(translate(bestSentMs, bestReceivedMs, contactMs), nowMs), nowMs);
        if (renewal.truth("paused") && session.renewedMs() + session.leaseMs() / 2 < nowMs) {
            throw VxcException.failed(VxcError.ETIMEOUT,
                    "the server has paused the connection for too long; reconnecting to renew the session");
        }
    }

    /** Returns a lower bound on when the last of the first {@code size} bytes was sent. */
    private long sendTimeMs(long size) {
        for (long i = markCount - 1; i >= Math.max(markCount - Limits.SEND_MARKS, 0); i--) {
            if (offsets[slot(i)] < size) {
                return timesMs[slot(i)];
            }
        }
        return UNKNOWN;
    }

    /** Returns a lower bound on the client's clock when the server's showed {@code serverMs}. */
    private static long translate(long sentMs, long receivedMs, long serverMs) {
        long elapsedMs = serverMs - receivedMs;
        return sentMs == UNKNOWN || elapsedMs < 0 ? UNKNOWN : sentMs + elapsedMs - elapsedMs / DRIFT_DIVISOR;
    }

    private static int slot(long mark) {
        return (int) (mark % Limits.SEND_MARKS);
    }
}
