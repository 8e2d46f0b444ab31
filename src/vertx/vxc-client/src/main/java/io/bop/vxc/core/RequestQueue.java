package io.bop.vxc.core;

import io.bop.vxc.Limits;
import io.bop.vxc.VxcError;
import io.bop.vxc.VxcException;
import io.bop.vxc.core.Pending.State;
import io.bop.vxc.wire.Kind;
import io.bop.vxc.wire.Message;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * The calls that have not completed: retries and completes them, and enforces their deadlines. {@link SendQueue}
 * decides when they are sent.
 *
 * <p>Calls that have been sent are kept in that order, which is also the order of their sequence numbers. After a
 * disconnect, those that can be retried are resent in order. The floor in each sequenced request is at most one less
 * than the oldest unanswered sequence number.
 *
 * <p>A queued acquire stays here until its outcome arrives, but does not hold back the floor. After a disconnect it
 * is resent, which reattaches it to its place in the lock's queue.
 */
final class RequestQueue implements SendQueue.Owner {
    /** Supplies the session, and learns how calls end, before their callers do. */
    interface Observer {
        /** Whether the connection accepts requests. */
        boolean mayWrite();

        boolean hasOpenSession();

        long takeSequence();

        void succeeded(Pending p);

        void failed(Pending p);

        /** The caller no longer waits for an acquire that the server may have granted, or may still grant. */
        void acquireAbandoned(Pending p);
    }

    private static final String BUSY = "the server is busy; retry later";

    private final PrimarySearch search;
    private final Observer observer;
    private final SendWindow window = new SendWindow();
    private final PendingList pending = new PendingList(window);
    private final SendQueue queue;
    private long nextOrder = 1;
    private long dueMs = Long.MAX_VALUE; // of the next check of the deadlines
    private long queuedDueMs = Long.MAX_VALUE; // no deadline of a queued acquire is earlier
    private long latestMs = Long.MIN_VALUE; // a time that has passed
    private String busyText = BUSY; // the reason for the latest refusal

    RequestQueue(Output out, PrimarySearch search, Random random, Observer observer) {
        this.search = search;
        this.observer = observer;
        queue = new SendQueue(pending, window, out, random, this);
    }

    // ---- sending ----

    /** Call {@link #send} next. */
    Pending add(Call call, long nowMs) {
        long deadlineMs = call.timeoutMs == Call.FOREVER ? Long.MAX_VALUE : nowMs + call.timeoutMs;
        Pending p = new Pending(call, nextOrder++, deadlineMs);
        call.pending = p;
        pending.add(p);
        dueMs = Math.min(dueMs, deadlineMs);
        latestMs = nowMs;
        return p;
    }

    /** Sends a new call now, or in its turn. */
    void send(Pending p, long nowMs) {
        queue.offer(p, observer.mayWrite(), nowMs);
    }

    void sendWaiting(long nowMs) {
        if (observer.mayWrite()) {
            queue.sendWaiting(nowMs);
        }
    }

    /** Sends the sequenced writes at the head of the queue, behind a resume that is still unanswered. */
    void sendPipelined(long nowMs) {
        queue.sendPipelined(nowMs);
    }

    @Override
    public boolean hasOpenSession() {
        return observer.hasOpenSession();
    }

    @Override
    public long takeSequence() {
        return observer.takeSequence();
    }

    /** Precedes the handling of a successful response of this many bytes. */
    void answered(Pending p, int size, long nowMs) {
        window.answered(p, size, nowMs);
    }

