package io.bop.vxc.core;

import io.bop.vxc.VxcError;
import io.bop.vxc.VxcException;
import io.bop.vxc.wire.Kind;
import io.bop.vxc.wire.Message;
import io.bop.vxc.wire.Trait;
import java.util.EnumSet;
import java.util.Set;

/**
 * What an error reply means for a call, the session and the connection.
 *
 * <p>EDENIED has two causes. A missing permission fails one request. Failed authentication ends the connection, and
 * the session is kept for a renewed credential. If a credential is revoked after the hello, the member list reveals
 * that, because every authenticated client may read it.
 */
final class Refusals {
    /** The state machine or deterministic validation produces these errors, so they hold for all attempts of a call. */
    private static final Set<VxcError> DEFINITE = EnumSet.of(VxcError.EINVAL, VxcError.ENOTFOUND, VxcError.EEXISTS,
            VxcError.ECONFLICT, VxcError.ETIMEOUT, VxcError.ECANCELED, VxcError.ETOOBIG, VxcError.EPROTO,
            VxcError.ELIMIT, VxcError.ENOTHELD);

    private final RequestQueue requests;
    private final Session session;
    private final PrimarySearch search;
    private String sessionDenial; // of a session request whose cause the member list will reveal; else null
    private boolean anyDenied; // since takeDenied
    private boolean byPrimary; // the primary has ended this connection by refusing the client

    Refusals(RequestQueue requests, Session session, PrimarySearch search) {
        this.requests = requests;
        this.session = session;
        this.search = search;
    }

    void disconnected() {
        sessionDenial = null;
        anyDenied = false;
        byPrimary = false;
    }

    boolean isByPrimary() {
        return byPrimary;
    }

    /** Whether a request was denied since the last call. */
    boolean takeDenied() {
        boolean was = anyDenied;
        anyDenied = false;
        return was;
    }

    /** Returns what ends a connection whose authentication has failed, or that is over its user's limit. */
    VxcException notAdmitted(VxcError error, String reason) {
        byPrimary = search.server().isPrimary();
        return VxcException.failed(error, reason);
    }

    /**
     * The member list was answered.
     *
     * @param request the receipt of its request
     * @throws VxcException the connection must be dropped
     */
    void ofMembers(Message m, Output.Receipt request) {
        if (Replies.error(m) == VxcError.EDENIED) {
            requests.retryRejected(p -> p.receipt.isAfter(request)); // denied as well
            throw VxcException.failed(VxcError.ECLOSED,
                    "the user was modified, so the client must authenticate again");
        }
    }

    /** The member list was permitted, so a denied session lacks a permission. Returns whether one has ended. */
    boolean endDeniedSession(boolean awaited) {
        boolean ends = sessionDenial != null && awaited;
        if (ends) {
            anyDenied = true;
            endSession(VxcError.EDENIED, sessionDenial);
        }
        sessionDenial = null;
        return ends;
    }

    /**
     * Returns true if the session has ended, and false if the member list must reveal why it was denied.
     *
     * @throws VxcException the connection must be dropped
     */
    boolean ofSession(VxcError error, Message m) {
        String text = Replies.text(m);
        if (error == VxcError.ENOTPRIMARY) {
            throw search.redirected(Replies.primary(m));
        }
        if (error == VxcError.ELIMIT && session.isOpen()) { // the connection limit: the session is alive
            throw notAdmitted(VxcError.ELIMIT, text);
        }
        if (isForAWhile(error)) {
            throw VxcException.failed(error, "the session is not available yet: " + text);
        }
        if (error == VxcError.EDENIED) {
            sessionDenial = text;
            return false;
        }
        endSession(error, text);
        return true;
    }

    private void endSession(VxcError error, String text) {
        if (session.isOpen() && !session.isOpening()) {
            session.lose(text);
        } else {
            session.refuse(VxcException.failed(error, text));
        }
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
                return session.isOpen();
            default:
                return false;
        }
    }

    void ofCall(Pending p, VxcError error, Message m, long nowMs) {
        String text = Replies.text(m);
        switch (error) {
            case ETIMEOUT:
                if (p.kind == Kind.LOCK_ACQUIRE) { // asked again after the wait was over: as by event
                    requests.finish(p, Replies.notAcquired(m.number("index")));
                } else {
                    fail(p, error, text);
                }
                break;
            case ESEQUENCE:
                takeBelowFloor(p, m);
                break;
            case EBUSY: // what it means to a change of the membership is for its caller to read
                if (p.kind.has(Trait.MEMBERSHIP)) {
                    fail(p, error, text);
                } else {
                    requests.retryBusy(p, text, nowMs);
                }
                break;
            case EUNKNOWN: // whoever is the primary next knows whether the sequence has been carried out
                if (!p.read && p.isRepeatable() && session.isOpen()) {
                    requests.retry(p, true, nowMs);
                } else {
                    requests.fail(p, p.read ? VxcException.failed(error, text) : VxcException.unknown(error, text));
                }
                break;
            case ENOTPRIMARY: // refused, hence not carried out: it is asked again at the primary
                requests.retry(p, false, nowMs);
                search.callRedirected(Replies.primary(m), p.read && p.call.stale, nowMs);
                break;
            case ENOSPC:
            case ENOMEM:
            case ECONFLICT: // no caller would repeat a cleanup that was rejected, or was overtaken after that
                if (p.call.isInternal() && (error != VxcError.ECONFLICT || p.sequence != 0)) {
                    requests.retryCleanup(p, nowMs);
                } else {
                    fail(p, error, text);
                }
                break;
            case ESESSION:
                takeSessionGone(p, text);
                break;
            case EDENIED: // the right may have been there when it was sent first
                anyDenied = true;
                requests.fail(p, p.everSent && !p.read ? VxcException.deniedOnRetry(text)
                        : VxcException.failed(error, text));
                break;
            default:
                fail(p, error, text);
                break;
        }
    }

    /** For an acquire that the floor has passed, this means that it neither waits nor holds the lock. */
    private void takeBelowFloor(Pending p, Message m) {
        if (!p.wasQueued) {
            fail(p, VxcError.ESEQUENCE, Replies.text(m));
        } else if (p.abandoned || p.call.request().number("wait_ms") < 0) {
            fail(p, VxcError.ECANCELED, "the lock request was canceled");
        } else {
            requests.finish(p, Replies.notAcquired(m.number("index")));
        }
    }

    private void takeSessionGone(Pending p, String text) {
        if (p.kind == Kind.SESSION_CLOSE) {
            session.closed();
        } else if (p.inSession && session.isOpen()) {
            requests.recall(p);
            session.lose(text);
        } else {
            fail(p, VxcError.ESESSION, text);
        }
    }

    private void fail(Pending p, VxcError error, String text) {
        requests.fail(p, p.read || !p.everSent || DEFINITE.contains(error) ? VxcException.failed(error, text)
                : VxcException.refusedOnRetry(error, text));
    }
}
