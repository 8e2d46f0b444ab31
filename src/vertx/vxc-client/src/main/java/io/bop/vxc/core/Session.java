package io.bop.vxc.core;

import io.bop.vxc.Limits;
import io.bop.vxc.VxcError;
import io.bop.vxc.VxcException;
import io.bop.vxc.wire.Kind;
import io.bop.vxc.wire.Message;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Supplier;

/**
 * The client's session: its identity, sequence numbers, lease, locks and position in the event stream. One instance
 * serves all successive sessions of a client.
 */
final class Session {
    private final RequestQueue requests;
    private final CoreListener listener;
    private final Lease lease = new Lease();
    private final Locks locks = new Locks();
    private final Deque<Call> cleanups = new ArrayDeque<>(); // not submitted yet
    private EventCursor cursor = new EventCursor();

    boolean keepLostLocks; // the application releases them
    volatile boolean locksOutlastGrace; // requested from the server
    long withdrawMs; // how long its registrations outlive a closed connection; 0 = as long as it does
    long markMs; // how long after a closed connection its node is marked; 0 = never
    private boolean wanted; // to be opened or resumed when connected
    private boolean lost; // the server no longer has it
    private boolean closing; // by the application, so its end is not a loss
    private boolean doubtful; // reported as possibly expired
    private boolean graceEnding; // reported as kept alive only by a lock
    private long id; // 0 = not open
    private long epoch; // in which it was last opened or resumed; 0 = not yet
    private byte[] secret = new byte[0];
    private byte[] name = new byte[0];
    private long leaseMs;
    private long graceMs; // how long it outlives a closed connection; 0 = for its lease
    private long graceMsMin; // also for later sessions
    private long requestedGraceMs; // in the latest request
    private long requestedWithdrawMs;
    private long withdrawnIndex; // of the last withdrawal that was reported
    private long nextSequence = 1;
    private long closeOrder; // of the latest request to close the session
    private boolean usesLocks; // an acquire has been submitted
    private SessionWish wish; // unanswered, or null
    private long wishDeadlineMs;
    private volatile long publishedDoubtMs = Long.MAX_VALUE; // for other threads

    Session(RequestQueue requests, CoreListener listener) {
        this.requests = requests;
        this.listener = listener;
    }

    // ---- opening ----

    void open(SessionWish request, long nowMs) {
        reset();
        wanted = true;
        id = request.session;
        secret = request.secret;
        name = request.name;
        leaseMs = request.leaseMs;
        setGraceMs(request.closeGraceMs);
        nextSequence = request.firstSequence;
        wish = request;
        wishDeadlineMs = nowMs + request.timeoutMs;
        publish();
    }

    private void reset() {
        wanted = false;
        lost = false;
        closing = false;
        doubtful = false;
        graceEnding = false;
        id = 0;
        epoch = 0;
        closeOrder = 0;
        withdrawnIndex = 0;
        usesLocks = false;
        wish = null;
        cleanups.clear();
        cursor = new EventCursor();
        locks.takeAll();
        lease.reset();
    }

    /** Returns the request that opens or resumes the session. On its own connection, it updates the grace period. */
    Message request() {
        requestedGraceMs = graceMs;
        requestedWithdrawMs = withdrawMs;
        return id == 0
                ? new Message(Kind.SESSION_OPEN, leaseMs, name, graceMs, withdrawMs, locksOutlastGrace, markMs)
                : new Message(Kind.SESSION_RESUME, id, secret, cursor.resumeIndex(), graceMs, withdrawMs,
                        locksOutlastGrace, markMs);
    }

    /** @throws VxcException EPROTO: the reply is invalid */
    void granted(Message reply, long serverEpoch) {
        if (reply.kind != Kind.SESSION_REPLY || reply.number("session") == 0
                || reply.bytes("secret").length > Limits.SECRET_SIZE_MAX) {
            throw VxcException.failed(VxcError.EPROTO, "the server responded to a session request with " + reply.kind
                    + (reply.kind == Kind.SESSION_REPLY ? " that has no session id or an oversized secret" : ""));
        }
        cursor.granted(reply, id == 0);
        id = reply.number("session");
        epoch = serverEpoch;
        leaseMs = reply.number("timeout_ms");
        if (reply.bytes("secret").length > 0) {
            secret = reply.bytes("secret");
        }
        lease.resumed();
        graceAcknowledged();
        if (reply.truth("resync")) {
            listener.resync(reply.number("index"));
        }
    }

    void reportWithdrawal(long index) {
        if (index > withdrawnIndex) {
            withdrawnIndex = index;
            listener.registrationsWithdrawn();
        }
    }

    /** Answers the application's request for the session, if any. {@code failure} is null if it is open. */
    void completeOpening(VxcException failure) {
        SessionWish request = wish;
        wish = null;
        if (request != null && failure == null) {
            request.opened(id);
        } else if (request != null) {
            request.failed(failure);
        }
    }

    // ---- ending ----

    /** The session cannot be opened, so the writes that wait for it fail. */
    void refuse(VxcException failure) {
        requests.failOfSession(false, p -> failure);
        completeOpening(failure);
        reset();
    }

