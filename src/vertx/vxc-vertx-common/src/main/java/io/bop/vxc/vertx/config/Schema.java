package io.bop.vxc.vertx.config;

import io.bop.vxc.core.Endpoint;
import io.bop.vxc.tls.TokenFile;
import io.bop.vxc.vertx.data.AllowList;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/** Which keys there are and what they may hold. */
final class Schema {
    static final int SESSION_TIMEOUT_MS_MIN = 100;
    static final int TIMEOUT_MS_MAX = 3_600_000;
    /** Levels of objects; so many need a thread stack of about 16 MiB. */
    private static final int NESTING_DEPTH_MAX = 10_000;
    private static final int PORT_MAX = 65_535;
    /** The most members that a cluster can have. */
    private static final int MEMBERS_MAX = 16;

    /** What a key may hold: throws an IllegalArgumentException that tells what was expected. */
    private interface Rule {
        void check(Object value);
    }

    private static final Rule TEXT = value -> expect(value instanceof String, "expected a string", value);
    private static final Rule TEXT_OR_NULL =
            value -> expect(value == null || isFilled(value), "expected a non-empty string or null", value);
    private static final Rule FILLED = value -> expect(isFilled(value), "expected a non-empty string", value);
    private static final Rule BOOLEAN = value -> expect(value instanceof Boolean, "expected true or false", value);

    private static final Schema SERVER = new Schema()
            .key("binary", FILLED)
            .key("directory", TEXT_OR_NULL)
            .key("port", whole(0, PORT_MAX))
            .key("arguments", Schema::checkStrings)
            .key("unpackDirectory", TEXT_OR_NULL)
            .key("host", TEXT_OR_NULL)
            .key("advertise", Schema::checkAddresses)
            .key("discover", Schema::checkAddresses)
            .key("expect", whole(1, MEMBERS_MAX))
            .key("tls", TEXT_OR_NULL)
            .key("secretFile", TEXT_OR_NULL)
            .key("requireAuth", BOOLEAN);

    private static final Schema SERIALIZATION = new Schema()
            .key("allow", value -> AllowList.of(checkStrings(value)))
            .key("maxDepth", whole(1, NESTING_DEPTH_MAX));

    private static final Schema NEAR_CACHE = new Schema()
            .key("maxEntries", whole(1, Integer.MAX_VALUE))
            .key("maxBytes", whole(NearCacheLimits.BYTES_MIN, NearCacheLimits.BYTES_MAX))
            .key("maxStalenessMs", whole(NearCacheLimits.STALENESS_MS_MIN, NearCacheLimits.STALENESS_MS_MAX));

    static final Schema ROOT = new Schema()
            .key("endpoints", Schema::checkEndpoints)
            .key("onlyGivenEndpoints", BOOLEAN)
            .key("tls", TEXT_OR_NULL)
            .key("trustStore", TEXT_OR_NULL)
            .key("trustStorePasswordFile", TEXT_OR_NULL)
            .key("keyStore", TEXT_OR_NULL)
            .key("keyStorePasswordFile", TEXT_OR_NULL)
            .key("tlsName", FILLED)
            .key("token", Schema::checkTokenFile)
            .key("namespace", TEXT)
            .key("clientName", TEXT)
            .key("sessionTimeoutMs", whole(SESSION_TIMEOUT_MS_MIN, TIMEOUT_MS_MAX))
            .key("closeGraceMs", whole(0, TIMEOUT_MS_MAX))
            .key("timeoutMs", whole(1, TIMEOUT_MS_MAX))
            .key("joinTimeoutMs", whole(1, TIMEOUT_MS_MAX))
            .key("onExpired", value -> expect("rejoin".equals(value) || "close".equals(value),
                    "expected \"rejoin\" or \"close\"", value))
            .key("nodeLeftWhenSuspended", BOOLEAN)
            .key("ephemeral", EphemeralNames::parse)
            .key("clusterHost", TEXT_OR_NULL)
            .key("clusterPublicHost", TEXT_OR_NULL)
            .object("serialization", SERIALIZATION, false)
            .object("server", SERVER, true)
            .key("nearCache", value -> expect(value == null || value instanceof JsonObject,
                    "expected an object with map names as keys, such as {\"prices\": {}}, or null", value));

    private final Map<String, Rule> rules = new LinkedHashMap<>();
    private final Map<String, Schema> objects = new LinkedHashMap<>();

    private Schema key(String name, Rule rule) {
        rules.put(name, rule);
        return this;
    }

    private Schema object(String name, Schema schema, boolean orNull) {
        objects.put(name, schema);
        return key(name, value -> expect(value instanceof JsonObject || orNull && value == null,
                orNull ? "expected an object or null" : "expected an object", value));
    }

    Set<String> keys() {
        return Collections.unmodifiableSet(rules.keySet());
    }

    /** @throws ConfigException at the first key that is unknown or holds what it may not */
    void check(String source, JsonObject config) {
        check(source, "", config);
        JsonObject nearCache = this == ROOT ? config.getJsonObject("nearCache") : null;
        if (nearCache != null) {
            nearCache.fieldNames().forEach(pattern -> checkNearCache(source, pattern, nearCache.getValue(pattern)));
        }
    }

