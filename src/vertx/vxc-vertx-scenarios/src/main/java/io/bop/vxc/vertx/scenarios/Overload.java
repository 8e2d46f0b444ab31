package io.bop.vxc.vertx.scenarios;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bop.vxc.testing.Measure;
import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import io.vertx.core.AbstractVerticle;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import io.vertx.core.shareddata.AsyncMap;
import io.vertx.core.shareddata.Lock;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** A node serves a steady load again after a fault, and does not reject a burst that it can finish in time. */
public abstract class Overload extends Scenario {
    private static final int TIMEOUT_MS = 5000; // the default
    private static final int PAUSE_MS = 2500; // as long as a failover
    private static final int KEYS = 100;
    private static final byte[] VALUE = new byte[4000];
    private static final int CALLS_PER_SECOND = 400;
    private static final int CALLS_PER_LOCK = 40;
    private static final int BURST_CALLS = 10_000;

    /** Calls replace, whose responses fill the response cache, and takes free locks, at a fixed rate. */
    private static final class SteadyLoad extends AbstractVerticle {
        /** The number of consecutive calls, in submission order, that have succeeded. */
        volatile long streak;
        /** When a call last failed, or completed after more than a second. */
        volatile long troubleNs;
        volatile long submitted;
        volatile long completed;
        private final AsyncMap<Integer, byte[]> map;
        private final Deque<Future<?>> pending = new ArrayDeque<>();

        SteadyLoad(AsyncMap<Integer, byte[]> map) {
            this.map = map;
        }

        @Override
        public void start() {
            long beganNs = System.nanoTime();
            vertx.setPeriodic(10, timer -> {
                while (submitted < millisSince(beganNs) * CALLS_PER_SECOND / 1000) {
                    submit(submitted++);
                }
            });
        }

        private void submit(long number) {
            long beganNs = System.nanoTime();
            Future<?> call = number % CALLS_PER_LOCK != 0 ? map.replace((int) (number % KEYS), VALUE)
                    : vertx.sharedData().getLockWithTimeout("lock-" + number, TIMEOUT_MS).onSuccess(Lock::release);
            pending.add(call);
            call.onComplete(outcome -> {
                if (outcome.failed() || millisSince(beganNs) > 1000) {
                    troubleNs = System.nanoTime();
                }
                while (!pending.isEmpty() && pending.peek().isComplete()) {
                    streak = pending.remove().succeeded() ? streak + 1 : 0;
                    completed++;
                }
            });
        }

        /** Waits until this many seconds of calls, all submitted from now on, have succeeded in a row. */
        void awaitService(int seconds) {
            long calls = seconds * CALLS_PER_SECOND;
            long target = submitted + calls;
            Wait.until("all calls succeed", () -> completed >= target && streak >= calls);
        }
    }

    @Test
    void aSteadyLoadIsServedAgainAfterAPause() {
        Vxcd server = alone();
        Node patient = join(config(server));
        for (int key = 0; key < KEYS; key++) {
            of(patient.putting("steady", key, VALUE));
        }
        Node node = join(config(server).put("timeoutMs", TIMEOUT_MS));
        SteadyLoad load = new SteadyLoad(of(node.vertx.sharedData().getClusterWideMap("steady")));
        of(node.vertx.deployVerticle(() -> load, new DeploymentOptions()));
        load.awaitService(1);
        server.signal("STOP");
        pause(PAUSE_MS);
        server.signal("CONT");
        long resumedNs = System.nanoTime();
        load.awaitService(3);
        Measure.report("recovery_ms", TimeUnit.NANOSECONDS.toMillis(load.troubleNs - resumedNs));
    }

    /** Only an idle machine repeats a burst in a similar time, so the failures of the second one are measured. */
    @Test
    void aBurstThatCanFinishInTimeHasNoFailure() {
        JsonObject config = config(alone());
        Node patient = join(config.copy().put("timeoutMs", Wait.HANG_MS));
        long beganNs = System.nanoTime();
        assertEquals(0, failuresOfBurst(patient));
        long timeoutMs = Math.max(millisSince(beganNs) * 3 / 2, TIMEOUT_MS / 5);
        Measure.report("burst_failures", failuresOfBurst(join(config.put("timeoutMs", timeoutMs))));
    }

    /** Exceeds the sequence window and, with the old values, the response cache. */
    private static long failuresOfBurst(Node node) {
        AsyncMap<Integer, byte[]> map = of(node.vertx.sharedData().getClusterWideMap("burst"));
        List<Future<?>> calls = new ArrayList<>();
        for (int i = 0; i < BURST_CALLS; i++) {
            calls.add(i < KEYS ? map.put(i, VALUE) : map.replace(i % KEYS, VALUE));
        }
        of(Future.join(calls).otherwiseEmpty());
        return calls.stream().filter(Future::failed).count();
    }
}
