package io.bop.vxc;

import static io.bop.vxc.testing.Wait.of;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Where the stages of {@link Handle#direct} complete. The client's executor runs only when a test drains it. */
class DirectIT {
    private static final byte[] KEY = {1};

    private static Vxcd node;

    private final BlockingQueue<Runnable> executor = new LinkedBlockingQueue<>();
    private VxcClient client;

    @BeforeAll
    static void start(@TempDir Path folder) {
        node = Vxcd.alone(folder.resolve("node"));
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    @BeforeEach
    void connect() {
        client = VxcClient.create(new VxcOptions(node.endpoint()).timeoutMs(Wait.HANG_MS).executor(executor::add));
        drainUntil(client.openSession(Wait.HANG_MS));
    }

    @AfterEach
    void disconnect() {
        drainUntil(client.shutdown());
    }

    private <T> T drainUntil(CompletionStage<T> stage) {
        Wait.until("the stage completes", () -> {
            for (Runnable task; (task = executor.poll()) != null; ) {
                task.run();
            }
            return stage.toCompletableFuture().isDone();
        });
        return of(stage);
    }

    /** Checks that the call's completion is the executor's task with this number, and returns the stage. */
    private <T> CompletableFuture<T> queuedAs(int number, Supplier<CompletionStage<T>> call) {
        CompletableFuture<T> stage = call.get().toCompletableFuture();
        Wait.until("the completion is queued", () -> executor.size() == number);
        assertFalse(stage.isDone());
        return stage;
    }

    @Test
    void directCallsCompleteWithoutTheExecutor() {
        VxcMap map = client.map("plain").direct().withTimeout(Wait.HANG_MS);
        of(map.put(KEY, KEY));
        assertTrue(of(map.stale().containsKey(KEY)));
        assertEquals(1, of(client.counter("plain").direct().addAndGet(1)));
        assertTrue(of(of(client.lock("plain").direct().acquire(0)).get().release()));
        assertTrue(executor.isEmpty());
    }

    @Test
    void aDirectCallCompletesOnTheIoThread() {
        VxcLock lock = client.lock("thread").direct();
        HeldLock first = of(lock.acquire(0)).get();
        CompletionStage<Boolean> onIoThread = lock.acquire(Wait.HANG_MS).thenApply(held -> VxcClient.isIoThread());
        first.release();
        assertTrue(of(onIoThread));
        assertFalse(VxcClient.isIoThread());
    }

    @Test
    void waitingInACallbackIsAnErrorInsteadOfADeadlock() {
        VxcCounter counter = client.counter("waiting");
        drainUntil(counter.get().thenRun(() -> {
            CompletableFuture<Long> call = counter.direct().get().toCompletableFuture();
            assertThrows(IllegalStateException.class, () -> call.get(1, TimeUnit.MILLISECONDS));
            assertThrows(IllegalStateException.class, call::join);
        }));
    }

    @Test
    void aDirectCallDoesNotOvertakeAnEarlierCall() {
        VxcCounter counter = client.counter("order");
        List<Long> order = new CopyOnWriteArrayList<>();
        queuedAs(1, () -> counter.addAndGet(1).thenAccept(order::add));
        drainUntil(queuedAs(2, () -> counter.direct().addAndGet(1).thenAccept(order::add)));
        assertEquals(Arrays.asList(1L, 2L), order);
        assertEquals(3, of(counter.direct().addAndGet(1)), "the executor is bypassed again");
    }

    @Test
    void aDirectWriteCompletesAfterItsEvent() {
        List<String> order = new CopyOnWriteArrayList<>();
        drainUntil(client.watch(WatchTarget.map("watched"), event -> order.add("event")));
        drainUntil(queuedAs(2, () -> client.map("watched").direct().put(KEY, KEY).thenRun(() -> order.add("put"))));
        assertEquals(Arrays.asList("event", "put"), order);
    }

    @Test
    void aDirectCallWaitsForAListenerThatIsStillRunning() {
        VxcMap map = client.map("running").direct();
        CompletableFuture<CompletionStage<byte[]>> read = new CompletableFuture<>();
        drainUntil(client.watch(WatchTarget.map("running"), event -> read.complete(queuedAs(1, () -> map.get(KEY)))));
        try (VxcClient writer = VxcClient.create(new VxcOptions(node.endpoint()).timeoutMs(Wait.HANG_MS))) {
            of(writer.map("running").put(KEY, KEY));
        }
        drainUntil(drainUntil(read));
    }

    @Test
    void aFailureCompletesOnTheExecutor() {
        drainUntil(client.closeSession());
        CompletableFuture<Boolean> failed = queuedAs(1,
                () -> client.lock("no session").direct().acquire(0).handle((held, failure) -> failure != null));
        assertTrue(drainUntil(failed));
    }
}