    private static void checkNearCache(String source, String pattern, Object settings) {
        String key = "nearCache." + pattern;
        try {
            NearCacheConfig.checkPattern(pattern);
            expect(settings == null || settings instanceof JsonObject, NEAR_CACHE.rules.containsKey(pattern)
                    ? "expected a map name around this setting, as in {\"prices\": {\"" + pattern + "\": ...}}"
                    : "expected an object ({} for the defaults) or null (no cache)", settings);
        } catch (IllegalArgumentException e) {
            throw ConfigException.ofKey(source, key, e.getMessage());
        }
        if (settings != null) {
            NEAR_CACHE.check(source, key + ".", (JsonObject) settings);
        }
    }

    private void check(String source, String above, JsonObject config) {
        for (String name : config.fieldNames()) {
            Rule rule = rules.get(name);
            if (rule == null) {
                throw ConfigException.ofUnknownKey(source, above + name, suggestion(name));
            }
            Object value = config.getValue(name);
            try {
                rule.check(value);
            } catch (IllegalArgumentException e) {
                throw ConfigException.ofKey(source, above + name, e.getMessage());
            }
            if (value != null && objects.containsKey(name)) {
                objects.get(name).check(source, above + name + ".", (JsonObject) value);
            }
        }
    }

    private String suggestion(String name) {
        for (Map.Entry<String, Schema> object : objects.entrySet()) {
            if (object.getValue().rules.containsKey(name)) {
                return "it belongs in the object \"" + object.getKey() + "\"";
            }
        }
        String nearest = Collections.min(rules.keySet(), Comparator.comparingInt(known -> distance(name, known)));
        return distance(name, nearest) <= Math.max(2, name.length() / 3)
                ? "did you mean \"" + nearest + "\"?"
                : "valid keys are " + String.join(", ", rules.keySet());
    }

    /** Letters to insert, to remove or to exchange, whatever their case, until one word is the other (Levenshtein). */
    static int distance(String one, String other) {
        String a = one.toLowerCase(Locale.ROOT);
        String b = other.toLowerCase(Locale.ROOT);
        int[] row = new int[b.length() + 1];
        for (int j = 0; j < row.length; j++) {
            row[j] = j;
        }
        for (int i = 1; i <= a.length(); i++) {
            int diagonal = row[0];
            row[0] = i;
            for (int j = 1; j < row.length; j++) {
                int exchanged = diagonal + (a.charAt(i - 1) == b.charAt(j - 1) ? 0 : 1);
                diagonal = row[j];
                row[j] = Math.min(exchanged, 1 + Math.min(row[j], row[j - 1]));
            }
        }
        return row[b.length()];
    }

    private static boolean isFilled(Object value) {
        return value instanceof String && !((String) value).isEmpty();
    }

    private static Rule whole(long min, long max) {
        return value -> {
            boolean fits = (value instanceof Integer || value instanceof Long)
                    && ((Number) value).longValue() >= min && ((Number) value).longValue() <= max;
            expect(fits, "expected an integer from " + min + " to " + max, value);
        };
    }

    private static List<String> checkStrings(Object value) {
        expect(value instanceof JsonArray, "expected an array of strings", value);
        List<String> strings = new ArrayList<>();
        for (Object one : (JsonArray) value) {
            expect(one instanceof String, "expected only strings in the array", one);
            strings.add((String) one);
        }
        return strings;
    }

    private static void checkEndpoints(Object value) {
        if (value instanceof JsonArray) {
            List<String> all = checkStrings(value);
            expect(!all.isEmpty(), "expected at least one endpoint, such as 127.0.0.1:7400", value);
            Endpoint.parse(String.join(",", all));
        } else {
            expect(value instanceof String, "expected \"host:port,host:port\" or an array of strings", value);
            expect(isFilled(value), "expected at least one endpoint, such as 127.0.0.1:7400", value);
            Endpoint.parse((String) value);
        }
    }

    private static void checkAddresses(Object value) {
        if (value instanceof JsonArray) {
            MemberAddresses.parse(String.join(",", checkStrings(value)), ServerConfig.MEMBER_PORT);
        } else if (value != null) {
            expect(value instanceof String, "expected HOST or HOST:PORT", value);
            MemberAddresses.parse((String) value, ServerConfig.MEMBER_PORT);
        }
    }

    /** A token itself would be shown by whatever shows the configuration. */
    private static void checkTokenFile(Object value) {
        if (value instanceof String && TokenFile.isToken((String) value)) {
            throw new IllegalArgumentException("expected the name of a file that contains the token, not the token");
        }
        TEXT_OR_NULL.check(value);
    }

    private static void expect(boolean fulfilled, String expected, Object value) {
        if (!fulfilled) {
            String shown = value instanceof String ? "\"" + value + "\"" : String.valueOf(value);
            throw new IllegalArgumentException(expected + ", not " + shown);
        }
    }
}
