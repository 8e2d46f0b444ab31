package io.bop.vxc.junit5;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.List;
import java.util.Properties;
import org.junit.jupiter.api.extension.ExtensionConfigurationException;

/** Rejects the configuration parameters that the extension would ignore. JUnit cannot list them, so it reads them. */
final class Parameters {
    private static final String FILE = "junit-platform.properties";
    private static final String OWN_PREFIX = "io.bop.vxc.junit5.";
    private static final List<String> KNOWN = Arrays.asList(ServerPool.SERVERS_MAX, "vxc.server.portable",
            "vxc.server.unpackDirectory");

    private Parameters() {
    }

    /** @throws ExtensionConfigurationException if a parameter is unknown */
    static void check() {
        // The cluster manager reads and checks the system properties vxc.*, but it does not see the file.
        check("the system properties", System.getProperties(), OWN_PREFIX);
        ClassLoader loader = Thread.currentThread().getContextClassLoader();
        try (InputStream in = loader == null ? null : loader.getResourceAsStream(FILE)) {
            if (in != null) {
                Properties file = new Properties();
                file.load(in);
                check(FILE, file, OWN_PREFIX);
                check(FILE, file, "vxc.");
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read " + FILE, e);
        }
    }

    private static void check(String source, Properties parameters, String prefix) {
        for (String name : parameters.stringPropertyNames()) {
            if (name.startsWith(prefix) && !KNOWN.contains(name)) {
                throw new ExtensionConfigurationException("unknown parameter " + name + " in " + source + ": expected "
                        + String.join(", ", KNOWN) + ". The manager's settings belong in the config of @VertxCluster");
            }
        }
    }
}
