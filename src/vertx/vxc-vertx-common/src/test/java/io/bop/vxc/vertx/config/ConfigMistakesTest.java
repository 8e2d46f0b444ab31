package io.bop.vxc.vertx.config;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Collections.singletonMap;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.Paths;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Settings that are well-formed, but would not have the intended effect. */
class ConfigMistakesTest {
    @TempDir
    private Path directory;
    private final Map<String, String> environment = new HashMap<>();
    private final Map<String, String> properties = new HashMap<>();

    private VxcConfig load(String json) throws IOException {
        Path file = Files.write(directory.resolve("vxc.json"), json.replace('\'', '"').getBytes(UTF_8));
        properties.put("vxc.config", file.toString());
        return VxcConfig.load(null, environment::get, properties);
    }

    private String rejected(String json) {
        return assertThrows(ConfigException.class, () -> load(json)).getMessage();
    }

    @Test
    void aRepeatedKeyIsReportedWithItsFileAndLines() {
        assertEquals("\"server\" in " + directory.resolve("vxc.json") + ": the key is repeated in lines 2 and 5; merge"
                + " the two or remove one",
                rejected("\uFEFF{\r\n'server': {'discover': 'a'}, // '\n/* {\n */\n'server': {'port': 1}}"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', value = {
        "token                  | repeated | {'token':'secret','t\\u006fken':'secret2'}",
        "server.port            | repeated | {'server':{'port':1,'arguments':['}\\\\'],'port':1}}",
        "nearCache.a.maxEntries | repeated | {'nearCache':{'a':{'maxEntries':1,'maxEntries':2}}}",
        "tlsName                | without TLS | {'tlsName':'secret'}",
        "ephemeral              | own item | {'ephemeral':['a,b']}",
        "server.directory       | expands ~ | {'server':{'directory':'~/data'}}",
        "server.unpackDirectory | no effect | {'server':{'binary':'vxcd','unpackDirectory':'secret'}}",
        "server.arguments       | server.port | {'server':{'arguments':['--port','1']}}",
        "server.arguments       | server.host | {'server':{'host':'::1','arguments':['--host=secret']}}",
        "namespace              | variable | {'namespace':'shop-${APP_NS:secret}'}",
        "clientName             | variable | {'clientName':'$(POD_NAME)'}",
        "keyStorePasswordFile   | variable | {'keyStorePasswordFile':'$secret'}",
        "server.directory       | variable | {'server':{'directory':'$HOME/data'}}",
        "server.arguments       | variable | {'server':{'arguments':['--site=$SITE','secret']}}",
        "defaultTtlMs.${MAP}    | variable | {'defaultTtlMs':{'${MAP}':1}}"})
    void theErrorNamesTheKeyButNoValue(String key, String problem, String json) {
        String error = rejected(json);
        assertTrue(error.contains('"' + key + '"') && error.contains(problem), error);
        assertFalse(error.contains("secret"), error);
    }

    @ParameterizedTest
    @ValueSource(strings = {"vxc.nearCache", "vxc.defaultTtlMs", "VERTX_CLUSTER_NEAR_CACHE"})
    void propertiesAndVariablesAreChecked(String name) {
        (name.startsWith("vxc") ? properties : environment).put(name, " {\"a\": null, \"a\": null}");
        String error = rejected("{}");
        assertTrue(error.contains(name + ": the key is repeated"), error);
    }

    @ParameterizedTest
    @CsvSource({"VERTX_CLUSTER_ENDPOINT, VERTX_CLUSTER_ENDPOINTS", "VERTXCLUSTER_ENDPOINTS, VERTX_CLUSTER_ENDPOINTS",
        "VERTX_CLUSTER_REQUIREAUTH, VERTX_CLUSTER_REQUIRE_AUTH", "VERTX_CLUSTER_NAMESAPCE, VERTX_CLUSTER_NAMESPACE",
        "VERTX_CLUSTER_DISCOVERY, VERTX_CLUSTER_DISCOVER", "VERTX_CLUSTER_SERVER_DISCOVER, vxc.server.discover",
        "VERTX_CLUSTER_SESSION_TIMEOUT_MS, vxc.sessionTimeoutMs", "VERTX_CLUSTER_TOKEN, vxc.token"})
    void aVariableThatWasMeantForTheManagerIsRejected(String name, String meant) {
        String error = assertThrows(ConfigException.class, () -> Variables.check(singletonMap(name, "secret")))
                .getMessage();
        assertTrue(error.contains(name + " is unknown") && error.contains(meant) && !error.contains("secret"), error);
    }

    @Test
    void theVariablesOfOtherProgramsAreAccepted() throws IOException {
        Path options = Paths.get(System.getProperty("test.root"), "src/node/config/options.def");
        Matcher option = Pattern.compile("(?m)^X[(]\\w+, \\w+, \"([a-z-]+)\"")
                .matcher(new String(Files.readAllBytes(options), UTF_8));
        while (option.find()) {
            environment.put(Variables.PREFIX + option.group(1).replace('-', '_').toUpperCase(Locale.ROOT), "1");
        }
        assertTrue(environment.containsKey("VERTX_CLUSTER_TIMEOUT"));
        for (String name : "CONTEXT FENCING_TOKEN NAME PUBLIC_HOST SERVICE_HOST SERVICE_PORT".split(" ")) {
            environment.put(Variables.PREFIX + name, "1");
        }
        for (String name : "PORT A_PORT SERVER_PORT PORT_7400_TCP".split(" ")) {
            environment.put(Variables.PREFIX + name, "tcp://127.0.0.1:7400");
        }
        Variables.check(environment);
    }

    @ParameterizedTest
    @ValueSource(strings = {"{'nearCache':{'a':{'maxEntries':1},'b':{'maxEntries':1}},'defaultTtlMs':{'a':1}}",
        "{'clientName':'\\',\\'clientName\\':' /* 'clientName': */}", "{'serialization':{'allow':['a.B$C']}}",
        "{'namespace':'${OVERRIDDEN}'}", "{'tlsName':'a','tls':null}", "{'server':{'directory':'./~/data'}}"})
    void similarTextIsAccepted(String json) throws IOException {
        environment.put("VERTX_CLUSTER_NAMESPACE", "shop");
        assertEquals("shop", load(json).namespace());
    }
}
