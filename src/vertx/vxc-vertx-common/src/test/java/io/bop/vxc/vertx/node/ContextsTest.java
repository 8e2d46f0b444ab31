package io.bop.vxc.vertx.node;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.VxcClient;
import io.bop.vxc.VxcOptions;
import io.bop.vxc.testing.Wait;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

class ContextsTest {
    private static Context closed;

    @BeforeAll
    static void closeAContext() {
        Vertx vertx = Vertx.vertx();
        closed = vertx.getOrCreateContext();
        vertx.close();
        Wait.until("the context rejects tasks", () -> {
            try {
                closed.runOnContext(none -> { });
                return false;
            } catch (RejectedExecutionException e) {
                return true;
            }
        });
    }

    @Test
    void aTaskForAClosedContextRunsImmediately() {
        CompletableFuture<Thread> thread = new CompletableFuture<>();
        Contexts.run(closed, () -> thread.complete(Thread.currentThread()));
        assertSame(Thread.currentThread(), thread.getNow(null));
    }

    @Test
    void aTaskForAClosedContextNeverRunsOnAnIoThread() {
        CompletableFuture<Boolean> submittedOnIoThread = new CompletableFuture<>();
        CompletableFuture<Boolean> ranOnIoThread = new CompletableFuture<>();
        VxcClient client = VxcClient.create(new VxcOptions("127.0.0.1:1").transport((address, host) -> {
            submittedOnIoThread.complete(VxcClient.isIoThread());
            Contexts.run(closed, () -> ranOnIoThread.complete(VxcClient.isIoThread()));
            throw new IOException("this test opens no socket");
        }));
        try {
            assertTrue(Wait.of(submittedOnIoThread));
            assertFalse(Wait.of(ranOnIoThread));
        } finally {
            client.close();
        }
    }
}
