package io.bop.vxc.vertx.node;

import io.bop.vxc.Registration;
import io.bop.vxc.VxcClient;
import io.bop.vxc.core.Ordering;
import io.bop.vxc.vertx.node.AddressList.Change;
import io.vertx.core.spi.cluster.RegistrationInfo;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Who listens on which event-bus address, as this node needs it.
 *
 * <p>The event bus looks an address up once, keeps the list unless it is empty, and expects full lists as updates. So
 * an address is watched only from a lookup that finds consumers until its list is empty. A message to an address
 * without consumers costs one read and no write, and a reply needs no lookup.
 *
 * <p>An update costs time in proportion to the list. It is delivered at once if a node gains its first consumer or
 * loses its last, which is all that decides whether a message arrives. Other changes of a long list only shift the
 * round-robin weights, and are coalesced.
 *
 * <p>All state is touched on the dispatcher alone, where replies and events come in the order of the log. The methods
 * that Vert.x calls are thread-safe.
 */
final class Registrations {
    /** Registrations up to which a list is cheap enough to deliver after every change. */
    static final int SHORT_LIST_MAX = 256;
    /** Cached lists: fewer are not worth checking for those that the event bus has dropped. */
    private static final int PRUNE_AT_MIN = 1024;
    /** Milliseconds for which weight changes are coalesced. An update of 80,000 registrations takes about 10. */
    private static final long COALESCE_MS = 250;

    private final String self;
    private final Host host;
    private final OrderedThread dispatcher;
    private final Supplier<VxcClient> client;
    private final Sessions sessions;
    private final Outage outage;
    private final OwnRegistrations own;
    private final AddressCache cache;
    private final Routes routes;
    private final Set<String> urgent = new LinkedHashSet<>();
    private final Set<String> coalesced = new LinkedHashSet<>();
    private final Predicate<String> isMember;
    private final Set<String> departed = new HashSet<>(); // former members whose consumers are still listed
    private Set<String> disconnected = Collections.emptySet();
    private boolean timerSet;
    private boolean wantsAll;
    private int pruneAt = PRUNE_AT_MIN;

    Registrations(ClusterNode node, Host host, OrderedThread dispatcher, Supplier<VxcClient> client, Sessions sessions,
            Outage outage) {
        self = node.id();
        this.host = host;
        this.dispatcher = dispatcher;
        this.client = client;
        this.sessions = sessions;
        this.outage = outage;
        own = new OwnRegistrations(dispatcher, client, sessions, node.config().timeoutMs());
        cache = new AddressCache(self, client, sessions, this::changed);
        isMember = id -> node.members.isMember(id);
        routes = new Routes(node.vertx(), host);
    }

    // ---- what Vert.x asks for ----

    CompletionStage<Void> add(String address, RegistrationInfo info, Ordering ordering) {
        return changeOwn(address, info, ordering, () -> own.add(address, info));
    }

    CompletionStage<Void> remove(String address, RegistrationInfo info, Ordering ordering) {
        return changeOwn(address, info, ordering, () -> own.remove(address, info));
    }

    /** An urgent update is dispatched before the stage completes, so a send from this node then sees the change. */
    private CompletionStage<Void> changeOwn(String address, RegistrationInfo info, Ordering ordering, Runnable change) {
        return dispatcher.call(() -> {
            boolean wasEmpty = own.at(address).isEmpty();
            change.run();
            if (cache.get(address) != null) {
                changed(address, wasEmpty == own.at(address).isEmpty() ? Change.WEIGHTS : Change.NODES);
            } else if (wantsAll && info.localOnly()) {
                cache.discover(address);
            }
            return info.localOnly() ? CompletableFuture.runAsync(() -> { }, dispatcher)
                    : own.write(address, info, ordering);
        });
    }

    /** During an outage an address with consumers on this node resolves to those, until the cluster answers. */
    CompletionStage<List<RegistrationInfo>> get(String address) {
        return dispatcher.call(() -> {
            List<Registration> unknown = new ArrayList<>();
            return outage.withFallback(() -> client.get().registrations().ordered(Ordering.URGENT).get(address),
                            () -> own.at(address).isEmpty() ? null : unknown)
                    .thenApply(rows -> routes.select(address, answer(address, rows == unknown ? null : rows)));
        });
    }

