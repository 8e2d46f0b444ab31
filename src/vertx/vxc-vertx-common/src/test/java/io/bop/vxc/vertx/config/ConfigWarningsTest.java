package io.bop.vxc.vertx.config;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Collections.emptyList;
import static java.util.Collections.singletonList;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Repeated keys and unexpanded variables cause a warning, and keep their meaning. */
class ConfigWarningsTest {
    @TempDir
    private Path directory;
    private final Map<String, String> environment = new HashMap<>();
    private final Map<String, String> properties = new HashMap<>();

    private VxcConfig load(String json) throws IOException {
        Path file = Files.write(directory.resolve("vxc.json"), json.replace('\'', '"').getBytes(UTF_8));
        properties.put("vxc.config", file.toString());
        return VxcConfig.load(null, environment::get, properties);
    }

    @Test
    void aRepeatedKeyIsReportedWithItsFileAndLines() throws IOException {
        VxcConfig config = load("\uFEFF{\r\n'server': {'discover': 'a'}, // '\n/* {\n */\n'server': {'port': 1}}");
        assertEquals(singletonList(directory.resolve("vxc.json") + ", line 5: the key \"server\" is repeated, so its"
                + " value in line 2 is ignored; merge the two or remove one"), config.warnings());
        assertFalse(config.server().isMember());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', value = {
        "token                  | repeated | {'token':'secret','t\\u006fken':'secret2'}",
        "server.port            | repeated | {'server':{'port':1,'arguments':['}\\\\'],'port':1}}",
        "nearCache.a.maxEntries | repeated | {'nearCache':{'a':{'maxEntries':1,'maxEntries':2}}}",
        "namespace              | variable | {'namespace':'shop-${APP_NS:secret}'}",
        "clientName             | variable | {'clientName':'$(POD_NAME)'}",
        "keyStorePasswordFile   | variable | {'keyStorePasswordFile':'$secret'}",
        "server.directory       | variable | {'server':{'directory':'$HOME/data'}}",
        "server.arguments       | variable | {'server':{'arguments':['--site=$SITE','secret']}}",
        "defaultTtlMs.${MAP}    | variable | {'defaultTtlMs':{'${MAP}':1}}"})
    void theWarningNamesTheKeyButNoValue(String key, String problem, String json) throws IOException {
        List<String> warnings = load(json).warnings();
        assertEquals(1, warnings.size(), warnings::toString);
        String warning = warnings.get(0);
        assertTrue(warning.contains('"' + key + '"') && warning.contains(problem), warning);
        assertFalse(warning.contains("secret"), warning);
    }

    @ParameterizedTest
    @ValueSource(strings = {"vxc.nearCache", "vxc.defaultTtlMs", "VERTX_CLUSTER_NEAR_CACHE"})
    void propertiesAndVariablesAreChecked(String name) throws IOException {
        (name.startsWith("vxc") ? properties : environment).put(name, " {\"a\": null, \"a\": null}");
        String warnings = load("{}").warnings().toString();
        assertTrue(warnings.contains(name + ", line 1: the key \"a\" is repeated"), warnings);
    }

    @ParameterizedTest
    @ValueSource(strings = {"{'nearCache':{'a':{'maxEntries':1},'b':{'maxEntries':1}},'defaultTtlMs':{'a':1}}",
        "{'clientName':'\\',\\'clientName\\':' /* 'clientName': */}", "{'serialization':{'allow':['a.B$C']}}",
        "{'namespace':'${OVERRIDDEN}'}"})
    void similarTextGetsNoWarning(String json) throws IOException {
        environment.put("VERTX_CLUSTER_NAMESPACE", "shop");
        assertEquals(emptyList(), load(json).warnings());
    }
}
