package io.bop.vxc.vertx.web.impl;

import static io.vertx.core.Future.succeededFuture;

import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/**
 * Removes session ids, and records for a short time what became of them. A request that still has an old id can then
 * distinguish a concurrent regeneration from a logout, and a logout can reach the new ids. The values of a successor
 * never pass to a request with an old id, which would permit session fixation.
 *
 * <p>A regeneration announces its new id, removes the old entry, and then inserts the new one. A logout removes the
 * entry, and then reads the announcements. So one of two racing requests always notices the other.
 *
 * <p>The records have their own map, because the other stores and {@code size()} take every entry for a session.
 * Thread-safe.
 */
final class Lineage {
    private final SessionMap map;
    private final Polling polling;

    Lineage(SessionMap map, Polling polling) {
        this.map = map;
        this.polling = polling;
    }

    /** The direct and indirect successors of an id. */
    private static final class Descendants {
        final Set<String> visited = new HashSet<>();
        final List<SessionEntry> live = new ArrayList<>();
        /** Whether their siblings count too. The values of those are unrelated to the id. */
        boolean withSiblings;
        FormerId root;
        /** Whether one is announced, but not stored yet. */
        boolean pending;
        boolean deleted;
    }

    Future<Void> delete(String id) {
        return map.remove(id).compose(bytes -> bytes == null ? succeededFuture() : markDeleted(id));
    }

    Future<Void> markDeleted(String id) {
        return modify(id, FormerId::asDeleted).mapEmpty();
    }

    /** Deletes the selected descendants of an id, including those that are still being stored. */
    Future<Void> deleteDescendants(String id, String except, Predicate<SessionEntry> selected) {
        Supplier<Future<Boolean>> sweep = () -> sweep(id, except, selected);
        return sweep.get().compose(done -> polling.until(done, sweep, Boolean::booleanValue)).mapEmpty();
    }

    /** Returns whether nothing was left to delete. A session that it deletes may just have got another successor. */
    private Future<Boolean> sweep(String id, String except, Predicate<SessionEntry> selected) {
        return descendants(id, except, true).compose(found -> {
            List<Future<Void>> deletions = found.live.stream().filter(selected).map(entry -> delete(entry.id))
                    .collect(Collectors.toList());
            return Future.all(deletions).map(deletions.isEmpty() && !found.pending);
        });
    }

    /** Removes an entry in favor of a new id. Returns its last version, or null if it was already gone. */
    Future<SessionEntry> retire(SessionEntry known, String successor) {
        Future<FormerId> announced = modify(known.id, record -> record.withSuccessor(successor, known));
        return announced.compose(record -> map.remove(known.id).compose(bytes -> {
            SessionEntry last = map.live(bytes);
            return last == null || Arrays.equals(bytes, record.last) ? succeededFuture(last)
                    : modify(known.id, current -> current.withLast(bytes)).map(last);
        }));
    }

    /**
     * Returns the values with which a request may continue after another one has retired their id, as in a double click
     * on a login. These are the last values under that id, without those that its successors no longer have. Returns
     * null if there was no such request, or the session has been deleted since.
     */
    Future<byte[]> inherit(String id, String successor) {
        Supplier<Future<Descendants>> search = () -> descendants(id, successor, false);
        return search.get()
                .compose(first -> polling.until(first, search, each -> !each.pending || !each.live.isEmpty()))
                .compose(found -> found.deleted || found.live.isEmpty() ? succeededFuture()
                        // A logout from the other successors must reach this one too.
                        : Future.all(found.live.stream()
                                .map(entry -> modify(entry.id, record -> record.withSibling(successor)))
                                .collect(Collectors.toList())).compose(all -> search.get()).map(this::inheritance));
    }

    private byte[] inheritance(Descendants found) {
        SessionEntry last = found.deleted || found.live.isEmpty() ? null : map.live(found.root.last);
        if (last == null) {
            return null;
        }
        Map<String, Object> values = SessionChange.values(last.data);
        found.live.forEach(entry -> values.keySet().retainAll(SessionChange.values(entry.data).keySet()));
        return SessionData.encode(values);
    }

    private Future<Descendants> descendants(String id, String except, boolean withSiblings) {
        Descendants found = new Descendants();
        found.withSiblings = withSiblings;
        found.visited.add(except);
        return map.getFormer(id).map(FormerId::decode).compose(record -> {
            found.root = record;
            return visitSuccessors(record, found);
        }).map(found);
    }

    private Future<Void> visitSuccessors(FormerId record, Descendants found) {
        found.deleted |= record.deleted;
        Future<Void> visits = succeededFuture();
        List<String> ids = new ArrayList<>(record.successors);
        if (found.withSiblings) {
            ids.addAll(record.siblings);
        }
        for (String id : ids) {
            visits = visits.compose(previous -> found.visited.add(id) ? visit(id, found) : succeededFuture());
        }
        return visits;
    }

    private Future<Void> visit(String id, Descendants found) {
        Future<SessionEntry> entry = map.read(id);
        Future<FormerId> record = map.getFormer(id).map(FormerId::decode);
        return Future.all(entry, record).compose(both -> {
            if (entry.result() != null) {
                found.live.add(entry.result());
            } else {
                found.pending |= record.result() == FormerId.UNKNOWN && SessionIds.isYoung(id);
            }
            return visitSuccessors(record.result(), found);
        });
    }

    /** Returns the new record. A login or logout must not fail for lack of one, for example at a quota. */
    private Future<FormerId> modify(String id, UnaryOperator<FormerId> change) {
        return modify(id, null, change, SessionMap.ATTEMPTS_MAX).otherwise(failure -> {
            map.warn("cannot record a former id of a web session in the map \"" + map.formerName + "\", so a"
                    + " concurrent login or logout may be lost: " + failure.getMessage());
            return FormerId.UNKNOWN;
        });
    }

    private Future<FormerId> modify(String id, byte[] expected, UnaryOperator<FormerId> change, int attempts) {
        FormerId record = change.apply(FormerId.decode(expected));
        return attempts == 0 ? Future.failedFuture("too many requests change it at the same time")
                : map.replaceFormer(id, expected, record.encode()).compose(done -> done ? succeededFuture(record)
                        : map.getFormer(id).compose(found -> modify(id, found, change, attempts - 1)));
    }
}
