package io.bop.vxc.vertx.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.vertx.core.json.JsonObject;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class NearCacheConfigTest {
    private final Map<String, String> environment = new HashMap<>();
    private final Map<String, String> properties = new HashMap<>();

    /** @param nearCache JSON with single quotes, or {@code null} for no setting */
    private VxcConfig load(String nearCache) {
        JsonObject given = nearCache == null ? null
                : new JsonObject("{\"nearCache\": " + nearCache.replace('\'', '"') + "}");
        return VxcConfig.load(given, environment::get, properties);
    }

    @Test
    void noMapIsCachedByDefault() {
        assertNull(load(null).nearCache("prices"));
        assertNull(load("{}").nearCache("prices"));
    }

    @Test
    void anEmptyObjectSelectsTheDefaults() {
        NearCacheConfig config = load("{'prices': {}}").nearCache("prices");
        assertEquals(10_000, config.maxEntries());
        assertEquals(33_554_432, config.maxBytes());
        assertEquals(1000, config.maxStalenessMs());
    }

    @Test
    void theNameTakesPrecedenceAndThenTheLongestPrefix() {
        VxcConfig config = load("{'a.b.*': {}, 'a.b.': {}, '*': {}, 'a.*': {}, 'a.b.off': null, 'a.c*': null}");
        assertEquals("a.b.", config.nearCache("a.b.").pattern());
        assertEquals("a.b.*", config.nearCache("a.b.c").pattern());
        assertEquals("a.*", config.nearCache("a.").pattern());
        assertEquals("*", config.nearCache("a").pattern());
        assertEquals("*", config.nearCache("A.b").pattern());
        assertNull(config.nearCache("a.b.off"));
        assertNull(config.nearCache("a.cd"));
        assertNull(config.nearCache("__vertx.haInfo"));
        assertNull(load("{'prices': {}}").nearCache("prices2"));
    }

    @Test
    void sourcesAreMergedKeyByKey() {
        environment.put("VERTX_CLUSTER_NEAR_CACHE", "{\"a\": {\"maxEntries\": 5}, \"b\": {}, \"c\": null}");
        properties.put("vxc.nearCache", "a, c,d.*");
        VxcConfig config = load("{'a': {'maxBytes': 2048}, 'b': null}");
        assertEquals(5, config.nearCache("a").maxEntries());
        assertEquals(2048, config.nearCache("a").maxBytes());
        assertNull(config.nearCache("b"));
        assertNotNull(config.nearCache("c"));
        assertNotNull(config.nearCache("d.e"));
        assertNull(load("null").nearCache("a"));
    }

    @Test
    void theLimitsOfEachSettingAreAccepted() {
        VxcConfig config = load("{'min': {'maxEntries': 1, 'maxBytes': 1024, 'maxStalenessMs': 100},"
                + " 'max': {'maxEntries': 2147483647, 'maxBytes': 68719476736, 'maxStalenessMs': 3600000}}");
        assertEquals(100, config.nearCache("min").maxStalenessMs());
        assertEquals(64L << 30, config.nearCache("max").maxBytes());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', value = {
        "true                               | nearCache                  | expected an object with map names",
        "['m']                              | nearCache                  | expected an object with map names",
        "{'m': true}                        | nearCache.m                | {} for the defaults",
        "{'maxEntries': 5}                  | nearCache.maxEntries       | expected a map name around",
        "{'': {}}                           | nearCache.                 | the map name is empty",
        "{'*.m': {}}                        | nearCache.*.m              | only at the end",
        "{'__vertx.haInfo': {}}             | nearCache.__vertx.haInfo   | cannot be cached",
        "{'m': {'maxEntrys': 5}}            | nearCache.m.maxEntrys      | did you mean \"maxEntries\"?",
        "{'m': {'eviction': 'LRU'}}         | nearCache.m.eviction       | maxEntries, maxBytes, maxStalenessMs",
        "{'m': {'maxEntries': 0}}           | nearCache.m.maxEntries     | from 1 to 2147483647, not 0",
        "{'m': {'maxEntries': 2147483648}}  | nearCache.m.maxEntries     | from 1 to 2147483647",
        "{'m': {'maxEntries': null}}        | nearCache.m.maxEntries     | not null",
        "{'m': {'maxBytes': '32M'}}         | nearCache.m.maxBytes       | expected an integer",
        "{'m': {'maxBytes': 1023}}          | nearCache.m.maxBytes       | from 1024 to 68719476736",
        "{'m': {'maxBytes': 68719476737}}   | nearCache.m.maxBytes       | from 1024 to 68719476736",
        "{'m': {'maxStalenessMs': 99}}      | nearCache.m.maxStalenessMs | from 100 to 3600000",
        "{'m': {'maxStalenessMs': 3600001}} | nearCache.m.maxStalenessMs | from 100 to 3600000"})
    void anInvalidSettingNamesItsKeyAndTheRemedy(String json, String key, String remedy) {
        ConfigException e = assertThrows(ConfigException.class, () -> load(json));
        assertEquals(key, e.key());
        assertEquals("the given JsonObject", e.source());
        assertTrue(e.getMessage().contains(remedy), e::getMessage);
    }

    @ParameterizedTest
    @ValueSource(strings = {"true", "False", "a,,b", " ", "a*b", "{a", "{\"a\": 1}", "[\"a\"]", "a=100",
        "a b", "a;b", "a\nb"})
    void anInvalidPropertyIsNamed(String value) {
        properties.put("vxc.nearCache", value);
        assertEquals("the system property vxc.nearCache",
                assertThrows(ConfigException.class, () -> load(null)).source());
    }
}
