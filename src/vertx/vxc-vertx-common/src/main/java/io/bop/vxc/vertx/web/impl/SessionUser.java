package io.bop.vxc.vertx.web.impl;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import io.vertx.core.shareddata.ClusterSerializable;
import io.vertx.ext.auth.User;
import io.vertx.ext.auth.authorization.Authorization;
import io.vertx.ext.auth.authorization.Authorizations;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;

/**
 * The authenticated user in a session. SessionHandler stores it in a holder without accessors, so this class reads the
 * holder's stored form: a byte that is 0 without a user, and otherwise 1, the user's class name and its encoding.
 */
final class SessionUser {
    static final String KEY = "__vertx.userHolder";
    private static final int NAME_POSITION = 1 + Integer.BYTES;

    private final Buffer header;
    private final User user;

    private SessionUser(Object holder) throws ReflectiveOperationException {
        Buffer stored = encode(holder);
        header = stored.getBuffer(0, NAME_POSITION + stored.getInt(1));
        String name = header.getString(NAME_POSITION, header.length(), UTF_8.name());
        User standard = User.create(new JsonObject()); // the module system may hide its class
        ClassLoader loader = Thread.currentThread().getContextClassLoader();
        user = standard.getClass().getName().equals(name) ? standard : (User) Class
                .forName(name, true, loader == null ? User.class.getClassLoader() : loader)
                .getDeclaredConstructor().newInstance();
        ((ClusterSerializable) user).readFromBuffer(header.length(), stored);
    }

    /** Returns whether this is what {@code clearUser()} leaves behind. */
    static boolean isCleared(Object holder) {
        return holder instanceof ClusterSerializable && encode(holder).equals(Buffer.buffer(new byte[1]));
    }

    /** Returns whether the user has only gained authorizations, as when AuthorizationHandler caches them. */
    static boolean onlyGainsAuthorizations(Object before, Object after) {
        if (before == null || after == null) {
            return false;
        }
        try {
            SessionUser old = new SessionUser(before);
            SessionUser current = new SessionUser(after);
            Map<String, Set<Authorization>> authorizations = current.authorizations();
            if (!authorizations.equals(union(old.authorizations(), authorizations))) {
                return false;
            }
            old.user.authorizations().clear();
            current.user.authorizations().clear();
            return !SessionData.differ(old.user, current.user);
        } catch (ReflectiveOperationException | RuntimeException e) {
            return false; // a user that cannot be inspected is an ordinary value
        }
    }

    /** Gives the first holder the authorizations of both. Each has passed {@link #onlyGainsAuthorizations}. */
    static void addAuthorizations(Object holder, Object other) {
        try {
            SessionUser target = new SessionUser(holder);
            target.grant(union(target.authorizations(), new SessionUser(other).authorizations()));
            ((ClusterSerializable) holder).readFromBuffer(0, target.header.appendBuffer(encode(target.user)));
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("cannot merge the authorizations of a web session's user: " + e, e);
        }
    }

    /** Returns a copy, by provider. Vert.x 4 and 5 have no common method for this. */
    private Map<String, Set<Authorization>> authorizations() throws ReflectiveOperationException {
        Map<String, Set<Authorization>> all = new HashMap<>();
        BiConsumer<String, Authorization> collect = (provider, authorization) ->
                all.computeIfAbsent(provider, absent -> new HashSet<>()).add(authorization);
        Authorizations source = user.authorizations();
        try {
            Authorizations.class.getMethod("forEach", BiConsumer.class).invoke(source, collect);
        } catch (NoSuchMethodException onVertx4) {
            for (Object provider : (Set<?>) Authorizations.class.getMethod("getProviderIds").invoke(source)) {
                ((Set<?>) Authorizations.class.getMethod("get", String.class).invoke(source, provider))
                        .forEach(each -> collect.accept((String) provider, (Authorization) each));
            }
        }
        return all;
    }

    private void grant(Map<String, Set<Authorization>> all) throws ReflectiveOperationException {
        Authorizations target = user.authorizations();
        try {
            Authorizations.class.getMethod("putAll", Map.class).invoke(target, all);
        } catch (NoSuchMethodException onVertx4) {
            for (String provider : all.keySet()) {
                Authorizations.class.getMethod("add", String.class, Set.class)
                        .invoke(target, provider, all.get(provider));
            }
        }
    }

    private static Map<String, Set<Authorization>> union(Map<String, Set<Authorization>> target,
            Map<String, Set<Authorization>> other) {
        other.forEach((provider, added) -> target.computeIfAbsent(provider, absent -> new HashSet<>()).addAll(added));
        return target;
    }

    private static Buffer encode(Object value) {
        Buffer buffer = Buffer.buffer();
        ((ClusterSerializable) value).writeToBuffer(buffer);
        return buffer;
    }
}