    /** The server no longer has the session. Writes that were sent in it may have taken effect. */
    void lose(String text) {
        long lostId = id;
        wanted = false;
        locks.disableAll();
        lost = true;
        id = 0;
        completeOpening(VxcException.failed(VxcError.ESESSION, text));
        requests.failOfSession(true, p -> p.mayHaveExecuted()
                ? VxcException.unknown(VxcError.EUNKNOWN, "the session was lost before the response arrived (" + text
                        + "); the request may have taken effect")
                : VxcException.failed(VxcError.ESESSION, text));
        if (closing) {
            closed();
            return;
        }
        for (Locks.Held lock : locks.takeAll()) {
            listener.lockLost(lock.name, lock.token, text);
        }
        listener.sessionLost(lostId, text);
    }

    /** The session has ended at the application's request. */
    void closed() {
        reset();
        requests.finishAll(Kind.SESSION_CLOSE, new Message(Kind.DONE_REPLY, 0L));
    }

    // ---- calls ----

    /** Returns why a write fails immediately, or {@code null} if it does not. */
    VxcException writeRejection(Call call) {
        if (call.session != 0 && call.session != id) {
            return VxcException.failed(VxcError.ESESSION, "the write was not sent, because its session was lost with"
                    + " all its locks: acquire them again before you retry");
        }
        return !lost && !closing || call.awaitsSession() ? null : VxcException.failed(VxcError.ESESSION,
                lost ? "the session was lost: open a new session" : "the session is being closed");
    }

    void admitWrite(Pending p) {
        if (p.kind == Kind.SESSION_CLOSE) { // it has no sequence number, because the response cache ends with it
            closing = true;
            closeOrder = p.order;
            locks.disableAll();
            return;
        }
        usesLocks |= p.kind == Kind.LOCK_ACQUIRE;
        locks.releasedBy(p.call).forEach(locks::disable);
        p.inSession = p.needsSequence = wanted || lost;
    }

    long takeSequence() {
        return nextSequence++;
    }

    void callSucceeded(Pending p) {
        locks.releasedBy(p.call).forEach(locks::take);
    }

    void callFailed(Pending p) {
        if (p.kind == Kind.SESSION_CLOSE) {
            closing = false;
            giveUpLocks("the lock was given up by an attempt to close the session");
        }
    }

    void seen(Pending p, long index) {
        cursor.seen(p, index);
    }

    boolean isNew(Message event) {
        return cursor.isNew(event);
    }

    // ---- locks ----

    /** Completes an acquire, unless the session may have expired since the lock was granted. */
    void deliverGrant(Pending p, Message reply, long nowMs) {
        if (p.sequence != 0 && isOpen()) {
            if (doubtful || nowMs >= lease.endMs(leaseMs, !locksOutlastGrace)) {
                requests.retry(p, true, nowMs); // the response repeats the grant and renews the lease
                return;
            }
            locks.granted(new Locks.Held(p.call.request().bytes("lock"), reply.number("token"), p.sequence),
                    !p.abandoned && p.order > closeOrder);
            publish();
        }
        requests.finish(p, reply);
    }

    /** Thread-safe. The order matters: a doubt is withdrawn only after its locks have been disabled. */
    boolean holds(long token, long nowMs) {
        return !mayBeOver(nowMs) && locks.isUsable(token);
    }

    void disableLocks() {
        locks.disableAll();
    }

    /** Cancels an acquire on the server, which also releases a grant. */
    void cancelAcquire(Pending p) {
        cleanups.add(new Cleanup(Kind.LOCK_CANCEL, p.call.request().bytes("lock"), p.sequence,
                p.call.ordering.isUrgent() ? Ordering.URGENT : Ordering.SUBMISSION));
    }

    /** Releases a lock in the background, without reporting it as lost. */
    void discardLock(byte[] lock, long token, Ordering ordering) {
        locks.take(token);
        cleanups.add(new Cleanup(Kind.LOCK_RELEASE, lock, token, ordering));
    }

    /** Returns the next release or cancel to submit, or {@code null}. During a close they wait, in case it fails. */
    Call takeCleanup() {
        return isOpen() && !closing ? cleanups.poll() : null;
    }

    void giveUpLock(long token, String reason) {
        Locks.Held lock = locks.take(token);
        if (lock != null) {
            giveUp(lock, reason);
        }
    }

    private void giveUpLocks(String reason) {
        for (Locks.Held lock : locks.takeAll()) {
            giveUp(lock, reason);
        }
    }

    /** Reports the lock as lost, and releases it in case the session is alive. */
    private void giveUp(Locks.Held lock, String reason) {
        listener.lockLost(lock.name, lock.token, reason);
        if (!keepLostLocks) {
            cleanups.add(new Cleanup(Kind.LOCK_RELEASE, lock.name, lock.token, Ordering.SUBMISSION));
        }
    }

    /** Frees a lock that the application does not consider held. Nobody waits for the outcome. */
    private static final class Cleanup extends Call {
        Cleanup(Kind kind, byte[] lock, long tokenOrSequence, Ordering ordering) {
            super(new Message(kind, lock, tokenOrSequence), FOREVER, false);
            this.ordering = ordering;
        }

