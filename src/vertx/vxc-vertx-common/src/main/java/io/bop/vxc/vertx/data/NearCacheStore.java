package io.bop.vxc.vertx.data;

import io.bop.vxc.vertx.config.NearCacheLimits;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The cached entries of the maps that share one pair of limits, with a {@link Table} for each map. Thread-safe.
 *
 * <p>Eviction approximates LRU with the second-chance algorithm, so that a lookup takes no lock. Entries hold encoded
 * bytes, so they have a known size, and callers never share a decoded object.
 */
final class NearCacheStore {
    /** A hash table never shrinks, so it is replaced when it has this many times fewer entries than at its peak. */
    private static final int SHRINK_FACTOR = 4;

    private final int entriesMax;
    private final long bytesMax;
    private final Set<Entry> queue = new LinkedHashSet<>(); // in eviction order; guarded by this
    private long totalBytes; // guarded by this

    NearCacheStore(int entriesMax, long bytesMax) {
        this.entriesMax = entriesMax;
        this.bytesMax = bytesMax;
    }

    Table newTable() {
        return new Table();
    }

    private void evictFor(long size) {
        int chances = queue.size(); // concurrent lookups must not prolong the loop
        while (queue.size() >= entriesMax || totalBytes + size > bytesMax) {
            Entry oldest = queue.iterator().next();
            if (oldest.used && chances-- > 0) {
                oldest.used = false;
                queue.remove(oldest);
                queue.add(oldest);
            } else {
                oldest.table.remove(oldest.key);
                oldest.table.evictions++;
            }
        }
    }

    /**
     * The entries of one map. A miss calls {@link #reserve} before it sends its read, and then {@link #fill} or
     * {@link #cancel}. An invalidation in between revokes the reservation, because the response may be older than it.
     */
    final class Table {
        private volatile Map<Key, Entry> entries = new ConcurrentHashMap<>();
        // The following are guarded by the store.
        private Map<Key, Key> reservations = new HashMap<>(); // the identity of the value is the reservation
        private int peak;
        private long bytes;
        private long evictions;

        /** Returns {@code null} if the key is not cached. */
        Entry find(byte[] key) {
            Entry entry = entries.get(new Key(key));
            if (entry != null && !entry.used) {
                entry.used = true;
            }
            return entry;
        }

        /** Returns the reservation, or {@code null} if another read has it. */
        Key reserve(byte[] key) {
            Key reservation = new Key(key);
            synchronized (NearCacheStore.this) {
                return reservations.putIfAbsent(reservation, reservation) == null ? reservation : null;
            }
        }

        /** Returns whether the reservation was still valid. */
        boolean cancel(Key reservation) {
            synchronized (NearCacheStore.this) {
                if (reservations.get(reservation) != reservation) {
                    return false;
                }
                reservations.remove(reservation);
                if (reservations.isEmpty()) {
                    reservations = new HashMap<>(); // frees the capacity of a burst
                }
                return true;
            }
        }

        /** @param value {@code null} if the map has no such key */
        void fill(Key reservation, byte[] value) {
            Entry entry = new Entry(this, reservation, value);
            synchronized (NearCacheStore.this) {
                if (!cancel(reservation)) {
                    return;
                }
                remove(reservation);
                if (entry.size() <= bytesMax) {
                    evictFor(entry.size());
                    entries.put(reservation, entry);
                    queue.add(entry);
                    bytes += entry.size();
                    totalBytes += entry.size();
                    peak = Math.max(peak, entries.size());
                }
            }
        }

        void invalidate(byte[] key) {
            Key changed = new Key(key);
            synchronized (NearCacheStore.this) {
                reservations.remove(changed);
                remove(changed);
            }
        }

        void clear() {
            synchronized (NearCacheStore.this) {
                entries.values().forEach(queue::remove);
                entries = new ConcurrentHashMap<>();
                reservations = new HashMap<>();
                totalBytes -= bytes;
                bytes = 0;
                peak = 0;
            }
        }

        NearCacheStats stats(long hits, long misses) {
            synchronized (NearCacheStore.this) {
                return new NearCacheStats(hits, misses, evictions, entries.size(), bytes);
            }
        }

        private void remove(Key key) {
            Entry entry = entries.remove(key);
            if (entry == null) {
                return;
            }
            queue.remove(entry);
            bytes -= entry.size();
            totalBytes -= entry.size();
            if (entries.size() < peak / SHRINK_FACTOR) {
                entries = new ConcurrentHashMap<>(entries);
                peak = entries.size();
            }
        }
    }

    static final class Entry {
        /** Encoded, or {@code null} if the map has no such key. */
        final byte[] value;
        private final Table table;
        private final Key key;
        private volatile boolean used; // since eviction last passed it

        private Entry(Table table, Key key, byte[] value) {
            this.table = table;
            this.key = key;
            this.value = value;
        }

        private long size() {
            return NearCacheLimits.ENTRY_OVERHEAD_BYTES + key.bytes.length + (value == null ? 0 : value.length);
        }
    }

    /** Comparable, so that keys with colliding hashes take logarithmic time. */
    static final class Key implements Comparable<Key> {
        private final byte[] bytes;
        private final int hash;

        private Key(byte[] bytes) {
            this.bytes = bytes;
            hash = Arrays.hashCode(bytes);
        }

        @Override
        public int hashCode() {
            return hash;
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof Key && Arrays.equals(bytes, ((Key) other).bytes);
        }

        @Override
        public int compareTo(Key other) {
            int order = bytes.length - other.bytes.length;
            for (int i = 0; order == 0 && i < bytes.length; i++) {
                order = bytes[i] - other.bytes[i];
            }
            return order;
        }
    }
}
