package io.bop.vxc.vertx.web.impl;

import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * What one put does to the values of a session, and the rules by which that is merged with the changes of concurrent
 * requests. It does no I/O. The first matching rule applies:
 *
 * <ol>
 * <li>A request that has at most cached authorizations never conflicts, and neither does a logout.
 * <li>A request that keeps the id conflicts if a value that it read or wrote was changed meanwhile.
 * <li>A login, which regenerates the id and adds a value, conflicts only if both requests changed an existing user.
 * <li>Any other regeneration conflicts if both requests changed the same key. Reads do not count, because the browser
 *     already has the new id when the conflict is found.
 * </ol>
 *
 * <p>Without a conflict, the request's changes replace the stored values. Not thread-safe.
 */
final class SessionChange {
    /** The encoded values that the request started from, and those that it wants to store. */
    final byte[] before;
    final byte[] after;
    private final TrackedValues.Usage usage;
    private final boolean doubtful;
    /** Computed on demand, which an uncontended write never needs. */
    private Difference own;

    /** @param doubtful whether an earlier write of the request may have been applied, so that it has not only read */
    SessionChange(byte[] before, byte[] after, TrackedValues.Usage usage, boolean doubtful) {
        this.before = before;
        this.after = after;
        this.usage = usage;
        this.doubtful = doubtful;
    }

    private static final class Difference {
        final Map<String, Object> from;
        final Map<String, Object> to;
        /** The keys whose values differ, without the user if it has only gained authorizations. */
        final Set<String> keys = new HashSet<>();
        final boolean caches;

        Difference(Map<String, Object> from, Map<String, Object> to) {
            this.from = from;
            this.to = to;
            keys.addAll(from.keySet());
            keys.addAll(to.keySet());
            keys.removeIf(key -> !SessionData.differ(from.get(key), to.get(key)));
            caches = keys.contains(SessionUser.KEY)
                    && SessionUser.onlyGainsAuthorizations(from.get(SessionUser.KEY), to.get(SessionUser.KEY));
            if (caches) {
                keys.remove(SessionUser.KEY);
            }
        }
    }

    /** Decodes the values, without the holder of a cleared user. */
    static Map<String, Object> values(byte[] data) {
        Map<String, Object> values = SessionData.decode(data);
        values.computeIfPresent(SessionUser.KEY, (key, holder) -> SessionUser.isCleared(holder) ? null : holder);
        return values;
    }

    static boolean hasUser(byte[] data) {
        return values(data).containsKey(SessionUser.KEY);
    }

    private Difference own() {
        if (own == null) {
            own = new Difference(values(before), values(after));
        }
        return own;
    }

    /** Returns whether there is nothing to write. */
    boolean isEmpty() {
        return !doubtful && SessionData.same(before, after);
    }

    /** Returns whether the request has changed nothing but cached authorizations. */
    boolean onlyReads() {
        return !doubtful && own().keys.isEmpty();
    }

    boolean addsUser() {
        return !hasUser(before) && hasUser(after);
    }

    boolean removesUser() {
        return hasUser(before) && !hasUser(after);
    }

    /** Returns the values to store instead of the current ones, or null for a conflict. */
    byte[] applyTo(byte[] current, boolean regenerated) {
        if (Arrays.equals(before, current)) {
            return after;
        }
        Difference other = new Difference(own().from, values(current));
        if (conflictsWith(other, regenerated)) {
            return null;
        }
        Map<String, Object> merged = other.to;
        if (own.caches && other.caches) {
            SessionUser.addAuthorizations(merged.get(SessionUser.KEY), own.to.get(SessionUser.KEY));
        } else if (own.caches && !other.keys.contains(SessionUser.KEY)) {
            merged.put(SessionUser.KEY, own.to.get(SessionUser.KEY));
        }
        own.keys.forEach(key -> merged.compute(key, (same, replaced) -> own.to.get(key)));
        return SessionData.encode(merged);
    }

    private boolean conflictsWith(Difference other, boolean regenerated) {
        if (onlyReads() || removesUser()) {
            return false;
        }
        boolean overlaps = !Collections.disjoint(own.keys, other.keys);
        if (!regenerated) {
            return overlaps || usage.isOutdatedBy(other.keys, other.from.isEmpty() != other.to.isEmpty());
        }
        boolean login = addsUser()
                || own.keys.stream().anyMatch(key -> !own.from.containsKey(key) && !other.to.containsKey(key));
        return login ? own.from.containsKey(SessionUser.KEY) && own.keys.contains(SessionUser.KEY)
                && other.keys.contains(SessionUser.KEY) : overlaps;
    }
}
