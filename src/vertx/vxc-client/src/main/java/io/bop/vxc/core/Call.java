package io.bop.vxc.core;

import io.bop.vxc.VxcException;
import io.bop.vxc.wire.Kind;
import io.bop.vxc.wire.Message;
import java.util.function.Consumer;

/**
 * A request and the callbacks for its outcome. Exactly one of {@link #done} and {@link #failed} is called, once, on the
 * thread that drives the {@link Core}. They must not block or call the core.
 */
public abstract class Call {
    /** No deadline: the call lasts until it completes, the session is lost or the client closes. */
    public static final long FOREVER = -1;

    final Kind kind;
    final byte[] payload;
    final long timeoutMs;
    final boolean stale;
    Pending pending; // null until it is submitted
    private Consumer<Call> slotOwner; // null unless it counts as in flight
    /** The only session in which a write may be sent, or 0 for any. Set it before the call is submitted. */
    protected long session;
    /** Set it likewise. */
    protected Ordering ordering = Ordering.SUBMISSION;

    /**
     * @param timeoutMs the timeout, counted from submission, or {@link #FOREVER}
     * @param stale whether any node may serve this read from its local state
     */
    protected Call(Message request, long timeoutMs, boolean stale) {
        this.kind = request.kind;
        this.payload = request.encode();
        this.timeoutMs = timeoutMs;
        this.stale = stale;
    }

    /** Called on success. For an acquire, the reply is always a LOCK_REPLY, even if the outcome arrived as an event. */
    protected abstract void done(Message reply);

    protected abstract void failed(VxcException failure);

    /**
     * Called when a sequenced request times out that may have been executed. A call that must undo its effect reports
     * the failure to its caller and returns true. It then stays in flight, without a deadline.
     */
    protected boolean outlastsTimeout(VxcException failure) {
        return false;
    }

    /** Whether the core itself has submitted it. Such a call outlasts a denial, because nobody would repeat it. */
    boolean isInternal() {
        return false;
    }

    /** Whether a write that has had no effect when the session ends waits for the next one. */
    boolean awaitsSession() {
        return ordering.isAcrossSessions() && session == 0;
    }

    Message request() {
        return Message.decode(kind.number, payload);
    }

    /** Returns the number of bytes that the call holds while it is in flight. */
    public int size() {
        return payload.length;
    }

    /** Records that the call counts against a limit of calls in flight, whose owner {@link #releaseSlot} notifies. */
    public final void holdSlot(Consumer<Call> owner) {
        slotOwner = owner;
    }

    /** The call is no longer in flight: it has completed, or is an acquire that the server has queued. Idempotent. */
    public final void releaseSlot() {
        Consumer<Call> owner = slotOwner;
        slotOwner = null;
        if (owner != null) {
            owner.accept(this);
        }
    }

    /** Returns the call's sequence number in the session, or 0 if it has none. Valid once it has been sent. */
    protected long sequence() {
        return pending == null ? 0 : pending.sequence;
    }
}
