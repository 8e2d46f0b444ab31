package io.bop.vxc.vertx.web.impl;

import io.vertx.core.Future;
import io.vertx.ext.web.Session;
import io.vertx.ext.web.sstore.AbstractSession;
import java.util.Arrays;
import java.util.function.IntFunction;

/**
 * One request's copy of a session, with the entry that it is based on. It implements the regeneration of ids itself,
 * because the random generator of AbstractSession has different types in Vert.x 4 and 5.
 */
final class WebSession extends AbstractSession {
    /** The key under which SessionHandler stores the holder of the authenticated user. */
    static final String USER_KEY = "__vertx.userHolder";

    /** What this copy last read or wrote; null if it has never been stored. */
    volatile SessionEntry base;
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
        loadedUser = get(USER_KEY);
        stored(entry);
        return this;
    }

    void stored(SessionEntry entry) {
        base = entry;
        doubt = null;
        setVersion(entry.version);
    }

    /** Returns whether this request has authenticated a user, as opposed to finding one in the session. */
    boolean isLogin() {
        Object user = get(USER_KEY);
        return user != null && loadedUser == null;
    }

    byte[] encode() {
        byte[] data = SessionData.encode(data());
        Object user = get(USER_KEY);
        if (user != null && (user != loadedUser || !Arrays.equals(data, base.data))) {
            // Once encoded, the holder reverts to the user that it was loaded with. A second put would store that one.
            Object encoded = SessionData.decode(data).get(USER_KEY);
            if (SessionData.differ(user, encoded)) {
                put(USER_KEY, encoded);
            }
        }
        return data;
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
