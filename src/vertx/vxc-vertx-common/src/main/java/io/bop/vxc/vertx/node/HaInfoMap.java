package io.bop.vxc.vertx.node;

import java.util.AbstractMap;
import java.util.Collections;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentMap;

/**
 * The map in which the nodes tell each other of their HA verticles, as Vert.x sees it. While the node is cut off it is
 * empty and takes nothing: Vert.x must not wait for the network to find out that there is no quorum. Thread-safe.
 */
final class HaInfoMap extends AbstractMap<String, String> implements ConcurrentMap<String, String> {
    private final String self;
    private final Map<String, String> cluster;
    private final HaVerticles verticles;

    HaInfoMap(String self, Map<String, String> cluster, HaVerticles verticles) {
        this.self = self;
        this.cluster = cluster;
        this.verticles = verticles;
    }

    @Override
    public String get(Object node) {
        return verticles.isCutOff() ? null : cluster.get(node);
    }

    @Override
    public boolean containsKey(Object node) {
        return !verticles.isCutOff() && cluster.containsKey(node);
    }

    @Override
    public String put(String node, String info) {
        String told = self.equals(node) ? verticles.told(info) : info;
        return told == null || verticles.isCutOff() ? null : cluster.put(node, told);
    }

    @Override
    public String remove(Object node) {
        if (self.equals(node)) {
            verticles.takenAway();
        }
        return verticles.isCutOff() ? null : cluster.remove(node);
    }

    @Override
    public String putIfAbsent(String node, String info) {
        return verticles.isCutOff() ? null : cluster.putIfAbsent(node, info);
    }

    @Override
    public boolean remove(Object node, Object info) {
        return !verticles.isCutOff() && cluster.remove(node, info);
    }

    @Override
    public String replace(String node, String info) {
        return verticles.isCutOff() ? null : cluster.replace(node, info);
    }

    @Override
    public boolean replace(String node, String oldInfo, String newInfo) {
        return !verticles.isCutOff() && cluster.replace(node, oldInfo, newInfo);
    }

    @Override
    public Set<Entry<String, String>> entrySet() {
        return verticles.isCutOff() ? Collections.emptySet() : cluster.entrySet();
    }
}
