package io.bop.vxc.core;

import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;

/**
 * Decides which unsent call passes the others, so that lock calls and registrations do not wait behind unrelated data.
 *
 * <p>{@link Ordering} has the rules. If several urgent calls have predecessors, their lanes take turns,
 * so a long series does not delay a short one.
 */
final class Lanes {
    private static final class Lane {
        final Set<Pending> calls = new LinkedHashSet<>(); // in submission order
        int urgent; // the number of urgent calls whose first lane this is
    }

    private final Map<Object, Lane> lanes = new HashMap<>(); // those that have calls
    private final Set<Pending> ready = new LinkedHashSet<>(); // urgent calls that had no predecessor
    private final Set<Lane> expedited = new LinkedHashSet<>(); // the lanes that have urgent calls, by turn

    /** The call must be the latest, and unsent. */
    void add(Pending p) {
        p.inLanes = p.call.ordering.isUrgent() || keysOf(p).length > 0;
        if (p.call.ordering.isUrgent() && !hasPredecessor(p)) {
            ready.add(p);
            return;
        }
        for (Object key : keysOf(p)) {
            lanes.computeIfAbsent(key, none -> new Lane()).calls.add(p);
        }
        if (p.call.ordering.isUrgent()) {
            Lane lane = lanes.get(keysOf(p)[0]);
            lane.urgent++;
            expedited.add(lane);
        }
    }

    private boolean hasPredecessor(Pending p) {
        for (Object key : keysOf(p)) {
            if (lanes.containsKey(key)) {
                return true;
            }
        }
        return false;
    }

    /** Returns the call to send before the oldest unsent one, or {@code null} if none is urgent. */
    Pending pick() {
        if (!ready.isEmpty()) {
            return first(ready);
        }
        Pending p = expedited.isEmpty() ? null : first(first(expedited).calls);
        for (int i = 0; p != null && i < keysOf(p).length; i++) {
            Pending head = first(lanes.get(keysOf(p)[i]).calls);
            if (head != p) { // it is older, so this ends
                p = head;
                i = -1;
            }
        }
        return p;
    }

    /** The call is being sent, or has ended. Idempotent. */
    void remove(Pending p) {
        if (!p.inLanes) {
            return;
        }
        p.inLanes = false;
        if (ready.remove(p)) {
            return;
        }
        if (p.call.ordering.isUrgent() && --lanes.get(keysOf(p)[0]).urgent == 0) {
            expedited.remove(lanes.get(keysOf(p)[0]));
        }
        for (Object key : keysOf(p)) {
            lanes.computeIfPresent(key, (same, lane) -> lane.calls.remove(p) && lane.calls.isEmpty() ? null : lane);
        }
        if (expedited.size() > 1) {
            Lane served = first(expedited);
            expedited.remove(served);
            expedited.add(served);
        }
    }

    private static Object[] keysOf(Pending p) {
        return p.call.ordering.lanes();
    }

    private static <T> T first(Set<T> set) {
        return set.iterator().next();
    }
}
