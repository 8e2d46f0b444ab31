package io.bop.vxc.core;

import io.bop.vxc.Limits;
import io.bop.vxc.VxcException;
import io.bop.vxc.core.Pending.State;
import io.bop.vxc.impl.ExponentialBackoff;
import io.bop.vxc.wire.Frame;
import io.bop.vxc.wire.Kind;
import java.util.Random;

/**
 * The order in which calls are sent and resent, and the backoff, like {@code src/client/core/send_queue.c}.
 *
 * <p>A call is sent when it is {@linkplain PendingList#next next} and the window has space. A refused call stays in its
 * place. If it is a write, sending stops until all requests in flight are answered and the backoff has passed, and then
 * restarts at the front. The server refuses the later writes in flight, and the responses to later reads are discarded,
 * so all of them are resent in order.
 *
 * <p>Only calls that have never been sent can change places ({@link Lanes}). A write therefore gets its sequence number
 * when it is first sent.
 */
final class SendQueue {
    /** What sending needs from the session and the caller. */
    interface Owner {
        boolean hasOpenSession();

        long takeSequence();

        /** The call is past its deadline, or is shed. */
        void failOverdue(Pending p);

        void fail(Pending p, VxcException failure);
    }

    private static final long NONE = Long.MAX_VALUE;

    private final PendingList pending;
    private final SendWindow window;
    private final Output out;
    private final Random random;
    private final Owner owner;
    private long retryMs = NONE; // when sending returns to the front
    private boolean stopped; // until then, and until all requests in flight are answered
    private boolean discardsReads; // a write was refused, and the reads in flight follow it
    private long floor; // in the latest sequenced request
    private Pending close; // the latest request to close the session
    private long outstandingSinceMs;

    SendQueue(PendingList pending, SendWindow window, Output out, Random random, Owner owner) {
        this.pending = pending;
        this.window = window;
        this.out = out;
        this.random = random;
        this.owner = owner;
    }

    // ---- sending ----

    /** Sends a new call if it need not wait. Otherwise urgent calls may pass it from now on. */
    void offer(Pending p, boolean connected, long nowMs) {
        if (pending.next() == p) {
            window.endBacklog();
        }
        if (connected && pending.next() == p && maySend(p)) {
            write(p, nowMs);
        } else {
            pending.lanes.add(p);
        }
    }

    /** Sends the waiting calls that may go now. */
    void sendWaiting(long nowMs) {
        if (restartMs() <= nowMs) {
            rewind();
        }
        for (Pending p; maySend(p = candidate()); ) {
            if (p.state != State.WAITING) {
                pending.skip();
            } else if (p.deadlineMs <= nowMs || window.sheds(p, nowMs)) {
                owner.failOverdue(p);
                if (!p.ended) { // it has outlasted its timeout
                    write(p, nowMs);
                }
            } else {
                write(p, nowMs);
            }
        }
    }

    /** Sends the sequenced writes at the front, behind a resume that is still unanswered. */
    void sendPipelined(long nowMs) {
        for (Pending p; maySend(p = candidate()) && (p.sequence != 0 || p.needsSequence) && p.deadlineMs > nowMs; ) {
            write(p, nowMs);
        }
    }

    /** Returns when {@link #sendWaiting} is due, or {@code Long.MAX_VALUE} if it is not. */
    long dueMs(long nowMs) {
        return maySend(candidate()) ? nowMs : restartMs();
    }

    private Pending candidate() {
        Pending next = pending.next();
        Pending urgent = next == null || next.wasSent ? null : pending.lanes.pick();
        return urgent != null ? urgent : next;
    }

    private boolean maySend(Pending p) {
        if (p == null || stopped) {
            return false;
        }
        if (p.needsSequence && (!owner.hasOpenSession() || close != null && close.state == State.SENT)) {
            return false; // it waits for the next session
        }
        return p.state != State.WAITING || !window.isFull(p);
    }

    private void write(Pending p, long nowMs) {
        if (p.needsSequence) {
            pending.assign(p, owner.takeSequence());
        }
        if (!p.read) {
            floor = pending.floor();
        }
        int id = out.nextRequestId();
        try {
            out.add(Frame.encode(p.flags(), p.kind.number, id, p.sequence, floor, p.call.payload));
        } catch (VxcException tooBig) {
            owner.fail(p, tooBig);
            return;
        } catch (OutOfMemoryError e) {
            owner.fail(p, p.outOfMemory("send the request", p.everSent, e));
            return;
        }
        if (!window.hasSent()) {
            outstandingSinceMs = nowMs;
        }
        close = p.kind == Kind.SESSION_CLOSE ? p : close;
        p.receipt = out.receipt();
        pending.sent(p, id);
        window.sent(p, nowMs);
    }

    // ---- retries ----

    /** Puts a call back into the queue, to be resent after the backoff. */
    void retry(Pending p, long nowMs) {
        pending.move(p, State.WAITING);
        p.wasRefused = true;
        if (p.sequence != 0 || !p.read && !p.call.isInternal()) {
            stopped = true;
            discardsReads |= !p.wasQueued; // a queued acquire has taken effect
        }
        if (retryMs == NONE) {
            long delayMs = ExponentialBackoff.delayMs(Limits.BUSY_RETRY_MS_MIN, Limits.BUSY_RETRY_MS_MAX, p.backoffs);
            p.backoffs++;
            retryMs = nowMs + ExponentialBackoff.jitterMs(delayMs, random);
        }
    }

    /** Starts again at the front without a backoff, because no earlier attempt can be answered. */
    void restart() {
        rewind();
        window.restart();
    }

    private long restartMs() {
        return stopped && window.hasSent() ? NONE : retryMs;
    }

    private void rewind() {
        pending.rewind();
        retryMs = NONE;
        stopped = false;
        discardsReads = false;
    }

    // ---- inspection ----

    boolean isStopped() {
        return stopped;
    }

    boolean discardsReads() {
        return discardsReads;
    }

    /** Since when a request on this connection has been unanswered. */
    long outstandingSinceMs() {
        return outstandingSinceMs;
    }
}
