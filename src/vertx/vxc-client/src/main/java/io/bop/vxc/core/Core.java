package io.bop.vxc.core;

import io.bop.vxc.Limits;
import io.bop.vxc.ServerInfo;
import io.bop.vxc.VxcError;
import io.bop.vxc.VxcException;
import io.bop.vxc.core.Pending.State;
import io.bop.vxc.wire.Frame;
import io.bop.vxc.wire.Kind;
import io.bop.vxc.wire.Message;
import io.bop.vxc.wire.Pair;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;

/**
 * The client's protocol state machine. It turns calls into bytes to send, and received bytes into outcomes and
 * notifications. It does no I/O, reads no clock and is used by one thread. Its semantics match
 * {@code src/client/core.h}.
 *
 * <pre>
 *     DOWN ── connected ──→ HELLO ── hello_reply ──→ SESSION ── session_reply ──→ READY
 *       ↑                     │  (no session wanted: straight to READY)             │
 *       └────── disconnected ─┴─────────────────────────────────────────────────────┘
 * </pre>
 *
 * <p>Calls are kept in one list in submission order, which is also the order of their sequence numbers. In READY they
 * are sent as they arrive. After a disconnect, the calls that can be retried wait for the next READY and are resent in
 * order. The floor in each sequenced request is one less than the oldest unanswered sequence number. The client leaves
 * a server that is not the primary and follows its redirect, if any. Requests that such a server rejected were not
 * executed and are retried elsewhere, whether or not they are sequenced.
 *
 * <p>A queued acquire stays in the list, and holds back the floor, until its outcome arrives. After a disconnect it is
 * resent, which reattaches it to its place in the queue. If the caller gives up, the acquire is canceled on the server,
 * which also releases a late grant.
 */
public final class Core {
    /** The remedy for a client that has never reached a server. */
    public static final String NO_SERVER =
            "to get a server, run \"vxcd --port 7400\" or its container image (see docs/containers.md)";

    enum Phase { DOWN, HELLO, SESSION, READY }

    private static final byte[] NO_TOKEN = new byte[0];

    private final Handshake handshake;
    private final CoreListener listener;
    private final Random random;
    final Patience patience;
    final Denial denial;
    private final Events events;
    private final Refusals refusals = new Refusals(this);

    Phase phase = Phase.DOWN;
    Session session = new Session();
    final PendingList pending = new PendingList();
    private final Input in = new Input();
    private final Output out = new Output();
    private long nextDueMs = Long.MAX_VALUE; // no deadline or retry of a call is earlier
    private int nextRequestId;
    private int handshakeId; // of the hello or session request under way
    private int resumeId; // of a resume that was pipelined behind the hello; 0 = none
    private int membersId; // of the last question for members, 0 = answered …
    private long membersEnd; // … and its end within all that this connection sends

    private ServerInfo server = ServerInfo.UNKNOWN;
    private String primaryAddress = "";
    private String trouble = ""; // why the last connection or attempt ended, until one serves
    private boolean refused; // … and that only its user can mend: the silence of others is no news
    private boolean accepted; // an endpoint has accepted a TCP connection
    private String unreachablePrimary = "";
    private boolean searching; // the last server was not the primary
    private long graceMsMin; // the server is to wait so long for a closed connection, if it does not for the lease
    boolean leaving; // this one is not: nothing more is asked, what was is answered …
    private long leaveMs; // … until then at the latest
    private boolean renewing; // it is left only in order to present new credentials
    private long epoch; // the highest seen in the cluster
    private boolean lacksMembers; // no member list has been received
    private boolean spansSites; // the members are in more than one site
    boolean readsLocally; // a node has rejected a stale read, which it also does once when its epoch changes
    private long settledMs; // when the connection became ready, or a call last needed the primary

    public Core(String clientName, byte[] namespace, long pingIntervalMs, Random random, CoreListener listener) {
        this.handshake = new Handshake(clientName, namespace);
        this.listener = listener;
        this.random = random;
        this.patience = new Patience(this, pingIntervalMs);
        this.events = new Events(this, listener);
        this.denial = new Denial(random);
    }

    // ---- the connection ----

    /** Requests delta events, starting with the next connection. */
    public void setDeltaEvents(boolean enabled) {
        handshake.deltaEvents = enabled;
    }

    /** Limits stale reads, starting with the next connection. 0 means no limit. */
    public void setMaxStalenessMs(long limitMs) {
        handshake.maxStalenessMs = limitMs;
    }

    /** Passes on what the router knows about the cluster. */
    public void setCluster(long highestEpoch, boolean knowsMembers, boolean inSeveralSites) {
        epoch = highestEpoch;
        lacksMembers = !knowsMembers;
        spansSites = inSeveralSites;
    }

