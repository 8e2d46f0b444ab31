package io.bop.vxc.core;

import io.bop.vxc.Limits;
import io.bop.vxc.ServerInfo;
import io.bop.vxc.VxcError;
import io.bop.vxc.VxcException;
import io.bop.vxc.wire.Frame;
import io.bop.vxc.wire.Kind;
import io.bop.vxc.wire.Message;
import io.bop.vxc.wire.Pair;
import io.bop.vxc.wire.Trait;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;

/**
 * The client's protocol state machine. It turns calls into bytes to send, and received bytes into outcomes and
 * notifications. It does no I/O, reads no clock and is used by one thread. Its semantics match
 * {@code src/client/core/core.h}.
 *
 * <pre>
 *     DOWN ── connected ──→ HELLO ── hello_reply ──→ SESSION ── session_reply ──→ READY
 *       ↑                     │  (no session wanted: straight to READY)             │
 *       └────── disconnected ─┴─────────────────────────────────────────────────────┘
 * </pre>
 *
 * <p>This class owns the phase and dispatches frames. {@link RequestQueue} owns the calls, {@link Session} the session
 * with its lease and locks, {@link PrimarySearch} what is known about the server, and {@link Patience} the pings.
 */
public final class Core {
    /** The remedy for a client that has never reached a server. */
    public static final String NO_SERVER =
            "to get a server, run \"vxcd --port 7400\" or its container image (see docs/operators/containers.md)";

    enum Phase { DOWN, HELLO, SESSION, READY }

    private static final byte[] NO_TOKEN = new byte[0];

    private final Handshake handshake;
    private final CoreListener listener;
    private final Input in = new Input();
    private final Fragments fragments = new Fragments();
    private final Output out = new Output();
    private final PrimarySearch search = new PrimarySearch();
    private final RequestQueue requests;
    private final Session session;
    private final Patience patience;
    private final Renewals renewals;
    private final Denial denial;
    private final Events events;
    private final Refusals refusals;

    private Phase phase = Phase.DOWN;
    private int handshakeId; // of the outstanding hello or session request
    private int resumeId; // of a resume that was pipelined behind the hello; 0 = none
    private Output.Receipt sessionRequest; // of the outstanding open or resume, or null
    private boolean keepable; // see mayKeep()
    private boolean graceWaived; // the server has promised that this connection starts no grace period
    private int graceId; // of the latest request that changes the grace period; 0 = none
    private int membersId; // of the outstanding request for the member list; 0 = none
    private Output.Receipt membersRequest;
    private long membersDueMs; // when a ready connection repeats it

    public Core(String clientName, byte[] namespace, long pingIntervalMs, Random random, CoreListener listener) {
        this.handshake = new Handshake(clientName, namespace);
        this.listener = listener;
        this.requests = new RequestQueue(out, search, random, new Outcomes());
        this.session = new Session(requests, listener);
        this.patience = new Patience(out, requests, session, search, pingIntervalMs);
        this.renewals = new Renewals(session);
        this.denial = new Denial(random);
        this.events = new Events(requests, session, listener);
        this.refusals = new Refusals(requests, session, search);
    }

    private final class Outcomes implements RequestQueue.Observer {
        @Override
        public boolean mayWrite() {
            return Core.this.mayWrite();
        }

        @Override
        public boolean hasOpenSession() {
            return session.isOpen();
        }

        @Override
        public long takeSequence() {
            return session.takeSequence();
        }

        @Override
        public void succeeded(Pending p) {
            session.callSucceeded(p);
        }

        @Override
        public void failed(Pending p) {
            session.callFailed(p);
        }

        @Override
        public void acquireAbandoned(Pending p) {
            session.cancelAcquire(p);
        }
    }

    // ---- the connection ----

    /** Requests delta events, starting with the next connection. */
    public void setDeltaEvents(boolean enabled) {
        handshake.deltaEvents = enabled;
    }

    public void setTransientObjects(boolean enabled) {
        handshake.transientObjects = enabled;
    }

    /** Sets whether a lost lock is released only by the application. */
    public void setKeepLostLocks(boolean keep) {
        session.keepLostLocks = keep;
    }

