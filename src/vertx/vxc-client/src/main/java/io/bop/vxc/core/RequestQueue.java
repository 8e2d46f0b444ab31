package io.bop.vxc.core;

import io.bop.vxc.Limits;
import io.bop.vxc.VxcError;
import io.bop.vxc.VxcException;
import io.bop.vxc.core.Pending.State;
import io.bop.vxc.wire.Frame;
import io.bop.vxc.wire.Kind;
import io.bop.vxc.wire.Message;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * The calls that have not completed: sends and retries them, and enforces their deadlines. Only this class changes the
 * state of a {@link Pending}.
 *
 * <p>Calls are kept in submission order, which is also the order of their sequence numbers. After a disconnect, those
 * that can be retried are resent in order. The floor in each sequenced request is one less than the oldest unanswered
 * sequence number.
 *
 * <p>A queued acquire stays here until its outcome arrives, but holds back the floor only before state format 6. After
 * a disconnect it is resent, which reattaches it to its place in the lock's queue.
 */
final class RequestQueue {
    /** Learns how calls end, before their callers do. */
    interface Observer {
        void succeeded(Pending p);

        void failed(Pending p);

        /** The caller no longer waits for an acquire that the server may have granted, or may still grant. */
        void acquireAbandoned(Pending p);
    }

    private final Output out;
    private final PrimarySearch search;
    private final Random random;
    private final Observer observer;
    private final PendingList pending = new PendingList(this::settled);
    private final SendWindow window = new SendWindow();
    private long dueMs = Long.MAX_VALUE; // no deadline or retry is earlier
    private long queuedDueMs = Long.MAX_VALUE; // no deadline of a queued acquire is earlier
    private long outstandingSinceMs;

    RequestQueue(Output out, PrimarySearch search, Random random, Observer observer) {
        this.out = out;
        this.search = search;
        this.random = random;
        this.observer = observer;
    }

    // ---- sending ----

    /** @param sequence 0 if the call is not sequenced */
    Pending add(Call call, long sequence, long nowMs) {
        long deadlineMs = call.timeoutMs == Call.FOREVER ? Long.MAX_VALUE : nowMs + call.timeoutMs;
        Pending p = new Pending(call, sequence, deadlineMs);
        call.sequence(sequence);
        pending.add(p);
        schedule(deadlineMs);
        return p;
    }

    /** Sends a new call, unless the window holds it. */
    void send(Pending p, long nowMs) {
        if (!window.isHolding() && !window.hold(nowMs)) {
            write(p, nowMs);
        }
    }

    private void write(Pending p, long nowMs) {
        int id = out.nextRequestId();
        try {
            out.add(Frame.encode(p.flags(search.allowsStaleReads()), p.kind.number, id, p.sequence,
                    pending.floor(), p.call.payload));
        } catch (VxcException tooBig) {
            fail(p, tooBig);
            return;
        } catch (OutOfMemoryError e) {
            fail(p, p.outOfMemory("send the request", p.everSent, e));
            return;
        }
        if (!pending.hasSent()) {
            outstandingSinceMs = nowMs;
        }
        p.receipt = out.receipt();
        pending.sent(p, id);
        window.add(p, nowMs);
    }

    /** Precedes the handling of a response. */
    void answered(Pending p, long nowMs) {
        window.measure(p, nowMs);
    }

    private void settled(Pending p) {
        window.remove(p);
        if (window.isHolding()) {
            schedule(p.writtenMs); // that is, immediately
        }
    }

    void sendWaiting(long nowMs) {
        for (Pending p = pending.first(), next; p != null && pending.hasWaiting(); p = next) {
            next = p.next;
            if (p.state == State.WAITING && p.retryMs <= nowMs) {
                if (window.hold(nowMs)) {
                    return;
                }
                write(p, nowMs);
            }
        }
        window.release();
    }

    /** Sends the sequenced writes at the head of the queue, behind a resume that is still unanswered. */
    void sendPipelined(long nowMs) {
        for (Pending p = pending.first(), next; p != null && p.sequence != 0 && !window.hold(nowMs); p = next) {
            next = p.next;
            write(p, nowMs);
        }
    }

