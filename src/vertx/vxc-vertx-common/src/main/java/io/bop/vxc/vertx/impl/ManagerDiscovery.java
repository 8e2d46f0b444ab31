package io.bop.vxc.vertx.impl;

import io.vertx.core.VertxException;
import io.vertx.core.spi.VertxServiceProvider;
import java.util.ServiceLoader;

/**
 * Vert.x uses the first cluster manager on the class path. If that is a leftover of a migration, the application's
 * locks would not exclude those of its migrated peers. The manager therefore takes its place, and fails the join. An
 * unclustered Vert.x never joins, and so is not affected.
 */
public final class ManagerDiscovery {
    private ManagerDiscovery() {
    }

    /** Returns whether Vert.x finds a manager of this class on the class path. */
    public static boolean finds(Class<?> manager) {
        for (VertxServiceProvider provider : ServiceLoader.load(VertxServiceProvider.class)) {
            if (provider.getClass() == manager) {
                return true;
            }
        }
        return false;
    }

    /** Returns the failure of the join. */
    public static VertxException conflict(Class<?> other) {
        return new VertxException("cannot join the cluster: Vert.x would use " + other.getName() + ", which precedes"
                + " BopClusterManager on the class path; remove that dependency, or choose a manager with"
                + " Vertx.builder().withClusterManager(...)", true);
    }
}
