package io.bop.vxc.vertx.data;

import io.bop.vxc.Watch;
import io.bop.vxc.WatchEvent;
import io.bop.vxc.WatchListener;
import io.bop.vxc.WatchTarget;
import io.bop.vxc.vertx.node.Backoff;
import io.bop.vxc.vertx.node.ClusterNode;
import io.bop.vxc.vertx.node.Contexts;
import io.bop.vxc.vertx.node.Stages;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * A subscription to the changes of a {@link SharedMap}. Its handler runs on the context that created the watch, until
 * {@link #close} is called or Vert.x closes. If the node's session expires, the watch is renewed in the next session
 * and the handler receives {@link MapChange.Type#MISSED}. It also receives that if the cluster rejects the renewal; see
 * {@link #exceptionHandler}. Thread-safe.
 */
public final class MapWatch {
    /**
     * Bytes of changes that wait for the handler's context, as many as a server keeps for a client that was away.
     * Behind them the rest is dropped, and told as missed: a handler that is slower than the map must not fill the
     * heap.
     */
    static final int WAITING_BYTES_MAX = 64 << 20;

    private final ClusterNode node;
    private final Supplier<WatchTarget> target;
    private final Function<WatchEvent, MapChange<?, ?>> read;
    private final Handler<MapChange<?, ?>> handler;
    private final Context context;
    private final Backoff backoff = new Backoff();
    private Handler<Throwable> exceptionHandler;
    private Throwable refusal; // of the new watch, which is being retried; null: none
    private Watch watch; // of this session; null: none yet
    private boolean closed;
    private long waitingBytes;
    private boolean dropping; // from when MISSED began to wait until it is told

    private MapWatch(ClusterNode node, Supplier<WatchTarget> target, Function<WatchEvent, MapChange<?, ?>> read,
            Handler<MapChange<?, ?>> handler) {
        this.node = node;
        this.target = target;
        this.read = read;
        this.handler = handler;
        context = node.vertx().getOrCreateContext();
    }

    /** Completes when every change from here on is told. */
    @SuppressWarnings("unchecked") // the handler hears of what read has made
    static <K, V> Future<MapWatch> open(ClusterNode node, Supplier<WatchTarget> target,
            Function<WatchEvent, MapChange<K, V>> read, Handler<MapChange<K, V>> handler) {
        MapWatch watch = new MapWatch(node, target, read::apply, change -> handler.handle((MapChange<K, V>) change));
        return Contexts.future(node.vertx(), watch.begin().thenApply(done -> watch));
    }

    private CompletionStage<Void> begin() {
        return node.inSession(client -> client.watch(target.get(), new Listener())).thenAccept(this::begun);
    }

    private void begun(Watch next) {
        synchronized (this) {
            if (!closed) {
                watch = next;
                return;
            }
        }
        next.close();
    }

    /** In the next session. */
    private void beginAgain() {
        if (isClosed() || !node.isActive()) {
            return;
        }
        Stages.whenDone(begin(), (done, failure) -> {
            if (failure == null) {
                resumed();
            } else if (!isClosed() && node.isActive()) {
                if (Stages.isDeniedOrLimited(failure)) {
                    refused(failure);
                }
                node.vertx().setTimer(backoff.after(failure), timer -> beginAgain());
            }
        });
    }

    private void resumed() {
        synchronized (this) {
            refusal = null;
        }
        backoff.reset();
        tell(MapChange.missed());
    }

    private void refused(Throwable failure) {
        synchronized (this) {
            if (refusal != null) {
                return;
            }
            refusal = failure;
            report();
        }
        tell(MapChange.missed());
    }

    private synchronized void report() {
        Handler<Throwable> receiver = exceptionHandler;
        Throwable failure = refusal;
        if (receiver != null && failure != null) {
            Contexts.run(context, () -> {
                if (!isClosed()) {
                    receiver.handle(failure);
                }
            });
        }
    }

    /**
     * Sets the handler to call if the watch cannot be renewed because access was revoked (EDENIED) or a limit was
     * reached (ELIMIT). It is called once per interruption, on the watch's context. Renewal is retried until the watch
     * is closed.
     */
    public synchronized MapWatch exceptionHandler(Handler<Throwable> receiver) {
        exceptionHandler = receiver;
        report();
        return this;
    }

    private synchronized boolean isClosed() {
        return closed;
    }

    /**
     * Cancels the watch. No changes are delivered after the future completes or, if this is called on the watch's
     * context, after it returns.
     */
    public Future<Void> close() {
        Watch last;
        synchronized (this) {
            closed = true;
            last = watch;
            watch = null;
        }
        CompletionStage<Void> end = last == null ? CompletableFuture.completedFuture(null) : last.close();
        return Contexts.future(node.vertx(), end.handle((done, failure) -> null)); // or it ends with its session
    }

    // ---- what is told ----

    /** In the order of the log: called on the dispatcher. */
    private void tell(MapChange<?, ?> change) {
        MapChange<?, ?> next = change;
        synchronized (this) {
            if (closed || dropping) {
                return;
            }
            if (waitingBytes > 0 && waitingBytes + change.size() > WAITING_BYTES_MAX) {
                next = MapChange.missed();
            }
            dropping = next.type() == MapChange.Type.MISSED; // it speaks for all that comes until it is told
            waitingBytes += next.size();
        }
        MapChange<?, ?> told = next;
        Contexts.run(context, () -> handle(told));
    }

    private void handle(MapChange<?, ?> change) {
        synchronized (this) {
            waitingBytes -= change.size();
            if (change.type() == MapChange.Type.MISSED) {
                dropping = false;
            }
            if (closed) {
                return;
            }
        }
        handler.handle(change);
    }

    private final class Listener implements WatchListener {
        @Override
        public void event(WatchEvent event) {
            tell(read.apply(event));
        }

        @Override
        public void resync(long index) {
            tell(MapChange.missed());
        }

        @Override
        public void lost(String reason) {
            beginAgain();
        }
    }
}
