package io.bop.vxc.vertx.config;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Arrays.asList;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.testing.Bundle;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Settings that are given as -Dvxc.KEY. */
class SystemPropertiesTest {
    @TempDir
    private Path directory;
    private final Map<String, String> environment = new HashMap<>();
    private final Map<String, String> properties = new HashMap<>();

    private VxcConfig load(String json) {
        return new Bundle(directory.resolve("node.jar"), new byte[1]).onClassPath(
                () -> VxcConfig.load(new JsonObject(json.replace('\'', '"')), environment::get, properties));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', value = {
        "sessionTimeoutMs            | 5000              | {'sessionTimeoutMs':5000}",
        "clientName                  | 7                 | {'clientName':'7'}",
        "namespace                   | null              | {'namespace':'null'}",
        "tls                         | null              | {'tls':'null'}",
        "onExpired                   | close             | {'onExpired':'close'}",
        "onlyGivenEndpoints          | true              | {'onlyGivenEndpoints':true}",
        "ephemeral                   | a,b*              | {'ephemeral':'a,b*'}",
        "endpoints                   | [::1]:1           | {'endpoints':'[::1]:1'}",
        "endpoints                   | ['a:1','b:2']     | {'endpoints':'a:1,b:2'}",
        "serialization.allow         | a.B, c.*          | {'serialization':{'allow':['a.B','c.*']}}",
        "serialization               | {'maxDepth':9}    | {'serialization':{'maxDepth':9}}",
        "server                      | null              | {'server':null}",
        "server                      | {}                | {'server':{}}",
        "server.directory            | null              | {'server':{'directory':null}}",
        "server.discover             | a,b:1             | {'server':{'discover':'a,b:1'}}",
        "server.requireAuth          | yes               | {'server':{'requireAuth':true}}",
        "server.arguments            | --site a,b        | {'server':{'arguments':['--site','a,b']}}",
        "server.arguments            | ['--backup','a b']| {'server':{'arguments':['--backup','a b']}}",
        "nearCache.a.b*.maxBytes     | 4294967296        | {'nearCache':{'a.b*':{'maxBytes':4294967296}}}"})
    void aPropertyEqualsItsKey(String key, String text, String json) {
        String expected = load(json).toJson().encode();
        properties.put("vxc." + key, text.replace('\'', '"'));
        VxcConfig config = load("{}");
        assertEquals(expected, config.toJson().encode());
    }

    @Test
    void everyKeyHasAProperty() {
        for (String key : Schema.ROOT.paths()) {
            properties.clear();
            properties.put("vxc." + key, "1");
            String source = "the system property vxc." + key;
            try {
                assertTrue(load("{}").sources().contains(source), key);
            } catch (ConfigException e) {
                assertTrue(e.source().equals(source) || key.equals("server.tls"), e::getMessage);
            }
        }
    }

    @Test
    void serverPropertiesRankBetweenVariablesAndTheGivenObject() throws IOException {
        Path file = Files.write(directory.resolve("a.json"),
                "{\"server\":{\"port\":1,\"host\":\"file\",\"directory\":\"file\"}}".getBytes(UTF_8));
        properties.put("vxc.config", file.toString());
        environment.put("VERTX_CLUSTER_DATA", "variable");
        properties.put("vxc.server", "{\"directory\":\"object\",\"port\":2}");
        properties.put("vxc.server.directory", "property");
        VxcConfig config = load("{'server':{'port':3}}");
        ServerConfig server = config.server();
        assertEquals(asList("file", "property", 3), asList(server.host(), server.directory(), server.port()));
        assertEquals(asList("defaults", file.toString(), "the environment variable VERTX_CLUSTER_DATA",
                "the system property vxc.server", "the system property vxc.server.directory", "the given JsonObject"),
                config.sources());
        assertNull(load("{'server':null}").server());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {"server.expect | three", "server.port | 99999999999999999999",
        "timeoutMs | 5s", "onlyGivenEndpoints | maybe", "server | {", "server | true", "server.arguments | [1]",
        "trustStore | ''", "server.tls | ''", "server.secretFile | ''"})
    void anInvalidValueIsAnError(String key, String text) {
        properties.put("vxc." + key, text);
        ConfigException failure = assertThrows(ConfigException.class, () -> load("{}"));
        assertEquals(asList("the system property vxc." + key, key), asList(failure.source(), failure.key()));
    }

    @ParameterizedTest
    @CsvSource({"discover, server.discover", "server.discovr, server.discover", "server.namespace, namespace",
        "session-timeout-ms, sessionTimeoutMs", "sessiontimeoutms, sessionTimeoutMs", "conf, config",
        "endpoint, endpoints", "servers.tls, server.tls"})
    void aMisspelledPropertyGetsASuggestion(String key, String meant) {
        properties.put("vxc." + key, "a value");
        assertEquals("unknown key \"" + key + "\" in the system property vxc." + key + ": did you mean vxc." + meant
                + "?", assertThrows(ConfigException.class, () -> load("{}")).getMessage());
    }

    @ParameterizedTest
    @ValueSource(strings = {"", ".", "quorum", "tls.a.b", "server.", "nearCache.", "nearCache.prices", "nearCache.a.b",
        "nearCache..maxBytes"})
    void anUnknownPropertyIsAnError(String key) {
        properties.put("vxc." + key, "{");
        assertEquals(key, assertThrows(ConfigException.class, () -> load("{}")).key());
    }

    @Test
    void thePropertiesOfABuildAreNotSettings() {
        JsonObject expected = load("{}").toJson();
        properties.put("vxc.version", "1");
        properties.put("vxcd.other", "1");
        assertEquals(expected, load("{}").toJson());
    }

    @Test
    void thePropertiesOfTheJvmAreRead() {
        System.setProperty("vxc.closeGraceMs", "123");
        try {
            assertEquals(123, VxcConfig.load(null).closeGraceMs());
        } finally {
            System.clearProperty("vxc.closeGraceMs");
        }
    }
}
