package io.bop.vxc.core;

import io.bop.vxc.VxcError;
import io.bop.vxc.VxcException;
import io.bop.vxc.wire.Kind;
import io.bop.vxc.wire.Message;

/** What an event means for watches, queued acquires and the session. */
final class Events {
    private static final int LOCK_GRANTED = 40;
    private static final int LOCK_TIMED_OUT = 41;
    private static final int SESSION_EXPIRED = 50;
    private static final int SESSION_CLOSED = 51;

    private final RequestQueue requests;
    private final Session session;
    private final CoreListener listener;

    Events(RequestQueue requests, Session session, CoreListener listener) {
        this.requests = requests;
        this.session = session;
        this.listener = listener;
    }

    void take(Message m, long nowMs) {
        switch (m.kind) {
            case EVENT_LOCK:
                takeLockOutcome(m, nowMs);
                break;
            case EVENT_DATA:
            case EVENT_CHANGE:
            case EVENT_MEMBERS:
            case EVENT_MEMBERS_DELTA:
            case EVENT_REGISTRATIONS:
            case EVENT_REGISTRATIONS_DELTA:
                if (session.isNew(m)) {
                    listener.event(m);
                }
                break;
            case EVENT_SESSION:
                takeSessionEnd(m);
                break;
            case EVENT_RESYNC: // the reply to the resume says so too
                break;
            default:
                break;
        }
    }

    private void takeLockOutcome(Message m, long nowMs) {
        Pending p = requests.ofSequence(m.number("acquire_sequence"));
        if (p == null || p.kind != Kind.LOCK_ACQUIRE) {
            return; // repeated, or its caller gave up
        }
        switch ((int) m.number("type")) {
            case LOCK_GRANTED:
                session.deliverGrant(p, new Message(Kind.LOCK_REPLY, m.number("index"), true, m.number("token"), 0L),
                        nowMs);
                break;
            case LOCK_TIMED_OUT:
                requests.finish(p, Replies.notAcquired(m.number("index")));
                break;
            default:
                requests.fail(p, VxcException.failed(VxcError.ECANCELED, "the lock request was canceled"));
                break;
        }
    }

    private void takeSessionEnd(Message m) {
        if (m.number("session") != session.id()) {
            return;
        }
        long type = m.number("type");
        if (type == SESSION_EXPIRED) {
            session.lose("the session has expired");
        } else if (type == SESSION_CLOSED && !session.isClosing()) {
            session.lose("the session was closed by another connection");
        }
    }
}
