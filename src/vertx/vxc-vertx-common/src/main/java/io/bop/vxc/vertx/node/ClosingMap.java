package io.bop.vxc.vertx.node;

import java.util.AbstractMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentMap;

/**
 * The blocking map of Vert.x' HA. While Vert.x closes it changes its own entry there, which must not wait for a cluster
 * that is away. Thread-safe as the map is.
 */
final class ClosingMap<K, V> extends AbstractMap<K, V> implements ConcurrentMap<K, V> {
    private final Map<K, V> map;
    private final Farewell farewell;

    ClosingMap(Map<K, V> map, Farewell farewell) {
        this.map = map;
        this.farewell = farewell;
    }

    @Override
    public V put(K key, V value) {
        return farewell.unlessAway(() -> map.put(key, value));
    }

    @Override
    public V remove(Object key) {
        return farewell.unlessAway(() -> map.remove(key));
    }

    // ---- what Vert.x does not do while it closes ----

    @Override
    public V get(Object key) {
        return map.get(key);
    }

    @Override
    public boolean containsKey(Object key) {
        return map.containsKey(key);
    }

    @Override
    public void clear() {
        map.clear();
    }

    @Override
    public int size() {
        return map.size();
    }

    @Override
    public V putIfAbsent(K key, V value) {
        return map.putIfAbsent(key, value);
    }

    @Override
    public boolean remove(Object key, Object value) {
        return map.remove(key, value);
    }

    @Override
    public V replace(K key, V value) {
        return map.replace(key, value);
    }

    @Override
    public boolean replace(K key, V oldValue, V newValue) {
        return map.replace(key, oldValue, newValue);
    }

    @Override
    public Set<Entry<K, V>> entrySet() {
        return map.entrySet();
    }
}
