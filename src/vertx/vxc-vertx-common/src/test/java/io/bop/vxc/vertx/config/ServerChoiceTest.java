package io.bop.vxc.vertx.config;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Arrays.asList;
import static java.util.Collections.emptyList;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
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

/** Which configurations start a vxcd, and with which settings. Nothing is started or resolved here. */
class ServerChoiceTest {
    @TempDir
    private Path directory;
    private final Map<String, String> environment = new HashMap<>();
    private final Map<String, String> properties = new HashMap<>();

    private VxcConfig plain(String json) {
        return VxcConfig.load(new JsonObject(json.replace('\'', '"')), environment::get, properties);
    }

    private VxcConfig embedded(String json) {
        return new Bundle(directory.resolve("node.jar"), new byte[1]).onClassPath(() -> plain(json));
    }

    private void file(String json) throws IOException {
        properties.put("vxc.config",
                Files.write(directory.resolve("vxc.json"), json.replace('\'', '"').getBytes(UTF_8)).toString());
    }

    @ParameterizedTest
    @ValueSource(strings = {"{}", "{'namespace':'shop'}", "{'server':{'port':1}}"})
    void theBundledNodeIsDurableByDefault(String json) {
        VxcConfig config = embedded(json);
        assertNotNull(config.server().bundled());
        assertFalse(config.server().isTemporary());
    }

    @Test
    void onlyAnEmptyObjectOrANullDirectoryIsTemporary() {
        assertTrue(embedded("{'server':{}}").server().isTemporary());
        assertTrue(embedded("{'server':{'directory':null}}").server().isTemporary());
        assertTrue(plain("{'server':{}}").server().isTemporary());
        assertFalse(embedded("{'server':{'binary':'vxcd'}}").server().isTemporary());
        assertFalse(plain("{'server':{'port':1}}").server().isTemporary());
        environment.put("VERTX_CLUSTER_DATA", "/data");
        assertEquals("/data", embedded("{'server':{}}").server().directory());
    }

