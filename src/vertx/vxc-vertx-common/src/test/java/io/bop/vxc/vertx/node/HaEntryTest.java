package io.bop.vxc.vertx.node;

import static java.util.Collections.emptyList;
import static java.util.Collections.singletonList;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.vertx.node.HaEntry.Verticle;
import org.junit.jupiter.api.Test;

class HaEntryTest {
    private final HaEntry plain = HaEntry.parse("b",
            "{\"group\":\"g\",\"verticles\":[{\"dep_id\":\"first\",\"verticle_name\":\"v\",\"options\":{}}]}");
    private final Verticle original = plain.verticles.get(0);

    @Test
    void aVerticleWithoutAnIdIsIdentifiedByItsDeploymentId() {
        assertEquals("first", original.id);
    }

    @Test
    void theHighestGenerationAndThenTheHighestNodeIdOwns() {
        Verticle copy = original.withIdentity("first", 1);
        HaEntry taker = plain.with(singletonList(copy), emptyList());
        assertTrue(taker.supersedes(original, "c"));
        assertFalse(plain.supersedes(copy, "a"));
        assertTrue(taker.supersedes(copy, "a"));
        assertFalse(taker.supersedes(copy, "c"));
        assertFalse(taker.supersedes(original.withIdentity("equal but distinct", 0), "a"));
        assertTrue(plain.with(emptyList(), singletonList("first")).supersedes(copy, "c"));
    }

    @Test
    void aMalformedEntryListsNothing() {
        for (String text : new String[] {"", "null", "[]", "{\"verticles\":7}", "{\"verticles\":[null]}"}) {
            assertEquals(emptyList(), HaEntry.parse("b", text).verticles, text);
        }
    }
}
