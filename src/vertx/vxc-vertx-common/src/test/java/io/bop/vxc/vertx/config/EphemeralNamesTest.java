package io.bop.vxc.vertx.config;

import static java.util.Arrays.asList;
import static java.util.Collections.emptyList;
import static java.util.Collections.nCopies;
import static java.util.Collections.singletonList;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.Limits;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The syntax, sources and limits of the {@code ephemeral} setting. */
class EphemeralNamesTest {
    private final Map<String, String> environment = new HashMap<>();
    private final Map<String, String> properties = new HashMap<>();

    private List<String> load(JsonObject given) {
        return VxcConfig.load(given, environment::get, properties).ephemeral();
    }

    private List<String> of(Object value) {
        return load(new JsonObject().put("ephemeral", value));
    }

    private String rejection(Object value) {
        ConfigException failure = assertThrows(ConfigException.class, () -> of(value));
        assertEquals("ephemeral", failure.key());
        return failure.getMessage();
    }

    @Test
    void itIsAnArrayOrAList() {
        assertEquals(asList("a b", "c*"), of(new JsonArray().add("a b").add("c*")));
        assertEquals(asList("a b", "c*"), of(" [\"a b\", \"c*\"]"));
        assertEquals(asList("a", "b.*"), of("a, b.*"));
        assertEquals(singletonList("*"), of("*"));
    }

    @Test
    void eachSourceReplacesTheWholeList() {
        environment.put("VERTX_CLUSTER_EPHEMERAL", "");
        assertEquals(emptyList(), load(null));
        environment.put("VERTX_CLUSTER_EPHEMERAL", "a,b*");
        assertEquals(asList("a", "b*"), load(null));
        properties.put("vxc.ephemeral", "c");
        assertEquals(singletonList("c"), load(null));
        assertEquals(emptyList(), of(new JsonArray()));
        properties.put("vxc.ephemeral", "[]");
        assertEquals(emptyList(), load(null));
    }

    @ParameterizedTest
    @ValueSource(strings = {"all", "true", "null", "a,,b", "a*b", "a b", "a;b", "[1]", "[\"a\"", "[\"\"]", "{}"})
    void anInvalidVariableIsNamed(String text) {
        environment.put("VERTX_CLUSTER_EPHEMERAL", text);
        assertEquals("the environment variable VERTX_CLUSTER_EPHEMERAL",
                assertThrows(ConfigException.class, () -> load(null)).source());
    }

    @Test
    void otherTypesAreRejected() {
        asList(true, null, 1, "", new JsonObject(), new JsonArray().addNull()).forEach(this::rejection);
    }

    @Test
    void theNumberOfNamesIsLimited() {
        List<String> names = IntStream.range(0, Limits.EPHEMERAL_PATTERNS_MAX).mapToObj(i -> "m" + i)
                .collect(Collectors.toList());
        assertEquals(names, of(new JsonArray(names)));
        assertTrue(rejection(new JsonArray(names).add("more")).contains("limit of " + Limits.EPHEMERAL_PATTERNS_MAX));
    }

    @Test
    void theSizeOfANameIsLimitedInBytes() {
        String longest = "\u00e9" + String.join("", nCopies(Limits.EPHEMERAL_PATTERN_SIZE_MAX - 2, "a"));
        assertEquals(singletonList(longest), of(longest));
        assertTrue(rejection(longest + "a").contains("limit of " + Limits.EPHEMERAL_PATTERN_SIZE_MAX + " bytes"));
    }
}
