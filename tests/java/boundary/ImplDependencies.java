import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.spi.ToolProvider;

/**
 * Checks the package dependencies of a directory of classes: only X and its subpackages use X.impl, and an impl package
 * does not depend, even indirectly, on a package that uses it. The released packages have cycles and cannot move.
 */
public final class ImplDependencies {
    private static final Pattern EDGE = Pattern.compile("(?m)^ +(io[.]bop\\S+) +-> +(io[.]bop\\S+)");

    private final Map<String, Set<String>> uses = new TreeMap<>();

    private ImplDependencies(String classes) {
        StringWriter output = new StringWriter();
        PrintWriter writer = new PrintWriter(output);
        int status = ToolProvider.findFirst("jdeps").orElseThrow().run(writer, writer, "-verbose:package", classes);
        EDGE.matcher(output.toString()).results()
                .forEach(edge -> uses.computeIfAbsent(edge.group(1), from -> new TreeSet<>()).add(edge.group(2)));
        if (status != 0 || uses.isEmpty()) {
            throw new IllegalStateException("jdeps reported no dependencies: " + output);
        }
    }

    public static void main(String[] arguments) {
        List<String> violations = new ImplDependencies(arguments[0]).violations();
        violations.forEach(System.out::println);
        System.exit(violations.isEmpty() ? 0 : 1);
    }

    /** @param name of a package or a type */
    static boolean isImpl(String name) {
        return (name + ".").contains(".impl.");
    }

    private List<String> violations() {
        List<String> found = new ArrayList<>();
        uses.forEach((user, targets) -> targets.stream().filter(ImplDependencies::isImpl).forEach(impl -> {
            String owner = impl.substring(0, (impl + ".").indexOf(".impl."));
            if (!(user + ".").startsWith(owner + ".")) {
                found.add(user + " uses " + impl + ", which is private to " + owner);
            }
            if (reaches(impl, user, new HashSet<>())) {
                found.add(user + " uses " + impl + ", which depends on it in turn");
            }
        }));
        return found;
    }

    private boolean reaches(String from, String to, Set<String> visited) {
        return from.equals(to) || visited.add(from)
                && uses.getOrDefault(from, Set.of()).stream().anyMatch(next -> reaches(next, to, visited));
    }
}
