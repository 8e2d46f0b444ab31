package io.bop.vxc.vertx.node;

import java.util.AbstractMap;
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
    private final HighAvailability ha;

    HaInfoMap(String self, Map<String, String> cluster, HighAvailability ha) {
        this.self = self;
        this.cluster = cluster;
        this.ha = ha;
    }

    @Override
    public String get(Object node) {
        return ha.get(node);
    }

    @Override
    public boolean containsKey(Object node) {
        return get(node) != null;
    }

    @Override
    public String put(String node, String info) {
        if (self.equals(node)) {
            return ha.putOwn(info);
        }
        return ha.isCutOff() ? null : cluster.put(node, info);
    }

    @Override
    public String remove(Object node) {
        return ha.prepareRemoval(node) ? cluster.remove(node) : null;
    }

    @Override
    public String putIfAbsent(String node, String info) {
        return ha.isCutOff() ? null : cluster.putIfAbsent(node, info);
    }

    @Override
    public boolean remove(Object node, Object info) {
        return !ha.isCutOff() && cluster.remove(node, info);
    }

    @Override
    public String replace(String node, String info) {
        return ha.isCutOff() ? null : cluster.replace(node, info);
    }

    @Override
    public boolean replace(String node, String oldInfo, String newInfo) {
        return !ha.isCutOff() && cluster.replace(node, oldInfo, newInfo);
    }

    @Override
    public Set<Entry<String, String>> entrySet() {
        return ha.entries().entrySet();
    }
}
