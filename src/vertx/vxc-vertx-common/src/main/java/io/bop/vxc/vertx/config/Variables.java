package io.bop.vxc.vertx.config;

import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Rejects the environment variables that were meant for the manager, but that it would not read. Other variables with
 * its prefix belong to vxcd, vxc, Kubernetes or the application.
 */
final class Variables {
    static final String SOURCE = "the environment variable ";
    static final String PREFIX = "VERTX_CLUSTER_";

    /** In letters. A shorter name tolerates one typo instead of two, because two turn it into other words. */
    private static final int LONG_NAME_LENGTH_MIN = 6;
    private static final List<String> KNOWN = Stream.concat(
            Stream.of(VxcConfig.ENDPOINTS_VARIABLE, VxcConfig.TLS_VARIABLE, VxcConfig.TLS_NAME_VARIABLE,
                    VxcConfig.TOKEN_VARIABLE, VxcConfig.NAMESPACE_VARIABLE, VxcConfig.NEAR_CACHE_VARIABLE,
                    VxcConfig.EPHEMERAL_VARIABLE),
            ServerConfig.keysWithVariables().stream().map(ServerConfig::variableOf)).collect(Collectors.toList());

    private Variables() {
    }

    /** @throws ConfigException if a name is misspelled, or is that of a key without such a variable */
    static void check(Map<String, String> environment) {
        environment.forEach((name, value) -> {
            boolean known = KNOWN.contains(Platform.POSIX ? name : name.toUpperCase(Locale.ROOT));
            // Kubernetes sets NAME_PORT=tcp://… for each service, whose name may start with vertx-cluster.
            boolean serviceLink = name.endsWith("_PORT") && value.contains("://");
            if (!known && !serviceLink && letters(name).startsWith(letters(PREFIX))) {
                String remedy = remedy(suffix(name));
                if (remedy != null) {
                    throw ConfigException.ofSource(SOURCE + name, "is unknown; " + remedy, null);
                }
            }
        });
    }

    /** Returns null for an unrelated name. */
    private static String remedy(String suffix) {
        String nearest = KNOWN.stream().min(Comparator.comparingInt(name -> Schema.distance(suffix, suffix(name))))
                .get();
        if (Schema.distance(suffix, suffix(nearest)) <= (suffix(nearest).length() < LONG_NAME_LENGTH_MIN ? 1 : 2)) {
            return "did you mean " + nearest + "?";
        }
        return Schema.ROOT.paths().stream()
                .filter(key -> suffix.equals(letters(key)) || suffix.equals(letters(key.replace("server.", ""))))
                .map(key -> "set \"" + key + "\" in " + VxcConfig.FILE + ", or the system property vxc." + key)
                .findFirst().orElse(null);
    }

    private static String suffix(String name) {
        return letters(name).substring(letters(PREFIX).length());
    }

    private static String letters(String name) {
        return name.replaceAll("[-_.]", "").toUpperCase(Locale.ROOT);
    }
}
