package io.bop.vxc.vertx.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.bop.vxc.testing.Wait;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

class OrderedThreadTest {
    @Test
    void anErrorIsReportedOrFailsItsCallAndLaterTasksRun() {
        List<Throwable> reported = new CopyOnWriteArrayList<>();
        OrderedThread thread = new OrderedThread("test", reported::add);
        Error error = new StackOverflowError();
        thread.execute(() -> {
            throw error;
        });
        assertSame(error, assertThrows(StackOverflowError.class, () -> Wait.of(thread.call(() -> {
            throw error;
        }))));
        assertEquals("next", Wait.of(thread.call(() -> CompletableFuture.completedFuture("next"))));
        assertEquals(Collections.singletonList(error), reported);
    }

    @Test
    void aRetiredThreadExitsAndLaterTasksStillRun() {
        OrderedThreads threads = new OrderedThreads(failure -> { });
        OrderedThread thread = threads.create("test");
        Thread first = Wait.of(thread.call(() -> CompletableFuture.completedFuture(Thread.currentThread())));
        threads.retire();
        Wait.until("the thread has exited", () -> !first.isAlive());
        assertEquals("later", Wait.of(thread.call(() -> CompletableFuture.completedFuture("later"))));
    }
}
