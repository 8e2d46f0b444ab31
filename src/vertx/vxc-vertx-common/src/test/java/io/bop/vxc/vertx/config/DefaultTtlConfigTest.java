package io.bop.vxc.vertx.config;

import static java.util.Arrays.asList;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.vertx.core.json.JsonObject;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DefaultTtlConfigTest {
    private final Map<String, String> properties = new HashMap<>();

    /** @param ttls JSON with single quotes */
    private VxcConfig load(String ttls) {
        return VxcConfig.load(new JsonObject("{\"defaultTtlMs\": " + ttls.replace('\'', '"') + "}"), name -> null,
                properties);
    }

    private static List<Long> ttls(VxcConfig config, String... maps) {
        return Stream.of(maps).map(config::defaultTtlMs).collect(Collectors.toList());
    }

    @Test
    void theNameTakesPrecedenceAndInternalMapsAreExempt() {
        VxcConfig config = load("{'*': 1, 'a.*': 2, 'a.b': 3155760000000, 'a.off': null}");
        assertEquals(asList(1L, 2L, 3_155_760_000_000L, 0L, 0L),
                ttls(config, "x", "a.c", "a.b", "a.off", "__vertx.haInfo"));
        assertEquals(0, load("null").defaultTtlMs("x"));
    }

    @Test
    void propertiesAreMergedMapByMap() {
        properties.put("vxc.defaultTtlMs", "{\"a\": 1, \"b\": 1, \"c\": 1}");
        properties.put("vxc.defaultTtlMs.b", "null");
        properties.put("vxc.defaultTtlMs.x.y.*", "5");
        VxcConfig config = load("{'c': 7}");
        assertEquals(asList(1L, 0L, 7L, 5L), ttls(config, "a", "b", "c", "x.y.z"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', value = {
        "60000                 | defaultTtlMs                | expected an object with map names",
        "{'m': 0}              | defaultTtlMs.m              | null for entries that never expire",
        "{'m': -1}             | defaultTtlMs.m              | from 1 to 3155760000000",
        "{'m': 3155760000001}  | defaultTtlMs.m              | from 1 to 3155760000000",
        "{'m': '60s'}          | defaultTtlMs.m              | expected an integer",
        "{'*.m': 1}            | defaultTtlMs.*.m            | only at the end",
        "{'__vertx.haInfo': 1} | defaultTtlMs.__vertx.haInfo | cannot have a default TTL"})
    void anInvalidSettingNamesItsKeyAndTheRemedy(String json, String key, String remedy) {
        ConfigException e = assertThrows(ConfigException.class, () -> load(json));
        assertEquals(key, e.key());
        assertTrue(e.getMessage().contains(remedy), e::getMessage);
    }
}
