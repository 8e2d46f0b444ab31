package io.bop.vxc.vertx.web.impl;

import java.lang.ref.WeakReference;
import java.util.Map;
import java.util.WeakHashMap;

/**
 * Finds the copy of a session on whose behalf an id is deleted. SessionHandler passes only the id, both for a logout
 * and for a regeneration, but each copy has its own instance of that string. Thread-safe.
 */
final class IdOwners {
    private final Map<Key, WeakReference<WebSession>> owners = new WeakHashMap<>();

    private static final class Key {
        final Object id;

        Key(String id) {
            this.id = id;
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof Key && ((Key) other).id == id;
        }

        @Override
        public int hashCode() {
            return System.identityHashCode(id);
        }
    }

    /** Returns an object that the owner must keep. The registration ends when that is garbage collected. */
    synchronized Object register(String id, WebSession owner) {
        Key key = new Key(id);
        owners.putIfAbsent(key, new WeakReference<>(owner));
        return key;
    }

    /** Returns null if this instance of the id is not registered. */
    synchronized WebSession find(String id) {
        WeakReference<WebSession> owner = owners.get(new Key(id));
        return owner == null ? null : owner.get();
    }
}
