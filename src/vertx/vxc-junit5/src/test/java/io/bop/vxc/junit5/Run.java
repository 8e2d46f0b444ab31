package io.bop.vxc.junit5;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/** A complete JUnit run of one class, as a build tool starts it. */
final class Run implements TestExecutionListener {
    private final AtomicInteger passed = new AtomicInteger();
    private final List<String> failures = new CopyOnWriteArrayList<>(); // the name of the test and its stack trace

    private Run() {
    }

    /** Runs the named class, and fails unless all its tests pass. */
    public static void main(String[] arguments) throws ClassNotFoundException {
        Run run = of(Class.forName(arguments[0]), Map.of());
        run.expect(Math.max(run.passed.get(), 1));
    }

    static Run of(Class<?> tests, Map<String, String> parameters) {
        Run run = new Run();
        LauncherFactory.create().execute(LauncherDiscoveryRequestBuilder.request()
                .selectors(DiscoverySelectors.selectClass(tests)).configurationParameters(parameters).build(), run);
        return run;
    }

    @Override
    public void executionFinished(TestIdentifier test, TestExecutionResult result) {
        if (result.getThrowable().isPresent()) {
            StringWriter trace = new StringWriter();
            result.getThrowable().get().printStackTrace(new PrintWriter(trace));
            failures.add(test.getDisplayName() + ": " + trace);
        } else if (test.isTest()) {
            passed.incrementAndGet();
        }
    }

    /** Asserts the number of passed tests, and that there is exactly one failure with each of the texts. */
    void expect(int passedCount, String... failureTexts) {
        List<String> rest = new ArrayList<>(failures);
        for (String text : failureTexts) {
            assertTrue(rest.remove(rest.stream().filter(each -> each.contains(text)).findFirst().orElse(null)),
                    () -> "no failure has \"" + text + "\": " + failures);
        }
        assertEquals(List.of(), rest);
        assertEquals(passedCount, passed.get());
    }
}
