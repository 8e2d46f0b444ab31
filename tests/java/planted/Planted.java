import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import javax.tools.ToolProvider;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;

/**
 * {@code Planted BUGS MODULE WORK}: plants each bug of the file BUGS in a copy of one source file of MODULE, and
 * requires its test to fail. All bugs share this JVM, because starting the compiler and JUnit takes most of the time.
 */
public final class Planted {
    private final Map<String, String> bug;
    private final Path module;
    private final Path directory;

    private Planted(Map<String, String> bug, Path module, Path work) throws IOException {
        this.bug = bug;
        this.module = module;
        directory = Files.createDirectory(work.resolve(bug.get("bug")));
    }

    public static void main(String[] arguments) throws IOException, ClassNotFoundException {
        List<Map<String, String>> bugs = parse(Path.of(arguments[0]));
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
        Path original = module.resolve("src/main/java/io/bop/vxc").resolve(bug.get("file"));
        String source = Files.readString(original);
        String from = bug.get("from");
        if (!source.contains(from) || source.indexOf(from) != source.lastIndexOf(from)) {
            return bug.get("file") + " must contain \"" + from + "\" exactly once; update bugs.txt";
        }
        Path copy = Files.writeString(directory.resolve(original.getFileName()), source.replace(from, bug.get("to")));
        if (ToolProvider.getSystemJavaCompiler().run(null, null, null, "-proc:none", "-d", directory.toString(),
                "-cp", module.resolve("target/classes").toString(), copy.toString()) != 0) {
            return "the modified file does not compile";
        }
        List<String> failed = failedCases();
        return failed.contains(bug.get("fails")) ? null : bug.get("fails") + " must fail, but these do: " + failed;
    }

    private List<String> failedCases() throws IOException, ClassNotFoundException {
        URL[] path = {directory.toUri().toURL(), module.resolve("target/test-classes").toUri().toURL(),
            module.resolve("target/classes").toUri().toURL()};
        SummaryGeneratingListener listener = new SummaryGeneratingListener();
        try (URLClassLoader loader = new URLClassLoader(path)) {
            Class<?> test = loader.loadClass("io.bop.vxc." + bug.get("test"));
            LauncherFactory.create().execute(LauncherDiscoveryRequestBuilder.request()
                    .selectors(DiscoverySelectors.selectClass(test)).build(), listener);
        }
        return listener.getSummary().getFailures().stream()
                .map(failure -> failure.getTestIdentifier().getDisplayName().replaceAll("^scenario |[(][)]$", ""))
                .collect(Collectors.toList());
    }
}