    /** @param rows {@code null} if the cluster has not answered */
    private List<RegistrationInfo> answer(String address, List<Registration> rows) {
        AddressList list = cache.get(address);
        if (list != null) {
            if (rows != null) {
                cache.refresh(address, rows);
            }
            return list.with(own.at(address));
        }
        list = new AddressList(self);
        list.replace(rows == null ? Collections.emptyList() : rows);
        List<RegistrationInfo> all = list.with(own.at(address));
        if (!all.isEmpty() && host.wantsUpdatesFor(address)) {
            prune();
            cache.put(address, list);
        }
        return all;
    }

    /** A custom node selector may drop lists without notice. */
    private void prune() {
        if (cache.addresses().size() >= pruneAt) {
            for (String address : new ArrayList<>(cache.addresses())) {
                if (!host.wantsUpdatesFor(address)) {
                    cache.remove(address);
                }
            }
            pruneAt = Math.max(PRUNE_AT_MIN, 2 * cache.addresses().size());
        }
    }

    /** See {@link OwnRegistrations#withdrawShared}. */
    CompletionStage<Set<String>> withdrawShared() {
        return dispatcher.call(() -> own.withdrawShared(self));
    }

    /** See {@link OwnRegistrations#withdraw}. A failed write is retried. */
    void withdraw(Set<String> addresses) {
        dispatcher.execute(() -> own.withdraw(addresses));
    }

    // ---- sessions ----

    /** A custom node selector may want every address, even those it never looked up. A random one reveals that. */
    CompletionStage<Void> sessionStarted() {
        wantsAll = host.wantsUpdatesFor("__vxc." + UUID.randomUUID());
        return cache.sessionStarted(wantsAll ? host::wantsUpdatesFor : null);
    }

    void sessionEnded() {
        cache.sessionEnded();
    }

    /** The cluster refuses this node for an unknown time: the event bus must not go on with lists that grow stale. */
    void refused() {
        cache.dropOutdated();
    }

    /** The session is a new one: all that this node has registered is registered again. */
    CompletionStage<Void> addAllAgain() {
        return own.writeAll();
    }

    /** See {@link OwnRegistrations#restoreAll}. */
    void restoreOwn() {
        own.restoreAll();
    }

    // ---- updates ----

    /** Sets the other nodes whose consumers {@linkplain Routes rank last}. */
    void setDisconnected(Set<String> nodes) {
        disconnected = nodes;
        rank();
    }

    /** A node with very many consumers leaves before they are all removed. Until then they rank last. */
    void left(String node) {
        if (isListed(node) && departed.add(node)) {
            rank();
            awaitRemoval(node);
        }
        flush();
    }

    private void awaitRemoval(String node) {
        sessions.dispatchAfter(COALESCE_MS, () -> {
            if (isListed(node) && !isMember.test(node)) {
                awaitRemoval(node);
            } else {
                departed.remove(node);
                rank();
            }
        });
    }

    private boolean isListed(String node) {
        return !addressesOf(Collections.singleton(node)).isEmpty();
    }

    private List<String> addressesOf(Set<String> nodes) {
        List<String> found = new ArrayList<>();
        for (String address : cache.addresses()) {
            AddressList list = cache.get(address);
            if (list != null && !Collections.disjoint(list.nodes(), nodes)) {
                found.add(address);
            }
        }
        return found;
    }

    private void rank() {
        Set<String> last = new HashSet<>(disconnected);
        last.addAll(departed);
        routes.setDisconnected(last, changed -> {
            urgent.addAll(addressesOf(changed));
            flush();
        });
    }

    private void changed(String address, Change change) {
        if (change == Change.NONE) {
            return;
        }
        if (change == Change.NODES || cache.get(address).size() + own.at(address).size() <= SHORT_LIST_MAX) {
            if (urgent.isEmpty()) {
                dispatcher.execute(this::flush); // behind the events that have already arrived
            }
            urgent.add(address);
        } else if (coalesced.add(address) && !timerSet) {
            timerSet = true;
            sessions.dispatchAfter(COALESCE_MS, () -> {
                timerSet = false;
                urgent.addAll(coalesced);
                flush();
            });
        }
    }

    /** Delivers the urgent updates. */
    private void flush() {
        sessions.assertDispatcher();
        while (!urgent.isEmpty()) {
            String address = urgent.iterator().next();
            urgent.remove(address);
            coalesced.remove(address);
            dispatcher.guarded(() -> update(address));
        }
    }

    private void update(String address) {
        AddressList list = cache.get(address);
        if (list == null) {
            return;
        }
        if (!host.wantsUpdatesFor(address)) {
            cache.remove(address);
            return;
        }
        List<RegistrationInfo> all = list.with(own.at(address));
        if (all.isEmpty()) {
            cache.remove(address);
        }
        routes.update(address, all);
    }
}
