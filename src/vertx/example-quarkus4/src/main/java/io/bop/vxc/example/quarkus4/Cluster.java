package io.bop.vxc.example.quarkus4;

import io.bop.vxc.vertx.BopClusterManager;
import io.quarkus.runtime.Startup;
import io.smallrye.common.annotation.Identifier;
import io.vertx.core.Vertx;
import jakarta.enterprise.inject.Disposes;
import jakarta.enterprise.inject.Produces;
import jakarta.inject.Singleton;

/**
 * Provides a clustered Vert.x instance, which beans inject as {@code @Identifier("clustered") Vertx}. A {@code Vertx}
 * without that qualifier and {@code @ConsumeEvent} use the instance of Quarkus, which is never clustered.
 */
@Singleton
public class Cluster {
    /** Joins during startup, so that an application without a cluster fails to start. */
    @Produces
    @Singleton
    @Startup
    @Identifier("clustered")
    Vertx join() {
        return Vertx.builder().withClusterManager(new BopClusterManager()).buildClustered().await();
    }

    /** Leaves at shutdown, which releases this replica's locks without waiting for its session to expire. */
    void leave(@Disposes @Identifier("clustered") Vertx vertx) {
        vertx.close().await();
    }
}
