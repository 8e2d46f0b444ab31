package io.bop.vxc.vertx.node;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.testing.Wait;
import io.bop.vxc.vertx.node.HaEntry.Verticle;
import io.vertx.core.Vertx;
import org.junit.jupiter.api.Test;

class HaVerticlesTest {
    private static String entry(int deployment) {
        return "{\"verticles\":[{\"dep_id\":\"" + deployment + "\",\"verticle_name\":\"v\",\"options\":{}}]}";
    }

    @Test
    void theEntryListsTheLatestUndeployedVerticlesUpToItsLimit() {
        Vertx vertx = Vertx.vertx();
        try {
            HaVerticles verticles = new HaVerticles("self", vertx, null, () -> { }, (delay, task) -> { });
            Verticle first = HaEntry.parse("other", entry(0)).verticles.get(0);
            for (int i = 0; i <= HaVerticles.UNDEPLOYED_MAX; i++) {
                verticles.report(entry(i)); // replaces the previous deployment
            }
            assertTrue(verticles.entry().supersedes(first, "other"));
            verticles.report(entry(-1));
            assertFalse(verticles.entry().supersedes(first, "other"));
        } finally {
            Wait.of(vertx.close().toCompletionStage());
        }
    }
}
