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
 * bytes of the entry, so it can neither overwrite a change nor recreate a deleted session. If the condition fails,
 * {@link SessionChange} merges the request's changes into the current entry, and the write is retried. Thread-safe.
 *
 * <p>Messages omit session ids, which are credentials.
 */
public final class WebSessions {
    /** Attempts of a conditional write. Each failed one means that another request has written the session. */
    private static final int ATTEMPTS_MAX = 100;
    private static final String CHANGED = "another request has changed it";
    private static final String GONE = "it has been deleted, has expired or has a new id";

    public final SessionMap map;
    final Vertx vertx;
    final IntFunction<String> ids;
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
        return new WebSession(this).created(timeoutMs, idLength);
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
            WebSession session = new WebSession(this);
            SessionEntry entry = map.decode(bytes, session.values());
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
                TrackedValues.Usage usage = session.usage.copy();
                session.refreshDue.set(false);
                return session.enqueue(() -> store(session, id, data, usage));
            } catch (RuntimeException e) {
                return failedFuture(e);
            }
        }
    }

    private Future<Void> store(WebSession session, String id, byte[] data, TrackedValues.Usage usage) {
        SessionEntry base = session.base;
        SessionChange change = new SessionChange(session.baseline, data, usage, session.doubt != null);
        if (base != null && base.id.equals(id)) {
            return change.isEmpty() ? refresh(session, base, ATTEMPTS_MAX)
                    : update(session, base, change, ATTEMPTS_MAX);
        } else if (base == null || base.id.equals(session.destroyedId)) {
            return insert(session, id, data, data);
        }
        Removal removal = removals.get(base.id);
        return removal != null && removal.get() == session.oldId() // the same instance
                ? move(session, id, map.live(removal.bytes), change)
                : map.read(base.id).compose(old -> move(session, id, old, change));
    }

    /** SessionHandler calls put right after setAccessed, which must not cost a second write. */
    void refreshUnlessPut(WebSession session) {
        Contexts.run(vertx.getOrCreateContext(), () -> {
            if (session.refreshDue.get()) { // after a failure, the next access tries again
                session.enqueue(() -> refresh(session, session.base, ATTEMPTS_MAX))
                        .onComplete(outcome -> session.refreshDue.set(false));
            }
        });
    }

    /** Restarts the timeout of whichever values the session has now. It never conflicts. */
    private Future<Void> refresh(WebSession session, SessionEntry current, int attempts) {
        if (current == null || attempts == 0) {
            session.lost = current == null;
            return succeededFuture();
        } else if (!current.needsRefresh()) {
            session.base = current;
            return succeededFuture();
        }
        SessionEntry entry = current.refreshed();
        return map.replace(current, entry).compose(done -> {
            if (done) {
                session.base = entry;
                return succeededFuture();
            }
            return map.read(entry.id).compose(found -> refresh(session, found, attempts - 1));
        });
    }

    private Future<Void> update(WebSession session, SessionEntry current, SessionChange change, int attempts) {
        if (current == null) {
            return change.onlyReads() || change.removesUser() ? succeededFuture() : conflict(session, GONE);
        } else if (attempts == 0) {
            return change.onlyReads() ? succeededFuture() : conflict(session, CHANGED);
        }
        byte[] merged = change.applyTo(current.data, false);
        if (merged == null) {
            return conflict(session, CHANGED);
        } else if (current != session.base && change.onlyReads() && SessionData.same(current.data, merged)) {
            session.stored(current, change.after); // another request has cached the same authorizations
            return refresh(session, current, attempts);
        }
        return write(session, current, current.changed(merged), change.after).compose(done -> done ? succeededFuture()
                : map.read(current.id).compose(found -> update(session, found, change, attempts - 1)));
    }

    private Future<Void> insert(WebSession session, String id, byte[] data, byte[] ownValues) {
        if (session.isDestroyed()) { // while this put was waiting, so the delete may have overtaken it
            return conflict(session, GONE);
        }
        return write(session, null, new SessionEntry(id, session.timeout(), session.version() + 1, data), ownValues)
                .compose(done -> done ? succeededFuture() : conflict(session, CHANGED));
    }

    /**
     * Stores a session under its new id. The old entry is already deleted, so after a conflict the new id still gets
     * the values of the other request.
     *
     * @param old the last entry under the old id, or null if it expired or another request deleted it
     */
    private Future<Void> move(WebSession session, String id, SessionEntry old, SessionChange change) {
        if (old == null) { // if a login form is submitted twice, the browser keeps the cookie of the second response
            return change.addsUser() ? insert(session, id, change.after, change.after) : conflict(session, GONE);
        }
        byte[] merged = change.applyTo(old.data, true);
        return merged != null ? insert(session, id, merged, change.after)
                : insert(session, id, old.data, change.before).compose(inserted -> conflict(session, CHANGED));
    }

    private Future<Boolean> write(WebSession session, SessionEntry expected, SessionEntry entry, byte[] ownValues) {
        return map.replace(expected, entry).andThen(outcome -> {
            if (outcome.succeeded() && outcome.result()) {
                session.stored(entry, ownValues);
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
