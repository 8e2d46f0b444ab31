package io.bop.vxc.vertx.data;

/**
 * A change to a {@link SharedMap}. The key and the value are decoded on access, which throws a {@link ValueException}
 * if another program wrote invalid data. Thread-safe.
 */
public final class MapChange<K, V> {
    /** The type of a change. */
    public enum Type {
        /** An entry was added, or its value or TTL changed. */
        PUT,
        REMOVED,
        /** The entry's TTL expired. */
        EXPIRED,
        /** The map was cleared. */
        CLEARED,
        /**
         * Changes may have been missed because the node's session expired, access was revoked or the handler was too
         * slow. Reads from now on reflect all of them.
         */
        MISSED
    }

    private final Change<K, V> change;

    MapChange(Change<K, V> change) {
        this.change = change;
    }

    public Type type() {
        return change.select(Type.PUT, Type.REMOVED, Type.EXPIRED, Type.CLEARED, Type.MISSED);
    }

    /** Returns the key, or {@code null} for {@link Type#CLEARED} and {@link Type#MISSED}, which affect all keys. */
    public K key() {
        return change.key();
    }

    /**
     * Returns the value that was put, or {@code null} for other types of change. It is also {@code null} if the key and
     * the value do not fit in one frame; call {@code get} in that case.
     */
    public V value() {
        return change.value();
    }

    @Override
    public String toString() {
        return change.describe(type());
    }
}