    /** Sets how long after a closed connection the server removes the session's registrations. 0 means never. */
    public void setWithdrawMs(long ms) {
        session.withdrawMs = ms;
        tellGrace();
    }

    /** Sets how long after a closed connection the server marks the node's info. Call it before a session opens. */
    public void setMarkMs(long ms) {
        session.markMs = ms;
    }

    /** Sets whether the grace period spares a session that holds a lock. Call it before a session is opened. */
    public void setLocksOutlastGrace(boolean outlast) {
        session.locksOutlastGrace = outlast;
    }

    /** Limits stale reads, starting with the next connection. 0 means no limit. */
    public void setMaxStalenessMs(long limitMs) {
        handshake.maxStalenessMs = limitMs;
        search.setMaxStalenessMs(limitMs);
    }

    /** Passes on what the router knows about the cluster. */
    public void setCluster(long highestEpoch, boolean knowsMembers, boolean inSeveralSites) {
        search.setCluster(highestEpoch, knowsMembers, inSeveralSites);
    }

    public void setClusterCheck(ClusterCheck check) {
        handshake.check = check;
    }

    public void reportReachability(Router router) {
        handshake.reachability = router.reachability;
    }

    /** Replaces "no primary" in failures; see {@link Router#unreachablePrimary}. */
    public void setUnreachablePrimary(String description) {
        search.setUnreachablePrimary(description);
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

    /** Continues the byte count of a kept or adopted connection, to which renewals refer. Call it before sending. */
    public void setSentBytes(long sentBytes) {
        renewals.connected(sentBytes);
    }

    private void begin(long nowMs, byte[] token) {
        graceWaived = false;
        resumeId = 0;
        in.clear();
        fragments.clear();
        renewals.connected(0);
        out.clear();
        search.connected();
        membersDueMs = Long.MAX_VALUE;
        phase = Phase.HELLO;
        patience.connected(nowMs);
        handshake.begin(token);
    }

    private void sendHello() {
        handshakeId = out.request(handshake.request(session.isWanted(), session.isOpen()));
    }

    /**
     * Returns whether the connection has ended with a hello that a follower answered, and nothing is in flight. The
     * driver may then keep it, and later pass it to {@link #connected} like a new one.
     */
    public boolean mayKeep() {
        return keepable;
    }

    /** Returns false if dropping the connection now would leave the outcome of a write unknown. */
    public boolean mayLeave() {
        return requests.survivesDisconnect();
    }

    /** Fails the calls that cannot be retried, with an unknown outcome, and keeps the others. */
    public void disconnected(String reason, long nowMs) {
        sessionRequest = null;
        keepable = false;
        refusals.disconnected();
        search.disconnected(reason);
        if (phase == Phase.DOWN) {
            return;
        }
        boolean report = phase == Phase.READY || !search.isSearching(); // not each step of a search
        phase = Phase.DOWN;
        requests.disconnected(reason);
        out.clear();
        if (report) {
            listener.disconnected(reason);
        }
    }

    /** Records that the client and the server are incompatible. Call it before {@link #disconnected}. */
    public void refused(String reason) {
        search.incompatible(reason);
    }

    // ---- the grace period ----

    /**
     * Returns whether closing the connection could start the session's grace period. If so, the driver must keep it
     * open when it gives it up, or call {@link #closed}. Valid until {@link #disconnected}.
     */
    public boolean mustPark() {
        return session.hasGrace() && !graceWaived && (isReady() || sessionRequest != null);
    }

    /** Returns false once parked connections can be closed without affecting the session. */
    public boolean keepsParked() {
        return session.hasGrace() && !isReady();
    }

    /** Records that a connection that had to be parked was closed, not before this time. */
    public void closed(long atMs) {
        session.connectionClosed(atMs);
    }

    /** Returns how long after such a close the application may rely on the session, or 0 if a close does not matter. */
    public long safeGraceMs() {
        return session.safeGraceMs();
    }

    /** Returns whether locks rely on the session timeout alone, whatever happens to the connection. Thread-safe. */
    public boolean locksIgnoreClose() {
        return session.locksOutlastGrace;
    }

    // ---- denied access ----

    /** Returns whether the primary itself has denied this client. Valid until {@link #disconnected}. */
    public boolean isDeniedByPrimary() {
        return refusals.isByPrimary();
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
        if (session.isOpen() && denial.hasLasted(session.leaseMs(), nowMs)) {
            session.lose("the session expired while access was denied: " + reason.text());
        }
        return delayMs;
    }

    /** True from {@link #denied} until a connection is ready or the credentials are renewed. */
    public boolean isDenied() {
        return denial.reason() != null;
    }

    /** Whether a caller waits for a call or for a session. */
    public boolean hasCallers() {
        return requests.hasCallers() || session.isOpening();
    }

    /** Fails what was submitted while {@link #isDenied}. */
    public void failDenied(long nowMs) {
        requests.failDenied(denial.reason());
        submitCleanups(nowMs);
        if (session.isOpening()) {
            session.refuse(denial.reason());
        }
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
            search.leaveToRenewCredentials(nowMs);
        }
    }

