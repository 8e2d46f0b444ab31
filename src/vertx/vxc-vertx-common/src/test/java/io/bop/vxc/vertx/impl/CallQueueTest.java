package io.bop.vxc.vertx.impl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.Limits;
import io.bop.vxc.core.Ordering;
import io.bop.vxc.vertx.impl.Turn.Kind;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** The limits of waiting. The scenario UnfinishedWrites covers the order. */
class CallQueueTest {
    private static final long TIMEOUT_MS = 1000;
    private static final Ordering LANE = Ordering.SUBMISSION.in("caller");

    private final Queue<Runnable> timers = new ArrayDeque<>();
    private final List<String> events = new ArrayList<>();
    private long nowNs;
    private final CallQueue queue =
            new CallQueue(TIMEOUT_MS, () -> "caller", () -> nowNs, (delayMs, task) -> timers.add(task));

    private Turn enter(Kind kind, long bytes) {
        return queue.enter(new Turn(kind, LANE).on("map", new byte[1]).holding(bytes));
    }

    private void write(String name) {
        Turn turn = enter(Kind.WRITE, 0);
        turn.due().whenComplete((due, failure) -> {
            events.add(failure == null ? name : name + " failed");
            turn.end();
        });
    }

    private void pass(long ms) {
        nowNs += TimeUnit.MILLISECONDS.toNanos(ms);
        timers.remove().run();
    }

    @Test
    void aCallThatTimesOutLetsNoLaterOnePass() {
        Turn series = enter(Kind.SERIES, 0);
        write("early");
        pass(TIMEOUT_MS - 1);
        write("late");
        queue.release("lock", LANE, () -> events.add("release"));
        queue.acquire("lock", () -> events.add("acquire"));
        pass(1);
        assertEquals(Arrays.asList("early failed"), events);
        series.end();
        assertEquals(Arrays.asList("early failed", "late", "release", "acquire"), events);
        assertTrue(queue.isIdle());
    }

    @Test
    void aReleaseWaitsWithoutLimitExceptForAnAbandonedSeries() {
        Turn series = enter(Kind.SERIES, 0);
        queue.release("first", LANE, () -> events.add("first"));
        enter(Kind.SERIES_ON_CONTEXT, 0);
        queue.release("second", LANE, () -> events.add("second"));
        pass(100 * TIMEOUT_MS);
        assertTrue(events.isEmpty());
        series.end();
        pass(0);
        assertEquals(Arrays.asList("first", "second"), events);
        assertTrue(queue.isIdle());
    }

    @Test
    void aLongQueueNeedsNoDeepStack() {
        Turn series = enter(Kind.SERIES, 0);
        for (int i = 0; i < 50_000; i++) {
            write("write");
        }
        series.end();
        assertEquals(50_000, events.size());
        assertTrue(queue.isIdle());
    }

    @Test
    void waitingCallsHoldLimitedMemory() {
        Turn series = enter(Kind.SERIES, 0);
        Turn large = enter(Kind.WRITE, Limits.QUEUE_BYTES_MAX + 1);
        write("excess");
        assertEquals(Arrays.asList("excess failed"), events);
        assertFalse(large.isDue());
        series.end();
        assertTrue(large.isDue());
    }
}