    public void setClusterCheck(ClusterCheck check) {
        handshake.check = check;
    }

    /** Replaces "no primary" in failures; see {@link Router#unreachablePrimary}. */
    public void setUnreachablePrimary(String description) {
        unreachablePrimary = description;
    }

    public void connected(long nowMs) {
        connected(nowMs, NO_TOKEN);
    }

    /** Starts the handshake on a new connection, authenticating with this token. */
    public void connected(long nowMs, byte[] token) {
        begin(nowMs, token);
        sendHello();
    }

    /** Returns a probe that sends this client's hello. */
    public Probe newProbe(ClusterCheck check, byte[] token) {
        return new Probe(new Handshake(handshake, check), token);
    }

    /**
     * Continues on the connection of a probe, from its reply.
     *
     * @throws VxcException as for {@link #received}
     */
    public void adopt(Probe probe, long nowMs) {
        begin(nowMs, probe.token);
        handshake.anonymous = probe.anonymous;
        takeHello(probe.reply, nowMs);
    }

    private void begin(long nowMs, byte[] token) {
        resumeId = 0;
        in.clear();
        out.clear();
        leaving = false;
        renewing = false;
        primaryAddress = "";
        phase = Phase.HELLO;
        patience.connected(nowMs);
        handshake.begin(token);
    }

    private void sendHello() {
        handshakeId = nextId();
        write(handshake.request(), Frame.REQUEST, handshakeId);
    }

    /** Fails the calls that cannot be retried, with an unknown outcome, and keeps the others. */
    public void disconnected(String reason, long nowMs) {
        patience.disconnected(nowMs);
        refusals.disconnected();
        if (!refused) {
            trouble = reason;
        }
        if (phase == Phase.DOWN) {
            return;
        }
        boolean news = phase == Phase.READY || !searching; // a step of the search is none
        phase = Phase.DOWN;
        for (Pending p = pending.first(), next; p != null; p = next) {
            next = p.next;
            if (p.state == State.WAITING) {
                continue;
            }
            // A frame whose last byte never left cannot have been carried out.
            p.everSent = p.everSent || p.endOffset <= out.sentBytes();
            if (p.repeatable || !p.everSent) {
                pending.move(p, State.WAITING);
                p.retryMs = 0;
            } else {
                fail(p, VxcException.unknown(VxcError.EUNKNOWN, "the connection was lost before the response"
                        + " arrived (" + reason
                        + "); the request may have taken effect"));
            }
        }
        out.clear();
        if (news) {
            listener.disconnected(reason);
        }
    }

    /** Records that the client and the server are incompatible. Call it before {@link #disconnected}. */
    public void refused(String reason) {
        trouble = reason;
        refused = true;
    }

    // ---- denied access ----

    /** Returns whether the primary itself has denied this client. Valid until {@link #disconnected}. */
    public boolean isDeniedByPrimary() {
        return refusals.byPrimary;
    }

    /**
     * Fails the waiting calls because the cluster has denied this client and there is no connection. The session is
     * kept until its timeout expires.
     *
     * @return the delay before the next attempt, in milliseconds
     */
    public long denied(VxcException reason, long nowMs) {
        long delayMs = denial.record(reason, nowMs);
        if (denial.isFirst()) {
            listener.denied(reason);
        }
        failDenied(nowMs);
        if (session.isOpen() && denial.hasLasted(session.leaseMs, nowMs)) {
            loseSession("the session expired while access was denied: " + reason.text());
        }
        return delayMs;
    }

    /** True from {@link #denied} until a connection is ready or the credentials are renewed. */
    public boolean isDenied() {
        return denial.reason() != null;
    }

    /** Whether a caller waits for a call or for a session. */
    public boolean hasCallers() {
        Pending p = pending.first();
        while (p != null && p.call.isInternal()) {
            p = p.next;
        }
        return p != null || session.wish != null;
    }

    /** Fails what was submitted while {@link #isDenied}. */
    public void failDenied(long nowMs) {
        refusals.failWaiting(denial.reason(), nowMs);
    }

    /** Whether a request was denied on this connection since the last call. */
    public boolean takeDeniedRequest() {
        return refusals.takeDenied();
    }

    /**
     * Lets calls wait for a connection with the new credentials. An open connection is closed once that would leave no
     * outcome unknown.
     */
    public void credentialsRenewed(long nowMs) {
        denial.suspend();
        if (mayWrite()) {
            renewing = true;
            leaving = true;
            leaveMs = nowMs + Limits.RENEW_MS;
        }
    }

    /** Returns whether the connection is being closed because of {@link #credentialsRenewed}. */
    public boolean isRenewing() {
        return phase == Phase.READY && renewing;
    }