        @Override
        boolean isInternal() {
            return true;
        }

        @Override
        protected void done(Message reply) {
            // The server has released the lock.
        }

        @Override
        protected void failed(VxcException failure) {
            // The end of the session releases the lock.
        }
    }

    // ---- the lease ----

    void doubtAhead(long aheadMs, long minimumGraceMs) {
        lease.setAheadMs(aheadMs);
        graceMsMin = minimumGraceMs;
        setGraceMs(graceMs);
    }

    private void setGraceMs(long ms) {
        graceMs = ms == 0 ? 0 : Math.max(ms, graceMsMin);
    }

    /** Whether the server has yet to be sent the current grace period. */
    boolean hasNewGrace() {
        return isOpen() && (graceMs != requestedGraceMs || withdrawMs != requestedWithdrawMs);
    }

    void graceAcknowledged() {
        lease.setGraceMs(requestedGraceMs);
    }

    /** A primary with a quorum has answered this request. Call {@link #checkLease} first. */
    void renew(Output.Receipt request, long nowMs) {
        if (isOpen()) {
            renewFrom(request.sentMs(), nowMs);
        }
    }

    /** Such a renewal also proves a resume, whose response may still wait behind the replayed events. */
    void renewUnrequested(long contactMs, long nowMs) {
        lease.resumed();
        renewFrom(contactMs, nowMs);
    }

    private void renewFrom(long contactMs, long nowMs) {
        lease.renew(contactMs);
        if (graceEnding && nowMs < lease.endMs(leaseMs, true)) {
            graceEnding = false;
            listener.graceEnding(false);
        }
        if (doubtful && nowMs < lease.endMs(leaseMs, closeCounts())) {
            doubtful = false;
            listener.sessionConfirmed(id);
        }
        publish();
    }

    /** A connection that may be bound to the session was closed, not before this time. */
    void connectionClosed(long atMs) {
        lease.closed(atMs);
        publish();
    }

    /** Reports the session as doubtful and its locks as lost, if it may have expired. */
    void checkLease(long clusterEpoch, Supplier<String> reason, long nowMs) {
        if (nowMs >= doubtMs() || isFailedOver(clusterEpoch) && !doubtful) {
            doubtful = true;
            publish();
            listener.sessionDoubtful(id);
            giveUpLocks(reason.get());
        } else if (nowMs >= checkMs()) {
            graceEnding = true;
            listener.graceEnding(true);
        }
    }

    /** Returns when {@link #checkLease} next has something to report. */
    long checkMs() {
        return isOpen() && !doubtful && !graceEnding && graceMsMin != 0 ? lease.endMs(leaseMs, true) : doubtMs();
    }

    /** Whether a site failover has ended the session. It is still resumed, to get the reason from the server. */
    boolean isFailedOver(long clusterEpoch) {
        return isOpen() && epoch != 0 && epoch < clusterEpoch;
    }

    /** Returns when the session becomes doubtful, or {@code Long.MAX_VALUE} if it already is or is not open. */
    private long doubtMs() {
        return isOpen() && !doubtful ? lease.endMs(leaseMs, closeCounts()) : Long.MAX_VALUE;
    }

    private boolean closeCounts() {
        return closeMayCount(!locks.isEmpty()) && !(locksOutlastGrace && locks.hasUsable());
    }

    /**
     * A close often means that the primary has died, and its successor grants a full lease. So the grace period counts
     * only for a client that can lose something exclusive by it: locks, or work for which it wants an advance warning.
     */
    private boolean closeMayCount(boolean withLocks) {
        return locksOutlastGrace ? graceMsMin != 0 : withLocks || lease.warnsAhead();
    }

    /** Updates {@link #mayBeOver}. It must follow every change before the I/O thread sleeps. */
    void publish() {
        publishedDoubtMs = doubtful ? Long.MIN_VALUE : doubtMs();
    }

    /** Thread-safe, and correct even if the I/O thread has not run for a while. */
    boolean mayBeOver(long nowMs) {
        return nowMs >= publishedDoubtMs;
    }

    // ---- inspection ----

    boolean isWanted() {
        return wanted;
    }

    boolean isOpen() {
        return id != 0;
    }

    boolean isOpening() {
        return wish != null;
    }

    boolean isClosing() {
        return closing;
    }

    long openingDeadlineMs() {
        return wish == null ? Long.MAX_VALUE : wishDeadlineMs;
    }

    long id() {
        return id;
    }

    long epoch() {
        return epoch;
    }

    byte[] secret() {
        return secret.clone();
    }

    long nextSequence() {
        return nextSequence;
    }

    long leaseMs() {
        return leaseMs;
    }

    boolean isDoubtful() {
        return doubtful;
    }

    boolean hasGrace() {
        return isOpen() && (graceMs != 0 || withdrawMs != 0 || markMs != 0);
    }

    long safeGraceMs() {
        return isOpen() && closeMayCount(usesLocks) ? lease.safeGraceMs() : 0;
    }

    long renewedMs() {
        return lease.renewedMs();
    }
}
