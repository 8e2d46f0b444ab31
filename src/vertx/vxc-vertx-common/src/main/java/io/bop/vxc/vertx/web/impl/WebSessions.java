package io.bop.vxc.vertx.web.impl;

import static io.bop.vxc.vertx.web.impl.SessionMap.ATTEMPTS_MAX;
import static io.vertx.core.Future.failedFuture;
import static io.vertx.core.Future.succeededFuture;

import io.bop.vxc.VxcError;
import io.bop.vxc.VxcException;
import io.bop.vxc.vertx.impl.Turn;
import io.bop.vxc.vertx.node.Contexts;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.ext.web.Session;
import java.util.function.Supplier;

/**
 * Reads and writes sessions with optimistic concurrency control. Every write to an existing id is conditional on the
 * bytes of the entry, so it can neither overwrite a change nor recreate a deleted session. If the condition fails,
 * {@link SessionChange} merges the request's changes into the current entry, and the write is retried. Thread-safe.
 *
 * <p>Messages omit session ids, which are credentials.
 */
public final class WebSessions {
    private static final String CHANGED = "another request has changed it";
    private static final String GONE = "it has been deleted, has expired or has a new id";

    public final SessionMap map;
    final Vertx vertx;
    final SessionIds ids = new SessionIds();
    final IdOwners owners = new IdOwners();
    private final Lineage lineage;
    private final SessionReader reader;

    public WebSessions(Vertx vertx, SessionMap map, long retryTimeoutMs) {
        this.vertx = vertx;
        this.map = map;
        lineage = new Lineage(map, Polling.dense(vertx, Polling.SLOW_WRITE_MS));
        reader = new SessionReader(vertx, map, () -> new WebSession(this), retryTimeoutMs);
    }

    public Session create(long timeoutMs, int idLength) {
        return new WebSession(this).created(timeoutMs, idLength);
    }

    public Future<Session> get(String id) {
        return map.inTurn(Turn.Kind.READ, id, () -> reader.get(id));
    }

    /** SessionHandler calls this for a logout, and with the old id before it stores a regenerated session. */
    public Future<Void> delete(String id) {
        WebSession session = owners.find(id);
        if (session == null) {
            return map.series(id, null, () -> lineage.delete(id)).get();
        }
        String newId = session.id();
        if (session.isDestroyed() || id.equals(session.destroyedId)) {
            return enqueue(session, id,
                    () -> lineage.delete(id).compose(deleted -> lineage.deleteDescendants(id, newId, entry -> true)));
        }
        return enqueue(session, id,
                () -> session.base != null && session.base.id.equals(id) ? retire(session, newId) : lineage.delete(id));
    }

    /**
     * Runs a write behind the earlier ones of this copy, and those of the caller on its ids. The first write after a
     * regeneration removes the old id. The next one must not wait for that id, whose logout may be waiting for it.
     */
    private Future<Void> enqueue(WebSession session, String id, Supplier<Future<Void>> operation) {
        synchronized (session) {
            SessionEntry base = session.base;
            String oldId = base == null || base.id.equals(id) || base.id.equals(session.removedId) ? null : base.id;
            if (base != null && !base.id.equals(session.id())) {
                session.removedId = base.id;
            }
            return session.enqueue(map.series(id, oldId, operation));
        }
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
                return enqueue(session, id, () -> store(session, id, data, usage));
            } catch (RuntimeException e) {
                return failedFuture(e);
            }
        }
    }

    private Future<Void> store(WebSession session, String id, byte[] data, TrackedValues.Usage usage) {
        SessionEntry base = session.base;
        SessionChange change = new SessionChange(session.baseline, data, usage, session.doubt != null);
        if (base == null || base.id.equals(session.destroyedId) && !base.id.equals(id)) {
            return insert(session, id, data, data);
        } else if (base.id.equals(id) && change.isEmpty()) {
            return refresh(session, base, ATTEMPTS_MAX);
        }
        Future<Void> stored = base.id.equals(id) ? update(session, base, change, ATTEMPTS_MAX)
                : retire(session, id).compose(retired -> move(session, id, change));
        return stored.compose(done -> !change.removesUser() ? succeededFuture()
                : lineage.deleteDescendants(base.id, id, entry -> SessionChange.hasUser(entry.data)));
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
        if (current == null || attempts == 0) {
            session.lost = current == null;
            if (change.removesUser()) { // the entry may still exist, contended or unreadable
                return lineage.delete(session.base.id);
            }
            return change.onlyReads() ? succeededFuture() : conflict(session, current == null ? GONE : CHANGED);
        }
        byte[] merged = change.applyTo(current.data, null);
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
        return write(session, null, new SessionEntry(id, session.timeout(), session.version() + 1, data), ownValues)
                .compose(done -> done ? succeededFuture() : conflict(session, CHANGED));
    }

    private Future<Void> retire(WebSession session, String newId) {
        return newId.equals(session.successor) ? succeededFuture() : lineage.retire(session.base, newId).map(last -> {
            session.successor = newId;
            session.retired = last == null ? session.retired : last;
            return null;
        });
    }

    /**
     * Stores a session under its new id. The old entry is already removed, so after a conflict the new id still gets
     * the values of the other request, and the login. If two requests regenerate the id, both succeed, because the
     * browser keeps the cookie of the later response. That excludes a copy that already knew its session to be gone.
     */
    private Future<Void> move(WebSession session, String id, SessionChange change) {
        Future<byte[]> inherited = session.retired != null ? succeededFuture(session.retired.data)
                : session.lost ? succeededFuture() : lineage.inherit(session.base.id, id);
        return inherited.compose(old -> {
            if (old == null && change.addsUser()) { // new credentials need no earlier session
                return insert(session, id, change.after, change.after);
            } else if (old == null) {
                return lineage.markDeleted(id) // so that no request waits for it
                        .compose(marked -> change.removesUser() ? succeededFuture() : conflict(session, GONE));
            }
            byte[] merged = change.applyTo(old, session.base.id);
            return merged != null ? insert(session, id, merged, change.after)
                    : insert(session, id, change.loginOver(old), change.before)
                            .compose(inserted -> conflict(session, CHANGED));
        });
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
