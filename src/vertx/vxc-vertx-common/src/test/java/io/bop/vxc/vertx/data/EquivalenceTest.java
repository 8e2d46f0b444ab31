package io.bop.vxc.vertx.data;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Arrays.asList;
import static java.util.Collections.singletonList;
import static java.util.Collections.singletonMap;
import static java.util.stream.Collectors.toList;
import static java.util.stream.Collectors.toSet;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.Serializable;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Date;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Which encodings conditional operations treat as the same value, and which keys share an entry. */
class EquivalenceTest {
    private static final Values VALUES = new Values(AllowList.of(singletonList("io.bop.vxc.vertx.data.*")));
    private static final Equivalence EQUIVALENCE = new Equivalence(VALUES);

    /** Has no equals(), so a HashSet of them iterates in another order after every read. */
    static final class Box implements Serializable {
        private static final long serialVersionUID = 1;
        Object content;

        Box(Object content) {
            this.content = content;
        }
    }

    static class Entity implements Serializable {
        private static final long serialVersionUID = 1;
        final int id;
        long version;

        Entity(int id, long version) {
            this.id = id;
            this.version = version;
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof Entity && ((Entity) other).id == id;
        }

        @Override
        public int hashCode() {
            return id;
        }
    }

    /** Its state differs after every read. */
    static final class Stamped extends Entity {
        private static final long serialVersionUID = 1;
        private static final AtomicLong READS = new AtomicLong();

        Stamped(int id) {
            super(id, 0);
        }

        private Object readResolve() {
            version = READS.incrementAndGet();
            return this;
        }
    }

    /** Reads only the first of the coordinates that it writes. */
    public static final class Lossy extends Point {
        public Lossy() {
        }

        Lossy(int x, int y) {
            super(x, y);
        }

        @Override
        public int readFromBuffer(int at, Buffer buffer) {
            return super.readFromBuffer(0, Buffer.buffer().appendInt(buffer.getInt(at)).appendInt(0));
        }
    }

    private static Set<Object> set(int capacity, Object... elements) {
        Set<Object> set = new HashSet<>(capacity);
        set.addAll(asList(elements));
        return set;
    }

    private static Map<Object, Object> map(Map<Object, Object> map, Object... keys) {
        asList(keys).forEach(key -> map.put(key, "value of " + key));
        return map;
    }

    private static Box family(int children) {
        Box parent = new Box(null);
        parent.content = IntStream.range(0, children).mapToObj(i -> new Box(asList(parent, i))).collect(toSet());
        return parent;
    }

    private static Object nested(Object leaf) {
        Object nested = leaf;
        for (int i = 1; i < JavaObjects.DEPTH_MAX - 1; i++) {
            nested = new ArrayList<>(singletonList(nested));
        }
        return nested;
    }

    private static boolean matches(Object stored, Object expected) {
        return EQUIVALENCE.matches(VALUES.encode(stored), VALUES.encode(expected));
    }

    static Stream<Object> values() throws Exception {
        return Stream.of(ValuesTest.all(), JdkTypesTest.withEquals(), JdkTypesTest.withoutEquals(), Stream.of(
                family(30), new Stamped(1), new Lossy(1, 2), new Box(set(1024, "a")),
                new JsonObject().put("n", new BigDecimal("1.10")).put("f", 1e10f).put("big", new BigDecimal("1e400")),
                new JsonArray().add(new BigDecimal("0.1000000000000000000001")))).flatMap(values -> values);
    }

    @Test
    void aValueThatWasJustReadMatches() throws Exception {
        values().forEach(value -> {
            byte[] stored = VALUES.encode(value);
            assertTrue(EQUIVALENCE.matches(stored, VALUES.encode(VALUES.decode(stored))), value.getClass().getName());
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"i:007", "l:+1", "d:1.50", "f:1e3", "c:065", "j:{ \"a\": 1.0e2 }", "a:[\"\\u0041\"]"})
    void aValueThatAnotherLanguageWroteMatches(String text) {
        byte[] stored = text.getBytes(UTF_8);
        assertTrue(EQUIVALENCE.matches(stored, VALUES.encode(VALUES.decode(stored))));
    }

    @Test
    void anEqualValueThatWasBuiltDifferentlyMatches() {
        assertTrue(matches(set(16, "Aa", "BB"), set(1024, "BB", "Aa")));
        assertTrue(matches(map(new HashMap<>(), "Aa", "BB"), map(new HashMap<>(), "BB", "Aa")));
        assertTrue(matches(asList("same", "same"), asList("same", new String("same"))));
        Date date = new Date(1);
        assertTrue(matches(new Box(asList(date, date)), new Box(asList(date, new Date(1)))));
        assertTrue(matches(new JsonObject("{\"a\":1,\"b\":2}"), new JsonObject("{\"b\":2,\"a\":1}")));
        assertTrue(matches(nested(set(16, "Aa", "BB")), nested(set(16, "BB", "Aa"))));
    }

    @Test
    void aChangedValueDoesNotMatch() throws Exception {
        assertFalse(matches(new Entity(1, 1), new Entity(1, 2)), "equals() ignores the version");
        assertFalse(matches(set(16, new Entity(1, 1)), set(16, new Entity(1, 2))));
        assertFalse(matches(new Stamped(1), new Stamped(2)));
        assertFalse(matches(family(30), family(31)));
        assertFalse(matches(map(new LinkedHashMap<>(), 1, 2), map(new LinkedHashMap<>(), 2, 1)));
        assertFalse(matches(new HashMap<>(singletonMap(1, 2)), new HashMap<>(singletonMap(2, 1))));
        assertFalse(matches(new JsonArray().add(1L << 60), new JsonArray().add((double) (1L << 60))));
        assertFalse(matches(1, 1L));
        List<Object> distinct = ValuesTest.simple().map(value -> value instanceof Serializable ? new Box(value) : value)
                .collect(toList());
        for (Object one : distinct) {
            distinct.forEach(other -> assertEquals(one == other, matches(one, other)));
        }
    }

    @Test
    void aValueThatCannotBeDecodedDoesNotMatch() {
        assertFalse(EQUIVALENCE.matches("i:seven".getBytes(UTF_8), VALUES.encode(7)));
        assertFalse(EQUIVALENCE.matches(new byte[0], VALUES.encode(7)));
    }
}