    // ---- bytes and time ----

    /** Records that an endpoint has accepted a TCP connection, so errors no longer suggest starting a server. */
    public void accepted() {
        accepted = true;
    }

    /** Sets whether other servers are available. If so, an unresponsive connection is dropped much sooner. */
    public void setOthers(boolean others) {
        patience.setOthers(others);
    }

    /** Sets the maximum time that the next connection waits for the response to its hello. */
    public void setHelloMs(long ms) {
        patience.setHelloMs(ms);
    }

    /**
     * Returns the buffer for incoming bytes. Call {@link #received} after filling it.
     *
     * @throws VxcException ENOMEM: drop the connection
     */
    public ByteBuffer space() {
        try {
            return in.space();
        } catch (OutOfMemoryError e) {
            throw outOfMemory(in.firstRequestId(), in.capacity(), e);
        }
    }

    /** A call whose reply is large fails, because a retry would exhaust memory again. Others are retried as usual. */
    private VxcException outOfMemory(int requestId, int frameSize, OutOfMemoryError cause) {
        Pending p = pending.ofRequest(requestId);
        if (p != null && frameSize >= Limits.READ_SIZE) {
            fail(p, p.outOfMemory("receive the reply", true, cause));
        }
        return VxcException.failed(VxcError.ENOMEM, "out of memory while receiving a message: " + cause);
    }

    /**
     * Processes the bytes that were read into {@link #space}.
     *
     * @throws VxcException if the connection must be dropped. After ENOTPRIMARY, connect to {@link #primaryAddress} or
     *     search for the primary
     */
    public void received(long nowMs) {
        patience.heard(nowMs);
        ByteBuffer bytes = in.beginReading();
        Frame frame;
        while (phase != Phase.DOWN && (frame = Frame.decode(bytes)) != null) {
            take(frame, nowMs);
        }
        in.endReading();
    }

    public boolean hasOutput() {
        return phase != Phase.DOWN && !out.isEmpty();
    }

    /** Returns the next buffers to send. The sender advances their positions and then calls {@link #sent}. */
    public ByteBuffer[] output() {
        return out.parts();
    }

    public void sent(long size, long nowMs) {
        out.sent(size);
        patience.sent(out.sentBytes(), nowMs);
    }

    /**
     * Handles deadlines, retries and pings.
     *
     * @throws VxcException if the connection must be dropped: ETIMEOUT if the server is unresponsive, or ENOTPRIMARY as
     *     for {@link #received}
     */
    public void tick(long nowMs) {
        if (nextDueMs <= nowMs) {
            serve(nowMs);
        }
        if (session.wish != null && session.wishDeadlineMs <= nowMs) {
            giveUpSession();
        }
        if (patience.isSessionDoubtful(nowMs) || isFailedOver() && !session.doubtful) {
            session.doubtful = true;
            listener.sessionDoubtful(session.id);
        }
        if (session.doubtful && !session.locks.isEmpty()) { // one may have been granted by what came late
            giveUpLocks(nowMs);
        }
        if (phase == Phase.DOWN) {
            return;
        }
        if (leaving && (nowMs >= leaveMs || mayLeave())) {
            throw left();
        }
        patience.check(nowMs);
    }

    /** Returns when {@link #tick} is next due, or {@code Long.MAX_VALUE} if it is not. */
    public long dueMs() {
        patience.publish();
        long dueMs = Math.min(nextDueMs, session.wish == null ? Long.MAX_VALUE : session.wishDeadlineMs);
        return Math.min(dueMs, patience.dueMs(leaving ? leaveMs : Long.MAX_VALUE));
    }

    // ---- work ----

    public void submit(Call call, long nowMs) {
        boolean read = Operations.isRead(call.kind);
        boolean writes = !read && !Operations.isOfMembers(call.kind);
        if (writes && (session.lost || session.closing)) {
            call.failed(isDenied() ? denial.reason() : VxcException.failed(VxcError.ESESSION,
                    session.lost ? "the session was lost: open a new session" : "the session is being closed"));
            return;
        }
        boolean sequenced = writes && call.kind != Kind.SESSION_CLOSE && session.sequences();
        long deadlineMs = call.timeoutMs == Call.FOREVER ? Long.MAX_VALUE : nowMs + call.timeoutMs;
        Pending p = new Pending(call, sequenced ? session.nextSequence++ : 0, deadlineMs);
        call.sequence(p.sequence);
        pending.add(p);
        noteDue(deadlineMs);
        if (!p.anyNode) {
            settledMs = nowMs;
        }
        if (call.kind == Kind.SESSION_CLOSE) {
            session.closing = true; // not sequenced: the record of what was answered goes with the session
        }
        // After a failover, a standby closes the connection, which would leave the outcome of a write unknown.
        boolean greetAgain = handshake.provisional || spansSites && !server.isPrimary();
        if (mayWrite() && greetAgain && !p.anyNode) {
            startLeaving(nowMs);
        } else if (mayWrite()) {
            write(p, nowMs);
        }
    }

