package io.bop.vxc;

import static io.bop.vxc.Arguments.utf8;

import io.bop.vxc.wire.Kind;
import io.bop.vxc.wire.Message;
import java.util.Arrays;
import java.util.Objects;

/** The object to watch, which need not exist yet. Immutable. */
public final class WatchTarget {
    private static final byte[] NO_NAME = new byte[0];
    private static final long MAP = 1;

    private final long kind;
    private final byte[] name;
    private final byte[] key;
    private final boolean changes;
    private final boolean oldValues;

    private WatchTarget(long kind, byte[] name, byte[] key) {
        this(kind, name, key, false, false);
    }

    private WatchTarget(long kind, byte[] name, byte[] key, boolean changes, boolean oldValues) {
        this.kind = kind;
        this.name = name;
        this.key = key;
        this.changes = changes;
        this.oldValues = oldValues;
    }

    public static WatchTarget map(String name) {
        return new WatchTarget(MAP, utf8(name), null);
    }

    /** Watches one key of a map. */
    public static WatchTarget map(String name, byte[] key) {
        return new WatchTarget(MAP, utf8(name), Objects.requireNonNull(key, "key"));
    }

    public static WatchTarget set(String name) {
        return new WatchTarget(2, utf8(name), null);
    }

    public static WatchTarget multimap(String name) {
        return new WatchTarget(3, utf8(name), null);
    }

    /** Watches one key of a multimap. */
    public static WatchTarget multimap(String name, byte[] key) {
        return new WatchTarget(3, utf8(name), Objects.requireNonNull(key, "key"));
    }

    public static WatchTarget counter(String name) {
        return new WatchTarget(4, utf8(name), null);
    }

    public static WatchTarget lock(String name) {
        return new WatchTarget(5, utf8(name), null);
    }

    /** Watches nodes joining, leaving and setting their info. */
    public static WatchTarget nodes() {
        return new WatchTarget(6, NO_NAME, null);
    }

    /** Watches the registrations of all addresses. */
    public static WatchTarget registrations() {
        return new WatchTarget(7, NO_NAME, null);
    }

    /** Watches the registrations of one address. */
    public static WatchTarget registrations(String address) {
        return new WatchTarget(7, utf8(address), null);
    }

    /**
     * Returns this map target with events that report {@link WatchEvent#existed} and, if {@code oldValues} is true,
     * {@link WatchEvent#oldValue}.
     *
     * @throws IllegalStateException if the target is not a map or a key of a map
     */
    public WatchTarget withChanges(boolean oldValues) {
        if (kind != MAP) {
            throw new IllegalStateException("withChanges applies only to WatchTarget.map");
        }
        return new WatchTarget(kind, name, key, true, oldValues);
    }

    @Override
    public boolean equals(Object other) {
        if (!(other instanceof WatchTarget)) {
            return false;
        }
        WatchTarget that = (WatchTarget) other;
        return kind == that.kind && Arrays.equals(name, that.name) && Arrays.equals(key, that.key)
                && changes == that.changes && oldValues == that.oldValues;
    }

    @Override
    public int hashCode() {
        return Objects.hash(kind, Arrays.hashCode(name), Arrays.hashCode(key));
    }

    Message request() {
        byte[] checkedKey = key == null ? null : Arguments.key(key);
        return changes ? new Message(Kind.WATCH_CHANGES, Arguments.name(name), checkedKey, oldValues)
                : new Message(Kind.WATCH_ADD, kind, Arguments.name(name), checkedKey);
    }
}
