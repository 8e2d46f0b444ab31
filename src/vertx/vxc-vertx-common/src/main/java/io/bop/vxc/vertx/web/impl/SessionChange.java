package io.bop.vxc.vertx.web.impl;

import java.util.Arrays;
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
 * <li>A request that regenerates the id conflicts if both requests changed the same key, unless both have logged in.
 *     Reads do not count, because the browser already has the new id when the conflict is found.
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

    /**
     * Returns the values to store instead of the current ones, or null for a conflict.
     *
     * @param retiredId the former id if the request has regenerated it, otherwise null
     */
    byte[] applyTo(byte[] current, String retiredId) {
        if (Arrays.equals(before, current)) {
            return after;
        }
        Difference other = new Difference(own().from, values(current));
        if (conflictsWith(other, retiredId)) {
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

    private boolean conflictsWith(Difference other, String retiredId) {
        if (onlyReads() || removesUser()) {
            return false;
        }
        Set<String> shared = new HashSet<>(own.keys);
        shared.retainAll(other.keys);
        if (retiredId == null) {
            return !shared.isEmpty() || usage.isOutdatedBy(other.keys, other.from.isEmpty() != other.to.isEmpty());
        }
        if (addsUser()) {
            shared.remove(SessionUser.KEY);
        }
        if (addsUser() || own.keys.stream().anyMatch(key -> !own.from.containsKey(key))) {
            // Each submission of a login removes the same values, such as the URL to return to.
            shared.removeIf(key -> !own.to.containsKey(key) && !other.to.containsKey(key));
        }
        // CSRFHandler's token is valid only for the id that it starts with, so replacing it loses nothing.
        shared.removeIf(key -> String.valueOf(other.to.get(key)).startsWith(retiredId + "/"));
        return !shared.isEmpty();
    }

    /**
     * Returns what the new id gets after a conflict: the current values, and the login. That is the new user or, in an
     * application's own login, the values that only this request has added.
     */
    byte[] loginOver(byte[] current) {
        Map<String, Object> values = values(current);
        if (addsUser()) {
            values.put(SessionUser.KEY, own().to.get(SessionUser.KEY));
        } else {
            own().keys.stream().filter(key -> !own.from.containsKey(key))
                    .forEach(key -> values.putIfAbsent(key, own.to.get(key)));
        }
        return SessionData.encode(values);
    }
}
