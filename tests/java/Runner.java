import java.io.IOException;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.platform.engine.FilterResult;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.Launcher;
import org.junit.platform.launcher.PostDiscoveryFilter;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/**
 * {@code Runner OUTPUT CLASS[,METHOD|,PROPERTY=VALUE]...}: runs each JUnit class without these methods and with these
 * system properties, and writes one TAP line per case to OUTPUT. A skipped case, a failed assumption, a class without
 * cases and an unknown method are failures.
 */
public final class Runner implements TestExecutionListener {
    private final PrintStream output;
    private String className;
    private int results;
    private boolean failed;

    private Runner(PrintStream output) {
        this.output = output;
    }

    public static void main(String[] arguments) throws IOException {
        Runner runner = new Runner(new PrintStream(arguments[0], "UTF-8"));
        Launcher launcher = LauncherFactory.create();
        for (int i = 1; i < arguments.length; i++) {
            Map<Boolean, List<String>> words = Stream.of(arguments[i].split(","))
                    .collect(Collectors.partitioningBy(word -> word.contains("=")));
            List<String> names = words.get(false);
            words.get(true).forEach(word -> System.setProperty(word.split("=")[0], word.split("=")[1]));
            runner.run(launcher, names.get(0), names.subList(1, names.size()));
            words.get(true).forEach(word -> System.clearProperty(word.split("=")[0]));
        }
        if (runner.results == 0) {
            runner.report(false, "no test class was selected");
        }
        runner.output.println("1.." + runner.results);
        runner.output.close();
        System.exit(runner.failed ? 1 : 0); // tests may leave non-daemon threads
    }

    private void run(Launcher launcher, String name, List<String> excluded) {
        className = name.substring(name.lastIndexOf('.') + 1);
        int before = results;
        long startNs = System.nanoTime();
        Set<String> unknown = new TreeSet<>(excluded);
        PostDiscoveryFilter filter = test -> {
            String method = test.getSource().filter(MethodSource.class::isInstance)
                    .map(source -> ((MethodSource) source).getMethodName()).orElse("");
            unknown.remove(method);
            return FilterResult.includedIf(!excluded.contains(method));
        };
        try {
            launcher.execute(LauncherDiscoveryRequestBuilder.request()
                    .selectors(DiscoverySelectors.selectClass(name)).filters(filter).build(), this);
        } catch (RuntimeException | Error e) {
            report(false, className + " cannot run");
            printTrace(e);
        }
        unknown.forEach(method -> report(false, className + " has no test " + method + " to exclude"));
        if (results == before) {
            report(false, className + " has no test cases");
        }
        output.printf("# %s took %d ms%n", className, TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNs));
    }

    @Override
    public void executionStarted(TestIdentifier test) {
        if (test.getUniqueIdObject().getLastSegment().getType().equals("class-template-invocation")) {
            output.println("# " + className + " " + test.getDisplayName()); // the names of its cases lack the arguments
        }
    }

    @Override
    public void executionSkipped(TestIdentifier test, String reason) {
        report(false, name(test) + " was skipped: " + reason);
    }

    @Override
    public void executionFinished(TestIdentifier test, TestExecutionResult result) {
        boolean passed = result.getStatus() == TestExecutionResult.Status.SUCCESSFUL;
        if (test.isTest() || !passed) {
            report(passed, name(test));
            result.getThrowable().ifPresent(this::printTrace);
        }
    }

    private String name(TestIdentifier test) {
        return className + "." + test.getLegacyReportingName();
    }

    private void report(boolean passed, String description) {
        results++;
        failed |= !passed;
        output.println((passed ? "ok " : "not ok ") + description.replaceAll("\\p{Cntrl}", " "));
    }

    private void printTrace(Throwable failure) {
        StringWriter trace = new StringWriter();
        failure.printStackTrace(new PrintWriter(trace));
        Stream.of(trace.toString().split("\n")).filter(line -> !line.startsWith("\tat org.junit."))
                .forEach(line -> output.println("# " + line));
    }
}
