package io.bop.vxc.vertx.data;

/**
 * A change to a {@link SharedMap}, from {@link SharedMap#watchEntries}. The key and the values are decoded on access,
 * as in a {@link MapChange}. Thread-safe.
 */
public final class EntryChange<K, V> {
    /** The type of a change. */
    public enum Type {
        /** The key had no entry. */
        ADDED,
        /** An entry was written again. If only its TTL changed, the old value equals the new one. */
        UPDATED,
        REMOVED,
        /** The entry's TTL expired. */
        EXPIRED,
        /** The map was cleared. Its entries are not reported individually. */
        CLEARED,
        /** See {@link MapChange.Type#MISSED}. */
        MISSED
    }

    private final Change<K, V> change;

    EntryChange(Change<K, V> change) {
        this.change = change;
    }

    public Type type() {
        Type put = change.existed() ? Type.UPDATED : Type.ADDED;
        return change.select(put, Type.REMOVED, Type.EXPIRED, Type.CLEARED, Type.MISSED);
    }

    /** Returns the key, or {@code null} for {@link Type#CLEARED} and {@link Type#MISSED}, which affect all keys. */
    public K key() {
        return change.key();
    }

    /** Returns the new value for {@link Type#ADDED} and {@link Type#UPDATED}, like {@link MapChange#value}. */
    public V value() {
        return change.value();
    }

    /**
     * Returns the previous value for {@link Type#UPDATED}, {@link Type#REMOVED} and {@link Type#EXPIRED}. It is
     * {@code null} if the watch did not request it, or if it does not fit in one 16 MiB frame with the new value.
     */
    public V oldValue() {
        return change.oldValue();
    }

    @Override
    public String toString() {
        return change.describe(type());
    }
}
