package io.bop.vxc;

import io.bop.vxc.wire.Kind;
import io.bop.vxc.wire.Message;
import java.util.Collections;
import java.util.List;

/** A change to a watched object. Immutable except for the arrays, which belong to the listener. */
public final class WatchEvent {
    /** The type of a change. */
    public enum Type {
        /** An entry was put, a value was added, or a counter changed. */
        PUT(1),
        REMOVED(2),
        /** The entry's TTL expired. */
        EXPIRED(3),
        CLEARED(4),
        DESTROYED(5),
        LOCKED(6),
        UNLOCKED(7),
        NODE_JOINED(20),
        NODE_LEFT(21),
        NODE_INFO(22),
        /** The registrations of an address: the full new list, or a {@linkplain #isDelta delta}. */
        REGISTRATIONS(-1),
        /** A type from a newer server version that this client does not know. */
        OTHER(-2);

        private final long number;

        Type(long number) {
            this.number = number;
        }

        static Type of(long number) {
            for (Type type : values()) {
                if (type.number == number) {
                    return type;
                }
            }
            return OTHER;
        }
    }

    private final Message event;

    WatchEvent(Message event) {
        this.event = event;
    }

    public Type type() {
        return event.kind == Kind.EVENT_REGISTRATIONS || event.kind == Kind.EVENT_REGISTRATIONS_DELTA
                ? Type.REGISTRATIONS : Type.of(event.number("type"));
    }

    /**
     * Whether this node or registration event carries only the change ({@link VxcOptions#deltaEvents(boolean)}). One
     * watch can receive both forms. A node that joined is last in the view. For registrations, apply {@link #removed}
     * and then {@link #added}.
     */
    public boolean isDelta() {
        return event.kind == Kind.EVENT_MEMBERS_DELTA || event.kind == Kind.EVENT_REGISTRATIONS_DELTA;
    }

    /** Returns the Raft log index of the change. */
    public long index() {
        return event.number("index");
    }

    /** Returns the position of the event among those with the same index. */
    public long ordinal() {
        return event.number("ordinal");
    }

    long watch() {
        return event.number("watch");
    }

    /** Returns the name of the object, the address of a registration event, or the node id of a node event. */
    public String name() {
        switch (event.kind) {
            case EVENT_DATA:
            case EVENT_CHANGE:
                return event.text("name");
            case EVENT_REGISTRATIONS:
            case EVENT_REGISTRATIONS_DELTA:
                return event.text("address");
            default:
                return event.text("node_id");
        }
    }

    /** Returns the key, or the value for a set; {@code null} if the event has none. */
    public byte[] key() {
        return event.kind == Kind.EVENT_DATA || event.kind == Kind.EVENT_CHANGE ? event.bytes("key") : null;
    }

    /** Returns the new value or the node's info; {@code null} if there is none or it is too large for the event. */
    public byte[] value() {
        switch (event.kind) {
            case EVENT_DATA:
            case EVENT_CHANGE:
                return event.bytes("value");
            case EVENT_MEMBERS:
            case EVENT_MEMBERS_DELTA:
                return event.bytes("info");
            default:
                return null;
        }
    }

    /** Whether a {@link Type#PUT} replaced an entry. Always false without {@link WatchTarget#withChanges}. */
    public boolean existed() {
        return event.kind == Kind.EVENT_CHANGE && event.truth("existed");
    }

    /**
     * Returns the value that was replaced, was removed or expired; {@code null} if there was none, the watch did not
     * {@linkplain WatchTarget#withChanges ask for it}, or it does not fit in one 16 MiB frame with the new value.
     */
    public byte[] oldValue() {
        return event.kind == Kind.EVENT_CHANGE ? event.bytes("old_value") : null;
    }

    /** Returns the value of a counter or, for a node event, the epoch, which counts membership changes. */
    public long number() {
        switch (event.kind) {
            case EVENT_DATA:
                return event.number("number");
            case EVENT_MEMBERS:
            case EVENT_MEMBERS_DELTA:
                return event.number("epoch");
            default:
                return 0;
        }
    }

    /** Returns the fencing token of a {@link Type#LOCKED} event. */
    public long token() {
        return event.kind == Kind.EVENT_DATA ? event.number("token") : 0;
    }

    /** Returns all node ids after a node event, in join order and identical for all clients. Empty in a delta. */
    public List<String> view() {
        return event.kind == Kind.EVENT_MEMBERS ? VxcNodes.texts(event.items("view")) : Collections.emptyList();
    }

    /** Returns the full new list of a {@link Type#REGISTRATIONS} event. Empty in a delta. */
    public List<Registration> registrations() {
        return registrations(Kind.EVENT_REGISTRATIONS, "registrations");
    }

    /** Returns the registrations that a delta removes, without their data. */
    public List<Registration> removed() {
        return registrations(Kind.EVENT_REGISTRATIONS_DELTA, "removed");
    }

    /**
     * Returns the registrations that a delta adds. An existing one keeps its position and gets the new data; the others
     * are appended.
     */
    public List<Registration> added() {
        return registrations(Kind.EVENT_REGISTRATIONS_DELTA, "added");
    }

    private List<Registration> registrations(Kind kind, String field) {
        return event.kind == kind ? Registration.of(event.pairs(field)) : Collections.emptyList();
    }

    @Override
    public String toString() {
        return type() + " " + name() + " at " + index() + "." + ordinal();
    }
}
