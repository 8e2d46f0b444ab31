package io.bop.vxc.core;

import io.bop.vxc.VxcError;
import io.bop.vxc.VxcException;
import io.bop.vxc.wire.Frame;
import io.bop.vxc.wire.Kind;
import io.bop.vxc.wire.Trait;

/** A call that has not ended. */
final class Pending {
    enum State {
        /** To be written when the connection is ready, and not before {@link #retryMs}. */
        WAITING,
        /** Written on this connection. */
        SENT,
        /** An acquire that was told "queued"; its outcome comes as an event. */
        QUEUED
    }

    final Call call;
    final Kind kind;
    final long sequence; // 0 = not sequenced
    long deadlineMs; // Long.MAX_VALUE = none
    final boolean read;
    final boolean anyNode; // a backup can answer it too
    final boolean repeatable; // may be asked again after a break

    Pending previous;
    Pending next;
    State state = State.WAITING;
    boolean everSent; // on any connection: then it may have taken effect
    boolean abandoned; // an acquire that is being canceled on the server
    boolean wasQueued; // an acquire that has been QUEUED
    boolean ended;
    int busyCount; // answers "busy" so far
    String busyText = "the server is busy; retry later"; // the reason in the latest of them
    int requestId; // on this connection, while SENT or QUEUED
    Output.Receipt receipt; // of the latest attempt
    long retryMs;
    long writtenMs; // SENT: since when,
    long windowBytes; // and the bytes in flight then, including its own

    Pending(Call call, long sequence, long deadlineMs) {
        this.call = call;
        this.kind = call.kind;
        this.sequence = sequence;
        this.deadlineMs = deadlineMs;
        this.read = kind.isRepeatable();
        this.anyNode = read && (call.stale || kind == Kind.STATUS);
        // Closing a session twice closes it once.
        this.repeatable = read || sequence != 0 || kind == Kind.SESSION_CLOSE;
    }

    /** Whether the current attempt or an earlier one may have been executed, or may still be. */
    boolean mayHaveExecuted() {
        return everSent || state != State.WAITING;
    }

    /** Whether a successful response proves that a primary with a quorum has received the request. */
    boolean renewsLease() {
        return !anyNode && !kind.has(Trait.LOCAL) && kind != Kind.SITE_FAILOVER;
    }

    VxcException outOfMemory(String step, boolean sent, OutOfMemoryError cause) {
        String text = "out of memory: cannot " + step + " (" + cause + "); request less data at a time, or raise -Xmx";
        return sent && !read ? VxcException.unknown(VxcError.ENOMEM, text) : VxcException.failed(VxcError.ENOMEM, text);
    }

    int flags(boolean staleAllowed) {
        return Frame.REQUEST | (sequence != 0 ? Frame.SEQUENCED : 0)
                | (read && call.stale && staleAllowed ? Frame.STALE : 0);
    }
}
