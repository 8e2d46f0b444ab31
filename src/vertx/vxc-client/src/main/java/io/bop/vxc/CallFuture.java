package io.bop.vxc;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * The stage of a call; canceling it takes the call back where that can be done. Waiting for it in a callback of its
 * client is an error, because it would complete only after that callback, and the session would keep its locks forever.
 */
final class CallFuture<T> extends CompletableFuture<T> {
    private final VxcClient client;
    private final Runnable onCancel;
    private final CallFuture<?> call; // this, or the stage of the call on which this one depends

    CallFuture(VxcClient client, Runnable onCancel) {
        this.client = client;
        this.onCancel = onCancel;
        call = this;
    }

    private CallFuture(CallFuture<?> call) {
        client = call.client;
        onCancel = () -> { };
        this.call = call;
    }

    /** Overrides the factory of dependent stages, which exists since Java 9. */
    public <U> CompletableFuture<U> newIncompleteFuture() {
        return new CallFuture<>(call);
    }

    @Override
    public boolean cancel(boolean mayInterruptIfRunning) {
        boolean canceled = super.cancel(mayInterruptIfRunning);
        if (canceled) {
            onCancel.run();
        }
        return canceled;
    }

    @Override
    public T join() {
        checkWait();
        return super.join();
    }

    @Override
    public T get() throws InterruptedException, ExecutionException {
        checkWait();
        return super.get();
    }

    @Override
    public T get(long timeout, TimeUnit unit) throws InterruptedException, ExecutionException, TimeoutException {
        checkWait();
        return super.get(timeout, unit);
    }

    private void checkWait() {
        if (client.isInCallback() && !isDone() && !call.isDone()) {
            throw new IllegalStateException("cannot wait for a call in a callback of the same client, because the call"
                    + " completes only after the callback; use thenCompose, or wait on another thread");
        }
    }
}
