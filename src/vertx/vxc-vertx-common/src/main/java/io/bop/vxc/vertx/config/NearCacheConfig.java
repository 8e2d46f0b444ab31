package io.bop.vxc.vertx.config;

import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;

/** One entry of the {@code nearCache} setting: a map name or a prefix, and the limits for those maps. Immutable. */
public final class NearCacheConfig {
    private final String pattern;
    private final int maxEntries;
    private final long maxBytes;
    private final long maxStalenessMs;

    NearCacheConfig(String pattern, JsonObject settings) {
        this.pattern = pattern;
        maxEntries = settings.getInteger("maxEntries", NearCacheLimits.ENTRIES_DEFAULT);
        maxBytes = settings.getLong("maxBytes", NearCacheLimits.BYTES_DEFAULT);
        maxStalenessMs = settings.getLong("maxStalenessMs", (long) NearCacheLimits.STALENESS_MS_DEFAULT);
    }

    /** Returns the map name, or the prefix followed by {@code *}. */
    public String pattern() {
        return pattern;
    }

    /** Returns the maximum number of entries of all maps to which this pattern applies. */
    public int maxEntries() {
        return maxEntries;
    }

    /** Returns the maximum size in bytes of the entries of all maps to which this pattern applies. */
    public long maxBytes() {
        return maxBytes;
    }

    /** Returns for how many milliseconds a hit may miss another client's write. */
    public long maxStalenessMs() {
        return maxStalenessMs;
    }

    /** Returns the settings for a map, or {@code null}. */
    static NearCacheConfig find(JsonObject patterns, String map) {
        String best = NamePatterns.select(patterns, map);
        JsonObject settings = best == null ? null : patterns.getJsonObject(best);
        return settings == null ? null : new NearCacheConfig(best, settings);
    }

    /**
     * Parses an environment variable or system property: comma-separated patterns, or the JSON object.
     *
     * @throws IllegalArgumentException if it is neither
     */
    static JsonObject parse(String text) {
        String expected = "expected map names, such as prices,catalog.*, or a JSON object, such as"
                + " {\"prices\": {\"maxEntries\": 1000}}, not " + text;
        if (text.trim().startsWith("{")) {
            try {
                return new JsonObject(text);
            } catch (DecodeException e) {
                throw new IllegalArgumentException(expected + ": " + e.getMessage(), e);
            }
        }
        JsonObject patterns = new JsonObject();
        NamePatterns.split(text, expected, "object").forEach(pattern -> patterns.put(pattern, new JsonObject()));
        return patterns;
    }
}
