package io.bop.vxc.junit5;

import io.bop.vxc.testing.Measure;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;

/** Measures what the extension adds to an empty test: the time from one test to the next, in a run of its own. */
class OverheadIT {
    private static final int TESTS = 10;
    private static final List<Long> TIMES_NS = new ArrayList<>();

    @VertxCluster(config = Calls.PATIENT)
    static class OneNode {
        @RepeatedTest(TESTS)
        void empty() {
            TIMES_NS.add(System.nanoTime());
        }
    }

    @VertxCluster(nodes = 3, config = Calls.PATIENT)
    static class ThreeNodes extends OneNode {
    }

    @Test
    void recordsTheTimePerTestAndTheIdleThreads() {
        measure("one_node_test_ms", OneNode.class);
        measure("three_node_test_ms", ThreeNodes.class);
        Measure.report("idle_threads", Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().matches(".*vxc-(dispatch|nodes|connection)-.*")).count());
    }

    private static void measure(String name, Class<?> tests) {
        TIMES_NS.clear();
        Run.of(tests, Map.of()).expect(TESTS);
        Measure.report(name, TimeUnit.NANOSECONDS.toMillis(TIMES_NS.get(TESTS - 1) - TIMES_NS.get(0)) / (TESTS - 1));
    }
}