    /** The acquire waits for its lock, and its outcome will be an event. */
    void markQueued(Pending p) {
        if (p.state == State.SENT) {
            p.everSent = true;
            pending.move(p, State.QUEUED);
            queuedDueMs = Math.min(queuedDueMs, p.deadlineMs);
            p.wasQueued = true;
            p.call.releaseSlot();
        }
    }

    void setFloorPassesQueued(boolean passes) {
        pending.floorPassesQueued = passes;
    }

    /** Returns the queued acquires with a deadline up to this one to the list, to be resent or failed. */
    private void recallQueued(long deadlineMsMax) {
        if (queuedDueMs > deadlineMsMax) {
            return;
        }
        queuedDueMs = Long.MAX_VALUE;
        List<Pending> queued = pending.queued();
        for (int i = queued.size() - 1; i >= 0; i--) {
            Pending p = queued.get(i);
            if (p.deadlineMs <= deadlineMsMax) {
                retry(p);
            } else {
                queuedDueMs = Math.min(queuedDueMs, p.deadlineMs);
            }
        }
    }

    // ---- retries ----

    /** Sends the call again as soon as a connection is ready. */
    void retry(Pending p) {
        pending.move(p, State.WAITING);
        p.retryMs = 0;
    }

    /** Resends an acquire whose grant cannot be trusted. The response repeats the grant and renews the lease. */
    void confirmGrant(Pending p, long nowMs) {
        p.everSent = true;
        retry(p);
        schedule(nowMs);
    }

    /** Retries the unanswered requests that the server is known to reject. */
    void retryRejected(Predicate<Pending> rejected) {
        forEach(p -> p.state == State.SENT && rejected.test(p), this::retry);
    }

    /** @param unknown whether the attempt that has just been answered may take effect */
    void retryWithBackoff(Pending p, boolean unknown, long nowMs) {
        int delayMs = Math.min(Limits.BUSY_RETRY_MS_MIN << Math.min(p.busyCount, 6), Limits.BUSY_RETRY_MS_MAX);
        p.everSent |= unknown;
        p.busyCount++;
        pending.move(p, State.WAITING);
        p.retryMs = nowMs + delayMs / 2 + random.nextInt(delayMs / 2 + 1);
        schedule(p.retryMs);
    }

    /** Fails the calls that cannot be retried, with an unknown outcome, and keeps the others. */
    void disconnected(String reason) {
        window.disconnected();
        recallQueued(Long.MAX_VALUE);
        forEach(p -> p.state != State.WAITING, p -> {
            p.everSent |= p.receipt.isSent(); // an incomplete frame cannot have been executed
            if (p.repeatable || !p.everSent) {
                retry(p);
            } else {
                fail(p, VxcException.unknown(VxcError.EUNKNOWN, "the connection was lost before the response arrived ("
                        + reason + "); the request may have taken effect"));
            }
        });
    }

    // ---- deadlines ----

    /** Makes {@link #tick} due at this time at the latest. */
    void schedule(long atMs) {
        dueMs = Math.min(dueMs, atMs);
    }

    long dueMs() {
        return dueMs;
    }

    /** Fails overdue calls and, if the connection accepts requests, sends the retries that are due. */
    void tick(boolean maySend, long nowMs) {
        if (nowMs < dueMs) {
            return;
        }
        recallQueued(nowMs);
        forEach(p -> p.deadlineMs <= nowMs || window.isTooLate(p, nowMs), p -> {
            window.measure(p, nowMs);
            failOverdue(p);
        });
        if (maySend && !search.isLeaving()) {
            sendWaiting(nowMs);
        }
        dueMs = queuedDueMs;
        for (Pending p = pending.first(); p != null; p = p.next) {
            schedule(p.deadlineMs);
            if (p.state == State.WAITING && p.retryMs > nowMs) {
                schedule(p.retryMs);
            }
        }
    }

