package io.bop.vxc.vertx.web.impl;

import io.vertx.core.Future;
import io.vertx.ext.web.Session;
import io.vertx.ext.web.sstore.AbstractSession;
import java.util.Arrays;
import java.util.Map;
import java.util.function.IntFunction;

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
    /** Guarded by this. */
    Future<Void> lastPut = Future.succeededFuture();

    private final IntFunction<String> ids;
    private volatile String oldId;
    private Object loadedUser;

    /** @param ids generates an id from this many random bytes */
    WebSession(IntFunction<String> ids) {
        this.ids = ids;
    }

    Session created(long timeoutMs, int idLength) {
        setId(ids.apply(idLength));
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
        setVersion(entry.version);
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

    @Override
    public void destroy() {
        destroyedId = oldId == null ? id() : oldId;
        super.destroy();
    }

    @Override
    public Session regenerateId() {
        if (oldId == null) {
            oldId = id();
        }
        setId(ids.apply(id().length() / 2)); // two hexadecimal digits per byte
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
