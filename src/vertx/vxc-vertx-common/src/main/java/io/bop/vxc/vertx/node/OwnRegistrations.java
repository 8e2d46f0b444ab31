package io.bop.vxc.vertx.node;

import io.bop.vxc.Limits;
import io.bop.vxc.Registration;
import io.bop.vxc.VxcClient;
import io.bop.vxc.VxcError;
import io.bop.vxc.VxcRegistrations;
import io.bop.vxc.core.Ordering;
import io.bop.vxc.impl.ExponentialBackoff;
import io.vertx.core.spi.cluster.RegistrationInfo;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * The consumers of this node, and the writes that make the server agree with them.
 *
 * <p>Vert.x keeps a consumer whose registration has failed, and forgets one whose removal has. So a failed write is
 * reported to the caller and then retried until the server has the current state. Used on the dispatcher alone.
 */
final class OwnRegistrations {
    /**
     * Writes in flight. The rest of a burst waits here, where its timeout has not started and it delays no other call.
     */
    private static final int IN_FLIGHT_MAX = Limits.PENDING_MAX / 2;
    /** Retries in flight: few, because the server may be refusing all of them. */
    private static final int RETRIES_MAX = 256;
    /** Milliseconds between retries, doubled while the server refuses them: a refused write costs a log entry too. */
    private static final long RETRY_MS_MIN = 250;
    private static final long RETRY_MS_MAX = 4000;
    /**
     * Vert.x copies an address's handlers at every change, so a burst at a long list arrives too slowly for the
     * server to batch it. Its writes are collected for this many milliseconds, and then share a log entry.
     */
    private static final long LINGER_MS = 10;
    private static final byte[] NO_DATA = new byte[0];

    private final Executor dispatcher;
    private final Supplier<VxcClient> client;
    private final Sessions sessions;
    private final long timeoutNs;

    private final Map<String, Set<RegistrationInfo>> byAddress = new LinkedHashMap<>();
    private final Deque<Write> queue = new ArrayDeque<>();
    private final Map<Key, Integer> unanswered = new HashMap<>(); // writes that are queued or in flight
    private final Set<Key> uncertain = new LinkedHashSet<>(); // the server may disagree
    private final Set<Key> withdrawn = new HashSet<>(); // they exist here, but must not on the server
    private int inFlight;
    private boolean lingering;
    private boolean retrying;
    private long retryMs = RETRY_MS_MIN;

    OwnRegistrations(Executor dispatcher, Supplier<VxcClient> client, Sessions sessions, long timeoutMs) {
        this.dispatcher = dispatcher;
        this.client = client;
        this.sessions = sessions;
        timeoutNs = TimeUnit.MILLISECONDS.toNanos(timeoutMs);
    }

    /** A read-only view, including local-only consumers. */
    Set<RegistrationInfo> at(String address) {
        sessions.assertDispatcher();
        return byAddress.getOrDefault(address, Collections.emptySet());
    }

    void add(String address, RegistrationInfo info) {
        byAddress.computeIfAbsent(address, none -> new LinkedHashSet<>()).add(info);
    }

    void remove(String address, RegistrationInfo info) {
        byAddress.computeIfPresent(address, (same, infos) -> infos.remove(info) && infos.isEmpty() ? null : infos);
    }

    /** Adds the registration to the server or removes it there, according to its state here. */
    CompletionStage<Void> write(String address, RegistrationInfo info, Ordering ordering) {
        return write(new Key(address, info), ordering);
    }

    /** Adds all registrations in a new session. Fails only if the cluster is unavailable. */
    CompletionStage<Void> writeAll() {
        return Stages.forEach(clusterWide(), IN_FLIGHT_MAX, key -> {
            CompletableFuture<Void> written = new CompletableFuture<>();
            Stages.whenDone(write(key), (done, failure) ->
                    Stages.complete(written, null, Stages.isUnavailable(failure) ? failure : null));
            return written;
        });
    }

    /** Adds all registrations again after the server has withdrawn them. Each write is retried until it succeeds. */
    void restoreAll() {
        clusterWide().forEach(this::write);
    }

    /**
     * Withdraws the registrations at the addresses that another node also serves. Returns the addresses of all
     * cluster-wide consumers.
     */
    CompletionStage<Set<String>> withdrawShared(String self) {
        Set<String> all = clusterWide().stream().map(key -> key.address).collect(Collectors.toSet());
        Set<String> shared = ConcurrentHashMap.newKeySet();
        return Stages.forEach(all, IN_FLIGHT_MAX, address -> client.get().registrations().ordered(Ordering.URGENT)
                .get(address).thenAccept(rows -> {
                    if (rows.stream().anyMatch(row -> !row.nodeId().equals(self))) {
                        shared.add(address);
                    }
                })).thenComposeAsync(done -> withdraw(shared), dispatcher).thenApply(done -> all);
    }