    /** Cancels a call. An unsent request is dropped, and an acquire leaves the queue or releases its lock. */
    public void cancel(Call call, long nowMs) {
        Pending p = pending.of(call);
        if (p == null) {
            return;
        }
        if (p.state == State.WAITING && !p.everSent) {
            fail(p, VxcException.failed(VxcError.ECANCELED, "canceled before the request was sent"));
        } else if (p.kind == Kind.LOCK_ACQUIRE) {
            cancelAcquire(p, nowMs);
        }
    }

    /** The grant of a sequenced acquire is no longer wanted, whether it has come or may come yet. */
    void cancelAcquire(Pending p, long nowMs) {
        if (p.sequence == 0 || session.lost || session.closing) {
            return; // its session's end gives it back
        }
        byte[] lock = Message.decode(p.kind.number, p.call.payload).bytes("lock");
        submit(givingBack(new Message(Kind.LOCK_CANCEL, lock, p.sequence)), nowMs);
    }

    /** Its outcome is nobody's concern. */
    private static Call givingBack(Message request) {
        return new Call(request, Call.FOREVER, false) {
            @Override
            boolean isInternal() {
                return true;
            }

            @Override
            protected void done(Message reply) {
                // the server has given it back
            }

            @Override
            protected void failed(VxcException failure) {
                // the session's end has given it back
            }
        };
    }

    /** Fails all calls and any session that is being opened. */
    public void failAll(VxcError error, String text) {
        out.clear(); // the client may be ending for lack of memory
        for (Pending p = pending.first(), next; p != null; p = next) {
            next = p.next;
            boolean unknown = !p.read && (p.everSent || p.state != State.WAITING);
            fail(p, unknown ? VxcException.unknown(error, text) : VxcException.failed(error, text));
        }
        endWish(VxcException.failed(error, text));
    }

    // ---- the session ----

    /** Opens or resumes a session by the request's deadline. Fails with EEXISTS if there already is one. */
    public void openSession(SessionWish wish, long nowMs) {
        if (session.wanted) {
            wish.failed(VxcException.failed(VxcError.EEXISTS, "the client already has a session"));
            return;
        }
        session = Session.wanted(wish, nowMs);
        session.waitAtLeast(graceMsMin);
        patience.sessionBegins();
        if (phase == Phase.READY && !leaving) {
            if (server.isPrimary()) {
                beginSession(nowMs);
            } else {
                startLeaving(nowMs);
            }
        }
    }

    private void beginSession(long nowMs) {
        phase = Phase.SESSION;
        handshakeId = resumeId != 0 ? resumeId : askSession(nowMs);
        resumeId = 0;
    }

    /** Returns the request id. */
    private int askSession(long nowMs) {
        int id = nextId();
        patience.sessionAsked();
        write(session.request(), Frame.REQUEST, id);
        for (Pending p = pending.first(), next; mayPipeline() && p != null && p.sequence != 0; p = next) {
            next = p.next;
            write(p, nowMs);
        }
        return id;
    }

    /**
     * Whether to send a resume, and the sequenced writes behind it, without awaiting each reply. The round trips to a
     * distant site would otherwise dominate the pause of a switchover.
     */
    private boolean mayPipeline() {
        return spansSites && session.isOpen() && session.epoch == epoch;
    }

    /** The resume was refused, so the server has rejected the writes behind it too. */
    private void withdrawPipelined() {
        for (Pending p = pending.first(); p != null; p = p.next) {
            if (p.sequence != 0 && p.state == State.SENT) {
                pending.move(p, State.WAITING);
                p.retryMs = 0;
            }
        }
    }

    /** Whether a site failover has ended the session. It is still resumed, to get the reason from the server. */
    private boolean isFailedOver() {
        return session.isOpen() && session.epoch != 0 && session.epoch < epoch;
    }

    /**
     * Reports the session as doubtful {@code aheadMs} before it could expire, but not before half of its timeout has
     * passed. The server waits at least {@code graceMs} after the connection closes.
     */
    public void doubtAhead(long aheadMs, long graceMs) {
        patience.setAhead(aheadMs);
        graceMsMin = graceMs;
        session.waitAtLeast(graceMs);
        tellGrace();
    }

    /** To an open session it is told on its own connection; the reply says nothing new. */
    private void tellGrace() {
        if (mayWrite() && session.hasNewGrace()) {
            write(session.request(), Frame.REQUEST, nextId());
        }
    }

