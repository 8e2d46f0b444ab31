package io.bop.vxc.core;

import io.bop.vxc.Limits;
import io.bop.vxc.VxcError;
import io.bop.vxc.VxcException;
import io.bop.vxc.core.Core.Phase;

/**
 * Pings, and when a silent server is given up.
 *
 * <p>A server that is nobody's only hope is given up soon: it is pinged as soon as a request has waited for
 * {@link Limits#ASK_MS} in silence, and left {@link Limits#SILENCE_MS} after the ping. One that is merely slow is found
 * again by the search for the primary, and given twice the time.
 */
final class Patience {
    private static final long NEVER = -1;

    private final Core core;
    private final long pingIntervalMs;

    private boolean others; // there are other servers to go to
    private long helloMs = NEVER; // patience with the hello; NEVER = as the one above says
    private long sentMs; // when something was last sent, …
    private long heardMs; // … and received
    private long lifeMs = NEVER; // when a server that serves the session surely heard us last, …
    private long closedMs = NEVER; // since when the session has had no connection that serves it; NEVER = it has one
    private volatile long publishedMs = Long.MAX_VALUE; // what doubtMs() said last, for other threads
    private long aheadMs; // the doubt is wanted so much before the end, at least
    private long markMs; // … and when so much had been sent …
    private long markEnd; // … of this connection, which it has not answered yet; 0 = none
    private long askedMs; // since when there have been requests without answer
    private boolean pingOpen; // a ping is unanswered …
    private long pingEnd; // … its end within all that this connection sends …
    private long pingMs; // … and when that was sent; NEVER = not yet
    private long membersDueMs = Long.MAX_VALUE;
    private long silentNode; // was left for its silence, and how often in a row
    private int silentCount;

    Patience(Core core, long pingIntervalMs) {
        this.core = core;
        this.pingIntervalMs = pingIntervalMs;
    }

    // ---- what happened ----

    void setOthers(boolean others) {
        this.others = others;
    }

    void setHelloMs(long ms) {
        this.helloMs = ms;
    }

    /** Whoever owns something by the session wants to hear of its possible end so many milliseconds before. */
    void setAhead(long ms) {
        this.aheadMs = ms;
    }

    /** The server may have seen it sooner than we did, but hardly ever by more than a message's way. */
    void disconnected(long nowMs) {
        if (closedMs == NEVER && core.session.isOpen()) {
            closedMs = nowMs;
        }
        publish();
    }

    void connected(long nowMs) {
        pingOpen = false;
        markEnd = 0;
        membersDueMs = Long.MAX_VALUE;
        sentMs = nowMs;
        heardMs = nowMs;
    }

    /** Another one: what was heard before says nothing of it. */
    void sessionBegins() {
        lifeMs = NEVER;
        closedMs = NEVER;
        publish();
    }

    /** The session is asked for: its lease begins now, whatever is still to be answered. */
    void sessionAsked() {
        markEnd = 0;
    }

    void ready(long nodeId, long nowMs) {
        if (nodeId != silentNode) {
            silentCount = 0;
        }
        answered(Long.MAX_VALUE, true, nowMs); // nothing follows a handshake
        membersDueMs = nowMs + Limits.MEMBERS_MS;
    }

    void heard(long nowMs) {
        heardMs = nowMs;
    }

    /**
     * The server has answered what ended there within all that this connection sends: so the lease goes on, unless any
     * server would have answered that.
     *
     * <p>The server counts the lease from when it heard us. An answer may have travelled for long, or lain in our
     * socket while this process was paused. So it counts from when it came, but at most a tenth of the lease after that
     * was sent which it answers; and nine tenths later we are in doubt, never after the server's own judgement. What it
     * says unasked proves nothing: it may not hear us any more.
     *
     * <p>After a closed connection the server may wait for less than the lease ({@link Session#closeGraceMs}). A
     * primary that was killed has not seen it closed, and its successor waits for the whole lease. So the short wait
     * counts for those alone whom a wrong guess would hurt: who holds a lock, or wants to hear ahead.
     */
    void answered(long endOffset, boolean byPrimary, long nowMs) {
        Session session = core.session;
        if (markEnd == 0 || endOffset < markEnd) {
            return;
        }
        markEnd = 0; // what is sent next is looked at next
        long newLifeMs = Math.min(nowMs, markMs + session.leaseMs / 10);
        if (byPrimary && session.isOpen() && (lifeMs == NEVER || newLifeMs > lifeMs)) {
            lifeMs = newLifeMs;
            closedMs = NEVER;
            if (session.doubtful && nowMs < lifeMs + sureMs(session.leaseMs)) { // else that answer was of no use
                core.confirmSession();
            }
            publish();
        }
    }

    void sent(long sentBytes, long nowMs) {
        if (pingOpen && pingMs == NEVER && pingEnd <= sentBytes) {
            pingMs = nowMs;
        }
        if (markEnd == 0) {
            markEnd = sentBytes;
            markMs = nowMs;
        }
        sentMs = nowMs;
    }

