package io.bop.vxc.vertx.config;

import io.bop.vxc.core.Endpoint;
import io.bop.vxc.tls.TokenFile;
import io.bop.vxc.vertx.data.AllowList;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;

/** The configuration keys, their valid values, and their syntax in a variable or system property. */
final class Schema {
    static final int SESSION_TIMEOUT_MS_MIN = 100;
    static final int TIMEOUT_MS_MAX = 3_600_000;
    /** Levels of objects; so many need a thread stack of about 16 MiB. */
    private static final int NESTING_DEPTH_MAX = 10_000;
    private static final int PORT_MAX = 65_535;
    /** The most members that a cluster can have. */
    private static final int MEMBERS_MAX = 16;
    private static final String NEAR_CACHE_PREFIX = "nearCache.";
    /** A century. Cluster time is a 64-bit number, to which any valid TTL can be added. */
    private static final long TTL_MS_MAX = 36_525L * 24 * 3_600_000;

    /** The type of a key. Its functions throw an IllegalArgumentException that says what was expected. */
    private static final class Rule {
        private final Consumer<Object> check;
        /** Converts text to a value. It may return invalid text unchanged, for check to reject. */
        private final Function<String, Object> parse;

        Rule(Consumer<Object> check, Function<String, Object> parse) {
            this.check = check;
            this.parse = parse;
        }

        Rule(Consumer<Object> check) {
            this(check, text -> text);
        }
    }

    private static final Rule TEXT = new Rule(value -> expect(value instanceof String, "expected a string", value));
    private static final Rule TEXT_OR_NULL = new Rule(Schema::checkTextOrNull);
    private static final Rule CREDENTIAL = new Rule(Schema::checkTextOrNull);
    private static final Rule TOKEN_FILE = new Rule(Schema::checkTokenFile);
    private static final Rule FILLED = new Rule(value -> expect(isFilled(value), "expected a non-empty string", value));
    private static final Rule ADDRESSES = new Rule(Schema::checkAddresses, Schema::parseArrayOrText);
    private static final Rule BOOLEAN = new Rule(
            value -> expect(value instanceof Boolean, "expected true or false", value),
            text -> text.matches("(?i)true|yes|on|1|false|no|off|0") ? text.matches("(?i)true|yes|on|1") : text);

    private static final Schema SERVER = new Schema()
            .key("binary", FILLED)
            .key("directory", TEXT_OR_NULL)
            .key("port", whole(0, PORT_MAX))
            .key("arguments", new Rule(Schema::checkStrings, text -> parseList(text, "\\s+")))
            .key("unpackDirectory", TEXT_OR_NULL)
            .key("host", TEXT_OR_NULL)
            .key("advertise", ADDRESSES)
            .key("discover", ADDRESSES)
            .key("expect", whole(1, MEMBERS_MAX))
            .key("tls", CREDENTIAL)
            .key("secretFile", CREDENTIAL)
            .key("requireAuth", BOOLEAN)
            .key("standalone", BOOLEAN)
            .key("portable", BOOLEAN);

    private static final Schema SERIALIZATION = new Schema()
            .key("allow", new Rule(value -> AllowList.of(checkStrings(value)), text -> parseList(text, "\\s*,\\s*")))
            .key("maxDepth", whole(1, NESTING_DEPTH_MAX));

    private static final Schema NEAR_CACHE = new Schema()
            .key("maxEntries", whole(1, Integer.MAX_VALUE))
            .key("maxBytes", whole(NearCacheLimits.BYTES_MIN, NearCacheLimits.BYTES_MAX))
            .key("maxStalenessMs", whole(NearCacheLimits.STALENESS_MS_MIN, NearCacheLimits.STALENESS_MS_MAX));

    private static final Rule TTL = whole(1, TTL_MS_MAX);

