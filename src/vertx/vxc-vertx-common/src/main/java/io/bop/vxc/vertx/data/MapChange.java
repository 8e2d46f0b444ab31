package io.bop.vxc.vertx.data;

import io.bop.vxc.WatchEvent;

/**
 * What has happened to a {@link SharedMap}. Key and value are read when they are asked for, and fail with a
 * {@link ValueException} if another program wrote what is none. Thread-safe.
 */
public final class MapChange<K, V> {
    /** What kind of change it is. */
    public enum Type {
        /** An entry is new, has another value, or another time to live. */
        PUT,
        REMOVED,
        /** Removed by its time to live. */
        EXPIRED,
        /** The map is empty now. */
        CLEARED,
        /**
         * Changes may have been missed: the node was away for longer than its session, access was revoked, or the
         * handler was too slow. What the map shows from now on has them all.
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

    /** Whose entry it is; {@code null} for {@link Type#CLEARED} and {@link Type#MISSED}, which are about all. */
    public K key() {
        return key == null ? null : classes.with(() -> contents.key(key));
    }

    /**
     * The value that was put; {@code null} for all other types, and where key and value fill a frame so that they are
     * not told together: {@code get} it then.
     */
    public V value() {
        return value == null ? null : classes.with(() -> contents.value(key, value));
    }

    /** Bytes of memory, roughly. */
    int size() {
        return SIZE + (key == null ? 0 : key.length) + (value == null ? 0 : value.length);
    }

    @Override
    public String toString() {
        return type + (key == null ? "" : " " + Contents.shown(key));
    }
}
