package io.bop.vxc.vertx.data;

import io.bop.vxc.Watch;
import io.bop.vxc.WatchEvent;
import io.bop.vxc.WatchListener;
import io.bop.vxc.WatchTarget;
import io.bop.vxc.vertx.node.Backoff;
import io.bop.vxc.vertx.node.ClusterNode;
import io.bop.vxc.vertx.node.Stages;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Keeps a watch open on the server, in one session after the other, and passes its events to a {@link SharedWatch}.
 * Thread-safe. It calls the receiver with its monitor held, so that another one can take over between two events.
 */
final class WatchFeed {
    private final ClusterNode node;
    private final WatchTarget target;
    private final Backoff backoff = new Backoff();
    // The following are guarded by this.
    private SharedWatch receiver; // null once it is closed
    private Throwable refusal; // of the renewal, which is being retried; null: none
    private Subscription subscription; // in the current session; null: none
    private boolean renewing; // events can precede the confirmation, but must not precede its MISSED
    private boolean confirmed; // in any session

    WatchFeed(ClusterNode node, WatchTarget target, SharedWatch receiver) {
        this.node = node;
        this.target = target;
        this.receiver = receiver;
    }

    /** Completes when every later change will be passed on. */
    CompletionStage<Void> subscribe() {
        return node.inSession(client -> {
            if (isClosed()) {
                return CompletableFuture.completedFuture(null);
            }
            Subscription next = new Subscription();
            return client.watch(target, next).thenAccept(next::added);
        });
    }

    /**
     * Passes the undelivered and all later events to another receiver.
     *
     * @return false if the feed is closed, or its first request is still in flight
     */
    synchronized boolean redirect(SharedWatch next) {
        if (receiver == null || !confirmed) {
            return false;
        }
        receiver.takeWaiting().forEach(next::enqueue);
        receiver = next;
        if (refusal != null) {
            next.interrupted(refusal);
        }
        return true;
    }

    /** Does nothing if the feed has been redirected to another receiver. */
    CompletionStage<Void> close(SharedWatch caller) {
        Subscription last = null;
        synchronized (this) {
            if (receiver == caller) {
                receiver = null;
                last = subscription;
                subscription = null;
            }
        }
        return last == null ? CompletableFuture.completedFuture(null) : last.remove();
    }

    private synchronized boolean isClosed() {
        return receiver == null;
    }

    /** @param event {@code null} if events were missed */
    private synchronized void pass(WatchEvent event) {
        if (receiver != null && (!renewing || event == null)) {
            receiver.enqueue(event);
        }
    }

    // ---- renewal ----

    private void renew() {
        if (isClosed() || !node.isActive()) {
            return;
        }
        Stages.whenDone(subscribe(), (done, failure) -> {
            if (failure == null) {
                resumed();
            } else if (!isClosed() && node.isActive()) {
                if (Stages.isDeniedOrLimited(failure)) {
                    refused(failure);
                }
                node.dispatchAfter(backoff.after(failure), this::renew);
            }
        });
    }

    private synchronized void resumed() {
        refusal = null;
        renewing = false;
        backoff.reset();
        if (receiver != null) {
            receiver.interrupted(null);
        }
    }

    private synchronized void refused(Throwable failure) {
        if (refusal == null && receiver != null) {
            refusal = failure;
            receiver.interrupted(failure);
        }
    }

    /** The watch in one session. */
    private final class Subscription implements WatchListener {
        private volatile Watch watch;
        private volatile boolean lost;

        void added(Watch added) {
            watch = added;
            synchronized (WatchFeed.this) {
                if (receiver != null) {
                    confirmed = true;
                    subscription = lost ? subscription : this; // a renewal may have overtaken this callback
                    return;
                }
            }
            remove();
        }

        /** Completes after the first attempt. A session can outlast an outage, so a failed one is retried. */
        CompletionStage<Void> remove() {
            if (lost) {
                return CompletableFuture.completedFuture(null);
            }
            return watch.close().exceptionally(failure -> {
                node.dispatchAfter(backoff.after(Stages.unwrap(failure)), this::remove);
                return null;
            });
        }

        @Override
        public void event(WatchEvent event) {
            pass(event);
        }

        @Override
        public void resync(long index) {
            pass(null);
        }

        @Override
        public void lost(String reason) {
            lost = true;
            synchronized (WatchFeed.this) {
                renewing = true;
            }
            renew();
        }
    }
}