    static final Schema ROOT = new Schema()
            .key("endpoints", new Rule(Schema::checkEndpoints, Schema::parseArrayOrText))
            .key("onlyGivenEndpoints", BOOLEAN)
            .key("tls", CREDENTIAL)
            .key("trustStore", CREDENTIAL)
            .key("trustStorePasswordFile", TEXT_OR_NULL)
            .key("keyStore", CREDENTIAL)
            .key("keyStorePasswordFile", TEXT_OR_NULL)
            .key("tlsName", FILLED)
            .key("token", TOKEN_FILE)
            .key("namespace", TEXT)
            .key("clientName", TEXT)
            .key("sessionTimeoutMs", whole(SESSION_TIMEOUT_MS_MIN, TIMEOUT_MS_MAX))
            .key("closeGraceMs", whole(0, TIMEOUT_MS_MAX))
            .key("closeGraceForLocks", BOOLEAN)
            .key("drainMs", whole(0, TIMEOUT_MS_MAX))
            .key("timeoutMs", whole(1, TIMEOUT_MS_MAX))
            .key("joinTimeoutMs", whole(1, TIMEOUT_MS_MAX))
            .key("onExpired", new Rule(value -> expect("rejoin".equals(value) || "close".equals(value),
                    "expected \"rejoin\" or \"close\"", value)))
            .key("ephemeral", new Rule(EphemeralNames::parse))
            .key("clusterHost", TEXT_OR_NULL)
            .key("clusterPublicHost", TEXT_OR_NULL)
            .object("serialization", SERIALIZATION, false)
            .object("server", SERVER, true)
            .key("nearCache", new Rule(value -> expect(value == null || value instanceof JsonObject,
                    "expected an object with map names as keys, such as {\"prices\": {}}, or null", value),
                    NearCacheConfig::parse))
            .key("defaultTtlMs", new Rule(value -> expect(value == null || value instanceof JsonObject,
                    "expected an object with map names as keys, such as {\"sessions\": 60000}, or null", value),
                    Schema::parseObject));

    private final Map<String, Rule> rules = new LinkedHashMap<>();
    private final Map<String, Schema> objects = new LinkedHashMap<>();

    private Schema key(String name, Rule rule) {
        rules.put(name, rule);
        return this;
    }

    private Schema object(String name, Schema schema, boolean orNull) {
        objects.put(name, schema);
        return key(name, new Rule(value -> expect(value instanceof JsonObject || orNull && value == null,
                orNull ? "expected an object or null" : "expected an object", value), Schema::parseObject));
    }

    Set<String> keys() {
        return Collections.unmodifiableSet(rules.keySet());
    }

    /** Returns the full keys, such as {@code server.port}, with each object before its own keys. */
    List<String> paths() {
        List<String> paths = new ArrayList<>();
        for (String name : rules.keySet()) {
            paths.add(name);
            if (objects.containsKey(name)) {
                objects.get(name).paths().forEach(path -> paths.add(name + "." + path));
            }
        }
        return paths;
    }

    /** Whether this is one of the {@link #paths} of ROOT, {@code nearCache.MAP.LIMIT} or {@code defaultTtlMs.MAP}. */
    static boolean isKey(String path) {
        return ruleOf(split(path)) != null;
    }

    /** Whether the key enables TLS or authentication, which an empty value from a template must not disable. */
    static boolean isCredential(String path) {
        Rule rule = ruleOf(split(path));
        return rule == CREDENTIAL || rule == TOKEN_FILE;
    }

    /** Whether the text {@code null} can stand for null: a setting that is optional and not a credential. */
    static boolean isNullable(String path) {
        Rule rule = ruleOf(split(path));
        return rule == TEXT_OR_NULL || rule == ADDRESSES || rule == TTL || path.equals("server");
    }

    /**
     * Returns a configuration with only this key.
     *
     * @param text the value in the syntax of variables and properties, or null
     * @throws ConfigException if it is invalid
     */
    static JsonObject parse(String source, String path, String text) {
        List<String> names = split(path);
        Object value;
        try {
            value = text == null ? null : ruleOf(names).parse.apply(text);
        } catch (IllegalArgumentException e) {
            throw ConfigException.ofKey(source, path, e.getMessage());
        } catch (DecodeException e) {
            throw ConfigException.ofKey(source, path, "invalid JSON: " + e.getMessage());
        }
        if (value instanceof JsonObject && text.trim().startsWith("{")) {
            RepeatedKeys.reject(source, text);
        }
        for (int i = names.size() - 1; i >= 0; i--) {
            value = new JsonObject().put(names.get(i), value);
        }
        ROOT.check(source, (JsonObject) value);
        return (JsonObject) value;
    }

