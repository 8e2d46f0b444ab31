package io.bop.vxc.core;

import io.bop.vxc.Limits;
import io.bop.vxc.VxcError;
import io.bop.vxc.VxcException;
import io.bop.vxc.core.Core.Phase;
import io.bop.vxc.impl.ExponentialBackoff;
import io.bop.vxc.wire.Frame;
import io.bop.vxc.wire.Kind;

/**
 * Pings, and when a silent server is given up.
 *
 * <p>A server that is nobody's only hope is given up soon: it is pinged as soon as a request has waited for
 * {@link Limits#ASK_MS} in silence, and left {@link Limits#SILENCE_MS} after the ping. One that is merely slow is found
 * again by the search for the primary, and given twice the time.
 */
final class Patience {
    private static final long NEVER = -1;

    private final Output out;
    private final RequestQueue requests;
    private final Session session;
    private final PrimarySearch search;
    private final long pingIntervalMs;

    private boolean others; // there are other servers to go to
    private long helloMs = NEVER; // patience with the hello; NEVER = as the one above says
    private long sentMs; // when something was last sent, …
    private long heardMs; // … and received
    private Output.Receipt ping; // of the unanswered ping, or null
    private long pingedMs = Long.MIN_VALUE; // when the latest ping on this connection was queued
    private long silentNode; // was left for its silence, and how often in a row
    private int silentCount;

    Patience(Output out, RequestQueue requests, Session session, PrimarySearch search, long pingIntervalMs) {
        this.out = out;
        this.requests = requests;
        this.session = session;
        this.search = search;
        this.pingIntervalMs = pingIntervalMs;
    }

    // ---- what happened ----

    void setOthers(boolean others) {
        this.others = others;
    }

    void setHelloMs(long ms) {
        this.helloMs = ms;
    }

    void connected(long nowMs) {
        ping = null;
        pingedMs = Long.MIN_VALUE;
        sentMs = nowMs;
        heardMs = nowMs;
    }

    void ready(long nodeId) {
        if (nodeId != silentNode) {
            silentCount = 0;
        }
    }

    /**
     * The longer patience is for a server that is still slow. Without a session it stays, because each reconnection
     * leaves outcomes unknown.
     */
    void succeeded(Pending p, long nowMs) {
        if (p.sequence != 0 && nowMs < p.writtenMs + Limits.SILENCE_MS) {
            silentCount = 0;
        }
    }

    void heard(long nowMs) {
        heardMs = nowMs;
    }

    void sent(long nowMs) {
        sentMs = nowMs;
    }

    void pong(Phase phase, long nowMs) {
        if (ping != null && phase == Phase.READY && !search.isLeaving()) {
            session.renew(ping, nowMs);
        }
        ping = null;
    }

    // ---- what is due ----

    /** Pings, or throws: the server is silent for too long. */
    void check(Phase phase, long nowMs) {
        if (silentMs(phase) <= nowMs) {
            giveUp(phase, nowMs);
        }
        if (keepaliveDueMs(phase) <= nowMs) {
            out.add(Frame.encode(Frame.PONG, Kind.PONG.number, 0, new byte[0]));
        }
        if (phase != Phase.READY) {
            return;
        }
        if (ping == null && pingDueMs() <= nowMs) {
            out.add(Frame.encode(Frame.REQUEST | Frame.PING, Kind.PING.number, out.nextRequestId(), new byte[0]));
            ping = out.receipt();
            pingedMs = nowMs;
            sentMs = nowMs;
        }
    }

    /** Returns when {@link #check} is next due on an open connection. */
    long dueMs(Phase phase) {
        return phase == Phase.READY && ping == null ? pingDueMs() : Math.min(silentMs(phase), keepaliveDueMs(phase));
    }

    /** Since when the server has been silent although a ping is outstanding; {@code Long.MAX_VALUE} if none is. */
    long unansweredSinceMs() {
        return ping != null ? Math.max(heardMs, ping.isSent() ? ping.sentMs() : sentMs) : Long.MAX_VALUE;
    }

    // ---- how long ----

    /**
     * Whether a response is owed that a new connection could get sooner. After packet loss, TCP retransmits later and
     * later, so in a session, which loses no write by it, that holds for the only server too.
     */
    private boolean isImpatient() {
        return requests.hasOutstanding() && (others || session.isOpen());
    }

    /** When the next ping is due, if none is open. */
    private long pingDueMs() {
        long idleMs = sentMs + Math.max(pingIntervalMs, 1);
        if (session.isOpen()) { // other traffic does not necessarily renew the lease
            long intervalMs = Math.max(session.leaseMs() / Limits.RENEWALS_PER_LEASE, 1);
            idleMs = Math.min(idleMs, Math.max(session.renewedMs(), pingedMs) + intervalMs);
        }
        return isImpatient()
                ? Math.min(Math.max(requests.outstandingSinceMs(), heardMs) + Limits.ASK_MS, idleMs) : idleMs;
    }

    /**
     * While data arrives instead of a pong or the response to a resume, the server must still hear from the client.
     * The server accepts a pong for that, and does not respond.
     */
    private long keepaliveDueMs(Phase phase) {
        return session.isOpen() && (ping != null || phase == Phase.SESSION) && heardMs > sentMs && out.isEmpty()
                ? sentMs + session.leaseMs() / Limits.RENEWALS_PER_LEASE : Long.MAX_VALUE;
    }

    /** How long a server may be silent that has to say something. */
    private long patienceMs(Phase phase) {
        long aloneMs = Math.min(3 * Math.max(pingIntervalMs, 1), Limits.SILENCE_MS_ALONE);
        if (session.isOpen()) { // after packet loss, a new connection is faster than TCP's retransmission backoff
            long silenceMs = Math.max(session.leaseMs() / 2, Limits.SILENCE_MS);
            aloneMs = Math.min(aloneMs, Math.min(session.leaseMs(), silenceMs));
        }
        if (phase == Phase.HELLO && helloMs != NEVER) {
            return Math.min(helloMs, aloneMs);
        }
        long othersMs = ExponentialBackoff.delayMs(Limits.SILENCE_MS, Limits.SILENCE_MS_ALONE, silentCount);
        if (!others) {
            return isImpatient() ? Math.min(2 * othersMs, aloneMs) : aloneMs;
        }
        if (phase == Phase.HELLO) {
            othersMs = Limits.HELLO_MS;
        } else if (session.isOpen()) {
            othersMs = Math.min(session.leaseMs() / 4, othersMs);
        }
        return Math.min(othersMs, aloneMs);
    }

    private long silentMs(Phase phase) {
        if (phase == Phase.READY && ping == null) {
            return Long.MAX_VALUE; // nothing to say
        }
        long sinceMs = ping != null && ping.isSent() ? ping.sentMs() : sentMs;
        return Math.max(heardMs, sinceMs) + patienceMs(phase);
    }

    private void giveUp(Phase phase, long nowMs) {
        if (phase != Phase.HELLO) { // else we do not know who is silent
            long nodeId = search.server().nodeId();
            silentCount = nodeId == silentNode ? silentCount + 1 : 1;
            silentNode = nodeId;
        }
        throw VxcException.failed(VxcError.ETIMEOUT, "the server has not responded for " + (nowMs - heardMs) + " ms");
    }
}