    @Test
    void endpointsFromAnySourcePreventTheBundledNodeEvenIfTheyAreTheDefault() throws IOException {
        assertNull(embedded("{'endpoints':'127.0.0.1:7400'}").server());
        environment.put("VERTX_CLUSTER_ENDPOINTS", "127.0.0.1:7400");
        environment.put("VERTX_CLUSTER_DISCOVER", "a,b,c");
        assertNull(embedded("{}").server());
        assertEquals("the bundled vxcd is not started because \"endpoints\" is set in the environment variable"
                + " VERTX_CLUSTER_ENDPOINTS", embedded("{}").serverAdvice());
        environment.clear();
        properties.put("vxc.endpoints", "127.0.0.1:7400");
        assertNull(embedded("{}").server());
        properties.clear();
        file("{'endpoints':['127.0.0.1:7400']}");
        assertNull(embedded("{}").server());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', value = {
        "tls | 'certs'", "trustStore | 'ca.p12'", "token | 'shop.token'", "onlyGivenEndpoints | true", "server | null"})
    void settingsForAnExistingServerPreventTheBundledNode(String key, String value) {
        VxcConfig config = embedded("{'" + key + "':" + value + "}");
        assertNull(config.server());
        assertTrue(config.serverAdvice().contains("because \"" + key + "\" is "), config.serverAdvice());
    }

    @Test
    void anEmptyEndpointsVariablePreventsTheBundledNode() {
        environment.put("VERTX_CLUSTER_ENDPOINTS", "");
        assertNull(embedded("{}").server());
        assertTrue(embedded("{}").serverAdvice().endsWith("although it is empty"));
    }

    @Test
    void noServerReplacesConfiguredEndpoints() {
        for (String server : asList("{}", "{'binary':'vxcd'}", "{'binary':'vxcd','discover':'a'}")) {
            String both = "{'endpoints':'a:1','server':" + server + "}";
            assertNull(embedded(both).server());
            assertNull(plain(both).server());
            assertEquals("no vxcd is started because \"endpoints\" is set in the given JsonObject",
                    plain(both).serverAdvice());
        }
    }

    @Test
    void withoutTheArtifactVariablesStartNothingAndDoNotReachAStandaloneServer() {
        environment.put("VERTX_CLUSTER_DATA", "/data");
        environment.put("VERTX_CLUSTER_PORT", "invalid");
        ServerConfig server = plain("{'server':{}}").server();
        assertEquals(new ServerConfig("vxcd", null, 0, emptyList()), server);
        assertFalse(server.inherits("VERTX_CLUSTER_MEMORY"));
        environment.put("VERTX_CLUSTER_DISCOVER", "a");
        assertEquals("the environment variable VERTX_CLUSTER_DISCOVER",
                assertThrows(ConfigException.class, () -> plain("{}")).source());
        assertNull(plain("{'endpoints':'a:1'}").server());
    }

    @Test
    void theVariablesOfVxcdConfigureAMember() {
        environment.put("VERTX_CLUSTER_DISCOVER", "a, b:7401,::1,[::2]:9");
        environment.put("VERTX_CLUSTER_EXPECT", "3");
        environment.put("VERTX_CLUSTER_HOST", "0.0.0.0");
        environment.put("VERTX_CLUSTER_PORT", "tcp://10.0.0.1:7400");
        environment.put("VERTX_CLUSTER_TLS", "certs/node");
        environment.put("VERTX_CLUSTER_CLIENT_TLS", "certs/client");
        environment.put("VERTX_CLUSTER_SECRET_FILE", "secret");
        environment.put("VERTX_CLUSTER_REQUIRE_AUTH", "yes");
        ServerConfig server = embedded("{}").server();
        assertEquals(asList("--host=0.0.0.0", "--discover=a, b:7401,::1,[::2]:9", "--expect=3", "--tls=certs/node",
                "--secret-file=secret", "--require-auth=true"), server.options());
        assertEquals("127.0.0.1:7400,a:7400,b:7401,[::1]:7400,[::2]:9", new MemberAddresses(server).all());
        assertTrue(server.inherits("VERTX_CLUSTER_CLUSTER_ID"));
        assertFalse(server.inherits("VERTX_CLUSTER_PORT"));
        assertFalse(server.inherits("VERTX_CLUSTER_NEAR_CACHE"));
        assertFalse(server.inherits("VERTX_CLUSTER_EPHEMERAL"));
    }

    @Test
    void variablesRankBetweenFilesAndTheGivenObject() throws IOException {
        file("{'server':{'port':1,'directory':'file','discover':['a','b']}}");
        environment.put("VERTX_CLUSTER_PORT", "2");
        environment.put("VERTX_CLUSTER_DATA", "variable");
        ServerConfig server = embedded("{'server':{'port':3}}").server();
        assertEquals(asList(3, "variable", "a,b"), asList(server.port(), server.directory(), server.discover()));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', value = {
        "server.directory | {'discover':'a','directory':null}",
        "server.discover  | {'discover':'a,,b'}",
        "server.discover  | {'discover':['a:b']}",
        "server.discover  | {'discover':[]}",
        "server.standalone | {'discover':'a','standalone':true}",
        "server.portable  | {'binary':'vxcd','portable':true}",
        "server.expect    | {'expect':0}",
        "tls              | {'tls':'certs/node'}"})
    void invalidServerSettingsAreNamed(String key, String server) {
        assertEquals(key, assertThrows(ConfigException.class, () -> embedded("{'server':" + server + "}")).key());
    }

    @Test
    void onlyADurableServerWithoutClusterSettingsIsStandaloneByDefault() {
        for (String server : asList("{'directory':'d'}", "{'unpackDirectory':'d'}", "{'standalone':false}",
                "{'arguments':['--backup','b']}")) {
            assertTrue(embedded("{'server':" + server + "}").server().isStandaloneByDefault(), server);
        }
        for (String server : asList("{}", "{'directory':null}", "{'binary':'vxcd'}", "{'standalone':true}",
                "{'discover':'a'}", "{'arguments':['--join=a:1']}")) {
            assertFalse(embedded("{'server':" + server + "}").server().isStandaloneByDefault(), server);
        }
        assertTrue(embedded("{}").server().isStandaloneByDefault());
        environment.put("VERTX_CLUSTER_STANDALONE", "true");
        ServerConfig server = embedded("{}").server();
        assertFalse(server.isStandaloneByDefault() || server.isTemporary());
        assertFalse(server.inherits("VERTX_CLUSTER_STANDALONE"));
        assertEquals(emptyList(), server.options());
    }

    @Test
    void aKeyAPropertyOrAVariableForcesThePortableNodeAndChangesNothingElse() {
        assertTrue(embedded("{'server':{'portable':true}}").server().isPortable());
        assertEquals(embedded("{}").server(), embedded("{'server':{'portable':false}}").server());
        for (Map<String, String> source : asList(properties, environment)) {
            source.put(source == properties ? "vxc.server.portable" : "VERTX_CLUSTER_PORTABLE", "true");
            ServerConfig server = embedded("{}").server();
            assertTrue(server.isPortable() && server.toJson().getBoolean("portable"));
            assertFalse(server.isTemporary() || server.inherits("VERTX_CLUSTER_PORTABLE"));
            assertEquals(emptyList(), server.options());
            ServerConfig throwaway = embedded("{'server':{}}").server();
            assertTrue(throwaway.isPortable() && throwaway.isTemporary());
            assertNull(embedded("{'endpoints':'a:1'}").server());
            source.clear();
        }
    }

    @Test
    void thePortableNodeNeedsTheArtifact() {
        String message = assertThrows(ConfigException.class, () -> plain("{'server':{'portable':true}}")).getMessage();
        assertTrue(message.contains("add the dependency io.bop:vxc-vertx5-embedded"), message);
    }

    @Test
    void aMembersOwnNameIsAdvertisedOrInTheDiscoveryList() {
        String server = "{'server':{'host':'::','port':2,'discover':'127.0.0.1:1,192.0.2.1,127.0.0.1'%s}}";
        assertEquals("127.0.0.1:2", new MemberAddresses(embedded(String.format(server, "")).server()).ownName());
        assertEquals("a:2",
                new MemberAddresses(embedded(String.format(server, ",'advertise':'a:9'")).server()).ownName());
    }

    @Test
    void anInvalidVariableIsNamed() {
        environment.put("VERTX_CLUSTER_EXPECT", "three");
        assertEquals("the environment variable VERTX_CLUSTER_EXPECT",
                assertThrows(ConfigException.class, () -> embedded("{}")).source());
    }

    @Test
    void theDefaultMemoryFollowsTheHeapWithinBounds() {
        assertEquals(asList(64L, 512L, 1024L), asList(Launcher.memoryMib(32 << 20), Launcher.memoryMib(2L << 30),
                Launcher.memoryMib(Long.MAX_VALUE)));
    }

    @Test
    void theEffectiveJoinTimeoutIncludesTheStartOfTheServer() {
        assertEquals(50_000, embedded("{}").toJson().getLong("joinTimeoutMs"));
        assertEquals(7, embedded("{'joinTimeoutMs': 7}").joinTimeoutMs());
        assertEquals(20_000, embedded("{'endpoints': 'a:1'}").joinTimeoutMs());
    }
}