    /** Splits at dots, except within a map name. */
    private static List<String> split(String path) {
        int last = path.lastIndexOf('.');
        return path.startsWith(NEAR_CACHE_PREFIX) && last > NEAR_CACHE_PREFIX.length()
                ? Arrays.asList("nearCache", path.substring(NEAR_CACHE_PREFIX.length(), last), path.substring(last + 1))
                : Arrays.asList(path.split("[.]", 2));
    }

    /** Returns null for an unknown key. */
    private static Rule ruleOf(List<String> names) {
        if (names.size() == 2 && names.get(0).equals("defaultTtlMs")) {
            return TTL;
        }
        Schema schema = names.size() == 1 ? ROOT : names.size() == 2 ? ROOT.objects.get(names.get(0)) : NEAR_CACHE;
        return schema == null ? null : schema.rules.get(names.get(names.size() - 1));
    }

    /** @throws ConfigException at the first key that is unknown or holds what it may not */
    void check(String source, JsonObject config) {
        check(source, "", config);
        JsonObject nearCache = this == ROOT ? config.getJsonObject("nearCache") : null;
        if (nearCache != null) {
            nearCache.fieldNames().forEach(pattern -> checkNearCache(source, pattern, nearCache.getValue(pattern)));
        }
        JsonObject ttls = this == ROOT ? config.getJsonObject("defaultTtlMs") : null;
        if (ttls != null) {
            ttls.fieldNames().forEach(pattern -> checkDefaultTtl(source, pattern, ttls.getValue(pattern)));
        }
    }

    private static void checkDefaultTtl(String source, String pattern, Object ttlMs) {
        try {
            NamePatterns.checkMapPattern(pattern, "have a default TTL");
            if (ttlMs != null) {
                expect(!Integer.valueOf(0).equals(ttlMs),
                        "expected milliseconds from 1, or null for entries that never expire", ttlMs);
                TTL.check.accept(ttlMs);
            }
        } catch (IllegalArgumentException e) {
            throw ConfigException.ofKey(source, "defaultTtlMs." + pattern, e.getMessage());
        }
    }

    private static void checkNearCache(String source, String pattern, Object settings) {
        String key = "nearCache." + pattern;
        try {
            NamePatterns.checkMapPattern(pattern, "be cached");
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
                rule.check.accept(value);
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
        String nearest = nearest(name, rules.keySet());
        return nearest != null ? "did you mean \"" + nearest + "\"?"
                : "valid keys are " + String.join(", ", rules.keySet());
    }

    /** Returns the known name that this one is probably a misspelling of, or null. */
    static String nearest(String name, Collection<String> known) {
        String nearest = Collections.min(known, Comparator.comparingInt(each -> distance(name, each)));
        return distance(name, nearest) <= Math.max(2, name.length() / 3) ? nearest : null;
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
        return new Rule(value -> {
            boolean fits = (value instanceof Integer || value instanceof Long)
                    && ((Number) value).longValue() >= min && ((Number) value).longValue() <= max;
            expect(fits, "expected an integer from " + min + " to " + max, value);
        }, Schema::parseInteger);
    }

    private static Object parseInteger(String text) {
        if (text.matches("-?[0-9]{1,9}")) {
            return Integer.valueOf(text);
        }
        return text.matches("-?[0-9]{1,18}") ? Long.valueOf(text) : text;
    }

    private static Object parseObject(String text) {
        return text.trim().startsWith("{") ? new JsonObject(text) : text;
    }

    /** An IPv6 address also starts with a bracket. */
    private static Object parseArrayOrText(String text) {
        return text.matches("(?s)\\s*\\[\\s*[\"\\]].*") ? new JsonArray(text) : text;
    }

    private static Object parseList(String text, String separator) {
        return text.trim().startsWith("[") ? new JsonArray(text)
                : new JsonArray(new ArrayList<>(Arrays.asList(text.trim().split(separator))));
    }

    private static void checkTextOrNull(Object value) {
        expect(value == null || isFilled(value), "expected a non-empty string or null", value);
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
        checkTextOrNull(value);
    }

    private static void expect(boolean fulfilled, String expected, Object value) {
        if (!fulfilled) {
            String shown = value instanceof String ? "\"" + value + "\"" : String.valueOf(value);
            throw new IllegalArgumentException(expected + ", not " + shown);
        }
    }
}