    /** The session was in doubt, and lives. */
    void confirmSession() {
        session.doubtful = false;
        listener.sessionConfirmed(session.id);
    }

    /** Others may have them soon. Should the session live on all the same, they are given back. */
    private void giveUpLocks(long nowMs) {
        for (Locks.Held lock : session.locks.takeAll()) {
            giveUp(lock, nowMs);
        }
    }

    /** Gives up a lock whose holder has determined by its clock that the session may have expired. */
    public void giveUpLock(long token, long nowMs) {
        Locks.Held lock = session.locks.take(token);
        if (lock != null) {
            giveUp(lock, nowMs);
        }
    }

    private void giveUp(Locks.Held lock, long nowMs) {
        listener.lockLost(lock.name, lock.token, isFailedOver() ? "a site failover has started epoch " + epoch
                : "the session may have expired: " + (isDenied()
                ? "access is denied: " + denial.reason().text() : "the cluster has not responded for too long"));
        submit(givingBack(new Message(Kind.LOCK_RELEASE, lock.name, lock.token)), nowMs);
    }

    /** failure null: it is open. */
    private void endWish(VxcException failure) {
        SessionWish wish = session.wish;
        session.wish = null;
        if (wish == null) {
            return;
        }
        if (failure == null) {
            wish.opened(session.id);
        } else {
            wish.failed(failure);
        }
    }

    private void giveUpSession() {
        VxcException failure = searching ? noPrimary()
                : VxcException.failed(phase == Phase.DOWN ? VxcError.ECLOSED : VxcError.ETIMEOUT,
                        "timed out waiting for a session" + (trouble.isEmpty() ? ": the server is not responding"
                                : because() + (accepted || phase != Phase.DOWN ? "" : "; " + NO_SERVER)));
        refuseSession(failure);
        if (phase == Phase.SESSION) {
            phase = Phase.READY; // a late answer is one to nobody
            nextDueMs = 0; // what waited for the session goes at the next tick
        }
    }

    /** There will be none: what was to be sent under it is not sent. */
    void refuseSession(VxcException failure) {
        for (Pending p = pending.first(), next; p != null; p = next) {
            next = p.next;
            if (p.sequence != 0) {
                fail(p, failure);
            }
        }
        endWish(failure);
        session = new Session();
    }

    /** The server does not know the session any more. What was sent under it may have taken effect. */
    void loseSession(String text) {
        long id = session.id;
        boolean closing = session.closing;
        session.wanted = false;
        session.lost = true;
        session.id = 0;
        endWish(VxcException.failed(VxcError.ESESSION, text));
        for (Pending p = pending.first(), next; p != null; p = next) {
            next = p.next;
            if (p.sequence != 0) {
                boolean unknown = p.everSent || p.state != State.WAITING;
                fail(p, unknown
                        ? VxcException.unknown(VxcError.EUNKNOWN, "the session was lost before the response arrived ("
                                + text + "); the request may have taken effect")
                        : VxcException.failed(VxcError.ESESSION, text));
            }
        }
        if (closing) {
            endClosing();
            return;
        }
        for (Locks.Held lock : session.locks.takeAll()) {
            listener.lockLost(lock.name, lock.token, text);
        }
        listener.sessionLost(id, text);
    }

    /** The session is gone, at our own wish. */
    void endClosing() {
        session = new Session();
        for (Pending p = pending.first(), next; p != null; p = next) {
            next = p.next;
            if (p.kind == Kind.SESSION_CLOSE) {
                finish(p, new Message(Kind.DONE_REPLY, 0L));
            }
        }
    }

    // ---- calls ----

    /** Takes the call off the list first: its end may bring others. */
    void finish(Pending p, Message reply) {
        pending.remove(p);
        session.noteLock(p, reply);
        p.call.done(reply);
    }

    void fail(Pending p, VxcException failure) {
        if (p.kind == Kind.SESSION_CLOSE) {
            session.closing = false;
        }
        pending.remove(p);
        p.call.failed(failure);
    }

    private void noteDue(long dueMs) {
        nextDueMs = Math.min(nextDueMs, dueMs);
    }

    /** To a server that is being left nothing is written any more. */
    private boolean mayWrite() {
        return phase == Phase.READY && !leaving;
    }

    /** Returns where it ends within all that this connection sends. */
    private long write(Message message, int flags, int requestId) {
        return out.add(Frame.encode(flags, message.kind.number, requestId, message.encode()));
    }

