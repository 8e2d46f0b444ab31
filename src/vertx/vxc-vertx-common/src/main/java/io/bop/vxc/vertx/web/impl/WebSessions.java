package io.bop.vxc.vertx.web.impl;

import static io.vertx.core.Future.failedFuture;
import static io.vertx.core.Future.succeededFuture;

import io.bop.vxc.VxcError;
import io.bop.vxc.VxcException;
import io.bop.vxc.vertx.node.Contexts;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.ext.web.Session;
import io.vertx.ext.web.sstore.ClusteredSessionStore;
import io.vertx.ext.web.sstore.SessionStore;
import java.lang.ref.WeakReference;
import java.util.Collections;
import java.util.Map;
import java.util.WeakHashMap;
import java.util.function.IntFunction;

/**
 * Reads and writes sessions with optimistic concurrency control. Every write to an existing id is conditional on the
 * bytes of the entry, so it can neither overwrite a change nor recreate a deleted session. If the condition fails but
 * the values are still the same, the entry was only refreshed, and the write is retried. Thread-safe.
 *
 * <p>Messages omit session ids, which are credentials.
 */
public final class WebSessions {
    /** Attempts of a conditional write. Each failed one means that another request has written the session. */
    private static final int ATTEMPTS_MAX = 100;
    private static final String CHANGED = "another request has changed it";
    private static final String GONE = "it has been deleted, has expired or has a new id";

    public final SessionMap map;
    private final Vertx vertx;
    private final IntFunction<String> ids;
    private final long[] retryDelaysMs;
    private final Map<String, Removal> removals = Collections.synchronizedMap(new WeakHashMap<>());

    /**
     * What a delete has removed. To change an id, SessionHandler calls {@code delete(session.oldId())} and then
     * {@code put(session)}. Each copy of a session has its own instance of the id, which links the two calls.
     */
    private static final class Removal extends WeakReference<String> {
        final byte[] bytes;

        Removal(String id, byte[] bytes) {
            super(id);
            this.bytes = bytes;
        }
    }

    public WebSessions(Vertx vertx, SessionMap map, long retryTimeoutMs) {
        this.vertx = vertx;
        this.map = map;
        SessionStore stock = ClusteredSessionStore.create(vertx); // only for its ids; it sends no request
        ids = length -> stock.createSession(0, length).id();
        // The first retry is early, because most writes take a few milliseconds.
        retryDelaysMs = retryTimeoutMs == 0 ? new long[0]
                : new long[] {retryTimeoutMs / 10, retryTimeoutMs / 2 - retryTimeoutMs / 10};
    }

    public Session create(long timeoutMs, int idLength) {
        return new WebSession(ids).created(timeoutMs, idLength);
    }

    // ---- reads ----

    public Future<Session> get(String id) {
        return get(id, 0, true);
    }

    private Future<Session> get(String id, int misses, boolean mayHold) {
        return map.get(id).compose(bytes -> {
            if (bytes == null) {
                return misses == retryDelaysMs.length ? succeededFuture()
                        : delay(retryDelaysMs[misses]).compose(timer -> get(id, misses + 1, mayHold));
            }
            WebSession session = new WebSession(ids);
            SessionEntry entry = map.decode(bytes, session.data());
            if (entry == null || entry.isExpired()) {
                return succeededFuture();
            } else if (!mayHold || !entry.needsHold()) {
                return succeededFuture(session.loaded(entry));
            }
            SessionEntry held = entry.held();
            return map.replace(entry, held).compose(
                    done -> done ? succeededFuture(session.loaded(held)) : get(id, misses, false),
                    failure -> succeededFuture(session.loaded(entry))); // the put reports that writes fail
        });
    }

    private Future<Long> delay(long ms) {
        Promise<Long> elapsed = Promise.promise();
        vertx.setTimer(Math.max(1, ms), elapsed::complete);
        return elapsed.future();
    }

    // ---- writes ----

    public Future<Void> delete(String id) {
        return map.remove(id).map(bytes -> {
            if (bytes != null) {
                removals.put(id, new Removal(id, bytes));
            }
            return null;
        });
    }

