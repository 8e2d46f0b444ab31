package io.bop.vxc.vertx.node;

import io.bop.vxc.Registration;
import io.bop.vxc.VxcClient;
import io.bop.vxc.WatchEvent;
import io.bop.vxc.core.Ordering;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Keeps the lists of some addresses equal to the server's. A list is synchronized by adding its watch and then reading
 * it: when it enters the cache, after missed events, and in a new session. While the watch cannot be added, for example
 * on a full disk, the list is polled. Used on the dispatcher alone.
 */
final class AddressCache {
    /** Lists that are synchronized at a time: well below the client's bound on calls, and enough to fill the wire. */
    private static final int IN_FLIGHT_MAX = 256;

    private static final class Entry {
        final AddressList list;
        boolean known = true; // false until the first read of an address that was only discovered
        boolean current; // watched and read
        List<WatchEvent> sinceRead; // null unless a synchronizing read is in flight
        Object attempt; // identifies the synchronization whose result counts

        Entry(AddressList list) {
            this.list = list;
        }
    }

    private final String self;
    private final Supplier<VxcClient> client;
    private final Sessions sessions;
    private final BiConsumer<String, AddressList.Change> changed;
    private final Map<String, Entry> entries = new HashMap<>();
    private final Set<String> due = new LinkedHashSet<>();
    private Predicate<String> unsolicited; // null: only addresses that were put are followed
    private AddressWatches watches; // null between sessions
    private int inFlight;
    private boolean synchronizing;

    AddressCache(String self, Supplier<VxcClient> client, Sessions sessions,
            BiConsumer<String, AddressList.Change> changed) {
        this.self = self;
        this.client = client;
        this.sessions = sessions;
        this.changed = changed;
    }

    /** @param unsolicited which addresses enter the cache when they change; {@code null}: none */
    CompletionStage<Void> sessionStarted(Predicate<String> unsolicited) {
        sessionEnded();
        this.unsolicited = unsolicited;
        watches = new AddressWatches(client.get(), sessions, unsolicited != null, this::event, this::invalidate,
                this::invalidateAll);
        invalidateAll();
        return unsolicited == null ? CompletableFuture.completedFuture(null) : watches.addAll();
    }

    /** The lists stay as they are until the next session. */
    void sessionEnded() {
        if (watches != null) {
            watches.close();
            watches = null;
            invalidateAll();
        }
    }

    /** Empties the lists that are not being kept current. They are filled again when they can be read. */
    void dropOutdated() {
        entries.forEach((address, entry) -> {
            if (entry.known && !entry.current) {
                changed.accept(address, entry.list.replace(Collections.emptyList()));
            }
        });
    }

    AddressList get(String address) {
        sessions.assertDispatcher();
        Entry entry = entries.get(address);
        return entry == null || !entry.known ? null : entry.list;
    }

    Set<String> addresses() {
        return entries.keySet();
    }

    /** Starts to follow an address. The list may be outdated. */
    void put(String address, AddressList list) {
        entries.put(address, new Entry(list));
        invalidate(address);
    }

    /** Starts to follow an address whose list is unknown. It is reported as changed once it has been read. */
    void discover(String address) {
        Entry entry = new Entry(new AddressList(self));
        entry.known = false;
        entries.put(address, entry);
        invalidate(address);
    }

    /** Accepts the reply to another read. A current list has received all events that precede the reply. */
    void refresh(String address, List<Registration> rows) {
        Entry entry = entries.get(address);
        if (!entry.current) {
            changed.accept(address, entry.list.replace(rows));
        }
    }

    void remove(String address) {
        entries.remove(address);
        due.remove(address);
        if (watches != null) {
            watches.remove(address);
        }
    }

    private void event(WatchEvent event) {
        String address = event.name();
        Entry entry = entries.get(address);
        if (entry == null) {
            if (unsolicited != null && unsolicited.test(address)) {
                discover(address);
            }
            return;
        }
        if (entry.sinceRead != null) {
            entry.sinceRead.add(event);
        }
        if (entry.known) {
            changed.accept(address, entry.list.apply(event));
        }
    }

    private void invalidateAll() {
        new ArrayList<>(entries.keySet()).forEach(this::invalidate);
    }

    private void invalidate(String address) {
        sessions.assertDispatcher();
        Entry entry = entries.get(address);
        if (entry != null) {
            entry.current = false;
            entry.sinceRead = null;
            entry.attempt = null;
            due.add(address);
            synchronizeDue();
        }
    }

    private void synchronizeDue() {
        sessions.assertDispatcher();
        if (synchronizing) {
            return; // a call has failed at once
        }
        synchronizing = true;
        try {
            while (watches != null && inFlight < IN_FLIGHT_MAX && !due.isEmpty()) {
                String address = due.iterator().next();
                due.remove(address);
                inFlight++;
                new Synchronization(address).start();
            }
        } finally {
            synchronizing = false;
        }
    }

    private final class Synchronization {
        private final String address;
        private final Entry entry;

        Synchronization(String address) {
            this.address = address;
            entry = entries.get(address);
        }

        /** The read is not pipelined behind the watch, because a busy server could answer it first. */
        void start() {
            entry.attempt = this;
            Stages.whenDone(watches.add(address), (done, failure) -> {
                if (isObsolete()) {
                    finish();
                } else {
                    read(failure == null);
                }
            });
        }

        private void read(boolean watched) {
            entry.sinceRead = new ArrayList<>();
            Stages.whenDone(client.get().registrations().ordered(Ordering.URGENT).get(address), (rows, failure) -> {
                if (isObsolete()) {
                    finish();
                    return;
                }
                List<WatchEvent> events = entry.sinceRead;
                entry.sinceRead = null;
                entry.current = watched && failure == null;
                if (failure == null) {
                    load(rows, events);
                }
                if (entry.current) {
                    finish();
                } else {
                    retryLater();
                }
            });
        }

        /** Events of later writes can precede the reply. Repeating those that the reply includes is harmless. */
        private void load(List<Registration> rows, List<WatchEvent> events) {
            AddressList read = new AddressList(self);
            read.replace(rows);
            events.forEach(read::apply);
            AddressList.Change change = entry.list.replace(read);
            boolean discovered = !entry.known;
            entry.known = true;
            changed.accept(address, discovered ? AddressList.Change.NODES : change);
        }

        /** Keeps its slot meanwhile, which bounds the load on a server in trouble. */
        private void retryLater() {
            sessions.dispatchAfter(Sessions.RETRY_MS, () -> {
                if (!isObsolete()) {
                    due.add(address);
                }
                finish();
            });
        }

        private boolean isObsolete() {
            return entry.attempt != this || entries.get(address) != entry;
        }

        private void finish() {
            inFlight--;
            synchronizeDue();
        }
    }
}
