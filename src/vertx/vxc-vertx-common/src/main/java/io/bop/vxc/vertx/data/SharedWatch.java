package io.bop.vxc.vertx.data;

import io.bop.vxc.WatchEvent;
import io.bop.vxc.WatchTarget;
import io.bop.vxc.vertx.node.ClusterNode;
import io.bop.vxc.vertx.node.Contexts;
import io.bop.vxc.vertx.node.Stages;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.VertxException;
import java.util.ArrayList;
import java.util.LinkedList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * A subscription to the changes of a map, set, multimap or election. Its handler runs on the context that created the
 * watch, until {@link #close} is called, the verticle of that context is undeployed or Vert.x closes. If the node's
 * session expires, the watch is renewed in the next session. A handler of changes then receives one of the type {@code
 * MISSED}, as it does if the cluster rejects the renewal; see {@link #exceptionHandler(Handler)}. Thread-safe.
 *
 * <p>A watch of {@link SharedMap#watch(Handler)} outlives its verticle until a redeployed copy replaces it. That of a
 * worker or virtual-thread verticle continues on a new context with the same threading model.
 */
public class SharedWatch {
    /**
     * Bytes of changes that wait for the handler's context, as many as a server keeps for a disconnected client.
     * Further ones are dropped and reported as missed, so that a slow handler cannot fill the heap.
     */
    static final int WAITING_BYTES_MAX = 64 << 20;
    /** Approximate bytes that a waiting event takes in addition to its key and values. */
    private static final int EVENT_OVERHEAD_BYTES = 256;

    private final ClusterNode node;
    private final Consumer<WatchEvent> handler;
    private volatile WatchFeed feed; // null if the target is invalid
    // The following are guarded by this.
    private final Queue<WatchEvent> waiting = new LinkedList<>(); // a null element is a MISSED
    private final List<Runnable> cancelHooks = new ArrayList<>(); // of the undeployment and the live reload
    private Context context;
    private Context successor; // replaces the context when no handler runs; null: none
    private int handlersRunning; // on virtual threads, several can be suspended
    private Handler<Throwable> exceptionHandler;
    private Throwable refusal; // of the renewal, which is being retried; null: none
    private boolean closed;
    private long waitingBytes;
    private boolean dropping; // a MISSED is waiting, which covers all changes until it is delivered

    /** @param handler receives each event on the caller's context, or {@code null} if events were missed */
    SharedWatch(ClusterNode node, Consumer<WatchEvent> handler) {
        this.node = node;
        this.handler = handler;
        context = node.vertx().getOrCreateContext();
        Contexts.continueOn(node, context);
    }

    /**
     * Opens a watch of undecoded events, for the manager's own classes.
     *
     * @param handler receives each event on the caller's context, or {@code null} if events were missed
     * @hidden
     */
    public static Future<SharedWatch> open(ClusterNode node, Supplier<WatchTarget> target,
            Consumer<WatchEvent> handler) {
        return open(new SharedWatch(node, handler), target);
    }

    /** Opens a watch that is closed with the calling verticle. */
    static <W extends SharedWatch> Future<W> open(W watch, Supplier<WatchTarget> target) {
        return open(watch, target, null);
    }

    /**
     * Completes when every later change will be delivered.
     *
     * @param outliving {@code null} if the watch is closed with its verticle. Otherwise the class of the application's
     *     handler, which distinguishes a verticle's watches of one target
     */
    static <W extends SharedWatch> Future<W> open(W watch, Supplier<WatchTarget> target, Class<?> outliving) {
        SharedWatch base = watch;
        CompletionStage<Void> started = Stages.of(() -> base.start(target.get(), outliving));
        CompletionStage<W> opened = started.handle((done, failure) -> {
            if (failure == null && !base.isClosed()) {
                return watch;
            }
            base.release();
            throw new CompletionException(failure != null ? Stages.unwrap(failure) : undeployed());
        });
        return Contexts.future(base.node.vertx(), opened);
    }

    private static VertxException undeployed() {
        return new VertxException("cannot watch: the calling verticle has been undeployed, or Vert.x has closed", true);
    }

    private CompletionStage<Void> start(WatchTarget target, Class<?> outliving) {
        Context caller = Contexts.ofOwner(node, context);
        CompletableFuture<Boolean> inherited = new CompletableFuture<>();
        Consumer<Object> open = former -> inherited.complete(openFeed(target, (SharedWatch) former));
        boolean outlives = outliving != null && caller.deploymentID() != null;
        if (outlives) {
            cancelOnClose(node.bequeath(caller, target, outliving, this, open, this::release));
        } else {
            open.accept(null);
            onUndeploy(caller, this::release);
        }
        if (caller.owner() != node.vertx()) {
            onUndeploy(context, this::release); // when Vert.x closes
        } else if (outlives) {
            onUndeploy(caller, () -> outlive(caller));
        }
        cancelOnClose(node.runOnReload(this::release));
        return inherited.join() ? CompletableFuture.completedFuture(null) : feed.subscribe();
    }

    /**
     * Continues the watch of an undeployed copy of the verticle, so that exactly one of the two handlers receives each
     * change. Returns false if the feed is a new one instead.
     *
     * @param former may be {@code null}
     */
    private boolean openFeed(WatchTarget target, SharedWatch former) {
        if (former != null) {
            feed = former.feed;
            boolean redirected = feed.redirect(this);
            former.release();
            if (redirected) {
                return true;
            }
        }
        feed = new WatchFeed(node, target, this);
        return false;
    }

    /** The undeployment does not wait for the cluster. If it has already happened, the action runs immediately. */
    private void onUndeploy(Context owner, Runnable action) {
        cancelOnClose(node.onUndeploy(owner, () -> {
            action.run();
            return CompletableFuture.completedFuture(null);
        }));
    }

    private void cancelOnClose(Runnable cancel) {
        synchronized (this) {
            if (!closed) {
                cancelHooks.add(cancel);
                return;
            }
        }
        cancel.run();
    }

    /** After an undeployment, Vert.x closes a named worker pool and no longer resumes virtual threads. */
    private void outlive(Context undeployed) {
        if (node.isInSingleton(undeployed)) {
            release();
            return;
        }
        Context detached = node.detach(undeployed);
        onUndeploy(detached, this::release); // when Vert.x closes
        if (!undeployed.isEventLoopContext()) {
            synchronized (this) {
                successor = detached;
            }
            switchContext();
        }
    }

    // ---- interruptions ----

    /** @param failure why the renewal was refused, or {@code null} once it has succeeded */
    void interrupted(Throwable failure) {
        synchronized (this) {
            refusal = failure;
            report();
        }
        enqueue(null);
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
    public synchronized SharedWatch exceptionHandler(Handler<Throwable> receiver) {
        exceptionHandler = receiver;
        report();
        return this;
    }

    // ---- closing ----

    /** Returns whether the watch has been closed, explicitly or with its verticle. */
    public synchronized boolean isClosed() {
        return closed;
    }

    /**
     * Cancels the watch. No changes are delivered after the future completes or, if this is called on the watch's
     * context, after it returns. It always succeeds: if the cluster is unreachable, the removal continues in the
     * background.
     */
    public Future<Void> close() {
        return Contexts.future(node.vertx(), release());
    }

    private CompletionStage<Void> release() {
        List<Runnable> hooks;
        synchronized (this) {
            closed = true;
            waiting.clear();
            hooks = new ArrayList<>(cancelHooks);
            cancelHooks.clear();
        }
        hooks.forEach(Runnable::run);
        return feed == null ? CompletableFuture.completedFuture(null) : feed.close(this);
    }

    // ---- delivery ----

    /**
     * Called in Raft log order.
     *
     * @param event {@code null} if events were missed
     */
    void enqueue(WatchEvent event) {
        Context current;
        synchronized (this) {
            if (closed || dropping) {
                return;
            }
            WatchEvent next = waitingBytes > 0 && waitingBytes + sizeOf(event) > WAITING_BYTES_MAX ? null : event;
            dropping = next == null;
            waitingBytes += sizeOf(next);
            waiting.add(next);
            current = context;
        }
        Contexts.run(current, () -> deliverNext(current));
    }

    /** Ends the delivery, and returns the events that the handler has not received. */
    synchronized List<WatchEvent> takeWaiting() {
        closed = true;
        return new ArrayList<>(waiting);
    }

    private void deliverNext(Context current) {
        WatchEvent event;
        synchronized (this) {
            if (closed || current != context || successor != null) {
                return;
            }
            event = waiting.remove();
            waitingBytes -= sizeOf(event);
            if (event == null) {
                dropping = false;
            }
            handlersRunning++;
        }
        try {
            handler.accept(event);
        } finally {
            synchronized (this) {
                handlersRunning--;
            }
            switchContext();
        }
    }

    /** Schedules the waiting events again, because a worker pool drops its tasks when it closes. */
    private void switchContext() {
        Context next;
        int count;
        synchronized (this) {
            if (successor == null || handlersRunning > 0) {
                return;
            }
            next = successor;
            successor = null;
            context = next;
            count = waiting.size();
        }
        for (int i = 0; i < count; i++) {
            Contexts.run(next, () -> deliverNext(next));
        }
    }

    private static int sizeOf(WatchEvent event) {
        return EVENT_OVERHEAD_BYTES
                + (event == null ? 0 : length(event.key()) + length(event.value()) + length(event.oldValue()));
    }

    private static int length(byte[] bytes) {
        return bytes == null ? 0 : bytes.length;
    }
}
