package io.bop.vxc.vertx.config;

import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.Paths;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Properties;
import java.util.function.UnaryOperator;

/**
 * The artifact io.bop:vxc-node as this JVM can use it: its native vxcd for the platform or, failing that, the portable
 * one, which runs in a child JVM. Immutable.
 */
final class BundledNode {
    private static final String ROOT = "io/bop/vxc/node/";
    private static final String PORTABLE = ROOT + "jvm/";
    private static final String DESCRIPTOR = "META-INF/maven/io.bop/vxc-vertx-common/pom.properties";

    // The class loader is not kept, because a server may outlive the application that started it.
    private final BundledProgram nativeProgram; // null: none for this platform
    private final BundledProgram portableProgram; // null: the artifact lacks it
    private final URL jvmOptions;
    private final URL descriptor;
    private final UnaryOperator<String> properties;

    BundledNode(ClassLoader loader, UnaryOperator<String> properties) {
        this.properties = properties;
        String architecture = BundledProgram.architecture(properties);
        nativeProgram = architecture == null ? null : BundledProgram.find(loader, ROOT + architecture + "/", "vxcd");
        portableProgram = BundledProgram.find(loader, PORTABLE, "vxcd.jar");
        jvmOptions = loader.getResource(PORTABLE + "jvm.options");
        descriptor = loader.getResource(DESCRIPTOR);
    }

    /** Returns null if the artifact is neither on the application's class path nor on ours. */
    static BundledNode find() {
        for (ClassLoader loader : Arrays.asList(Thread.currentThread().getContextClassLoader(),
                BundledNode.class.getClassLoader())) {
            for (String directory : Arrays.asList("jvm/", "x86_64/", "aarch64/")) {
                if (loader != null && loader.getResource(ROOT + directory + BundledProgram.CHECKSUMS) != null) {
                    return new BundledNode(loader, System::getProperty);
                }
            }
        }
        return null;
    }

    boolean hasNativeProgram() {
        return nativeProgram != null;
    }

    BundledProgram program(boolean portable) {
        return portable ? portableProgram : nativeProgram;
    }

    /** Explains why the portable node is used. */
    String whyPortable() {
        return nativeProgram != null ? "server.portable is set" : "io.bop:vxc-node has no native vxcd for "
                + properties.apply("os.name") + " (" + properties.apply("os.arch") + ")";
    }

    /** @throws IllegalStateException if this JVM cannot start the portable node */
    void requirePortableRuntime() {
        String problem;
        if (portableProgram == null) {
            problem = "the artifact has no portable vxcd. Use the same version of it as of the cluster manager";
        } else if (properties.apply("java.specification.version").matches("1[.]8|9|10")) {
            problem = "the portable vxcd needs Java 11 or later, not " + properties.apply("java.specification.version")
                    + ". Run the application on a newer Java";
        } else if (java() == null) {
            problem = "the portable vxcd needs the program bin/java, which this runtime lacks, as do native images."
                    + " Run the application on a JDK, or on a runtime built without jlink --strip-native-commands";
        } else {
            return;
        }
        throw new IllegalStateException("cannot start the bundled vxcd: " + whyPortable() + ", and " + problem
                + ".\nAlternatively, build and load the container image (see docs/operators/containers.md),"
                + " and run\n    " + imageCommand(version())
                + "\nThen start the application with -Dvxc.endpoints=127.0.0.1:7400, or set"
                + " VERTX_CLUSTER_ENDPOINTS=127.0.0.1:7400");
    }

    /** Returns the launcher of this JVM's runtime, followed by the options that the portable node needs. */
    List<String> javaCommand() throws IOException {
        List<String> command = new ArrayList<>();
        command.add(String.valueOf(java()));
        for (String line : BundledProgram.lines(jvmOptions, PORTABLE + "jvm.options")) {
            if (!line.isEmpty()) {
                command.add(line);
            }
        }
        return command;
    }

    /** javaw.exe has no console, which could outlive the node and keep its log open. */
    private Path java() {
        String home = properties.apply("java.home"); // null in a native image
        for (String name : Arrays.asList("javaw.exe", "java.exe", "java")) {
            if (home != null && Files.isRegularFile(Paths.get(home, "bin", name))) {
                return Paths.get(home, "bin", name).toAbsolutePath();
            }
        }
        return null;
    }

    static String imageCommand(String version) {
        return "docker run -d --name vertx-cluster -p 127.0.0.1:7400:7400 -v vertx-cluster:/var/lib/vertx-cluster"
                + " vertx-cluster:" + version
                + " --host 0.0.0.0 --i-accept-plaintext-on 0.0.0.0 --advertise 127.0.0.1:7400";
    }

    private String version() {
        Properties found = new Properties();
        try (InputStream in = BundledProgram.open(descriptor, DESCRIPTOR)) {
            found.load(in);
        } catch (IOException e) {
            // A repackaged jar may lack it.
        }
        return found.getProperty("version", "VERSION");
    }
}
