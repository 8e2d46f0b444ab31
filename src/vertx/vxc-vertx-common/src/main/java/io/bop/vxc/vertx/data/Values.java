package io.bop.vxc.vertx.data;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.Serializable;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.util.Arrays;

/**
 * Encodes the keys and values of shared maps in a format that other languages and {@code vxc map get} can read: a
 * one-letter type tag, a colon and the payload. Equal objects can have different encodings; for example, that of a
 * HashMap includes its capacity. Conditional operations therefore compare the decoded state if the bytes differ.
 * Thread-safe.
 *
 * <table>
 * <caption>Encoding</caption>
 * <tr><th>tag</th><th>type</th><th>payload</th></tr>
 * <tr><td>{@code s:}</td><td>String</td><td>UTF-8</td></tr>
 * <tr><td>{@code u:}</td><td>String with an unpaired surrogate</td><td>UTF-16, big-endian</td></tr>
 * <tr><td>{@code i:}</td><td>Integer</td><td>decimal, such as {@code -7}</td></tr>
 * <tr><td>{@code l:}</td><td>Long</td><td>decimal</td></tr>
 * <tr><td>{@code h:}</td><td>Short</td><td>decimal</td></tr>
 * <tr><td>{@code y:}</td><td>Byte</td><td>decimal</td></tr>
 * <tr><td>{@code f:}</td><td>Float</td><td>the output of {@link Float#toString} since Java 19: {@code 1.5},
 *     {@code -0.0}, {@code 1.0E10}, {@code NaN}, {@code -Infinity}</td></tr>
 * <tr><td>{@code d:}</td><td>Double</td><td>the same for {@link Double#toString}</td></tr>
 * <tr><td>{@code t:}</td><td>Boolean</td><td>{@code true} or {@code false}</td></tr>
 * <tr><td>{@code c:}</td><td>Character</td><td>the UTF-16 code unit in decimal</td></tr>
 * <tr><td>{@code b:}</td><td>byte[]</td><td>raw bytes</td></tr>
 * <tr><td>{@code B:}</td><td>Buffer</td><td>raw bytes</td></tr>
 * <tr><td>{@code j:}</td><td>JsonObject</td><td>JSON, with keys in insertion order</td></tr>
 * <tr><td>{@code a:}</td><td>JsonArray</td><td>JSON</td></tr>
 * <tr><td>{@code k:}</td><td>ClusterSerializable</td><td>the class name in UTF-8, a zero byte and the output of
 *     {@code writeToBuffer}. Any public class on the class path with a public no-argument constructor is
 *     accepted</td></tr>
 * <tr><td>{@code o:}</td><td>other Serializable</td><td>a Java serialization stream, all of whose classes must be on
 *     the {@linkplain AllowList allow-list}</td></tr>
 * </table>
 *
 * @hidden
 */
public final class Values {
    private static final int TAG_SIZE = 2;

    private final JavaObjects javaObjects;

    /** @param allowed the classes that Java serialization may write and read */
    public Values(AllowList allowed) {
        this(allowed, JavaObjects.DEPTH_MAX);
    }

    /** @param maxDepth how deeply the objects in a Java-serialized value may be nested */
    public Values(AllowList allowed, int maxDepth) {
        if (maxDepth < 1) {
            throw new IllegalArgumentException("maxDepth must be at least 1, not " + maxDepth);
        }
        javaObjects = new JavaObjects(allowed, maxDepth, JavaObjects.READ_MS_MAX);
    }

    /**
     * Encodes a key or value.
     *
     * @throws NullPointerException if it is null
     * @throws ValueException if it could not be decoded again
     */
    public byte[] encode(Object value) {
        if (value == null) {
            throw new NullPointerException("a shared map does not allow null keys or values");
        }
        try {
            return write(value);
        } catch (ValueException e) {
            throw e;
        } catch (Throwable e) { // values bring their own code; a circle in them ends as a StackOverflowError
            throw new ValueException("cannot serialize a value of type " + value.getClass().getName() + ": " + why(e),
                    e);
        }
    }

    /**
     * Decodes a key or value.
     *
     * @throws ValueException for any input that is not a valid encoding
     */
    @SuppressWarnings("unchecked") // the caller knows what it put
    public <T> T decode(byte[] bytes) {
        if (bytes.length < TAG_SIZE || bytes[1] != ':') {
            throw new ValueException("a value of " + bytes.length + " bytes has no type tag, so another program wrote"
                    + " it; expected a letter and a colon, such as s:text");
        }
        char tag = (char) (bytes[0] & 0xff);
        try {
            return (T) read(tag, Arrays.copyOfRange(bytes, TAG_SIZE, bytes.length));
        } catch (ValueException e) {
            throw e;
        } catch (Throwable e) { // bytes may be anybody's, and bring any code of the list to any end
            throw new ValueException("cannot decode a value with the type tag " + tag + ": " + why(e), e);
        }
    }

    private static String why(Throwable failure) {
        return failure instanceof StackOverflowError
                ? failure + ": the value contains itself, or is nested too deeply for the thread's stack (-Xss)"
                : failure.toString();
    }

