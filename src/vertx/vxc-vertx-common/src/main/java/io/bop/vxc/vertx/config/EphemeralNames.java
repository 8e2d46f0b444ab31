package io.bop.vxc.vertx.config;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bop.vxc.Limits;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonArray;
import java.util.List;

/** The value of the {@code ephemeral} setting. */
final class EphemeralNames {
    private EphemeralNames() {
    }

    /**
     * Returns the patterns in an array of strings, or in a string that holds a comma-separated list or such an array.
     *
     * @throws IllegalArgumentException if the value is neither, or a pattern is invalid
     */
    static List<String> parse(Object value) {
        String expected = "expected names of maps, sets, multimaps and counters, such as"
                + " [\"leader\", \"runtime.*\"] or leader,runtime.*, or * for all, not " + value;
        List<String> patterns = toList(value, expected);
        patterns.forEach(NamePatterns::check);
        patterns.stream().filter(pattern -> pattern.contains(",")).findFirst().ifPresent(list -> {
            throw new IllegalArgumentException("\"" + list + "\" is one array item; give each name its own item, or"
                    + " select a name that contains a comma by a prefix followed by *");
        });
        if (patterns.size() > Limits.EPHEMERAL_PATTERNS_MAX) {
            throw new IllegalArgumentException(patterns.size() + " names exceed the limit of "
                    + Limits.EPHEMERAL_PATTERNS_MAX + "; use a prefix followed by *");
        }
        if (patterns.stream().anyMatch(pattern -> pattern.getBytes(UTF_8).length > Limits.EPHEMERAL_PATTERN_SIZE_MAX)) {
            throw new IllegalArgumentException("a name exceeds the limit of " + Limits.EPHEMERAL_PATTERN_SIZE_MAX
                    + " bytes; use a prefix followed by *");
        }
        return patterns;
    }

    private static List<String> toList(Object value, String expected) {
        if (value instanceof String) {
            String text = ((String) value).trim();
            if (text.equalsIgnoreCase("all")) { // it would select only a map with that name
                throw new IllegalArgumentException(expected);
            }
            try {
                return text.startsWith("[") ? toList(new JsonArray(text), expected)
                        : NamePatterns.split(text, expected, "array");
            } catch (DecodeException e) {
                throw new IllegalArgumentException(expected + ": " + e.getMessage(), e);
            }
        }
        if (value instanceof JsonArray && ((JsonArray) value).stream().allMatch(String.class::isInstance)) {
            return VxcConfig.strings((JsonArray) value);
        }
        throw new IllegalArgumentException(expected);
    }
}
