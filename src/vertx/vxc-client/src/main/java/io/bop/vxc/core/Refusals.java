package io.bop.vxc.core;

import io.bop.vxc.VxcError;
import io.bop.vxc.VxcException;
import io.bop.vxc.core.Pending.State;
import io.bop.vxc.wire.Kind;
import io.bop.vxc.wire.Message;

/** What an error reply means for a call, the session and the connection. */
final class Refusals {
    private final Core core;

    Refusals(Core core) {
        this.core = core;
    }

    void ofSession(VxcError error, Message m, long nowMs) {
        String text = Replies.text(m);
        if (error == VxcError.ENOTPRIMARY) {
            throw core.redirected(Replies.primary(m));
        }
        if (isForAWhile(error)) {
            throw VxcException.failed(error, "no session yet: " + text);
        }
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
                core.leaveFor(Replies.primary(m), nowMs);
                break;
            case ESESSION:
                takeSessionGone(p, text);
                break;
            case EDENIED: // the right may have been there when it was sent first
                core.fail(p, denial(p, text));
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

    static VxcException denial(Pending p, String text) {
        return p.everSent && !p.read
                ? VxcException.unknown(VxcError.EUNKNOWN, "denied when it was asked again (" + text
                        + "); whether it took effect before is not known")
                : VxcException.failed(VxcError.EDENIED, text);
    }
}
