package io.bop.vxc.vertx.data;

/**
 * A change to a {@link SharedMultimap}. The key and the value are decoded on access, as in a {@link MapChange}.
 * Thread-safe.
 */
public final class MultimapChange<K, V> {
    /** The type of a change. */
    public enum Type {
        /** A value was added to the key. */
        ADDED,
        /** One value was removed from the key. It may have been the last. */
        REMOVED,
        /** {@link SharedMultimap#removeKey} removed all values of the key. */
        KEY_REMOVED,
        /** The multimap was cleared. */
        CLEARED,
        /** See {@link MapChange.Type#MISSED}. */
        MISSED
    }

    private final Change<K, V> change;

    MultimapChange(Change<K, V> change) {
        this.change = change;
    }

    public Type type() {
        Type removed = change.hasValue() ? Type.REMOVED : Type.KEY_REMOVED;
        return change.select(Type.ADDED, removed, removed, Type.CLEARED, Type.MISSED);
    }

    /** Returns the key, or {@code null} for {@link Type#CLEARED} and {@link Type#MISSED}, which affect all keys. */
    public K key() {
        return change.key();
    }

    /** Returns the value for {@link Type#ADDED} and {@link Type#REMOVED}, and otherwise {@code null}. */
    public V value() {
        return change.value();
    }

    @Override
    public String toString() {
        return change.describe(type());
    }
}
