package io.bop.vxc.vertx.data;

import io.bop.vxc.WatchEvent;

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

    private static final int SIZE = 128; // bytes that one takes besides key and value, roughly

    private final Type type;
    private final byte[] key;
    private final byte[] value;
    private final Contents<K, V> contents;
    private final Classes classes;

    private MapChange(Type type, byte[] key, byte[] value, Contents<K, V> contents, Classes classes) {
        this.type = type;
        this.key = key;
        this.value = value;
        this.contents = contents;
        this.classes = classes;
    }

    static <K, V> MapChange<K, V> of(WatchEvent event, Contents<K, V> contents, Classes classes) {
        return new MapChange<>(typeOf(event.type()), event.key(), event.value(), contents, classes);
    }

    static <K, V> MapChange<K, V> missed() {
        return new MapChange<>(Type.MISSED, null, null, null, null);
    }

    private static Type typeOf(WatchEvent.Type type) {
        switch (type) {
            case PUT:
                return Type.PUT;
            case REMOVED:
                return Type.REMOVED;
            case EXPIRED:
                return Type.EXPIRED;
            case CLEARED:
            case DESTROYED:
                return Type.CLEARED;
            default: // of a later version of the server: whoever reads the map again is right in any case
                return Type.MISSED;
        }
    }

    public Type type() {
        return type;
    }

    /** Returns the key, or {@code null} for {@link Type#CLEARED} and {@link Type#MISSED}, which affect all keys. */
    public K key() {
        return key == null ? null : classes.with(() -> contents.key(key));
    }

    /**
     * Returns the value that was put, or {@code null} for other types of change. It is also {@code null} if the key and
     * the value do not fit in one frame; call {@code get} in that case.
     */
    public V value() {
        return value == null ? null : classes.with(() -> contents.value(key, value));
    }

    /** Returns the approximate memory size in bytes. */
    int size() {
        return SIZE + (key == null ? 0 : key.length) + (value == null ? 0 : value.length);
    }

    @Override
    public String toString() {
        return type + (key == null ? "" : " " + Contents.shown(key));
    }
}