    private void failOverdue(Pending p) {
        boolean unsent = !p.mayHaveExecuted();
        if ((unsent || p.read && p.state == State.WAITING) && search.isSearching()) {
            fail(p, search.noServer(p.call.stale));
        } else if (unsent && window.isHolding()) {
            fail(p, VxcException.failed(VxcError.EBUSY, "the request was not sent: this client writes faster than the"
                    + " cluster completes its writes; reduce the rate"));
        } else if (unsent && p.busyCount > 0) {
            fail(p, VxcException.failed(VxcError.EBUSY, p.busyText));
        } else if (unsent || p.read) {
            fail(p, VxcException.failed(VxcError.ETIMEOUT, "timed out waiting for a response" + search.because()));
        } else {
            VxcException failure = VxcException.unknown(VxcError.ETIMEOUT, "timed out waiting for a response; the"
                    + " request may still take effect" + search.because());
            if (p.sequence != 0 && p.call.outlastsTimeout(failure)) {
                p.deadlineMs = Long.MAX_VALUE;
            } else {
                fail(p, failure);
            }
        }
    }

    // ---- completion ----

    void finish(Pending p, Message reply) {
        pending.remove(p);
        observer.succeeded(p);
        p.call.done(reply);
    }

    void fail(Pending p, VxcException failure) {
        pending.remove(p);
        if (p.everSent || failure.isUnknown()) {
            abandon(p);
        }
        observer.failed(p);
        p.call.failed(failure);
    }

    void finishAll(Kind kind, Message reply) {
        forEach(p -> p.kind == kind, p -> finish(p, reply));
    }

    void failAll(VxcError error, String text) {
        recallQueued(Long.MAX_VALUE);
        forEach(p -> true, p -> fail(p,
                !p.read && p.mayHaveExecuted() ? VxcException.unknown(error, text) : VxcException.failed(error, text)));
    }

    void failSequenced(Function<Pending, VxcException> failure) {
        recallQueued(Long.MAX_VALUE);
        forEach(p -> p.sequence != 0, p -> fail(p, failure.apply(p)));
    }

    /** Fails the application's calls because the cluster denies the client a connection. */
    void failDenied(VxcException reason) {
        forEach(p -> !p.call.isInternal(), p -> {
            // An acquire has no lasting effect: it is canceled when the session is resumed, or ends with it.
            boolean unknown = p.everSent && !p.read && p.kind != Kind.LOCK_ACQUIRE;
            fail(p, unknown ? VxcException.deniedOnRetry(reason.text()) : reason);
        });
    }

    void cancel(Call call) {
        Pending p = call.sequence() != 0 ? ofSequence(call.sequence()) : find(candidate -> candidate.call == call);
        if (p == null || p.call != call) {
            return;
        }
        if (!p.mayHaveExecuted()) {
            fail(p, VxcException.failed(VxcError.ECANCELED, "canceled before the request was sent"));
        } else {
            abandon(p);
        }
    }

    private void abandon(Pending p) {
        if (p.kind == Kind.LOCK_ACQUIRE && p.sequence != 0 && !p.abandoned) {
            p.abandoned = true;
            observer.acquireAbandoned(p);
        }
    }

    // ---- inspection ----

    /** Returns {@code null} if the call has already completed. */
    Pending ofRequest(int requestId) {
        return pending.ofRequest(requestId);
    }

    /** Returns {@code null} if the call has already completed. */
    Pending ofSequence(long sequence) {
        return pending.ofSequence(sequence);
    }

    /** Whether a request on this connection is unanswered. */
    boolean hasOutstanding() {
        return pending.hasSent();
    }

    /** Since when {@link #hasOutstanding} has been true. */
    long outstandingSinceMs() {
        return outstandingSinceMs;
    }

    boolean hasCallers() {
        return find(p -> !p.call.isInternal()) != null;
    }

    boolean needsPrimary() {
        return find(p -> !p.anyNode) != null;
    }

    boolean startsWithStaleRead() {
        return pending.first() != null && pending.first().call.stale;
    }

    /** Whether closing the connection now would leave no outcome unknown. */
    boolean survivesDisconnect() {
        return find(p -> p.state == State.SENT && !p.repeatable && p.receipt.isSent()) == null;
    }

    private Pending find(Predicate<Pending> filter) {
        Pending p = pending.first();
        while (p != null && !filter.test(p)) {
            p = p.next;
        }
        return p;
    }

    /** Omits queued acquires. The action may complete its call. */
    private void forEach(Predicate<Pending> filter, Consumer<Pending> action) {
        for (Pending p = pending.first(), next; p != null; p = next) {
            next = p.next;
            if (filter.test(p)) {
                action.accept(p);
            }
        }
    }
}
