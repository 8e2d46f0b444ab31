package io.bop.vxc.vertx.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.testing.Wait;
import io.bop.vxc.vertx.node.HaEntry.Verticle;
import io.vertx.core.AbstractVerticle;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class HaVerticlesTest {
    private static String entry(Object deployment) {
        return "{\"verticles\":[{\"dep_id\":\"" + deployment + "\",\"verticle_name\":\"v\",\"options\":{}}]}";
    }

    @Test
    void aSuspensionThatOvertakesTheStopKeepsTheIdentity() {
        Vertx vertx = Vertx.vertx();
        CompletableFuture<Promise<Void>> stopping = new CompletableFuture<>();
        CompletableFuture<Void> changed = new CompletableFuture<>();
        try {
            String id = Wait.of(vertx.deployVerticle(new AbstractVerticle() {
                @Override
                public void stop(Promise<Void> stopped) {
                    stopping.complete(stopped);
                }
            }).toCompletionStage());
            HaVerticles verticles = new HaVerticles("self", vertx, null,
                    () -> changed.complete(null), (delay, task) -> { });
            verticles.report(entry(id));
            vertx.undeploy(id); // without a report, like a suspension
            Wait.of(stopping);
            verticles.cutOff();
            Wait.of(changed);
            verticles.back();
            verticles.report(entry("redeployed"));
            assertEquals(id, verticles.entry().verticles.get(0).id);
        } finally {
            stopping.thenAccept(Promise::complete);
            Wait.of(vertx.close().toCompletionStage());
        }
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
