package io.bop.vxc.vertx;

import io.bop.vxc.testing.Wait;
import io.bop.vxc.vertx.scenarios.WebSessionStorage;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.json.JsonObject;
import io.vertx.test.fakecluster.FakeClusterManager;
import org.junit.jupiter.api.Test;

/** On Vert.x 4. */
class WebSessionStorageIT extends WebSessionStorage {
    @Test
    void anotherClusterManagerIsRejected() {
        VertxOptions options = new VertxOptions();
        options.getEventBusOptions().setHost("127.0.0.1");
        Vertx other = Wait.of(new ThisGeneration().clustered(new FakeClusterManager(), options).toCompletionStage());
        try {
            assertRejected(other, new JsonObject(), "has another cluster manager");
        } finally {
            Wait.of(other.close().toCompletionStage());
        }
    }
}
