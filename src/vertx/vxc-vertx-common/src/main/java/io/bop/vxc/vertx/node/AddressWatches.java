package io.bop.vxc.vertx.node;

import io.bop.vxc.VxcClient;
import io.bop.vxc.VxcError;
import io.bop.vxc.VxcRegistrations;
import io.bop.vxc.Watch;
import io.bop.vxc.WatchEvent;
import io.bop.vxc.WatchListener;
import io.bop.vxc.core.Ordering;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/**
 * The registration watches of one session: one per address, or a single one for all addresses if the server has
 * reached its limit. Used on the dispatcher alone.
 */
final class AddressWatches {
    /** Removals in flight: well below the client's bound on calls. */
    private static final int REMOVALS_MAX = 256;

    private final VxcRegistrations server;
    private final Sessions sessions;
    private final Consumer<WatchEvent> events;
    private final Consumer<String> missed;
    private final Runnable missedAll;
    private final Map<String, Listener> byAddress = new HashMap<>();
    private final Deque<Watch> unwanted = new ArrayDeque<>();
    private int removals;
    private boolean single;
    private Listener all;
    private boolean closed;

    /**
     * @param single whether to watch all addresses regardless of the server
     * @param missed receives an address whose events were missed
     */
    AddressWatches(VxcClient client, Sessions sessions, boolean single, Consumer<WatchEvent> events,
            Consumer<String> missed, Runnable missedAll) {
        // Without a timeout: a call that timed out could still add a watch, whose id would never be known.
        server = client.registrations().ordered(Ordering.URGENT).withTimeout(VxcClient.FOREVER);
        this.sessions = sessions;
        this.single = single;
        this.events = events;
        this.missed = missed;
        this.missedAll = missedAll;
    }

    /** Completes once every later change of the address is delivered or reported as missed. May be repeated. */
    CompletionStage<Void> add(String address) {
        sessions.assertDispatcher();
        if (single) {
            return addAll();
        }
        Listener listener = byAddress.get(address);
        if (listener == null) {
            listener = new Listener(address);
            byAddress.put(address, listener);
            listener.start();
        }
        return listener.added;
    }

    CompletionStage<Void> addAll() {
        Listener listener = all;
        if (listener == null) {
            listener = new Listener(null);
            all = listener;
            listener.start();
        }
        return listener.added;
    }

    void remove(String address) {
        Listener listener = byAddress.remove(address);
        if (listener != null && listener.watch != null) {
            discard(listener.watch);
        }
    }

    /** The session has ended, and its watches with it. */
    void close() {
        closed = true;
        unwanted.clear();
    }

    /** The address watches go first, because the single watch may count against the same limit. */
    private void switchToSingle() {
        single = true;
        new ArrayList<>(byAddress.keySet()).forEach(this::remove);
        missedAll.run();
    }

    private void discard(Watch watch) {
        if (!closed) {
            unwanted.add(watch);
            removeUnwanted();
        }
    }

    private void removeUnwanted() {
        sessions.assertDispatcher();
        while (removals < REMOVALS_MAX && !unwanted.isEmpty()) {
            Watch watch = unwanted.remove();
            removals++;
            Stages.whenDone(watch.close(), (done, failure) -> {
                if (failure == null) {
                    removals--;
                    removeUnwanted();
                } else {
                    sessions.dispatchAfter(Sessions.RETRY_MS, () -> {
                        removals--;
                        discard(watch);
                    });
                }
            });
        }
    }

    private final class Listener implements WatchListener {
        final CompletableFuture<Void> added = new CompletableFuture<>();
        final String address; // null: all
        Watch watch;

        Listener(String address) {
            this.address = address;
        }

        void start() {
            Stages.whenDone(server.watch(address, this), (result, failure) -> {
                if (failure == null) {
                    watch = result;
                    if (closed) {
                        result.close(); // the call was carried out in the next session
                    } else if (!isCurrent()) {
                        discard(result);
                    }
                } else if (address == null) {
                    all = null;
                } else {
                    byAddress.remove(address, this);
                    if (!single && !closed && Stages.is(failure, VxcError.ELIMIT)) {
                        switchToSingle();
                    }
                }
                Stages.complete(added, null, failure);
            });
        }

        private boolean isCurrent() {
            return !closed && (address == null || byAddress.get(address) == this);
        }

        @Override
        public void event(WatchEvent event) {
            // The server treats the empty address as all addresses.
            if (isCurrent() && (address == null || address.equals(event.name()))) {
                events.accept(event);
            }
        }

        @Override
        public void resync(long index) {
            if (isCurrent() && address == null) {
                missedAll.run();
            } else if (isCurrent()) {
                missed.accept(address);
            }
        }
    }
}
