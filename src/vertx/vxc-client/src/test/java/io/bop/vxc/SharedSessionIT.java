package io.bop.vxc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.testing.Proxy;
import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Locks and writes in one session, through a proxy and across restarts of the server. */
class SharedSessionIT {
    private static final int WAITERS = 20_000;
    private static final int WRITES = 2 * Limits.PENDING_MAX;

    private Vxcd server;
    private Proxy proxy;
    private VxcClient client;

    @BeforeEach
    void start(@TempDir Path directory) {
        server = Vxcd.hidden(directory.resolve("data"));
        proxy = server.proxy();
    }

    private void connect(long graceMs) {
        client = VxcClient.create(new VxcOptions(proxy.endpoint()).onlyGivenEndpoints().timeoutMs(Wait.HANG_MS)
                .queueMax(2 * WAITERS).closeGraceMs(graceMs));
        Wait.of(client.openSession(Wait.NEVER_MS));
    }

    @AfterEach
    void stop() {
        client.abandon();
        proxy.close();
        server.close();
    }

    private List<CompletionStage<Long>> write() {
        List<CompletionStage<Long>> writes = new ArrayList<>();
        for (int i = 0; i < WRITES; i++) {
            writes.add(client.counter("n").addAndGet(1));
        }
        return writes;
    }

    @Test
    void queuedAcquiresBlockNeitherWritesNorReleases() {
        connect(0);
        HeldLock held = Wait.of(client.lock("l").acquire(0)).get();
        List<CompletionStage<Optional<HeldLock>>> waiters = new ArrayList<>();
        for (int i = 0; i < WAITERS; i++) {
            waiters.add(client.lock("l").acquire(VxcLock.FOREVER));
        }
        write().forEach(Wait::of);
        server.kill();
        server.start();
        assertEquals(WAITERS, Wait.of(client.lock("l").info()).get().waiting());
        assertTrue(Wait.of(held.release()));
        assertTrue(Wait.of(waiters.get(0)).get().isHeld());
        assertFalse(waiters.get(1).toCompletableFuture().isDone());
        waiters.forEach(waiter -> waiter.toCompletableFuture().cancel(true));
        write().forEach(Wait::of);
        Wait.until("the queue is empty", () -> Wait.of(client.lock("l").info()).get().waiting() == 0);
    }

    @Test
    void aPlannedRestartCostsABusyClientNoLock() throws InterruptedException {
        connect(500);
        HeldLock held = Wait.of(client.lock("l").acquire(0)).get();
        List<CompletionStage<Long>> writes = write();
        server.stop();
        Thread.sleep(500); // the outage must outlast the grace period
        server.start();
        writes.forEach(Wait::of);
        assertTrue(held.isHeld());
        assertEquals(WRITES, Wait.of(client.counter("n").get()));
    }
}
