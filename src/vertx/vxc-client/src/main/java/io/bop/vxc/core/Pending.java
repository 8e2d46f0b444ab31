package io.bop.vxc.core;

import io.bop.vxc.VxcError;
import io.bop.vxc.VxcException;
import io.bop.vxc.wire.Frame;
import io.bop.vxc.wire.Kind;
import io.bop.vxc.wire.Trait;

/** A call that has not ended. */
final class Pending {
    enum State {
        /** In the send queue. */
        WAITING,
        /** Written on this connection. */
        SENT,
        /** An acquire that was told "queued"; its outcome comes as an event. */
        QUEUED
    }

    final Call call;
    final Kind kind;
    final long order; // of submission
    long sequence; // 0 = none, or none yet
    long deadlineMs; // Long.MAX_VALUE = none
    final boolean read;
    final boolean onData; // of a map, set, multimap or counter, or a transaction
    final boolean anyNode; // a backup can answer it too

    Pending previous;
    Pending next;
    State state = State.WAITING;
    boolean inSession; // a write that is sent only in a session
    boolean needsSequence; // and has yet to get its number
    boolean inLanes; // see Lanes
    boolean wasSent; // it has left the queue before, so no call may pass it
    boolean everSent; // on any connection: then it may have taken effect
    boolean abandoned; // an acquire that is being canceled on the server
    boolean wasQueued; // an acquire that has been QUEUED
    boolean wasRefused; // a response has put it back into the send queue
    boolean ended;
    int backoffs; // that it has started
    int requestId; // on this connection, while SENT or QUEUED
    Output.Receipt receipt; // of the latest attempt
    long writtenMs; // SENT: since when,
    long windowBytes; // and the bytes in flight then, including its own
    long otherReads; // of data, that were in flight then

    Pending(Call call, long order, long deadlineMs) {
        this.call = call;
        this.kind = call.kind;
        this.order = order;
        this.deadlineMs = deadlineMs;
        this.read = kind.isRepeatable();
        // The kinds of maps, sets, multimaps, counters and fenced writes are consecutive.
        this.onData = kind == Kind.TRANSACTION
                || kind.number >= Kind.MAP_GET.number && kind.number < Kind.LOCK_ACQUIRE.number;
        this.anyNode = read && (call.stale || kind == Kind.STATUS);
    }

    /** Whether it may be sent again after a disconnect. Closing a session twice closes it once. */
    boolean isRepeatable() {
        return read || inSession || kind == Kind.SESSION_CLOSE;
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

    int flags() {
        return Frame.REQUEST | (sequence != 0 ? Frame.SEQUENCED : 0) | (read && call.stale ? Frame.STALE : 0);
    }
}
