package io.bop.vxc.vertx.web.impl;

import io.bop.vxc.vertx.node.Contexts;
import io.vertx.core.Future;
import io.vertx.ext.web.Session;
import io.vertx.ext.web.sstore.AbstractSession;
import java.util.Arrays;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

/**
 * One request's copy of a session, with the entry that it is based on. It implements the regeneration of ids itself,
 * because the random generator of AbstractSession has different types in Vert.x 4 and 5.
 */
final class WebSession extends AbstractSession {
    /** The entry that this copy last read or wrote; null if it has never been stored. */
    volatile SessionEntry base;
    /** The values of this copy when it was loaded or last stored. The base may have other requests' changes too. */
    volatile byte[] baseline;
    final TrackedValues.Usage usage = new TrackedValues.Usage();
    /** The failure of a write that may have replaced the base, or null. */
    volatile Throwable doubt;
    /** The id at the last destroy(). Values that are added afterwards form a session that inherits nothing. */
    volatile String destroyedId;
    /** The old id whose removal this copy has queued, or null. Guarded by this. */
    String removedId;
    /** Whether the base is known to be gone. */
    volatile boolean lost;
    /** The new id for which this copy has removed the base's id, and the entry that it found there; null if none. */
    volatile String successor;
    volatile SessionEntry retired;
    /** Whether an access waits for a refresh, which a put makes unnecessary. */
    final AtomicBoolean refreshDue = new AtomicBoolean();

    private final WebSessions store;
    private final Collection<Object> registrations = new ConcurrentLinkedQueue<>();
    /** Guarded by this. */
    private Future<Void> lastOperation = Future.succeededFuture();
    private volatile String oldId;
    private Object loadedUser;

    WebSession(WebSessions store) {
        this.store = store;
    }

    Session created(long timeoutMs, int idLength) {
        setId(store.ids.generate(2 * idLength, timeoutMs)); // the stock store has two characters per byte
        setTimeout(timeoutMs);
        setAccessed();
        return this;
    }

    Session loaded(SessionEntry entry) {
        setId(entry.id);
        setTimeout(entry.timeoutMs);
        setLastAccessed(entry.accessedMs);
        loadedUser = values().get(SessionUser.KEY);
        stored(entry, entry.data);
        return this;
    }

    void stored(SessionEntry entry, byte[] ownValues) {
        base = entry;
        baseline = ownValues;
        doubt = null;
        lost = false;
        successor = null;
        retired = null;
        setVersion(entry.version);
    }

    /** Runs the operation after the earlier ones of this copy have completed. */
    synchronized Future<Void> enqueue(Supplier<Future<Void>> operation) {
        lastOperation = lastOperation.isComplete() ? operation.get()
                : Contexts.future(store.vertx, lastOperation.toCompletionStage()).transform(earlier -> operation.get());
        return lastOperation;
    }

    /** Returns the values without recording their use. */
    Map<String, Object> values() {
        return super.data();
    }

    byte[] encode() {
        byte[] data = SessionData.encode(values());
        Object user = values().get(SessionUser.KEY);
        if (user != null && (user != loadedUser || !Arrays.equals(data, baseline))) {
            // Once encoded, the holder reverts to the user that it was loaded with. A second put would store that one.
            Object encoded = SessionData.decode(data).get(SessionUser.KEY);
            if (SessionData.differ(user, encoded)) {
                values().put(SessionUser.KEY, encoded);
            }
        }
        return data;
    }

    @Override
    public Map<String, Object> data() {
        return new TrackedValues(values(), usage);
    }

    /** Unlike the inherited method, it records a key that an empty session lacks. */
    @Override
    @SuppressWarnings("unchecked")
    public <T> T get(String key) {
        return isDestroyed() || key == null ? null : (T) data().get(key);
    }

    @Override
    @SuppressWarnings("unchecked")
    public <T> T remove(String key) {
        return isDestroyed() || key == null ? null : (T) data().remove(key);
    }

    @Override
    public boolean isEmpty() {
        return isDestroyed() || data().isEmpty();
    }

    /** The SockJS bridge calls this for each ping, and never stores the session. */
    @Override
    public void setAccessed() {
        super.setAccessed();
        SessionEntry entry = base;
        if (entry != null && !lost && entry.needsRefresh() && refreshDue.compareAndSet(false, true)) {
            store.refreshUnlessPut(this);
        }
    }

    @Override
    public void destroy() {
        destroyedId = oldId == null ? id() : oldId;
        registrations.add(store.owners.register(id(), this));
        super.destroy();
    }

    @Override
    public Session regenerateId() {
        if (oldId == null) {
            oldId = id();
            registrations.add(store.owners.register(oldId, this));
        }
        setId(store.ids.generate(id().length(), timeout()));
        return this;
    }

    @Override
    public boolean isRegenerated() {
        return oldId != null;
    }

    @Override
    public String oldId() {
        return oldId;
    }

    @Override
    public void flushed(boolean skipCrc) {
        if (base != null && base.id.equals(id())) { // otherwise the id was regenerated during the flush
            oldId = null;
        }
    }
}
