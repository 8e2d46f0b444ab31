package io.bop.vxc;

import io.bop.vxc.core.Ordering;
import io.bop.vxc.wire.Kind;
import io.bop.vxc.wire.Message;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The base class of the handles for maps, sets, counters and other objects. A handle holds a client, a call timeout and
 * the read consistency.
 *
 * <p>Handles are immutable, cheap to create and thread-safe; {@link #withTimeout}, {@link #stale} and {@link #direct}
 * return copies. Methods return immediately with a stage that always completes, either with the result or with a
 * {@link VxcException} that indicates whether the operation may have taken effect. A {@code null} argument throws
 * NullPointerException. Do not modify a byte array argument until the stage completes. Returned arrays belong to the
 * caller.
 *
 * @param <H> the type of the concrete handle
 */
public abstract class Handle<H extends Handle<H>> {
    final VxcClient client;
    /** Of what it is a handle on; {@code null} where there is one for all. */
    final byte[] name;
    final CallMode mode;

    Handle(VxcClient client, byte[] name, CallMode mode) {
        this.client = client;
        this.name = name;
        this.mode = mode;
    }

    abstract H with(CallMode mode);

    /** Returns a copy of this handle with a different timeout for each call, in milliseconds. */
    public H withTimeout(long timeoutMs) {
        if (timeoutMs <= 0) {
            throw new IllegalArgumentException("invalid timeout: " + timeoutMs + " ms");
        }
        return with(mode.withTimeout(timeoutMs));
    }

    /**
     * Returns a copy of this handle that allows stale reads: any node may serve them from its local state, within the
     * client's {@linkplain VxcOptions#maxStalenessMs(long) staleness limit}.
     */
    public H stale() {
        return with(mode.withStale(true));
    }

    /**
     * Returns a copy of this handle whose calls avoid thread hand-offs where possible. A successful stage completes on
     * the client's I/O thread, unless the executor has yet to finish an earlier stage or notification of this client.
     * The order of completions is therefore unchanged. Failures always complete on the executor.
     *
     * <p><b>Code that depends on such a stage must never block</b>, because the I/O thread also keeps the session
     * alive. It may run concurrently with tasks that others have submitted to the executor.
     */
    public H direct() {
        return with(mode.withDirect());
    }

    /**
     * Returns a copy of this handle whose writes fail with {@code ESESSION} unless this is the client's current
     * session. Use it for a series of writes that must not continue in a later session. Reads are not affected.
     *
     * @param session a session id, or 0 for the default behavior
     * @hidden
     */
    public H inSession(long session) {
        return with(mode.withSession(session));
    }

    /**
     * Returns a copy of this handle whose calls have this place in the send queue.
     *
     * @hidden
     */
    public H ordered(Ordering ordering) {
        return with(mode.withOrdering(ordering));
    }

    /** Arguments over a bound fail the stage, not the caller. */
    <T> CompletionStage<T> call(Supplier<Message> request, Function<Message, T> decode) {
        try {
            checkName();
            Message message = request.get();
            return client.submit(new ClientCall<>(client, message, modeOf(message), decode));
        } catch (VxcException tooBig) {
            return client.failed(tooBig);
        }
    }

    CallMode modeOf(Message request) {
        return mode;
    }

    void checkName() {
        if (name != null) {
            Arguments.name(name);
        }
    }

    CompletionStage<Boolean> truth(Supplier<Message> request) {
        return call(request, reply -> reply.truth("truth"));
    }

    CompletionStage<Long> number(Supplier<Message> request) {
        return call(request, reply -> reply.number("number"));
    }

    CompletionStage<byte[]> bytes(Supplier<Message> request) {
        return call(request, reply -> reply.bytes("value"));
    }

    CompletionStage<Void> done(Supplier<Message> request) {
        return call(request, reply -> null);
    }

    CompletionStage<Page> page(Supplier<Message> request) {
        return call(request, Page::of);
    }

    static Message message(Kind kind, Object... values) {
        return new Message(kind, values);
    }
}