    void asked(long nowMs) {
        askedMs = nowMs;
    }

    void pong(long nowMs) {
        if (pingOpen && core.phase == Phase.READY) {
            answered(pingEnd, !core.leaving, nowMs);
        }
        pingOpen = false;
    }

    // ---- what is due ----

    /** Pings, asks for the members, or throws: the server is silent for too long. */
    void check(long nowMs) {
        if (silentMs() <= nowMs) {
            giveUp(nowMs);
        }
        if (core.phase != Phase.READY) {
            return;
        }
        if (membersDueMs <= nowMs) {
            membersDueMs = nowMs + Limits.MEMBERS_MS;
            core.askMembers();
        }
        if (!pingOpen && pingDueMs() <= nowMs) {
            pingOpen = true;
            pingMs = NEVER;
            pingEnd = core.ping();
            sentMs = nowMs;
        }
    }

    /** When {@link Core#tick} is wanted because of all this; leaveMs: when the server is left in any case. */
    long dueMs(long leaveMs) {
        long dueMs = doubtMs();
        if (core.phase == Phase.DOWN) {
            return dueMs;
        }
        if (core.phase != Phase.READY) {
            return Math.min(dueMs, silentMs());
        }
        return Math.min(Math.min(dueMs, leaveMs), Math.min(membersDueMs, pingOpen ? silentMs() : pingDueMs()));
    }

    /** Since when the server has been silent although a ping is outstanding; {@code Long.MAX_VALUE} if none is. */
    long unansweredSinceMs() {
        return pingOpen ? Math.max(heardMs, pingMs != NEVER ? pingMs : sentMs) : Long.MAX_VALUE;
    }

    /** For how much of a time of the server's we are sure of it. */
    private long sureMs(long wholeMs) {
        return wholeMs - Math.max(wholeMs / 10, Math.min(aheadMs, wholeMs / 2));
    }

    private long doubtMs() {
        Session session = core.session;
        if (!session.isOpen() || session.doubtful || lifeMs == NEVER) {
            return Long.MAX_VALUE;
        }
        long silentMs = lifeMs + sureMs(session.leaseMs);
        boolean mayWaitLess = closedMs != NEVER && session.closeGraceMs != 0
                && (aheadMs != 0 || !session.locks.isEmpty());
        return mayWaitLess ? Math.min(silentMs, closedMs + sureMs(session.closeGraceMs)) : silentMs;
    }

    boolean isSessionDoubtful(long nowMs) {
        return nowMs >= doubtMs();
    }

    /** Tells other threads; whatever changes the doubt is followed by this before the thread that drives sleeps. */
    void publish() {
        publishedMs = core.session.doubtful ? Long.MIN_VALUE : doubtMs();
    }

    /** Any thread: may the session be over by now, also if the thread that drives has not had the time to see it? */
    boolean mayBeOver(long nowMs) {
        return nowMs >= publishedMs;
    }

    // ---- how long ----

    /** A session needs life signs well within its lease. */
    private long pingInterval() {
        Session session = core.session;
        long sessionMs = Math.min(session.leaseMs / 3, 2 * sureMs(session.leaseMs) / 5); // the latter: of a short one
        return Math.max(session.isOpen() ? Math.min(sessionMs, pingIntervalMs) : pingIntervalMs, 1);
    }

    /** When the next ping is due, if none is open. */
    private long pingDueMs() {
        long idleMs = sentMs + pingInterval();
        return others && core.pending.hasSent() ? Math.min(Math.max(askedMs, heardMs) + Limits.ASK_MS, idleMs) : idleMs;
    }

    /** How long a server may be silent that has to say something. */
    private long patienceMs() {
        long aloneMs = Math.min(3 * pingInterval(), Limits.SILENCE_MS_ALONE);
        if (core.phase == Phase.HELLO && helloMs != NEVER) {
            return Math.min(helloMs, aloneMs);
        }
        if (!others) {
            return aloneMs;
        }
        long othersMs = (long) Limits.SILENCE_MS << Math.min(silentCount, 4);
        if (core.phase == Phase.HELLO) {
            othersMs = Limits.HELLO_MS;
        } else if (core.session.isOpen()) {
            othersMs = Math.min(core.session.leaseMs / 4, othersMs);
        }
        return Math.min(othersMs, aloneMs);
    }

    private long silentMs() {
        if (core.phase == Phase.READY && !pingOpen) {
            return Long.MAX_VALUE; // nothing to say
        }
        long sinceMs = pingOpen && pingMs != NEVER ? pingMs : sentMs;
        return Math.max(heardMs, sinceMs) + patienceMs();
    }

    private void giveUp(long nowMs) {
        if (core.phase != Phase.HELLO) { // else we do not know who is silent
            long nodeId = core.server().nodeId();
            silentCount = nodeId == silentNode ? silentCount + 1 : 1;
            silentNode = nodeId;
        }
        throw VxcException.failed(VxcError.ETIMEOUT, "the server has not responded for " + (nowMs - heardMs) + " ms");
    }
}
