import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.platform.engine.FilterResult;
import org.junit.platform.engine.TestSource;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.Launcher;
import org.junit.platform.launcher.PostDiscoveryFilter;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary.Failure;

/**
 * {@code Planted BUGS MODULE WORK}: plants each bug of the file BUGS whose test is in MODULE in a copy of one source
 * file, and requires that test to fail. All bugs share this JVM, because starting the compiler and JUnit takes most of
 * the time.
 */
public final class Planted {
    private final Map<String, String> bug;
    private final Path module;
    private final Path directory;
    private final List<String> classPath = new ArrayList<>();

    private Planted(Map<String, String> bug, Path module, Path work) throws IOException {
        this.bug = bug;
        this.module = module;
        directory = Files.createDirectory(work.resolve(bug.get("bug")));
        classPath.add(directory.toString());
        classPath.add(module.resolve("target/test-classes").toString());
        classPath.add(module.resolve("target/classes").toString());
        classPath.addAll(List.of(Files.readString(module.resolve("target/test-classpath")).split(":")));
    }

    public static void main(String[] arguments) throws IOException, ClassNotFoundException {
        List<Map<String, String>> bugs = parse(Path.of(arguments[0]));
        bugs.removeIf(bug -> !Path.of(arguments[1]).endsWith(bug.getOrDefault("module", "vxc-client")));
        boolean passed = !bugs.isEmpty();
        for (Map<String, String> bug : bugs) {
            String problem = new Planted(bug, Path.of(arguments[1]), Path.of(arguments[2])).check();
            System.out.println((problem == null ? "ok " : "not ok ") + bug.get("test") + " finds " + bug.get("bug")
                    + (problem == null ? "" : ": " + problem));
            passed &= problem == null;
        }
        System.exit(passed ? 0 : 1);
    }

    private static List<Map<String, String>> parse(Path file) throws IOException {
        List<Map<String, String>> bugs = new ArrayList<>();
        for (String line : Files.readAllLines(file)) {
            if (!line.isEmpty() && !line.startsWith("#")) {
                String[] field = line.split(" +", 2);
                if (field[0].equals("bug")) {
                    bugs.add(new HashMap<>());
                }
                bugs.get(bugs.size() - 1).put(field[0], field[1]);
            }
        }
        return bugs;
    }

    /** Returns {@code null} if the test finds the bug. */
    private String check() throws IOException, ClassNotFoundException {
        Path original = Stream.of(module, module.resolveSibling("vxc-vertx-common"), module.resolveSibling("vxc-client"))
                .map(each -> each.resolve("src/main/java/io/bop/vxc").resolve(bug.get("file")))
                .filter(Files::exists).findFirst().orElseThrow(() -> new NoSuchFileException(bug.get("file")));
        String source = Files.readString(original);
        String from = bug.get("from");
        if (!source.contains(from) || source.indexOf(from) != source.lastIndexOf(from)) {
            return bug.get("file") + " must contain \"" + from + "\" exactly once; update bugs.txt";
        }
        Path copy = Files.writeString(directory.resolve(original.getFileName()), source.replace(from, bug.get("to")));
        if (ToolProvider.getSystemJavaCompiler().run(null, null, null, "-proc:none", "-d", directory.toString(),
                "-cp", String.join(":", classPath), copy.toString()) != 0) {
            return "the modified file does not compile";
        }
        List<String> failed = failedCases();
        return failed.contains(bug.get("fails")) ? null : bug.get("fails") + " must fail, but these do: " + failed;
    }

    private List<String> failedCases() throws IOException, ClassNotFoundException {
        List<URL> path = new ArrayList<>();
        for (String entry : classPath) {
            path.add(Path.of(entry).toUri().toURL());
        }
        // The cases of an integration test take seconds each.
        PostDiscoveryFilter filter = test -> FilterResult.includedIf(!bug.get("test").endsWith("IT")
                || methodOf(test.getSource()).equals(bug.get("fails")));
        SummaryGeneratingListener listener = new SummaryGeneratingListener();
        // The loader stays open for threads that outlive the test.
        ClassLoader loader = new URLClassLoader(path.toArray(URL[]::new));
        Launcher launcher = LauncherFactory.create();
        Thread.currentThread().setContextClassLoader(loader);
        launcher.execute(LauncherDiscoveryRequestBuilder.request().filters(filter)
                .selectors(DiscoverySelectors.selectClass(loader.loadClass("io.bop.vxc." + bug.get("test")))).build(),
                listener);
        Thread.currentThread().setContextClassLoader(ClassLoader.getSystemClassLoader());
        return listener.getSummary().getFailures().stream().map(Failure::getTestIdentifier)
                .flatMap(test -> Stream.of(methodOf(test.getSource()), test.getDisplayName().replace("scenario ", "")))
                .collect(Collectors.toList());
    }

    private static String methodOf(Optional<TestSource> source) {
        return source.filter(MethodSource.class::isInstance).map(each -> ((MethodSource) each).getMethodName())
                .orElse("");
    }
}
