package io.bop.vxc.vertx.data;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.ObjectOutputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Hashtable;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The normal form of a key: an encoding that a round trip does not change, and that does not depend on how its hash
 * tables were filled or on which of its strings and numbers are one instance. The server finds entries by the bytes of
 * their keys, so without it a key that {@code keys()} returned might not find its own entry.
 */
final class Keys {
    /** Round trips. The JDK's types reach their normal form after two; a key that keeps changing has none. */
    private static final int ROUND_TRIPS_MAX = 4;

    private Keys() {
    }

    /** Returns {@code encoded} if the key has no other normal form. */
    static byte[] normalize(Values values, Object key, byte[] encoded) {
        if ("ojak".indexOf(encoded[0]) < 0) {
            return encoded;
        }
        boolean serialized = encoded[0] == 'o';
        try {
            byte[] form = encoded;
            for (int trip = 0; trip < ROUND_TRIPS_MAX; trip++) {
                Object copy = values.decode(form);
                if (!Objects.deepEquals(key, copy) && !(serialized && ObjectGraphs.same(key, copy))) {
                    return encoded; // decoding loses information: different keys would share an entry
                }
                byte[] next = serialized ? serialize(copy) : values.encode(copy);
                if (Arrays.equals(next, form)) {
                    return form;
                }
                form = next;
            }
            return encoded;
        } catch (IOException | RuntimeException | StackOverflowError noNormalForm) {
            return encoded;
        }
    }

    private static byte[] serialize(Object object) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        bytes.write(new byte[] {'o', ':'});
        try (ObjectOutputStream output = new NormalOutput(bytes)) {
            output.writeObject(object);
        }
        return bytes.toByteArray();
    }

    private static final class NormalOutput extends ObjectOutputStream {
        private final Map<Object, Object> instances = new HashMap<>();

        NormalOutput(OutputStream out) throws IOException {
            super(out);
            enableReplaceObject(true);
        }

        @Override
        protected Object replaceObject(Object object) throws IOException {
            Class<?> type = object.getClass();
            if (type == HashSet.class) {
                HashSet<Object> set = new HashSet<>();
                set.addAll(sorted((HashSet<?>) object));
                return set;
            } else if (type == HashMap.class) {
                return refill((Map<?, ?>) object, new HashMap<>());
            } else if (type == Hashtable.class) {
                return refill((Map<?, ?>) object, new Hashtable<>());
            } else if (type == ConcurrentHashMap.class) {
                return refill((Map<?, ?>) object, new ConcurrentHashMap<>());
            }
            boolean box = object instanceof Number && type.getName().startsWith("java.lang.")
                    || type == Character.class || type == Boolean.class;
            return box || type == String.class ? instances.computeIfAbsent(object, first -> first) : object;
        }

        private static Map<Object, Object> refill(Map<?, ?> from, Map<Object, Object> to) throws IOException {
            sorted(from.keySet()).forEach(key -> to.put(key, from.get(key)));
            return to;
        }

        /** Elements that share a bucket are written in the order of their insertion. */
        private static List<Object> sorted(Collection<?> elements) throws IOException {
            if (elements.size() < 2) {
                return new ArrayList<>(elements);
            }
            Map<ByteBuffer, List<Object>> byBytes = new TreeMap<>();
            for (Object element : elements) {
                byBytes.computeIfAbsent(ByteBuffer.wrap(serialize(element)), added -> new ArrayList<>()).add(element);
            }
            List<Object> sorted = new ArrayList<>();
            byBytes.values().forEach(sorted::addAll);
            return sorted;
        }
    }
}