    /** Returns whether the connection is being closed because of {@link #credentialsRenewed}. */
    public boolean isRenewing() {
        return phase == Phase.READY && search.isRenewing();
    }

    // ---- bytes and time ----

    /** Records that an endpoint has accepted a TCP connection, so errors no longer suggest starting a server. */
    public void accepted() {
        search.accepted();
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
        Pending p = requests.ofRequest(requestId);
        if (p != null && frameSize >= Limits.READ_SIZE) {
            requests.fail(p, p.outOfMemory("receive the reply", true, cause));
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
        session.checkLease(search.epoch(), this::doubtReason, nowMs); // a late renewal must not hide a doubt
        patience.heard(nowMs);
        ByteBuffer bytes = in.beginReading();
        Frame frame;
        while (phase != Phase.DOWN && (frame = Frame.decode(bytes)) != null) {
            try {
                Frame whole = frame.kind == Kind.FRAGMENT.number ? join(frame) : frame;
                if (whole != null) {
                    take(whole, nowMs);
                }
            } finally {
                keepable &= !bytes.hasRemaining();
            }
        }
        in.endReading();
        submitCleanups(nowMs);
    }

    public boolean hasOutput() {
        return phase != Phase.DOWN && !out.isEmpty();
    }

    /** Returns the next buffers to send. The sender advances their positions and then calls {@link #sent}. */
    public ByteBuffer[] output() {
        return out.parts();
    }

    /** @param nowMs a time before the bytes were written, because the lease may count from it */
    public void sent(long size, long nowMs) {
        out.sent(size, nowMs);
        renewals.sent(size, nowMs);
        patience.sent(nowMs);
    }

    /**
     * Handles deadlines, retries and pings.
     *
     * @throws VxcException if the connection must be dropped: ETIMEOUT if the server is unresponsive, or ENOTPRIMARY as
     *     for {@link #received}
     */
    public void tick(long nowMs) {
        requests.tick(nowMs);
        if (session.openingDeadlineMs() <= nowMs) {
            giveUpSession(nowMs);
        }
        session.checkLease(search.epoch(), this::doubtReason, nowMs);
        submitCleanups(nowMs);
        if (phase == Phase.DOWN) {
            return;
        }
        if (search.isLeaving() && (nowMs >= search.leaveMs() || requests.survivesDisconnect())) {
            throw search.leaveReason();
        }
        if (isReady() && membersDueMs <= nowMs) {
            askMembers(nowMs);
        }
        patience.check(phase, nowMs);
    }

    /** Returns when {@link #tick} is next due, or {@code Long.MAX_VALUE} if it is not. */
    public long dueMs() {
        session.publish();
        long dueMs = Math.min(requests.dueMs(), Math.min(session.openingDeadlineMs(), session.checkMs()));
        if (isReady()) {
            dueMs = Math.min(dueMs, Math.min(search.leaveMs(), membersDueMs));
        }
        return isDown() ? dueMs : Math.min(dueMs, patience.dueMs(phase));
    }

    // ---- work ----

    public void submit(Call call, long nowMs) {
        boolean read = call.kind.isRepeatable();
        boolean writes = !read && !call.kind.has(Trait.MEMBERSHIP);
        VxcException rejection = writes ? session.writeRejection(call) : null;
        if (rejection != null) {
            call.failed(isDenied() ? denial.reason() : rejection);
            return;
        }
        Pending p = requests.add(call, nowMs);
        if (writes) {
            session.admitWrite(p);
        }
        if (!p.anyNode) {
            search.primaryNeeded(nowMs);
        }
        // After a failover, a standby closes the connection, which would leave the outcome of a write unknown.
        boolean greetAgain = handshake.provisional || search.spansSites() && !server().isPrimary();
        if (mayWrite() && greetAgain && !p.anyNode) {
            search.leave(nowMs);
        }
        requests.send(p, nowMs);
    }

    /** To a server that is being left nothing is written any more. */
    private boolean mayWrite() {
        return phase == Phase.READY && !search.isLeaving();
    }

    /** Cancels a call. An unsent request is dropped, and an acquire leaves the queue or releases its lock. */
    public void cancel(Call call, long nowMs) {
        requests.cancel(call);
        submitCleanups(nowMs);
    }

    /** Fails all calls and any session that is being opened. */
    public void failAll(VxcError error, String text) {
        out.clear(); // the client may be ending for lack of memory
        session.disableLocks();
        requests.failAll(error, text);
        session.completeOpening(VxcException.failed(error, text));
    }

    // ---- the session ----

    /** Opens or resumes a session by the request's deadline. Fails with EEXISTS if there already is one. */
    public void openSession(SessionWish wish, long nowMs) {
        if (session.isWanted()) {
            wish.failed(VxcException.failed(VxcError.EEXISTS, "the client already has a session"));
            return;
        }
        session.open(wish, nowMs);
        if (mayWrite()) {
            if (server().isPrimary()) {
                beginSession(nowMs);
            } else {
                search.leave(nowMs);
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
        int id = out.request(session.request());
        sessionRequest = out.receipt();
        if (mayPipeline()) {
            requests.sendPipelined(nowMs);
        }
        return id;
    }

    /**
     * Whether to send a resume, and the sequenced writes behind it, without awaiting each reply. The round trips to a
     * distant site would otherwise dominate the pause of a switchover.
     */
    private boolean mayPipeline() {
        return search.spansSites() && session.isOpen() && session.epoch() == search.epoch();
    }

    /**
     * Reports the session as doubtful {@code aheadMs} before it could expire, but not before half of its timeout has
     * passed. The server waits at least {@code graceMs} after the connection closes.
     */
    public void doubtAhead(long aheadMs, long graceMs) {
        session.doubtAhead(aheadMs, graceMs);
        tellGrace();
    }

    /** Sends a changed grace period, as a resume on the current connection. */
    private void tellGrace() {
        if (mayWrite() && session.hasNewGrace()) {
            graceId = out.request(session.request());
        }
    }

    /** Gives up a lock whose holder has determined by its clock that the session may have expired. */
    public void giveUpLock(long token, long nowMs) {
        session.giveUpLock(token, doubtReason());
        submitCleanups(nowMs);
    }

    /** Releases a lock that the application no longer uses. It is retried until it succeeds or the session ends. */
    public void discardLock(long sessionId, byte[] name, long token, Ordering ordering, long nowMs) {
        if (sessionId == session.id()) {
            session.discardLock(name, token, ordering);
            submitCleanups(nowMs);
        }
    }

    private void submitCleanups(long nowMs) {
        for (Call call; (call = session.takeCleanup()) != null; ) {
            submit(call, nowMs);
        }
    }

    private String doubtReason() {
        return session.isFailedOver(search.epoch()) ? "a site failover has started epoch " + search.epoch()
                : "the session may have expired: " + (isDenied()
                ? "access is denied: " + denial.reason().text() : "the cluster has not responded for too long");
    }

    private void giveUpSession(long nowMs) {
        session.refuse(search.noSession(!isDown()));
        if (phase == Phase.SESSION) {
            phase = Phase.READY; // a late response is ignored
        }
    }

    // ---- what arrives ----

    private Frame join(Frame fragment) {
        try {
            return fragments.add(fragment);
        } catch (OutOfMemoryError e) {
            throw outOfMemory(fragments.requestId(), Limits.FRAME_SIZE_MAX, e);
        }
    }

    private void take(Frame frame, long nowMs) {
        if (frame.kind == Kind.PONG.number) {
            patience.pong(phase, nowMs);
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
        } else if (event && m.kind == Kind.HELLO_REPLY) {
            takeRepeatedHello(m, nowMs);
        } else if (m.kind == Kind.EVENT_CLOSING) {
            graceWaived = true;
        } else if (m.kind == Kind.EVENT_RENEWAL) {
            if (isGreeted() && !search.isLeaving()) {
                renewals.take(m, nowMs);
            }
        } else if (event) {
            events.take(m, nowMs);
        } else if (frame.requestId == handshakeId && phase == Phase.HELLO) {
            takeHello(m, nowMs);
        } else if (frame.requestId == handshakeId && phase == Phase.SESSION && sessionRequest != null) {
            takeSession(m, nowMs);
        } else if (frame.requestId == graceId && graceId != 0 && m.kind == Kind.SESSION_REPLY) {
            session.graceAcknowledged();
        } else if (frame.requestId == membersId && membersId != 0) {
            membersId = 0;
            refusals.ofMembers(m, membersRequest);
            denial.end();
            if (refusals.endDeniedSession(phase == Phase.SESSION)) {
                becomeReady(nowMs);
            }
            takeMembers(m);
            if (phase == Phase.HELLO) { // the list was all that this node could offer
                throw redirected();
            }
        } else {
            takeReply(frame, m, nowMs);
            // One refusal is enough, but what cannot be asked again gets its own answer first.
            if (search.isLeaving() && requests.survivesDisconnect()) {
                throw search.leaveReason();
            }
        }
    }

    private void takeHello(Message m, long nowMs) {
        ServerInfo node = handshake.accept(m);
        if (node == null) {
            sendHello();
            if (m.truth("primary") && m.number("epoch") == search.epoch() && mayPipeline()) {
                resumeId = askSession(nowMs);
            }
            return;
        }
        search.greeted(node, m.text("primary_address"));
        if (m.bytes("refusal").length > 0) {
            throw refusals.notAdmitted(VxcError.EDENIED, Replies.refusal(m));
        }
        if (!server().isPrimary() && needsPrimary()) {
            if (!search.needsMembers()) {
                throw redirected();
            }
            askMembers(nowMs); // there may never be a primary among the known addresses again
        } else if (session.isWanted()) {
            beginSession(nowMs);
        } else {
            becomeReady(nowMs);
        }
    }

    private VxcException redirected() {
        keepable = sessionRequest == null;
        return search.redirected(primaryAddress());
    }

    /** The node repeats its hello reply when the cluster gets its id. */
    private void takeRepeatedHello(Message m, long nowMs) {
        if (mayWrite()) { // otherwise a real reply will follow
            search.greeted(handshake.accept(m), m.text("primary_address"));
            askMembers(nowMs);
        }
    }

    private void becomeReady(long nowMs) {
        phase = Phase.READY;
        search.ready(nowMs);
        patience.ready(server().nodeId());
        tellGrace();
        denial.suspend();
        requests.sendWaiting(nowMs);
        askMembers(nowMs);
        listener.connected(server(), session.id());
    }

    private void askMembers(long nowMs) {
        membersId = out.request(new Message(Kind.MEMBER_LIST));
        membersRequest = out.receipt();
        membersDueMs = nowMs + Limits.MEMBERS_MS;
    }

    private void takeMembers(Message m) {
        if (m.kind != Kind.PAGE_REPLY) {
            return; // after an error, the next periodic request suffices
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
            sessionRequest = null;
            requests.retryRejected(p -> p.sequence != 0); // they were pipelined behind the resume
            if (refusals.ofSession(error, m)) {
                becomeReady(nowMs);
            } else {
                askMembers(nowMs);
            }
            return;
        }
        session.granted(m, server().epoch());
        session.renew(sessionRequest, nowMs);
        sessionRequest = null;
        denial.end();
        search.confirmPrimary();
        becomeReady(nowMs);
        session.completeOpening(null);
        session.reportWithdrawal(m.number("withdrawn_index"));
    }

    private void takeReply(Frame frame, Message m, long nowMs) {
        Pending p = requests.ofRequest(frame.requestId);
        if (p == null) { // a ping, or a call that has timed out
            requests.answeredLate();
            if (m.kind == Kind.LEADER_REDIRECT && isReady() && session.isOpen()) {
                search.callRedirected(Replies.primary(m), false, nowMs);
            }
            return;
        }
        VxcError error = Replies.error(m);
        if (error != VxcError.ENOTPRIMARY && requests.discardRead(p, nowMs)) {
            return;
        }
        if (error != null && p.sequence != 0 && phase != Phase.READY) { // it overtook the resume, which decides
            requests.retry(p, error == VxcError.EUNKNOWN, nowMs);
            return;
        }
        if (error != null) {
            refusals.ofCall(p, error, m, nowMs);
            return;
        }
        if (m.kind != p.kind.reply()) {
            throw VxcException.failed(VxcError.EPROTO, p.kind + " got an unexpected response: " + m.kind);
        }
        requests.answered(p, frame.size, nowMs);
        patience.succeeded(p, nowMs);
        if (p.renewsLease() && mayWrite()) {
            session.renew(p.receipt, nowMs);
        }
        session.seen(p, m.number("index"));
        if (isQueued(p, frame, m)) {
            requests.markQueued(p);
        } else if (p.kind == Kind.LOCK_ACQUIRE && m.truth("acquired")) {
            session.deliverGrant(p, m, nowMs);
        } else {
            requests.finish(p, m);
            if (p.kind == Kind.SESSION_CLOSE) {
                session.closed();
            }
        }
    }

    /** An acquire that stands in the queue: its outcome is an event. */
    private static boolean isQueued(Pending p, Frame frame, Message m) {
        return p.kind == Kind.LOCK_ACQUIRE && !m.truth("acquired")
                && (m.number("queue_position") != 0 || frame.has(Frame.MORE));
    }

    // ---- the primary ----

    /** Whether the session or a call requires the primary. */
    public boolean needsPrimary() {
        return session.isWanted() || requests.needsPrimary();
    }

    /** Records that a node cannot serve the client, which the core has not seen itself. */
    public void searchContinues() {
        search.continueSearch();
    }

    /**
     * Returns whether the client should take its pending stale reads back to the local node.
     *
     * @param afterMs how long it must have been connected without needing the primary
     */
    public boolean takeReturnToLocal(long nowMs, long afterMs) {
        boolean due = search.prefersLocal(nowMs, afterMs) && mayWrite() && requests.startsWithStaleRead()
                && !needsPrimary();
        if (due) {
            search.returnToLocal();
        }
        return due;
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

    /** Returns whether the client is leaving this server because it is not the primary. */
    public boolean isLeaving() {
        return phase == Phase.READY && search.isLeaving() && !search.isRenewing();
    }

    /** Returns whether the client is searching for the primary because none of the servers tried last was it. */
    public boolean isSearching() {
        return search.isSearching();
    }

    /** Returns the primary's address as reported by the server, or "" if it is this server or is unknown. */
    public String primaryAddress() {
        return search.primaryAddress();
    }

    public ServerInfo server() {
        return search.server();
    }

    /** Returns the id of the open session, or 0 if there is none. */
    public long sessionId() {
        return session.id();
    }

    /** Whether a session is open or being opened. */
    public boolean hasSession() {
        return session.isWanted();
    }

    public byte[] sessionSecret() {
        return session.secret();
    }

    /** Returns the first sequence number that the calls submitted so far will not use. */
    public long nextSequence() {
        return session.nextSequence() + requests.unnumbered();
    }

    public long leaseMs() {
        return session.leaseMs();
    }

    /** Returns whether the session may have expired, so that others may own what it owned. Thread-safe. */
    public boolean mayBeOver(long nowMs) {
        return session.mayBeOver(nowMs);
    }

    /** Returns whether the application may rely on the lock with this fencing token. Thread-safe. */
    public boolean holds(long token, long nowMs) {
        return session.holds(token, nowMs);
    }

    /** Returns the longest timeout for a step of connecting, so that one attempt cannot use up a running lease. */
    public long attemptCapMs() {
        return session.isOpen() && !session.isDoubtful()
                ? Math.max(session.leaseMs() / Limits.RENEWALS_PER_LEASE, Limits.ATTEMPT_CAP_MS_MIN) : Long.MAX_VALUE;
    }
}
