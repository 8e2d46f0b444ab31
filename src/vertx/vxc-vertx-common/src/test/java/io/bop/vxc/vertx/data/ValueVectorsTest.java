package io.bop.vxc.vertx.data;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.bop.vxc.testing.Project;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.sstore.AbstractSession;
import io.vertx.ext.web.sstore.impl.SharedDataSessionImpl;
import java.io.ByteArrayOutputStream;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.EnumSet;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The vectors of the value encoding, which the C codec of vxc and the web UI is checked against too. */
class ValueVectorsTest {
    private static final Values VALUES = new Values(AllowList.of(Collections.singletonList("java.util.concurrent.*")));

    static Stream<String> vectors() {
        return Project.lines("tests/vectors/values.txt").stream().filter(line -> !line.startsWith("#"));
    }

    @ParameterizedTest
    @MethodSource("vectors")
    void holds(String line) throws ReflectiveOperationException {
        String[] fields = line.split("\t");
        if (fields[0].equals("decode")) {
            checkDecoding(unescape(fields[1]), fields[2]);
        } else if (fields[0].equals("object")) {
            assertEquals(fields[1], escape(VALUES.encode(object(fields[4]))));
        } else if (!fields[3].equals("-")) {
            Object value = fields[1].equals("c") ? (Object) fields[2].charAt(0)
                    : fields[1].equals("U") ? UUID.fromString(fields[2])
                    : VALUES.decode(unescape(fields[1] + ":" + (fields[2].equals("%") ? "" : fields[2])));
            byte[] bytes = fields[0].equals("element") ? new Elements(VALUES).encode(value) : VALUES.encode(value);
            assertEquals(escape(unescape(fields[3])), escape(bytes));
        }
    }

    private static void checkDecoding(byte[] bytes, String type) {
        if (type.equals("untagged") || type.startsWith("malformed ")) {
            assertThrows(ValueException.class, () -> VALUES.decode(bytes));
        } else {
            Object value = VALUES.decode(bytes);
            assertEquals(type, value instanceof Buffer ? "Buffer" : value.getClass().getSimpleName());
        }
    }

    private static Object object(String name) throws ReflectiveOperationException {
        switch (name) {
            case "uuid":
                return new UUID(0x0123456789abcdefL, 0xfedcba9876543210L);
            case "enum":
                return TimeUnit.DAYS;
            case "enum-set":
                return EnumSet.of(Thread.State.WAITING, Thread.State.NEW);
            case "list":
                return new ArrayList<>(Arrays.asList(2e23, 123456791234f, Collections.nCopies(2, Thread.State.NEW)));
            case "json-numbers":
                return new JsonObject().put("d", 2e23).put("f", 123456791234f).put("zero", -0.0)
                        .put("within", new JsonArray().add(Collections.singletonMap("d", Arrays.asList(0x1p60))));
            case "array":
                return new int[][] {{1}};
            case "session":
                return session().put("cart", new JsonObject().put("tea", 2));
            case "session-of-all-types":
                return session().put("a", -1L).put("b", -2).put("c", (short) -3).put("d", (byte) -4).put("e", 0.1)
                        .put("f", Float.NaN).put("g", '\u00e9').put("h", true).put("i", "\"x\"")
                        .put("j", Buffer.buffer("ab")).put("k", new byte[3]).put("l", new JsonArray().add(1));
            case "session-with-another-class":
                return session().put("a", 1).put("b", session()).put("c", 2);
            default:
                throw new IllegalArgumentException("no object is named " + name);
        }
    }

    /** A session without random or current values. */
    private static AbstractSession session() throws ReflectiveOperationException {
        AbstractSession session = new SharedDataSessionImpl();
        set(session, "setId", String.class, "abc");
        set(session, "setTimeout", long.class, 1_800_000L);
        set(session, "setLastAccessed", long.class, 1_900_000_000_000L);
        return session;
    }

    private static void set(AbstractSession session, String setter, Class<?> type, Object value)
            throws ReflectiveOperationException {
        Method method = AbstractSession.class.getDeclaredMethod(setter, type);
        method.setAccessible(true);
        method.invoke(session, value);
    }

    private static byte[] unescape(String field) {
        byte[] text = (field.equals("%") ? "" : field).getBytes(UTF_8);
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        for (int i = 0; i < text.length; i += text[i] == '%' ? 3 : 1) {
            bytes.write(text[i] == '%' ? Integer.parseInt(new String(text, i + 1, 2, UTF_8), 16) : text[i]);
        }
        return bytes.toByteArray();
    }

    private static String escape(byte[] bytes) {
        StringBuilder text = new StringBuilder();
        for (byte each : bytes) {
            text.append(each > ' ' && each < 0x7f && each != '%' ? String.valueOf((char) each)
                    : String.format("%%%02x", each & 0xff));
        }
        return text.toString();
    }
}
