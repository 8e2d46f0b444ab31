package io.bop.vxc.vertx.data;

/** A change to a {@link SharedSet}. The element is decoded on access, as in a {@link MapChange}. Thread-safe. */
public final class SetChange<E> {
    /** The type of a change. */
    public enum Type {
        ADDED,
        REMOVED,
        /** The set was cleared. */
        CLEARED,
        /** See {@link MapChange.Type#MISSED}. */
        MISSED
    }

    private final Change<E, ?> change;

    SetChange(Change<E, ?> change) {
        this.change = change;
    }

    public Type type() {
        return change.select(Type.ADDED, Type.REMOVED, Type.REMOVED, Type.CLEARED, Type.MISSED);
    }

    /** Returns the element, or {@code null} for {@link Type#CLEARED} and {@link Type#MISSED}. */
    public E element() {
        return change.key();
    }

    @Override
    public String toString() {
        return change.describe(type());
    }
}
