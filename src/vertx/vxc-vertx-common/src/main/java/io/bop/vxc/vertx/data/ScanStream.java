package io.bop.vxc.vertx.data;

import io.bop.vxc.Entry;
import io.bop.vxc.Page;
import io.bop.vxc.vertx.node.Contexts;
import io.bop.vxc.vertx.node.Stages;
import io.vertx.core.Context;
import io.vertx.core.Handler;
import io.vertx.core.VertxException;
import io.vertx.core.streams.ReadStream;
import java.util.Collections;
import java.util.Iterator;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * A scan as a stream. It holds one page and requests the next one only when there is demand. Rows are decoded one at a
 * time, and all handlers run on the context that created the stream. Thread-safe.
 */
final class ScanStream<T> implements ReadStream<T> {
    private final Context context;
    private final Function<byte[], CompletionStage<Page>> scan;
    private final Function<Entry, T> decode;
    // guarded by this
    private Handler<T> handler;
    private Handler<Void> endHandler;
    private Handler<Throwable> exceptionHandler;
    private long demand = Long.MAX_VALUE;
    private Iterator<Entry> rows = Collections.emptyIterator();
    private byte[] cursor;
    private boolean lastPage;
    private boolean running; // drain() is scheduled, is running, or waits for a page
    private boolean closed;
    // An outcome that had no handler yet. ReadStream.collect() sets the data handler first, from any thread.
    private boolean endPending;
    private Throwable failurePending;

    /** @param scan requests the page at a cursor; {@code null} is the first */
    ScanStream(Context context, Function<byte[], CompletionStage<Page>> scan, Function<Entry, T> decode) {
        this.context = context;
        this.scan = scan;
        this.decode = decode;
    }

    @Override
    public synchronized ReadStream<T> handler(Handler<T> handler) {
        this.handler = handler;
        if (handler == null) {
            close();
        }
        return wake();
    }

    @Override
    public synchronized ReadStream<T> endHandler(Handler<Void> handler) {
        endHandler = handler;
        if (handler != null && endPending) {
            endPending = false;
            context.runOnContext(handler);
        }
        return this;
    }

    @Override
    public synchronized ReadStream<T> exceptionHandler(Handler<Throwable> handler) {
        exceptionHandler = handler;
        Throwable failure = failurePending;
        if (handler != null && failure != null) {
            failurePending = null;
            context.runOnContext(none -> handler.handle(failure));
        }
        return this;
    }

    @Override
    public synchronized ReadStream<T> pause() {
        demand = 0;
        return this;
    }

    @Override
    public ReadStream<T> resume() {
        return fetch(Long.MAX_VALUE);
    }

    @Override
    public synchronized ReadStream<T> fetch(long amount) {
        if (amount < 0) {
            throw new IllegalArgumentException("fetch(" + amount + "): the amount must not be negative");
        }
        demand = amount > Long.MAX_VALUE - demand ? Long.MAX_VALUE : demand + amount;
        return wake();
    }

    private boolean isFlowing() {
        return !closed && handler != null && demand > 0;
    }

    private ReadStream<T> wake() {
        if (!running && isFlowing()) {
            running = true;
            context.runOnContext(none -> drain());
        }
        return this;
    }

    private void close() {
        closed = true;
        rows = Collections.emptyIterator();
    }

    private void drain() {
        while (true) {
            Handler<T> target;
            Entry row;
            synchronized (this) {
                if (!isFlowing()) {
                    running = false;
                    return;
                } else if (!rows.hasNext()) {
                    break;
                }
                if (demand != Long.MAX_VALUE) {
                    demand--;
                }
                target = handler;
                row = rows.next();
            }
            try {
                target.handle(decode.apply(row));
            } catch (RuntimeException | Error e) {
                fail(e);
            }
        }
        nextPage();
    }

    private void nextPage() {
        boolean last;
        byte[] at;
        synchronized (this) {
            last = lastPage;
            at = cursor;
        }
        if (last) {
            end();
            return;
        }
        Stages.whenDone(Stages.of(() -> scan.apply(at)), (page, failure) -> Contexts.run(context, () -> {
            if (failure == null) {
                accept(page);
                drain();
            } else {
                fail(failure);
            }
        }));
    }

    private synchronized void accept(Page page) {
        if (!closed) {
            rows = page.entries().iterator();
            cursor = page.next();
            lastPage = cursor == null;
        }
    }

    private void end() {
        Handler<Void> target;
        synchronized (this) {
            close();
            target = endHandler;
            endPending = target == null;
        }
        if (target != null) {
            target.handle(null);
        }
    }

    private void fail(Throwable failure) {
        Handler<Throwable> target;
        synchronized (this) {
            if (closed) {
                return;
            }
            close();
            target = exceptionHandler;
            failurePending = target == null ? failure : null;
        }
        if (target == null) { // Vert.x reports it as an unhandled exception
            throw new VertxException("a stream without an exception handler failed: " + failure, failure);
        }
        target.handle(failure);
    }
}
