package io.bop.vxc.vertx.web.impl;

import java.util.AbstractMap;
import java.util.Collections;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;

/** A view of a session's values that records which of them a request uses. Thread-safe. */
final class TrackedValues extends AbstractMap<String, Object> implements ConcurrentMap<String, Object> {
    private final Map<String, Object> values;
    private final Usage usage;

    /** What a request depends on. Writes count too, because writing the old value is not visible as a change. */
    static final class Usage {
        private final Set<Object> keys = ConcurrentHashMap.newKeySet();
        private volatile boolean all;
        private volatile boolean emptiness;

        Usage copy() {
            Usage copy = new Usage();
            copy.keys.addAll(keys);
            copy.all = all;
            copy.emptiness = emptiness;
            return copy;
        }

        boolean isOutdatedBy(Set<String> changedKeys, boolean emptinessChanged) {
            return emptiness && emptinessChanged
                    || (all ? !changedKeys.isEmpty() : !Collections.disjoint(keys, changedKeys));
        }
    }

    /** @param values a concurrent map */
    TrackedValues(Map<String, Object> values, Usage usage) {
        this.values = values;
        this.usage = usage;
    }

    private Map<String, Object> using(Object key) {
        usage.keys.add(key);
        return values;
    }

    @Override
    public Object get(Object key) {
        return using(key).get(key);
    }

    @Override
    public boolean containsKey(Object key) {
        return using(key).containsKey(key);
    }

    @Override
    public Object put(String key, Object value) {
        return using(key).put(key, value);
    }

    @Override
    public Object putIfAbsent(String key, Object value) {
        return using(key).putIfAbsent(key, value);
    }

    @Override
    public Object remove(Object key) {
        return using(key).remove(key);
    }

    @Override
    public boolean remove(Object key, Object value) {
        return using(key).remove(key, value);
    }

    @Override
    public Object replace(String key, Object value) {
        return using(key).replace(key, value);
    }

    @Override
    public boolean replace(String key, Object expected, Object value) {
        return using(key).replace(key, expected, value);
    }

    @Override
    public boolean isEmpty() {
        usage.emptiness = true;
        return values.isEmpty();
    }

    /** AbstractMap derives every other operation from this one, including size and clear. */
    @Override
    public Set<Entry<String, Object>> entrySet() {
        usage.all = true;
        return values.entrySet();
    }
}