    /** Stores the values that the session has now, after its earlier puts have completed. */
    public Future<Void> put(Session given) {
        if (!(given instanceof WebSession)) {
            return failedFuture(new IllegalArgumentException("cannot store a web session of another store:"
                    + " obtain it from BopSessionStore's createSession or get"));
        } else if (given.timeout() <= 0) {
            return failedFuture(new IllegalArgumentException("cannot store a web session with a timeout of "
                    + given.timeout() + " ms: set a positive session timeout"));
        }
        WebSession session = (WebSession) given;
        synchronized (session) {
            String id = session.id();
            if (session.isDestroyed()) {
                return delete(id);
            }
            try {
                byte[] data = session.encode();
                session.lastPut = session.lastPut.isComplete() ? store(session, id, data)
                        : Contexts.future(vertx, session.lastPut.toCompletionStage())
                                .transform(earlier -> store(session, id, data));
                return session.lastPut;
            } catch (RuntimeException e) {
                return failedFuture(e);
            }
        }
    }

    private Future<Void> store(WebSession session, String id, byte[] data) {
        SessionEntry base = session.base;
        if (base != null && base.id.equals(id)) {
            return session.doubt == null && SessionData.same(base.data, data) ? refresh(session, base, ATTEMPTS_MAX)
                    : update(session, base, data, ATTEMPTS_MAX);
        }
        SessionEntry entry = new SessionEntry(id, session.timeout(), session.version() + 1, data);
        if (base == null || base.id.equals(session.destroyedId)) {
            return insert(session, entry);
        }
        Removal removal = removals.get(base.id);
        return removal != null && removal.get() == session.oldId() // the same instance
                ? move(session, map.live(removal.bytes), entry)
                : map.read(base.id).compose(old -> move(session, old, entry));
    }

    /** Restarts the timeout of whichever values the session has now. It never conflicts. */
    private Future<Void> refresh(WebSession session, SessionEntry current, int attempts) {
        if (current == null || !current.needsRefresh() || attempts == 0) {
            return succeededFuture();
        }
        SessionEntry entry = current.refreshed();
        return map.replace(current, entry).compose(done -> {
            if (done && current == session.base) {
                session.stored(entry);
            }
            return done ? succeededFuture()
                    : map.read(entry.id).compose(found -> refresh(session, found, attempts - 1));
        });
    }

    private Future<Void> update(WebSession session, SessionEntry current, byte[] data, int attempts) {
        return write(session, current, current.changed(data)).compose(done -> done ? succeededFuture()
                : map.read(current.id).compose(found -> {
                    if (found != null && attempts > 1 && SessionData.same(current.data, found.data)) {
                        return update(session, found, data, attempts - 1);
                    }
                    return conflict(session, found == null ? GONE : CHANGED);
                }));
    }

    private Future<Void> insert(WebSession session, SessionEntry entry) {
        if (session.isDestroyed()) { // while this put was waiting, so the delete may have overtaken it
            return conflict(session, GONE);
        }
        return write(session, null, entry).compose(done -> done ? succeededFuture() : conflict(session, CHANGED));
    }

    /**
     * Stores a session under its new id. The old entry is already deleted, so rejecting the write because of a
     * concurrent change would log the user out. The changes are merged instead; if they overlap, the earlier wins.
     *
     * @param old the last entry under the old id, or null if it expired or another request deleted it
     */
    private Future<Void> move(WebSession session, SessionEntry old, SessionEntry entry) {
        if (old == null) { // if a login form is submitted twice, the browser keeps the cookie of the second response
            return session.isLogin() ? insert(session, entry) : conflict(session, GONE);
        }
        byte[] before = session.base.data;
        if (SessionData.same(before, old.data)) {
            return insert(session, entry);
        }
        byte[] merged = SessionData.merge(before, entry.data, old.data);
        return insert(session, entry.changed(merged == null ? old.data : merged)).compose(inserted -> {
            // This copy lacks the concurrent change. With a base that also lacks it, further changes conflict.
            session.stored(merged == null ? entry.changed(before) : entry);
            return merged == null ? conflict(session, CHANGED) : succeededFuture();
        });
    }

    private Future<Boolean> write(WebSession session, SessionEntry expected, SessionEntry entry) {
        return map.replace(expected, entry).andThen(outcome -> {
            if (outcome.succeeded() && outcome.result()) {
                session.stored(entry);
            } else if (outcome.cause() instanceof VxcException && ((VxcException) outcome.cause()).isUnknown()) {
                session.doubt = outcome.cause();
            }
        });
    }

    /** A conflict promises that nothing was stored, which is not known after a write with an unknown outcome. */
    private Future<Void> conflict(WebSession session, String reason) {
        return failedFuture(session.doubt != null ? session.doubt : VxcException.failed(VxcError.ECONFLICT,
                "cannot store a web session in the map \"" + map.name + "\": " + reason + "; repeat the request"));
    }
}
