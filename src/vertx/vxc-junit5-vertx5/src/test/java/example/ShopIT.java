package example;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.junit5.NodeCustomizer;
import io.bop.vxc.junit5.TestCluster;
import io.bop.vxc.junit5.VertxCluster;
import io.bop.vxc.vertx.BopClusterManager;
import io.bop.vxc.vertx.data.FencedLock;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.json.JsonObject;
import io.vertx.core.shareddata.Counter;
import io.vertx.core.shareddata.Lock;
import io.vertx.junit5.VertxExtension;
import io.vertx.junit5.VertxTestContext;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The examples of docs/developers/testing.md. */
@VertxCluster(nodes = 2)
class ShopIT {
    @Test
    void ordersAreNumberedAcrossNodes(TestCluster cluster) {
        Counter first = cluster.vertx(0).sharedData().getCounter("orders").await();
        Counter second = cluster.vertx(1).sharedData().getCounter("orders").await();
        assertEquals(1, first.incrementAndGet().await());
        assertEquals(2, second.incrementAndGet().await());
    }

    @Test
    void anotherNodeLeadsAfterACrash(TestCluster cluster) {
        cluster.vertx(0).sharedData().getLock("leader").await();
        Future<Lock> successor = cluster.vertx(1).sharedData().getLock("leader");
        cluster.node(0).kill();
        successor.await();
    }

    @Test
    void aStaleLeaderHasTheSmallerToken(TestCluster cluster) {
        FencedLock stale = (FencedLock) cluster.vertx(0).sharedData().getLock("leader").await();
        cluster.node(0).cutOff();
        cluster.node(0).expireSession();
        FencedLock current = (FencedLock) cluster.vertx(1).sharedData().getLock("leader").await();
        assertTrue(stale.fencingToken() < current.fencingToken());
        cluster.node(0).reconnect();
        stale.lost().await();
    }

    static class HighAvailability implements NodeCustomizer {
        @Override
        public void customize(int index, VertxOptions options, JsonObject config) {
            options.setHAEnabled(true);
            config.put("clientName", "shop-" + index);
        }
    }

    @Test
    @VertxCluster(nodes = 3, config = "{\"sessionTimeoutMs\": 60000}", customizers = HighAvailability.class)
    void nodesCanBeConfigured(TestCluster cluster) {
        assertEquals("shop-2", cluster.node(2).manager().node().config().clientName());
    }

    @Test
    void theApplicationCanStartItsOwnNode(TestCluster cluster) {
        BopClusterManager manager = new BopClusterManager(cluster.managerConfig());
        Vertx own = Vertx.builder().withClusterManager(manager).buildClustered().await();
        try {
            assertEquals(3, manager.getNodes().size());
        } finally {
            own.close().await();
        }
    }

    @Test
    @ExtendWith(VertxExtension.class)
    void aMessageReachesAnotherNode(TestCluster cluster, VertxTestContext context) {
        cluster.vertx(0).eventBus().consumer("orders", order -> context.completeNow()).completion()
                .onComplete(context.succeeding(registered -> cluster.vertx(1).eventBus().send("orders", "tea")));
    }
}
