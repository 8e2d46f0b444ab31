package io.bop.vxc.vertx.config;

import java.io.Console;
import java.io.File;
import java.nio.file.Path;
import java.nio.file.Paths;
import java.util.Arrays;
import java.util.List;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Distinguishes a deployed application, which may have replicas and must keep its data, from a run during development.
 * It reads only the state of this JVM and local files.
 */
final class RuntimeEnvironment {
    /** What an application still has if only its dependency on another cluster manager was replaced. */
    private static final List<String> FORMER_SETTINGS = Arrays.asList("cluster.xml", "infinispan.xml", "ignite.json",
            "ignite.xml", "zookeeper.json", "vertx.hazelcast.config", "vertx.infinispan.config", "vertx.jgroups.config",
            "vertx.zookeeper.config");
    /** Names are not resolved: a machine's name is meant for others, even if /etc/hosts maps it to loopback. */
    private static final Pattern LOOPBACK = Pattern.compile(
            "(?i)(.+[.]|ip6-)?localhost([.]localdomain)?[.]?|127[.][0-9.]+|\\[?[0:]+:0*1(%\\w+)?]?");
    /** Most CI services set the first. Then come those of the others, of Bazel and of development containers. */
    private static final List<String> DEVELOPMENT_VARIABLES = Arrays.asList("CI", "GITHUB_ACTIONS", "GITLAB_CI",
            "JENKINS_URL", "TF_BUILD", "TEAMCITY_VERSION", "CODEBUILD_BUILD_ID", "bamboo_buildKey", "TEST_SRCDIR",
            "REMOTE_CONTAINERS", "CODESPACES", "GITPOD_WORKSPACE_ID");
    /** The packages of test runners, build tools and IDEs, in a class name or a command line. */
    private static final Pattern TOOL = Pattern.compile("(^| )(org[.](junit|testng|scalatest|gradle|apache[.]maven"
            + "|apache[.]tools[.]ant|codehaus[.]plexus[.]classworlds)|sbt|com[.]intellij"
            + "|io[.]quarkus[.]deployment)[.]");
    /** Where Maven, Gradle, IntelliJ IDEA and Eclipse compile to. */
    private static final Pattern BUILD_OUTPUT = Pattern.compile(
            "(^|/)(target/classes|build/classes/\\w+/main|out/production/[^/]+|bin/main)/?$");

    private final UnaryOperator<String> environment;
    private final UnaryOperator<String> properties;
    private final Container container;
    private final ProcessTree processes;
    private final Supplier<Boolean> isInteractiveOrInTool;

    RuntimeEnvironment(UnaryOperator<String> environment, UnaryOperator<String> properties) {
        this(environment, properties, Paths.get("/"), () -> hasConsole() || runningClasses()
                .anyMatch(name -> TOOL.matcher(name).find()));
    }

    /** For tests, which replace the root directory, and would otherwise always find their own test runner. */
    RuntimeEnvironment(UnaryOperator<String> environment, UnaryOperator<String> properties, Path root,
            Supplier<Boolean> isInteractiveOrInTool) {
        this.environment = environment;
        this.properties = properties;
        this.isInteractiveOrInTool = isInteractiveOrInTool;
        container = new Container(environment, root);
        processes = new ProcessTree(root);
    }

    /**
     * Returns what shows that the application is deployed, as a clause, or null if it is not.
     *
     * @param eventBusHost the host that the event bus advertises, or null if it is not known yet
     */
    String deployment(String eventBusHost) {
        String evidence = isService() ? "it is the main process of a systemd service"
                : isMainOfContainer() ? "it is the main process of a container"
                : runsFromBuildOutput() ? null
                : eventBusHost != null && !LOOPBACK.matcher(eventBusHost).matches()
                        ? "its event bus advertises " + eventBusHost + " to other machines"
                : FORMER_SETTINGS.stream().filter(this::isPropertyOrResource).findFirst()
                        .map(name -> "it has " + name + ", which configures another cluster manager").orElse(null);
        return evidence == null || isDevelopment() ? null : evidence;
    }

    /** Whether this is a container that only its user removes, so that the temporary directory lasts like any other. */
    boolean isPlainContainer() {
        return container.exists() && (!container.isOrchestrated() && !isService() || isDevelopment());
    }

    /** Describes the directory's storage if a deployment loses it with the container; otherwise returns null. */
    String temporaryStorage(Path directory) {
        String storage = container.temporaryStorage(directory);
        return storage == null || deployment(null) == null ? null : storage;
    }

    private boolean isService() {
        String pid = environment.apply("SYSTEMD_EXEC_PID");
        return (pid != null || isSet("INVOCATION_ID")) && processes.isMainOfService(pid);
    }

    /** A script that runs a source file is an example being tried, rather than an entry script. */
    private boolean isMainOfContainer() {
        boolean runsSource = String.valueOf(properties.apply("sun.java.command")).startsWith("jdk.compiler/");
        return processes.isProcess1() || !runsSource && processes.isMainOfContainer() && container.exists();
    }

    /** This is the only sign of some IDEs. Images may have such a class path too, so it exempts no main process. */
    private boolean runsFromBuildOutput() {
        String first = String.valueOf(properties.apply("java.class.path")).split(File.pathSeparator, 2)[0];
        return BUILD_OUTPUT.matcher(first.replace('\\', '/')).find();
    }

    private boolean isDevelopment() {
        return processes.hasTerminal() || DEVELOPMENT_VARIABLES.stream().anyMatch(this::isSet)
                || TOOL.matcher(processes.parentCommand()).find() || isInteractiveOrInTool.get();
    }

    private boolean isSet(String variable) {
        String value = environment.apply(variable);
        return value != null && !value.matches("(?i)|0|false");
    }

    private boolean isPropertyOrResource(String name) {
        return properties.apply(name) != null
                || Stream.of(Thread.currentThread().getContextClassLoader(), getClass().getClassLoader())
                        .anyMatch(loader -> loader != null && loader.getResource(name) != null);
    }

    private static Stream<String> runningClasses() {
        return Thread.getAllStackTraces().values().stream().flatMap(Arrays::stream)
                .map(StackTraceElement::getClassName);
    }

    /** For systems without /proc. Java 22 to 24 have a console even without a terminal. */
    private static boolean hasConsole() {
        Console console = Platform.hasProc() ? null : System.console();
        try {
            return console != null && (Boolean) Console.class.getMethod("isTerminal").invoke(console);
        } catch (ReflectiveOperationException beforeJava22) {
            return true;
        }
    }
}
