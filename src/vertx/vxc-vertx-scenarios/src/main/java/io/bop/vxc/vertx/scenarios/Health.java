package io.bop.vxc.vertx.scenarios;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.VertxException;
import io.vertx.ext.healthchecks.Status;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

/** What a health check says while the server is there, while it is not, and of a Vert.x that is in no cluster. */
public abstract class Health extends Scenario {
    private static final Generation GENERATION = Generation.present();

    private static Status check(Vertx vertx) {
        return check(GENERATION.healthCheck(vertx));
    }

    private static Status check(Handler<Promise<Status>> procedure) {
        Promise<Status> promise = Promise.promise();
        procedure.handle(promise);
        return of(promise.future());
    }

    @Test
    void itIsDownWhileTheServerIs() {
        Vxcd server = alone();
        Vertx vertx = join(config(server)).vertx;
        AtomicReference<Status> last = new AtomicReference<>();
        Wait.until("it is up", () -> last.updateAndGet(previous -> check(vertx)).isOk()); // a slow server is down
        Status up = last.get();
        assertEquals(1, up.getData().getInteger("nodes"), up.getData()::encode);
        Handler<Promise<Status>> brief = GENERATION.healthCheck(vertx, false);
        Wait.until("it is up", () -> last.updateAndGet(previous -> check(brief)).isOk());
        assertEquals(Status.OK().toJson(), last.get().toJson());
        server.kill();
        assertEquals(Status.KO().toJson(), check(brief).toJson());
        Status down = check(vertx);
        assertFalse(down.isOk());
        assertTrue(down.getData().getString("reason").contains(server.endpoint()), down.getData()::encode);
        server.start();
        Wait.until("it is up again", () -> check(vertx).isOk());
    }

    @Test
    void aVertxWithoutOurManagerIsAMistake() {
        Vertx vertx = Vertx.vertx();
        try {
            VertxException failure = assertThrows(VertxException.class, () -> GENERATION.healthCheck(vertx));
            assertEquals("this Vert.x instance does not use BopClusterManager; its cluster manager is none",
                    failure.getMessage());
        } finally {
            of(vertx.close());
        }
    }
}
