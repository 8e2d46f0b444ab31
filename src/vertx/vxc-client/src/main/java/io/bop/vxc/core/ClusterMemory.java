package io.bop.vxc.core;

import io.bop.vxc.Limits;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.concurrent.atomic.AtomicLong;

/**
 * What one or more clients have learned about their cluster. They share the highest epoch of each cluster id, and a new
 * client starts from the latest route. Thread-safe.
 */
public final class ClusterMemory {
    /** How a client last reached its cluster. Immutable. */
    static final class Route {
        final byte[] clusterId;
        final List<Endpoint> members;
        final boolean spansSites;
        final Endpoint server;

        Route(byte[] clusterId, List<Endpoint> members, boolean spansSites, Endpoint server) {
            this.clusterId = clusterId;
            this.members = Collections.unmodifiableList(members);
            this.spansSites = spansSites;
            this.server = server;
        }
    }

    private final Map<ByteBuffer, AtomicLong> epochs = new LinkedHashMap<>(Limits.CLUSTERS_MAX, 1, true);
    private final Set<Runnable> observers = new CopyOnWriteArraySet<>();
    volatile Route route; // null before the first member list

    /** Returns the highest epoch seen in this cluster, which is 0 at first. Change it only with {@link #raise}. */
    synchronized AtomicLong epochOf(byte[] clusterId) {
        AtomicLong epoch = epochs.computeIfAbsent(ByteBuffer.wrap(clusterId), id -> new AtomicLong());
        if (epochs.size() > Limits.CLUSTERS_MAX) {
            epochs.remove(epochs.keySet().iterator().next());
        }
        return epoch;
    }

    void raise(AtomicLong epoch, long seen) {
        if (epoch.getAndAccumulate(seen, Math::max) < seen) {
            observers.forEach(Runnable::run);
        }
    }

    /** Returns the addresses in the latest member list. */
    public List<Endpoint> members() {
        Route latest = route;
        return latest == null ? Collections.emptyList() : latest.members;
    }

    /** The observer runs whenever an epoch rises, on the thread of the client that saw it. It must not block. */
    public void addObserver(Runnable observer) {
        observers.add(observer);
    }

    public void removeObserver(Runnable observer) {
        observers.remove(observer);
    }
}
