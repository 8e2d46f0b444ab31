package io.bop.vxc.vertx.web.impl;

import io.bop.vxc.Limits;
import io.vertx.core.buffer.Buffer;
import io.vertx.ext.web.sstore.AbstractSession;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;

/** Encodes and compares the values of sessions. It extends AbstractSession only for Vert.x Web's protected codec. */
final class SessionData extends AbstractSession {
    /** A conditional write carries the old and the new entry in one request. The rest is for their headers. */
    private static final int SIZE_MAX = Limits.VALUE_SIZE_MAX / 2 - Limits.KEY_SIZE_MAX;

    private SessionData() {
    }

    /** Encodes in key order, so that an unchanged session usually has the bytes from which it was decoded. */
    static byte[] encode(Map<String, Object> values) {
        SessionData codec = new SessionData();
        codec.setData(new TreeMap<>(values));
        Buffer buffer = Buffer.buffer();
        try {
            codec.writeDataToBuffer(buffer);
        } catch (IllegalStateException e) {
            throw new IllegalStateException("cannot store the web session: " + e.getMessage() + "; use primitive"
                    + " wrappers, String, byte[], Buffer, JsonObject, JsonArray or ClusterSerializable", e);
        }
        if (buffer.length() > SIZE_MAX) {
            throw new IllegalStateException("cannot store the web session: its " + buffer.length()
                    + " bytes exceed the limit of " + SIZE_MAX + "; keep large values in a shared map");
        }
        return buffer.getBytes();
    }

    /** Adds the values at the position to the map, and returns the position after them. */
    static int decode(Buffer buffer, int position, Map<String, Object> values) {
        SessionData codec = new SessionData();
        int end = codec.readDataFromBuffer(position, buffer);
        values.putAll(codec.data());
        return end;
    }

    static Map<String, Object> decode(byte[] data) {
        Map<String, Object> values = new HashMap<>();
        decode(Buffer.buffer(data), 0, values);
        return values;
    }

    /** Returns whether they differ at most by being decoded and encoded again, which can reorder maps and sets. */
    static boolean same(byte[] left, byte[] right) {
        if (Arrays.equals(left, right)) {
            return true;
        }
        byte[] recoded = encode(decode(left));
        return Arrays.equals(recoded, right) || Arrays.equals(recoded, encode(decode(right)));
    }

    static boolean differ(Object left, Object right) {
        return left == null || right == null ? left != right
                : !same(encode(Collections.singletonMap("", left)), encode(Collections.singletonMap("", right)));
    }

    /** Saves hashing all values, which {@code setData} would do for the stock store's change detection. */
    @Override
    protected int checksum() {
        return 0;
    }
}