    private void write(Pending p, long nowMs) {
        int id = nextId();
        // A release without sites would ignore the limit, so it gets a linearizable read.
        boolean staleAllowed = handshake.maxStalenessMs == 0 || server.epoch() != 0;
        try {
            p.endOffset = out.add(Frame.encode(p.flags(staleAllowed), p.kind.number, id, p.sequence,
                    pending.floor(session.nextSequence - 1), p.call.payload));
        } catch (VxcException tooBig) {
            fail(p, tooBig);
            return;
        } catch (OutOfMemoryError e) {
            fail(p, p.outOfMemory("send the request", p.everSent, e));
            return;
        }
        if (!pending.hasSent()) {
            patience.asked(nowMs);
        }
        pending.sent(p, id);
    }

    private void writeWaiting(long nowMs) {
        for (Pending p = pending.first(), next; p != null && mayWrite() && pending.hasWaiting(); p = next) {
            next = p.next;
            if (p.state == State.WAITING && p.retryMs <= nowMs) {
                write(p, nowMs);
            }
        }
    }

    /** Ends the overdue, writes what waited long enough, and finds the next moment of either. */
    private void serve(long nowMs) {
        for (Pending p = pending.first(), next; p != null; p = next) {
            next = p.next;
            if (p.deadlineMs <= nowMs) {
                failOverdue(p, nowMs);
            }
        }
        writeWaiting(nowMs);
        nextDueMs = Long.MAX_VALUE;
        for (Pending p = pending.first(); p != null; p = p.next) {
            noteDue(p.deadlineMs);
            if (p.state == State.WAITING && p.retryMs > nowMs) {
                noteDue(p.retryMs);
            }
        }
    }

    private void failOverdue(Pending p, long nowMs) {
        boolean unasked = p.state == State.WAITING && !p.everSent;
        if (p.kind == Kind.LOCK_ACQUIRE && !unasked) {
            cancelAcquire(p, nowMs);
        }
        if ((unasked || p.read && p.state == State.WAITING) && searching) {
            fail(p, p.call.stale && handshake.maxStalenessMs != 0 ? tooStale() : noPrimary());
        } else if (unasked && p.busyCount > 0) {
            fail(p, VxcException.failed(VxcError.EBUSY, "the server is busy: try again later"));
        } else if (unasked || p.read) {
            fail(p, VxcException.failed(VxcError.ETIMEOUT, "timed out waiting for a response" + because()));
        } else {
            fail(p, VxcException.unknown(VxcError.ETIMEOUT, "timed out waiting for a response; the request may still"
                    + " take effect" + because()));
        }
    }

    private VxcException noPrimary() {
        return VxcException.failed(VxcError.ENOTPRIMARY,
                unreachablePrimary.isEmpty() ? "the cluster currently has no primary" + because() : unreachablePrimary);
    }

    private VxcException tooStale() {
        return VxcException.failed(VxcError.ENOTPRIMARY, "no node is known to be within the staleness limit of "
                + handshake.maxStalenessMs + " ms, and " + noPrimary().text());
    }

    private String because() {
        String cause = unreachablePrimary.isEmpty() ? trouble : unreachablePrimary;
        return cause.isEmpty() ? "" : ": " + cause;
    }

    void askAgainLater(Pending p, long nowMs) {
        int delayMs = Math.min(Limits.BUSY_RETRY_MS_MIN << Math.min(p.busyCount, 6), Limits.BUSY_RETRY_MS_MAX);
        p.busyCount++;
        pending.move(p, State.WAITING);
        p.retryMs = nowMs + delayMs / 2 + random.nextInt(delayMs / 2 + 1);
        noteDue(p.retryMs);
    }

    // ---- what arrives ----

    private void take(Frame frame, long nowMs) {
        if (frame.has(Frame.PONG) || frame.kind == Kind.PONG.number) {
            patience.pong(nowMs);
            return;
        }
        boolean event = frame.has(Frame.EVENT);
        if (event && Kind.of(frame.kind) == null) {
            return; // of a later version
        }
        Message m;
        try {
            m = frame.message();
        } catch (OutOfMemoryError e) {
            throw outOfMemory(frame.requestId, frame.size, e);
        }
        if (event && m.kind == Kind.PAGE_REPLY) {
            takeMembers(m);
        } else if (event) {
            events.take(m);
        } else if (frame.requestId == handshakeId && phase == Phase.HELLO) {
            takeHello(m, nowMs);
        } else if (frame.requestId == handshakeId && phase == Phase.SESSION) {
            takeSession(m, nowMs);
        } else if (frame.requestId == membersId && membersId != 0) {
            patience.answered(membersEnd, false, nowMs);
            membersId = 0;
            refusals.ofMembers(m, membersEnd, handshake.authenticated, nowMs);
            handshake.authenticated = true;
            takeMembers(m);
            if (phase == Phase.HELLO) { // the list was all that this node could offer
                throw redirected(primaryAddress);
            }
        } else {
            takeReply(frame, m, nowMs);
            // One refusal is enough, but what cannot be asked again gets its own answer first.
            if (leaving && mayLeave()) {
                throw left();
            }
        }
    }

