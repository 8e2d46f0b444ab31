package io.bop.vxc.wire;

import io.bop.vxc.VxcError;
import io.bop.vxc.VxcException;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * A message: a kind and the values of its fields, in wire order.
 *
 * <p>Encoding and decoding are driven entirely by the table in {@link Kind}. {@link FieldType} defines the Java type of
 * each value. Byte arrays are never copied. A message must not be modified.
 */
public final class Message {
    public final Kind kind;
    final Object[] values;

    /**
     * Creates a message from the values of its fields, in order. As on the wire, an extensible kind may omit trailing
     * fields other than the first, which are then zero, empty or absent.
     *
     * @throws IllegalArgumentException if there are too many or too few values
     */
    public Message(Kind kind, Object... values) {
        if (values.length > 0 && values.length < kind.fields.length && kind.isExtension()) {
            Object[] padded = new Reader(new byte[0], 0, 0).fields(kind.fields, true);
            System.arraycopy(values, 0, padded, 0, values.length);
            values = padded;
        } else if (values.length != kind.fields.length) {
            throw new IllegalArgumentException(kind + " has " + kind.fields.length + " fields, not " + values.length);
        }
        this.kind = kind;
        this.values = values;
    }

    /**
     * Decodes a payload. Bytes after the last known field are ignored. Missing trailing fields of extensible kinds read
     * as zero, empty or absent.
     *
     * @throws VxcException EKIND for an unknown kind, EPROTO for a malformed payload
     */
    public static Message decode(int number, byte[] bytes, int offset, int size) {
        Kind kind = Kind.of(number);
        if (kind == null) {
            throw VxcException.failed(VxcError.EKIND, "unknown message kind " + number);
        }
        return new Message(kind, new Reader(bytes, offset, size).fields(kind.fields, kind.isExtension()));
    }

    /** Decodes a whole array, such as a record or a part. */
    public static Message decode(int number, byte[] bytes) {
        return decode(number, bytes, 0, bytes.length);
    }

    /** Returns the encoded payload. */
    public byte[] encode() {
        Writer writer = new Writer();
        writer.fields(kind.fields, values);
        return writer.toBytes();
    }

    /** Returns a numeric field of any width. Compare unsigned 64-bit values as unsigned. */
    public long number(String field) {
        return (Long) values[kind.indexOf(field)];
    }

    public boolean truth(String field) {
        return (Boolean) values[kind.indexOf(field)];
    }

    /** Returns a bytes field, or {@code null} for an absent optional field. */
    public byte[] bytes(String field) {
        return (byte[]) values[kind.indexOf(field)];
    }

    /** Returns a bytes field decoded as UTF-8. */
    public String text(String field) {
        return new String(bytes(field), StandardCharsets.UTF_8);
    }

    /** Returns an optional number, or {@code null} if it is absent. */
    public Long optional(String field) {
        return (Long) values[kind.indexOf(field)];
    }

    @SuppressWarnings("unchecked")
    public List<byte[]> items(String field) {
        return (List<byte[]>) values[kind.indexOf(field)];
    }

    @SuppressWarnings("unchecked")
    public List<Pair> pairs(String field) {
        return (List<Pair>) values[kind.indexOf(field)];
    }

    @SuppressWarnings("unchecked")
    public List<Part> messages(String field) {
        return (List<Part>) values[kind.indexOf(field)];
    }
}