    void answeredLate() {
        window.answeredLate();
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
                pending.move(p, State.WAITING);
            } else {
                queuedDueMs = Math.min(queuedDueMs, p.deadlineMs);
            }
        }
    }

    // ---- retries ----

    /**
     * Resends the call in its place, after the backoff.
     *
     * @param unknown whether the attempt that has just been answered may take effect
     */
    void retry(Pending p, boolean unknown, long nowMs) {
        p.everSent |= unknown;
        queue.retry(p, nowMs);
    }

    void retryBusy(Pending p, String reason, long nowMs) {
        if (!queue.isStopped()) { // the first refusal has the cause
            busyText = reason;
        }
        queue.retry(p, nowMs);
    }

    /** Its sequence number would block all later calls meanwhile, and a release or cancel is idempotent without one. */
    void retryCleanup(Pending p, long nowMs) {
        pending.unassign(p);
        queue.retry(p, nowMs);
    }

    /** Returns true if this is a read that must be resent, because it has passed a write. */
    boolean discardRead(Pending p, long nowMs) {
        boolean discards = p.read && (queue.discardsReads() || p.call.stale && passesWrite(p));
        if (discards) {
            queue.retry(p, nowMs);
        }
        return discards;
    }

    /** A deposed primary does not answer the writes whose outcome it cannot know, but the stale reads behind them. */
    private boolean passesWrite(Pending read) {
        return find(p -> p == read || p.sequence != 0 && p.state == State.SENT && !p.wasQueued) != read;
    }

    /** Retries the unanswered requests that the server is known to reject. */
    void retryRejected(Predicate<Pending> rejected) {
        forEach(p -> p.state == State.SENT && rejected.test(p), this::recall);
        queue.restart();
    }

    /** Notes that the attempt in flight has had no effect. */
    void recall(Pending p) {
        pending.move(p, State.WAITING);
    }

    /** Fails the calls that cannot be retried, with an unknown outcome, and keeps the others. */
    void disconnected(String reason) {
        recallQueued(Long.MAX_VALUE);
        forEach(p -> p.state != State.WAITING, p -> {
            p.everSent |= p.receipt.isSent(); // an incomplete frame cannot have been executed
            if (p.isRepeatable() || !p.everSent) {
                recall(p);
            } else {
                fail(p, VxcException.unknown(VxcError.EUNKNOWN, "the connection was lost before the response arrived ("
                        + reason + "); the request may have taken effect"));
            }
        });
        queue.restart();
    }

    // ---- deadlines ----

    long dueMs() {
        return observer.mayWrite() ? Math.min(dueMs, queue.dueMs(latestMs)) : dueMs;
    }

    /** Fails overdue calls, and sends those that may go. */
    void tick(long nowMs) {
        if (nowMs >= dueMs) {
            expire(nowMs);
        }
        sendWaiting(nowMs);
    }

    private void expire(long nowMs) {
        recallQueued(nowMs);
        dueMs = queuedDueMs;
        for (Pending p = pending.first(), next; p != null; p = next) {
            next = p.next;
            if (p.deadlineMs <= nowMs) {
                window.timedOut(p, nowMs);
                failOverdue(p);
            } else {
                dueMs = Math.min(dueMs, p.deadlineMs);
            }
        }
        // A long queue is searched less often, so that this takes a small share of the time.
        dueMs = Math.max(dueMs, nowMs + pending.size() / Limits.PENDING_MAX);
    }

    @Override
    public void failOverdue(Pending p) {
        boolean unsent = !p.mayHaveExecuted();
        if ((unsent || p.read && p.state == State.WAITING) && search.isSearching()) {
            fail(p, search.noServer(p.call.stale));
        } else if (unsent && (p.wasRefused || queue.isStopped())) {
            fail(p, VxcException.failed(VxcError.EBUSY, busyText));
        } else if (unsent && !p.read && observer.mayWrite() && (!p.inSession || hasOpenSession())) {
            fail(p, VxcException.failed(VxcError.EBUSY, "the request was not sent, because earlier ones were still in"
                    + " flight: the cluster or the link is slow, or this client writes faster than them; reduce the"
                    + " rate"));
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

    @Override
    public void fail(Pending p, VxcException failure) {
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

    /** @param keepsUnsent whether the writes that may do so wait for the next session */
    void failOfSession(boolean keepsUnsent, Function<Pending, VxcException> failure) {
        recallQueued(Long.MAX_VALUE);
        forEach(p -> p.inSession, p -> {
            if (keepsUnsent && p.call.awaitsSession() && !p.mayHaveExecuted()) {
                pending.unassign(p);
                p.needsSequence = true;
            } else {
                fail(p, failure.apply(p));
            }
        });
        pending.rewind();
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
        Pending p = call.pending;
        if (p == null || p.ended) {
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
        return window.hasSent() || window.hasOverdue();
    }

    /** Since when {@link #hasOutstanding} has been true. */
    long outstandingSinceMs() {
        return queue.outstandingSinceMs();
    }

    /** Returns how many writes have yet to get a sequence number. */
    int unnumbered() {
        int count = 0;
        for (Pending p = pending.first(); p != null; p = p.next) {
            count += p.needsSequence ? 1 : 0;
        }
        return count;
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
        Pending p = find(each -> !each.wasSent
                || each.state == State.SENT && !each.isRepeatable() && each.receipt.isSent());
        return p == null || !p.wasSent;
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