    private void takeHello(Message m, long nowMs) {
        ServerInfo node = handshake.accept(m);
        if (node == null) {
            sendHello();
            if (m.truth("primary") && m.number("epoch") == epoch && mayPipeline()) {
                resumeId = askSession(nowMs);
            }
            return;
        }
        server = node;
        epoch = Math.max(epoch, server.epoch());
        primaryAddress = server.isPrimary() ? "" : m.text("primary_address");
        if (m.bytes("refusal").length > 0) {
            throw refusals.notAdmitted(VxcError.EDENIED, Replies.refusal(m));
        }
        if (!server.isPrimary() && needsPrimary()) {
            if (!searching || !lacksMembers) {
                throw redirected(primaryAddress);
            }
            askMembers(); // there may never be a primary among the known addresses again
        } else if (session.wanted) {
            beginSession(nowMs);
        } else {
            becomeReady(nowMs);
        }
    }

    void becomeReady(long nowMs) {
        phase = Phase.READY;
        settledMs = nowMs;
        trouble = "";
        unreachablePrimary = "";
        refused = false;
        searching = searching && !server.isPrimary();
        patience.ready(server.nodeId(), nowMs);
        tellGrace();
        denial.suspend();
        if (isAuthenticated()) {
            writeWaiting(nowMs);
            askMembers();
        } else {
            askMembers(); // first, so that a follower that denies it fails no call
            writeWaiting(nowMs);
        }
        listener.connected(server, session.id);
    }

    void askMembers() {
        membersId = nextId();
        membersEnd = write(new Message(Kind.MEMBER_LIST), Frame.REQUEST, membersId);
    }

    /** Returns where it ends within all that this connection sends. */
    long ping() {
        return out.add(Frame.encode(Frame.REQUEST | Frame.PING, Kind.PING.number, nextId(), new byte[0]));
    }

    private void takeMembers(Message m) {
        if (m.kind != Kind.PAGE_REPLY) {
            return; // an older server has no list
        }
        List<String> addresses = new ArrayList<>();
        Set<String> sites = new HashSet<>();
        for (Pair row : m.pairs("rows")) {
            Message member = Message.decode(Kind.MEMBER_INFO.number, row.second);
            addresses.add(member.text("address"));
            sites.add(member.text("site"));
        }
        listener.members(addresses, sites.size() > 1);
    }

    private void takeSession(Message m, long nowMs) {
        VxcError error = Replies.error(m);
        if (error != null) {
            withdrawPipelined();
            refusals.ofSession(error, m, nowMs);
            return;
        }
        if (m.kind != Kind.SESSION_REPLY || m.number("session") == 0
                || m.bytes("secret").length > Limits.SECRET_SIZE_MAX) {
            throw VxcException.failed(VxcError.EPROTO, "the server responded to a session request with " + m.kind
                    + (m.kind == Kind.SESSION_REPLY ? " that has no session id or an oversized secret" : ""));
        }
        session.granted(m);
        session.epoch = Math.max(server.epoch(), 1);
        denial.end();
        server = server.as(true); // nobody else gives sessions
        if (m.truth("resync")) {
            listener.resync(m.number("index"));
        }
        becomeReady(nowMs);
        endWish(null);
    }

    private void takeReply(Frame frame, Message m, long nowMs) {
        Pending p = pending.ofRequest(frame.requestId);
        if (p == null) {
            return; // its caller gave up waiting
        }
        VxcError error = Replies.error(m);
        patience.answered(p.endOffset, error != VxcError.ENOTPRIMARY && !p.anyNode && !leaving, nowMs);
        if (error != null && p.sequence != 0 && phase != Phase.READY) { // it overtook the resume, which decides
            p.everSent |= error == VxcError.EUNKNOWN;
            askAgainLater(p, nowMs);
            return;
        }
        if (error != null) {
            refusals.ofCall(p, error, m, nowMs);
            return;
        }
        if (m.kind != p.kind.reply()) {
            throw VxcException.failed(VxcError.EPROTO, p.kind + " got an unexpected response: " + m.kind);
        }
        session.seen(p, m.number("index"));
        if (isQueued(p, frame, m)) {
            if (p.state == State.SENT) {
                pending.move(p, State.QUEUED);
            }
        } else {
            finish(p, m);
            if (p.kind == Kind.SESSION_CLOSE) {
                endClosing();
            }
        }
    }

