package io.bop.vxc.core;

import io.bop.vxc.VxcError;
import io.bop.vxc.VxcException;
import io.bop.vxc.core.Pending.State;
import io.bop.vxc.wire.Kind;
import io.bop.vxc.wire.Message;

/**
 * What an error reply means for a call, the session and the connection.
 *
 * <p>EDENIED has two causes. A missing permission fails one request. Failed authentication ends the connection, and
 * the session is kept for a renewed credential. Servers of version 0.1 do not report it in the hello reply, so it is
 * recognized by the member list, which every authenticated client may read.
 */
final class Refusals {
    private final Core core;
    private String sessionDenial; // of a session request whose cause the member list will reveal; else null
    private boolean anyDenied; // since takeDenied
    boolean byPrimary; // the primary has ended this connection by refusing the client

    Refusals(Core core) {
        this.core = core;
    }

    void disconnected() {
        sessionDenial = null;
        anyDenied = false;
        byPrimary = false;
    }

    /** Whether a request was denied since the last call. */
    boolean takeDenied() {
        boolean was = anyDenied;
        anyDenied = false;
        return was;
    }

    /** Returns what ends a connection whose authentication has failed, or that is over its user's limit. */
    VxcException notAdmitted(VxcError error, String reason) {
        byPrimary = core.server().isPrimary();
        return VxcException.failed(error, reason);
    }

    /**
     * The member list was answered.
     *
     * @param endOffset where its request ended within all that this connection sends
     * @param authenticated whether the hello reply confirmed the authentication
     * @throws VxcException the connection must be dropped
     */
    void ofMembers(Message m, long endOffset, boolean authenticated, long nowMs) {
        if (Replies.error(m) == VxcError.EDENIED) {
            for (Pending p = core.pending.first(); p != null; p = p.next) {
                if (p.state == State.SENT && p.endOffset > endOffset) { // denied as well, so not carried out
                    core.pending.move(p, State.WAITING);
                    p.retryMs = 0;
                }
            }
            throw authenticated ? VxcException.failed(VxcError.ECLOSED, "the user was modified, so the client must"
                    + " authenticate again")
                    : notAdmitted(VxcError.EDENIED, Replies.text(m));
        }
        core.denial.end();
        if (sessionDenial != null && core.phase == Core.Phase.SESSION) {
            anyDenied = true;
            endSession(VxcError.EDENIED, sessionDenial, nowMs);
        }
        sessionDenial = null;
    }

    void ofSession(VxcError error, Message m, long nowMs) {
        String text = Replies.text(m);
        if (error == VxcError.ENOTPRIMARY) {
            throw core.redirected(Replies.primary(m));
        }
        if (error == VxcError.ELIMIT && core.session.isOpen()) { // the connection limit: the session is alive
            throw notAdmitted(VxcError.ELIMIT, text);
        }
        if (isForAWhile(error)) {
            throw VxcException.failed(error, "the session is not available yet: " + text);
        }
        if (error == VxcError.EDENIED) {
            sessionDenial = text;
            core.askMembers();
        } else {
            endSession(error, text, nowMs);
        }
    }

    private void endSession(VxcError error, String text, long nowMs) {
        if (core.session.isOpen() && core.session.wish == null) {
            core.loseSession(text);
        } else {
            core.refuseSession(VxcException.failed(error, text));
        }
        core.becomeReady(nowMs);
    }

    /** Does the refusal say nothing about the session itself? It is asked for again then. */
    private boolean isForAWhile(VxcError error) {
        switch (error) {
            case EBUSY:
            case ENOQUORUM:
            case EUNKNOWN:
                return true;
            case ENOSPC: // the lease goes on
            case ENOMEM:
                return core.session.isOpen();
            default:
                return false;
        }
    }

    void ofCall(Pending p, VxcError error, Message m, long nowMs) {
        String text = Replies.text(m);
        switch (error) {
            case ETIMEOUT:
                if (p.kind == Kind.LOCK_ACQUIRE) { // asked again after the wait was over: as by event
                    core.finish(p, Core.notAcquired(m.number("index")));
                } else {
                    failKnown(p, error, text);
                }
                break;
            case EBUSY: // what it means to a change of the membership is for its caller to read
                if (Operations.isOfMembers(p.kind)) {
                    failKnown(p, error, text);
                } else {
                    core.askAgainLater(p, nowMs);
                }
                break;
            case EUNKNOWN: // whoever is the primary next knows whether the sequence has been carried out
                if (p.sequence != 0 && core.session.isOpen()) {
                    p.everSent = true;
                    core.askAgainLater(p, nowMs);
                } else {
                    core.fail(p, p.read ? VxcException.failed(error, text) : VxcException.unknown(error, text));
                }
                break;
            case ENOTPRIMARY: // refused, hence not carried out: it is asked again at the primary
                core.pending.move(p, State.WAITING);
                p.retryMs = 0;
                core.readsLocally |= p.read && p.call.stale;
                core.leaveFor(Replies.primary(m), nowMs);
                break;
            case ESESSION:
                takeSessionGone(p, text);
                break;
            case EDENIED: // the right may have been there when it was sent first
                anyDenied = true;
                core.fail(p, p.everSent && !p.read ? VxcException.deniedOnRetry(text)
                        : VxcException.failed(error, text));
                break;
            default:
                failKnown(p, error, text);
                break;
        }
    }

    private void takeSessionGone(Pending p, String text) {
        if (p.kind == Kind.SESSION_CLOSE) {
            core.endClosing();
        } else if (p.sequence != 0 && core.session.isOpen()) {
            core.fail(p, p.everSent ? VxcException.unknown(VxcError.EUNKNOWN, text)
                    : VxcException.failed(VxcError.ESESSION, text));
            core.loseSession(text);
        } else {
            failKnown(p, VxcError.ESESSION, text);
        }
    }

    private void failKnown(Pending p, VxcError error, String text) {
        core.fail(p, VxcException.failed(error, text));
    }

    /** Fails the calls that wait for a connection, and a session that is being opened. */
    void failWaiting(VxcException reason, long nowMs) {
        for (Pending p = core.pending.first(), next; p != null; p = next) {
            next = p.next;
            if (p.call.isInternal()) {
                continue;
            }
            boolean unknown = p.everSent && !p.read;
            if (unknown && p.kind == Kind.LOCK_ACQUIRE && p.sequence != 0) {
                core.cancelAcquire(p, nowMs); // a grant is released when the session is resumed, or ends with it
                unknown = false;
            }
            core.fail(p, unknown ? VxcException.deniedOnRetry(reason.text()) : reason);
        }
        if (core.session.wish != null) {
            core.refuseSession(reason);
        }
    }
}
