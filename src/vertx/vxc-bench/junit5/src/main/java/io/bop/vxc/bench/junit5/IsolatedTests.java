package io.bop.vxc.bench.junit5;

import io.bop.vxc.junit5.VertxCluster;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/** Runs empty tests with the JUnit extension, and prints their durations in milliseconds as a JSON array. */
public final class IsolatedTests implements TestExecutionListener {
    private static final int TESTS = 21;

    private final List<Double> durationsMs = new ArrayList<>();
    private long previousEndNs = System.nanoTime(); // so that work between two tests counts too

    static class Empty {
        @RepeatedTest(TESTS)
        void empty() {
        }
    }

    @VertxCluster
    static class OneNode extends Empty {
    }

    @VertxCluster(nodes = 3)
    static class ThreeNodes extends Empty {
    }

    private IsolatedTests() {
    }

    /** The argument is the simple name of a test class. */
    public static void main(String[] arguments) {
        IsolatedTests run = new IsolatedTests();
        LauncherFactory.create().execute(LauncherDiscoveryRequestBuilder.request()
                .selectors(DiscoverySelectors.selectClass(IsolatedTests.class.getName() + '$' + arguments[0])).build(),
                run);
        System.out.println(run.durationsMs);
        System.exit(run.durationsMs.size() == TESTS ? 0 : 1);
    }

    @Override
    public void executionFinished(TestIdentifier test, TestExecutionResult result) {
        long nowNs = System.nanoTime();
        result.getThrowable().ifPresent(Throwable::printStackTrace);
        if (test.isTest() && result.getStatus() == TestExecutionResult.Status.SUCCESSFUL) {
            durationsMs.add((nowNs - previousEndNs) / 1e6);
            previousEndNs = nowNs;
        }
    }
}
