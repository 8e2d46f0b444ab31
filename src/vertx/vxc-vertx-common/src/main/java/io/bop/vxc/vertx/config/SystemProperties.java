package io.bop.vxc.vertx.config;

import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.TreeSet;
import java.util.function.BiConsumer;

/** The system properties {@code vxc.KEY}, one for each key of the {@link Schema}. */
final class SystemProperties {
    static final String SOURCE = "the system property ";

    private static final String PREFIX = "vxc.";
    private static final String CONFIG = VxcConfig.CONFIG_PROPERTY.substring(PREFIX.length());
    /** Build properties of this project and of its users. Maven passes them on to the JVMs that it starts. */
    private static final List<String> BUILD = Arrays.asList("artifact", "bin", "programs", "repository", "root",
            "suites", "version");

    private final Map<String, String> values;
    private final List<String> keys = new ArrayList<>();

    /** @throws ConfigException if a property is unknown. It omits the value, which may be a secret */
    SystemProperties(Map<String, String> values) {
        this.values = values;
        for (String name : new TreeSet<>(values.keySet())) {
            if (name.startsWith(PREFIX)) {
                classify(name.substring(PREFIX.length()));
            }
        }
        // The sort is stable, so an object stays before the keys that refine it.
        List<String> order = Schema.ROOT.paths();
        keys.sort(Comparator.comparingInt(key -> order.indexOf(key.split("[.]")[0])));
    }

    static Map<String, String> ofThisJvm() {
        Properties system = System.getProperties();
        Map<String, String> values = new HashMap<>();
        system.stringPropertyNames().forEach(name -> values.put(name, system.getProperty(name)));
        return values;
    }

    private void classify(String key) {
        if (Schema.isKey(key)) {
            keys.add(key);
        } else if (key.equals("nodeLeftWhenSuspended")) {
            throw ConfigException.ofKey(SOURCE + PREFIX + key, key,
                    "this setting has been removed; do not set it, and use a connection listener instead");
        } else if (!key.equals(CONFIG) && !BUILD.contains(key)) {
            throw ConfigException.ofUnknownKey(SOURCE + PREFIX + key, key, suggestion(key));
        }
    }

    /**
     * Passes the source and the configuration of each property that is set, in order of increasing precedence.
     *
     * @throws ConfigException if a value is invalid
     */
    void forEach(BiConsumer<String, JsonObject> action) {
        for (String key : keys) {
            String source = SOURCE + PREFIX + key;
            String text = values.get(PREFIX + key);
            if (text != null && !text.isEmpty()) {
                boolean isNull = text.equals("null") && Schema.isNullable(key);
                action.accept(source, Schema.parse(source, key, isNull ? null : text));
            } else if (text != null && Schema.isCredential(key)) {
                throw ConfigException.ofKey(source, key, "the value is empty; specify a path, or do not set it");
            }
        }
    }

    private static String suggestion(String key) {
        if (key.startsWith("nearCache.")) {
            return "expected " + PREFIX + "nearCache.MAP.maxEntries, .maxBytes or .maxStalenessMs";
        }
        List<String> known = Schema.ROOT.paths();
        known.add(CONFIG);
        String nearest = known.stream().filter(path -> lastName(path).equalsIgnoreCase(lastName(key)))
                .min(Comparator.comparingInt(path -> Schema.distance(key, path)))
                .orElseGet(() -> Schema.nearest(key, known));
        return nearest != null ? "did you mean " + PREFIX + nearest + "?"
                : "expected " + PREFIX + "KEY with a key of " + VxcConfig.FILE + " (see docs/reference/vertx.md)";
    }

    private static String lastName(String path) {
        return path.substring(path.lastIndexOf('.') + 1);
    }
}
