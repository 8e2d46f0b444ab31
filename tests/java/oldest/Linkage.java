import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.lang.invoke.MethodType;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.spi.ToolProvider;
import java.util.stream.Stream;

/**
 * {@code Linkage DIRECTORY...}: prints each class, field and method of Vert.x or Netty that the class files in these
 * directories refer to and that the class path lacks, and then fails. The JVM would report one only when it is used.
 */
public final class Linkage {
    // A line of javap's constant pool: "#7 = Methodref #8.#9 // OWNER.NAME:DESCRIPTOR" or "#8 = Class #10 // OWNER".
    private static final Pattern REFERENCE =
            Pattern.compile("= (?:Class|\\w+ref) .*// (io/(?:vertx|netty)/[\\w/$]+)(?:[.]\"?([^\":]+)\"?:(\\S+))?");

    private Linkage() {
    }

    public static void main(String[] directories) throws IOException {
        Set<String> missing = new TreeSet<>();
        Matcher reference = REFERENCE.matcher(disassemble(directories));
        int count = 0;
        for (; reference.find(); count++) {
            if (!resolves(reference.group(1), reference.group(2), reference.group(3))) {
                missing.add(reference.group().replaceFirst(".*// ", ""));
            }
        }
        missing.forEach(System.out::println);
        if (count == 0) {
            System.out.println("found no reference to check");
        }
        System.exit(count > 0 && missing.isEmpty() ? 0 : 1);
    }

    private static String disassemble(String[] directories) throws IOException {
        List<String> arguments = new ArrayList<>(List.of("-v"));
        for (String directory : directories) {
            try (Stream<Path> files = Files.walk(Path.of(directory))) {
                files.map(Path::toString).filter(name -> name.endsWith(".class")).forEach(arguments::add);
            }
        }
        StringWriter text = new StringWriter();
        ToolProvider.findFirst("javap").orElseThrow()
                .run(new PrintWriter(text, true), new PrintWriter(System.err, true), arguments.toArray(String[]::new));
        return text.toString();
    }

    private static boolean resolves(String owner, String name, String descriptor) {
        try {
            Class<?> type = Class.forName(owner.replace('/', '.'), false, Linkage.class.getClassLoader());
            return name == null || has(type, name, descriptor);
        } catch (ClassNotFoundException e) {
            return false;
        }
    }

    private static boolean has(Class<?> type, String name, String descriptor) {
        if (name.equals("<init>")) {
            return Stream.of(type.getDeclaredConstructors())
                    .anyMatch(each -> describe(void.class, each.getParameterTypes()).equals(descriptor));
        }
        Class<?> parent = type.isInterface() ? Object.class : type.getSuperclass();
        return declares(type, name, descriptor) || parent != null && has(parent, name, descriptor)
                || Stream.of(type.getInterfaces()).anyMatch(each -> has(each, name, descriptor));
    }

    private static boolean declares(Class<?> type, String name, String descriptor) {
        if (!descriptor.startsWith("(")) {
            return Stream.of(type.getDeclaredFields()).anyMatch(each -> each.getName().equals(name)
                    && describe(each.getType()).equals("()" + descriptor));
        }
        return Stream.of(type.getDeclaredMethods()).anyMatch(each -> each.getName().equals(name)
                && describe(each.getReturnType(), each.getParameterTypes()).equals(descriptor));
    }

    private static String describe(Class<?> result, Class<?>... parameters) {
        return MethodType.methodType(result, parameters).toMethodDescriptorString();
    }
}
