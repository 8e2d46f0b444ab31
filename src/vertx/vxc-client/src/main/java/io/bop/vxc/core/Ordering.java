package io.bop.vxc.core;

import java.util.Arrays;

/**
 * The place of a call in the send queue, for a client that independent parts of a program share. Immutable.
 *
 * <p>Calls are sent in submission order, except that an urgent call passes the unsent calls with which it shares no
 * lane. A lane is any object that identifies a series of calls, and is compared with {@code equals}. The calls that an
 * urgent one must follow pass the others with it.
 */
public final class Ordering {
    /** Passes no call, and has no lane. */
    public static final Ordering SUBMISSION = new Ordering(false, false, new Object[0]);
    /** Passes all unsent calls that are not urgent, until a lane is added. */
    public static final Ordering URGENT = new Ordering(true, false, new Object[0]);
    /**
     * Like {@link #SUBMISSION}, but a write that has had no effect when the session ends keeps its place, and is sent
     * in the next session. The program must open one. The write is not bound to the session of the client's locks.
     */
    public static final Ordering ACROSS_SESSIONS = new Ordering(false, true, new Object[0]);

    private final boolean urgent;
    private final boolean acrossSessions;
    private final Object[] lanes;

    private Ordering(boolean urgent, boolean acrossSessions, Object[] lanes) {
        this.urgent = urgent;
        this.acrossSessions = acrossSessions;
        this.lanes = lanes;
    }

    /** Returns a copy that also has this lane, unless it is {@code null}. */
    public Ordering in(Object lane) {
        if (lane == null || Arrays.asList(lanes).contains(lane)) {
            return this;
        }
        Object[] more = Arrays.copyOf(lanes, lanes.length + 1);
        more[lanes.length] = lane;
        return new Ordering(urgent, acrossSessions, more);
    }

    public boolean isUrgent() {
        return urgent;
    }

    public boolean isAcrossSessions() {
        return acrossSessions;
    }

    /** The caller must not modify the result. */
    public Object[] lanes() {
        return lanes;
    }
}
