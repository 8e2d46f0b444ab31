package io.bop.vxc.vertx.config;

import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.List;

/** The syntax of settings that select maps or other objects: a name, or a prefix followed by {@code *}. */
final class NamePatterns {
    /** Vert.x reserves names with this prefix. */
    private static final String INTERNAL = "__vertx.";

    private NamePatterns() {
    }

    /** @throws IllegalArgumentException if the pattern is invalid */
    static void check(String pattern) {
        int star = pattern.indexOf('*');
        if (pattern.isEmpty()) {
            throw new IllegalArgumentException("the map name is empty; specify a name, or a prefix followed by *");
        } else if (star >= 0 && star < pattern.length() - 1) {
            throw new IllegalArgumentException("* is allowed only at the end; specify a name, or a prefix followed"
                    + " by *");
        }
    }

    /**
     * Checks a key of a setting that has a value for each map.
     *
     * @param effect what the setting does to a map, such as "be cached"
     */
    static void checkMapPattern(String pattern, String effect) {
        check(pattern);
        if (pattern.startsWith(INTERNAL)) {
            throw new IllegalArgumentException("the internal maps of Vert.x cannot " + effect + "; remove this name");
        }
    }

    /**
     * Returns the key of such a setting that applies to a map: its name, or else the longest prefix.
     *
     * @return {@code null} if none matches, the setting is {@code null}, or the map is an internal one
     */
    static String select(JsonObject setting, String map) {
        if (setting == null || map.startsWith(INTERNAL)) {
            return null;
        }
        String best = null;
        for (String pattern : setting.fieldNames()) {
            if (!pattern.endsWith("*")) {
                if (pattern.equals(map)) {
                    return pattern;
                }
            } else if (map.regionMatches(0, pattern, 0, pattern.length() - 1)
                    && (best == null || pattern.length() > best.length())) {
                best = pattern;
            }
        }
        return best;
    }

    /**
     * Splits a comma-separated list.
     *
     * @param expected the start of the error message
     * @param json the JSON form that the setting also accepts
     * @throws IllegalArgumentException if the text is unlikely to be meant as a list of names
     */
    static List<String> split(String text, String expected, String json) {
        // These would otherwise be accepted as names of maps that do not exist.
        if (text.trim().matches("(?is)true|false|null|[\\[{\"'].*|.*=.*")) {
            throw new IllegalArgumentException(expected);
        }
        List<String> patterns = new ArrayList<>();
        for (String pattern : text.split(",", -1)) {
            if (pattern.trim().matches("(?s).*[\\s;].*")) {
                throw new IllegalArgumentException(expected + "; separate names with commas, and use the JSON " + json
                        + " for a name that contains a space or a semicolon");
            }
            patterns.add(pattern.trim());
        }
        return patterns;
    }
}
