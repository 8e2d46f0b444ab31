package io.bop.vxc;

import io.bop.vxc.core.Call;
import io.bop.vxc.wire.Kind;
import io.bop.vxc.wire.Message;
import java.util.Arrays;
import java.util.Locale;
import java.util.function.Function;

/** A call of the public API: its outcome goes to a stage, on the client's executor unless it is direct. */
class ClientCall<T> extends Call {
    private static final String[] OPERATIONS = Arrays.stream(Kind.values())
            .map(kind -> kind.name().toLowerCase(Locale.ROOT)).toArray(String[]::new);

    final VxcClient client;
    final CallFuture<T> future;
    final CallMode mode;
    private final Function<Message, T> decode;
    private final String operation;
    private final long createdNs = System.nanoTime();

    ClientCall(VxcClient client, Message request, CallMode mode, Function<Message, T> decode) {
        super(mode.fence == null ? request : mode.fence.enclose(request), mode.timeoutMs, mode.stale);
        session = mode.session;
        ordering = mode.ordering;
        this.client = client;
        future = new CallFuture<>(client, this::canceled);
        this.mode = mode;
        this.decode = decode;
        operation = OPERATIONS[request.kind.ordinal()];
    }

    /** On the thread that drives, before the core knows of it. */
    void submitted() {
        // most calls need no more
    }

    @Override
    protected void done(Message reply) {
        client.ended(this, null);
        if (mode.direct) {
            client.dispatchDirectly(() -> complete(reply));
        } else {
            client.dispatch(() -> complete(reply));
        }
    }

    @Override
    protected void failed(VxcException cause) {
        VxcException failure = mode.fence == null ? cause : mode.fence.explain(cause);
        client.ended(this, failure);
        client.dispatch(() -> future.completeExceptionally(failure));
    }

    /** @param observer {@code null} if there is none */
    void report(CallObserver observer, VxcException failure) {
        if (observer != null) {
            observer.completed(operation, System.nanoTime() - createdNs, failure);
        }
    }

    private void complete(Message reply) {
        T result;
        try {
            result = decode.apply(reply);
        } catch (RuntimeException | Error e) { // a malformed record, or no memory for the result
            future.completeExceptionally(e);
            return;
        }
        if (!future.complete(result)) {
            unwanted(result);
        }
    }

    /** The result of a call that was canceled meanwhile. */
    void unwanted(T result) {
        // most results need no more
    }

    private void canceled() {
        client.cancel(this);
    }
}
