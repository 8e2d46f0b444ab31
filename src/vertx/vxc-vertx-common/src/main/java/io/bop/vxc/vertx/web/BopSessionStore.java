package io.bop.vxc.vertx.web;

import io.bop.vxc.VxcError;
import io.bop.vxc.vertx.node.Stages;
import io.bop.vxc.vertx.web.impl.SessionMap;
import io.bop.vxc.vertx.web.impl.WebSessions;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.Session;
import io.vertx.ext.web.sstore.ClusteredSessionStore;
import java.util.Objects;

/**
 * A Vert.x Web session store for a Vert.x that is clustered with {@code BopClusterManager}. A request costs one read,
 * and one conditional write if it changes its session. Reads bypass the near cache. Sessions are stored in the map and
 * format of {@link ClusteredSessionStore}, so both stores can serve them at the same time. Thread-safe.
 *
 * <p>An unchanged session is written once per 5% of its timeout, so {@link Session#lastAccessed} can lag by that much.
 * An idle session expires after 100% to 115% of its timeout, if the clocks of the JVMs differ by less than 5% of it.
 * A request has at least 45% of the timeout to store its session, and each flush restarts that time.
 */
public final class BopSessionStore implements ClusteredSessionStore {
    /** Far longer than a durable write, yet barely noticeable for a user whose session has expired. */
    private static final long RETRY_TIMEOUT_MS = 250;

    private volatile WebSessions sessions;

    /** Creates a store that needs {@link #init}. */
    public BopSessionStore() {
    }

    /** Creates a store with the default {@linkplain #init options}. */
    public static BopSessionStore create(Vertx vertx) {
        return create(vertx, DEFAULT_SESSION_MAP_NAME);
    }

    /** Creates a store that uses the given map. */
    public static BopSessionStore create(Vertx vertx, String mapName) {
        return create(vertx, mapName, RETRY_TIMEOUT_MS);
    }

    /** Creates a store with the given {@linkplain #init retry timeout}. */
    public static BopSessionStore create(Vertx vertx, long retryTimeoutMs) {
        return create(vertx, DEFAULT_SESSION_MAP_NAME, retryTimeoutMs);
    }

    /** Creates a store with the given {@linkplain #init options}. */
    public static BopSessionStore create(Vertx vertx, String mapName, long retryTimeoutMs) {
        return create(vertx, new JsonObject().put("mapName", mapName).put("retryTimeout", retryTimeoutMs));
    }

    /** Creates a store with the given {@linkplain #init options}. */
    public static BopSessionStore create(Vertx vertx, JsonObject options) {
        return new BopSessionStore().init(vertx, options);
    }

    /**
     * Returns whether {@link #put} or {@code SessionHandler.flush} failed because a value that the request read or
     * changed had been changed meanwhile, or the session was gone. The request's changes were not stored.
     */
    public static boolean isConflict(Throwable failure) {
        return Stages.is(failure, VxcError.ECONFLICT);
    }

    /**
     * Configures the store.
     *
     * @param options {@code mapName}, by default {@code vertx-web.sessions}, and {@code retryTimeout}, the milliseconds
     *     for which a request waits for an unknown session that another JVM may still be storing, by default 250;
     *     unless it is 0, a request waits at least 5 s for an id that was generated or replaced in the last minute
     * @throws IllegalArgumentException if an option is unknown or invalid, or Vert.x does not use
     *     {@code BopClusterManager}
     */
    @Override
    public BopSessionStore init(Vertx vertx, JsonObject options) {
        Objects.requireNonNull(vertx, "vertx");
        String mapName = DEFAULT_SESSION_MAP_NAME;
        long retryTimeoutMs = RETRY_TIMEOUT_MS;
        for (String name : options.fieldNames()) {
            Object value = options.getValue(name);
            if (name.equals("mapName") && value instanceof String && !value.equals("")) {
                mapName = (String) value;
            } else if (name.equals("retryTimeout") && value instanceof Number && ((Number) value).longValue() >= 0) {
                retryTimeoutMs = ((Number) value).longValue();
            } else {
                throw new IllegalArgumentException("invalid BopSessionStore option " + name + "=" + value
                        + ": the options are mapName (a non-empty string) and retryTimeout (0 or more milliseconds)");
            }
        }
        sessions = new WebSessions(vertx, new SessionMap(vertx, mapName), retryTimeoutMs);
        return this;
    }

    /** Returns 0, because {@link #get} does the waiting. {@code SessionHandler} would poll every 5 ms. */
    @Override
    public long retryTimeout() {
        return 0;
    }

    @Override
    public Session createSession(long timeout) {
        return createSession(timeout, DEFAULT_SESSIONID_LENGTH);
    }

    @Override
    public Session createSession(long timeout, int length) {
        return sessions().create(timeout, length);
    }

    /** Reads a session. An unknown id takes half the waiting time, because {@code SessionHandler} asks twice. */
    @Override
    public Future<Session> get(String id) {
        return sessions().get(id);
    }

    /** Stores a session from {@link #get} or {@link #createSession}, unless it {@linkplain #isConflict conflicts}. */
    @Override
    public Future<Void> put(Session session) {
        return sessions().put(session);
    }

    @Override
    public Future<Void> delete(String id) {
        return sessions().delete(id);
    }

    @Override
    public Future<Void> clear() {
        return sessions().map.clear();
    }

    @Override
    public Future<Integer> size() {
        return sessions().map.size();
    }

    /** Does nothing: the connection belongs to the cluster manager. */
    @Override
    public void close() {
    }

    private WebSessions sessions() {
        if (sessions == null) {
            throw new IllegalStateException("BopSessionStore is not initialized: call init, or use create");
        }
        return sessions;
    }
}