    /**
     * Permanently removes the current registrations at these addresses from the server. Their consumers still receive
     * the messages of this node. Later registrations are added as usual.
     */
    CompletionStage<Void> withdraw(Set<String> addresses) {
        List<Key> keys = clusterWide().stream().filter(key -> addresses.contains(key.address) && withdrawn.add(key))
                .collect(Collectors.toList());
        return Stages.forEach(keys, IN_FLIGHT_MAX, this::write);
    }

    private List<Key> clusterWide() {
        List<Key> all = new ArrayList<>();
        byAddress.forEach((address, infos) -> infos.stream().filter(info -> !info.localOnly())
                .forEach(info -> all.add(new Key(address, info))));
        return all;
    }

    private CompletionStage<Void> write(Key key) {
        return write(key, Ordering.URGENT);
    }

    private CompletionStage<Void> write(Key key, Ordering ordering) {
        Write write = new Write(key, ordering.in(key));
        unanswered.merge(key, 1, Integer::sum);
        queue.add(write);
        if (at(key.address).size() <= Registrations.SHORT_LIST_MAX || inFlight == 0 && !lingering) {
            sendQueued();
        } else if (!lingering) {
            lingering = true;
            Threads.after(LINGER_MS, () -> dispatcher.execute(() -> {
                lingering = false;
                sendQueued();
            }));
        }
        return write.result;
    }

    private void sendQueued() {
        while (inFlight < IN_FLIGHT_MAX && !queue.isEmpty()) {
            Write write = queue.remove();
            boolean adding = isWanted(write.key);
            inFlight++;
            Stages.whenDone(sessions.repeated(() -> send(write, adding)), (done, failure) ->
                    dispatcher.execute(() -> answered(write, adding, failure)));
        }
    }

    private boolean isWanted(Key key) {
        return at(key.address).contains(key.info) && !withdrawn.contains(key);
    }

    private CompletionStage<Void> send(Write write, boolean adding) {
        Key key = write.key;
        VxcRegistrations server = client.get().registrations().ordered(write.ordering);
        return adding ? server.add(key.address, new Registration(key.info.nodeId(), key.info.seq(), NO_DATA))
                : server.remove(key.address, key.info.nodeId(), key.info.seq()).thenApply(was -> null);
    }

    private void answered(Write write, boolean added, Throwable failure) {
        inFlight--;
        // An invalid request, such as an address that is too long, has no effect and can never succeed.
        boolean invalid = Stages.is(failure, VxcError.ETOOBIG, VxcError.EINVAL);
        finish(write, invalid || failure == null && added == isWanted(write.key), failure);
        while (Stages.isUnavailable(failure) && !queue.isEmpty()
                && System.nanoTime() - queue.peek().queuedNs >= timeoutNs) {
            finish(queue.remove(), false, failure);
        }
        if (!lingering) {
            sendQueued();
        }
    }

    /** A write that is repeated in the next session can follow a later one, so the last answer decides. */
    private void finish(Write write, boolean agreed, Throwable failure) {
        sessions.assertDispatcher();
        if (unanswered.compute(write.key, (same, count) -> count == 1 ? null : count - 1) == null) {
            if (agreed) {
                uncertain.remove(write.key);
            } else {
                uncertain.add(write.key);
                retryLater();
            }
        }
        Stages.complete(write.result, null, failure);
    }

    private void retryLater() {
        if (!retrying && !uncertain.isEmpty()) {
            retrying = true;
            sessions.dispatchAfter(retryMs, this::retry);
        }
    }

    private void retry() {
        // A key that fails again moves to the end, so that it cannot starve the others.
        Stages.whenDone(Stages.forEach(new ArrayList<>(uncertain), RETRIES_MAX,
                key -> uncertain.remove(key) ? write(key) : CompletableFuture.completedFuture(null)),
                (done, failure) -> {
                    boolean refused = failure != null && !Stages.isUnavailable(failure);
                    retryMs = refused ? ExponentialBackoff.nextMs(retryMs, RETRY_MS_MAX) : RETRY_MS_MIN;
                    retrying = false;
                    retryLater();
                });
    }

    private static final class Write {
        final Key key;
        final Ordering ordering;
        final long queuedNs = System.nanoTime();
        final CompletableFuture<Void> result = new CompletableFuture<>();

        Write(Key key, Ordering ordering) {
            this.key = key;
            this.ordering = ordering;
        }
    }

    private static final class Key {
        final String address;
        final RegistrationInfo info;

        Key(String address, RegistrationInfo info) {
            this.address = address;
            this.info = info;
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof Key && address.equals(((Key) other).address) && info.equals(((Key) other).info);
        }

        @Override
        public int hashCode() {
            return Objects.hash(address, info);
        }
    }
}