    /** An acquire that stands in the queue: its outcome is an event. */
    private static boolean isQueued(Pending p, Frame frame, Message m) {
        return p.kind == Kind.LOCK_ACQUIRE && !m.truth("acquired")
                && (m.number("queue_position") != 0 || frame.has(Frame.MORE));
    }

    static Message notAcquired(long index) {
        return new Message(Kind.LOCK_REPLY, index, false, 0L, 0L);
    }

    // ---- the primary ----

    /** Whether the session or a call requires the primary. */
    public boolean needsPrimary() {
        for (Pending p = pending.first(); p != null; p = p.next) {
            if (!p.anyNode) {
                return true;
            }
        }
        return session.wanted;
    }

    /** The server has refused the session because it is not the primary. Returns what ends the connection. */
    VxcException redirected(String primary) {
        primaryAddress = primary;
        searching = true;
        return notPrimary();
    }

    /** Records that a node cannot serve the client, which the core has not seen itself. */
    public void searchContinues() {
        searching = true;
    }

    /**
     * Returns whether the client should take its pending stale reads back to the local node.
     *
     * @param afterMs how long it must have been connected without needing the primary
     */
    public boolean takeReturnToLocal(long nowMs, long afterMs) {
        boolean due = (readsLocally || handshake.maxStalenessMs != 0) && mayWrite() && nowMs - settledMs >= afterMs
                && !session.wanted && pending.first() != null && pending.first().call.stale && !needsPrimary();
        searching = searching && !due;
        return due;
    }

    /** The same as {@link #redirected} for a call: other replies may still be due. */
    void leaveFor(String primary, long nowMs) {
        primaryAddress = primary;
        startLeaving(nowMs);
    }

    private void startLeaving(long nowMs) {
        searching = true;
        server = server.as(false);
        renewing = false;
        if (!leaving) {
            leaving = true;
            leaveMs = nowMs + Limits.LEAVE_MS;
        }
    }

    /** May the server be left now? All but a write without sequence is asked again anyway. */
    private boolean mayLeave() {
        for (Pending p = pending.first(); p != null; p = p.next) {
            if (p.state == State.SENT && !p.repeatable && p.endOffset <= out.sentBytes()) {
                return false;
            }
        }
        return true;
    }

    private VxcException left() {
        return renewing ? VxcException.failed(VxcError.ECLOSED, "reconnecting with renewed credentials") : notPrimary();
    }

    private VxcException notPrimary() {
        return VxcException.failed(VxcError.ENOTPRIMARY, "node " + Long.toUnsignedString(server.nodeId())
                + " is not the primary" + (primaryAddress.isEmpty() ? "" : "; it redirects to " + primaryAddress));
    }

    private int nextId() {
        nextRequestId++;
        if (nextRequestId == 0) { // 0 marks events
            nextRequestId = 1;
        }
        return nextRequestId;
    }

    // ---- inspection ----

    public boolean isDown() {
        return phase == Phase.DOWN;
    }

    public boolean isReady() {
        return phase == Phase.READY;
    }

    /** Whether {@link #server} describes the node at the other end of an open connection. */
    public boolean isGreeted() {
        return phase == Phase.SESSION || phase == Phase.READY;
    }

    /** Since when a ping has been unanswered on a ready connection; {@code Long.MAX_VALUE} if none is. */
    public long unansweredSinceMs() {
        return patience.unansweredSinceMs();
    }

    /** Whether the server of a ready connection is known to have accepted the credentials. */
    public boolean isAuthenticated() {
        return handshake.authenticated || session.isOpen();
    }

    /** Returns whether the client is leaving this server because it is not the primary. */
    public boolean isLeaving() {
        return phase == Phase.READY && leaving && !renewing;
    }

    /** Returns whether the client is searching for the primary because none of the servers tried last was it. */
    public boolean isSearching() {
        return searching;
    }

    /** Returns the primary's address as reported by the server, or "" if it is this server or is unknown. */
    public String primaryAddress() {
        return primaryAddress;
    }

    public ServerInfo server() {
        return server;
    }

    /** Returns the id of the open session, or 0 if there is none. */
    public long sessionId() {
        return session.id;
    }

    /** Whether a session is open or being opened. */
    public boolean hasSession() {
        return session.wanted;
    }

    public byte[] sessionSecret() {
        return session.secret.clone();
    }

    /** Returns the sequence number of the next sequenced request. */
    public long nextSequence() {
        return session.nextSequence;
    }

    public long leaseMs() {
        return session.leaseMs;
    }

    /** Returns whether the session may have expired, so that others may own what it owned. Thread-safe. */
    public boolean mayBeOver(long nowMs) {
        return patience.mayBeOver(nowMs);
    }
}