    private byte[] write(Object value) throws Throwable {
        Class<?> type = value.getClass();
        if (type == String.class) {
            return ofString((String) value);
        } else if (type == Integer.class) {
            return ofText('i', value.toString());
        } else if (type == Long.class) {
            return ofText('l', value.toString());
        } else if (type == Short.class) {
            return ofText('h', value.toString());
        } else if (type == Byte.class) {
            return ofText('y', value.toString());
        } else if (type == Float.class) {
            return ofText('f', Decimals.text((Float) value));
        } else if (type == Double.class) {
            return ofText('d', Decimals.text((Double) value));
        } else if (type == Boolean.class) {
            return ofText('t', value.toString());
        } else if (type == Character.class) {
            return ofText('c', Integer.toString((Character) value));
        } else if (type == byte[].class) {
            return tagged('b', (byte[]) value);
        } else if (value instanceof Buffer) {
            return tagged('B', ((Buffer) value).getBytes());
        } else if (type == JsonObject.class) {
            return ofText('j', escapeHalfPairs(Decimals.in((JsonObject) value).encode()));
        } else if (type == JsonArray.class) {
            return ofText('a', escapeHalfPairs(Decimals.in((JsonArray) value).encode()));
        } else if (ClusterObjects.accepts(value)) {
            return tagged('k', (type.getName() + '\0').getBytes(UTF_8), ClusterObjects.write(value));
        } else if (value instanceof Serializable) {
            return tagged('o', javaObjects.write(value));
        }
        throw new ValueException(type.getName() + " is neither Serializable nor ClusterSerializable");
    }

    private Object read(char tag, byte[] bytes) throws Throwable {
        switch (tag) {
            case 's':
                return text(bytes, UTF_8);
            case 'u':
                return utf16(bytes);
            case 'i':
                return Integer.valueOf(text(bytes, US_ASCII));
            case 'l':
                return Long.valueOf(text(bytes, US_ASCII));
            case 'h':
                return Short.valueOf(text(bytes, US_ASCII));
            case 'y':
                return Byte.valueOf(text(bytes, US_ASCII));
            case 'f':
                return Float.valueOf(text(bytes, US_ASCII));
            case 'd':
                return Double.valueOf(text(bytes, US_ASCII));
            case 't':
                return bool(text(bytes, US_ASCII));
            case 'c':
                return character(Integer.parseInt(text(bytes, US_ASCII)));
            case 'b':
                return bytes;
            case 'B':
                return Buffer.buffer(bytes);
            case 'j':
                return new JsonObject(text(bytes, UTF_8));
            case 'a':
                return new JsonArray(text(bytes, UTF_8));
            case 'k':
                return clusterObject(bytes);
            case 'o':
                return javaObjects.read(bytes);
            default:
                throw new ValueException("a value has an unknown type tag (" + (int) tag
                        + "): a newer version or another program wrote it");
        }
    }

    private static Object clusterObject(byte[] bytes) throws Throwable {
        int end = 0;
        while (end < bytes.length && bytes[end] != 0) {
            end++;
        }
        if (end == bytes.length) {
            throw new ValueException("the class name in a ClusterSerializable value is not terminated");
        }
        String name = text(Arrays.copyOf(bytes, end), UTF_8);
        try {
            return ClusterObjects.read(name, Arrays.copyOfRange(bytes, end + 1, bytes.length));
        } catch (ClassNotFoundException e) {
            throw new ValueException(name + " is not on the class path, but a shared map contains an instance of it",
                    e);
        }
    }

    private static Boolean bool(String text) {
        if (text.equals("true") || text.equals("false")) {
            return text.equals("true");
        }
        throw new ValueException("invalid value with the type tag t: \"" + text + "\" is neither true nor false");
    }

    private static Character character(int unit) {
        if (unit < Character.MIN_VALUE || unit > Character.MAX_VALUE) {
            throw new ValueException("invalid value with the type tag c: " + unit + " is not a UTF-16 code unit");
        }
        return (char) unit;
    }

    /** Strict: what is not of the character set fails. */
    private static String text(byte[] bytes, Charset charset) throws CharacterCodingException {
        return charset.newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
    }

    /** Not by a decoder, which would not let half a pair pass. */
    private static String utf16(byte[] bytes) {
        if (bytes.length % Character.BYTES != 0) {
            throw new ValueException("invalid value with the type tag u: UTF-16 text cannot have an odd length ("
                    + bytes.length + " bytes)");
        }
        return ByteBuffer.wrap(bytes).asCharBuffer().toString();
    }

    private static byte[] ofString(String value) {
        try {
            ByteBuffer utf8 = UTF_8.newEncoder().encode(CharBuffer.wrap(value));
            byte[] bytes = new byte[TAG_SIZE + utf8.remaining()];
            bytes[0] = 's';
            bytes[1] = ':';
            utf8.get(bytes, TAG_SIZE, utf8.remaining());
            return bytes;
        } catch (CharacterCodingException halfPair) {
            byte[] utf16 = new byte[value.length() * Character.BYTES];
            ByteBuffer.wrap(utf16).asCharBuffer().put(value);
            return tagged('u', utf16);
        }
    }

    /** In JSON text they stand in strings, where they can be escaped; UTF-8 has no place for them. */
    private static String escapeHalfPairs(String json) {
        StringBuilder escaped = new StringBuilder(json.length());
        for (int i = 0; i < json.length(); i++) {
            char unit = json.charAt(i);
            if (!Character.isSurrogate(unit)) {
                escaped.append(unit);
            } else if (i + 1 < json.length() && Character.isSurrogatePair(unit, json.charAt(i + 1))) {
                escaped.append(unit).append(json.charAt(++i));
            } else {
                escaped.append(String.format("\\u%04x", (int) unit));
            }
        }
        return escaped.toString();
    }

    private static byte[] ofText(char tag, String text) {
        return tagged(tag, text.getBytes(UTF_8));
    }

    private static byte[] tagged(char tag, byte[]... parts) {
        int size = TAG_SIZE + Arrays.stream(parts).mapToInt(part -> part.length).sum();
        ByteBuffer bytes = ByteBuffer.allocate(size).put((byte) tag).put((byte) ':');
        for (byte[] part : parts) {
            bytes.put(part);
        }
        return bytes.array();
    }
}
