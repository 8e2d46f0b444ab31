package io.bop.vxc.vertx.data;

import io.bop.vxc.WatchEvent;

/** An event of a watch, which the public change classes present. It decodes on access. Thread-safe. */
final class Change<K, V> {
    private final WatchEvent event; // null: events were missed
    private final Contents<K, V> contents;
    private final Classes classes;

    Change(WatchEvent event, Contents<K, V> contents, Classes classes) {
        this.event = event;
        this.contents = contents;
        this.classes = classes;
    }

    /** Returns the argument that stands for the event's type. */
    <T> T select(T put, T removed, T expired, T cleared, T missed) {
        switch (event == null ? WatchEvent.Type.OTHER : event.type()) {
            case PUT:
                return put;
            case REMOVED:
                return removed;
            case EXPIRED:
                return expired;
            case CLEARED:
            case DESTROYED:
                return cleared;
            default: // also a type of a later server version, for which reading the object again is always correct
                return missed;
        }
    }

    boolean hasValue() {
        return event != null && event.value() != null;
    }

    boolean existed() {
        return event != null && event.existed();
    }

    K key() {
        return event == null || event.key() == null ? null : classes.with(() -> contents.key(event.key()));
    }

    V value() {
        return event == null ? null : decode(event.value());
    }

    V oldValue() {
        return event == null ? null : decode(event.oldValue());
    }

    private V decode(byte[] value) {
        return value == null ? null : classes.with(() -> contents.value(event.key(), value));
    }

    String describe(Enum<?> type) {
        return type + (event == null || event.key() == null ? "" : " " + Contents.shown(event.key()));
    }
}
