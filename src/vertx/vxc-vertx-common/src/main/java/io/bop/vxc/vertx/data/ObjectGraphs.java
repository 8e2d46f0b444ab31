package io.bop.vxc.vertx.data;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InvalidObjectException;
import java.io.ObjectOutputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.GregorianCalendar;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Hashtable;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Compares two Serializable objects by their serialized state. Unlike a comparison of their bytes, it ignores the
 * capacity and iteration order of hash tables and whether equal objects are one instance.
 *
 * <p>Every object gets a number, which is the same for objects of the same state. The state of an object is its
 * serialized form with each object that it refers to replaced by that object's number.
 */
final class ObjectGraphs {
    private static final List<Class<?>> UNORDERED =
            Arrays.asList(HashSet.class, HashMap.class, Hashtable.class, ConcurrentHashMap.class);
    private static final List<Class<?>> ORDERED = Arrays.asList(LinkedHashSet.class, LinkedHashMap.class);
    /** Compared by equals(), which covers their whole state. A calendar also serializes fields that it caches. */
    private static final List<Class<?>> LEAVES = Arrays.asList(String.class, Integer.class, Long.class, Double.class,
            Float.class, Short.class, Byte.class, Character.class, Boolean.class, GregorianCalendar.class, Class.class);

    /** Each number is one instance, so a stream writes every repetition of it as a back reference. */
    private final Map<Object, Integer> numbers = new HashMap<>();
    private final Map<Object, Integer> visited = new IdentityHashMap<>();

    private ObjectGraphs() {
    }

    static boolean same(Object one, Object other) throws IOException {
        ObjectGraphs graphs = new ObjectGraphs();
        Integer first = graphs.number(one);
        graphs.visited.clear();
        return first.equals(graphs.number(other));
    }

    private Integer number(Object object) throws IOException {
        if (object == null || object instanceof Enum || LEAVES.contains(object.getClass())) {
            return intern(object);
        }
        Integer number = visited.get(object);
        if (number == null) {
            if (visited.size() > JavaObjects.REFERENCES_MAX) { // writeReplace() returns a new object for every visit
                throw new InvalidObjectException("too many objects to compare");
            }
            visited.put(object, intern(Arrays.asList("cycle", visited.size())));
            number = intern(state(object));
            visited.put(object, number);
        }
        return number;
    }

    private Integer intern(Object state) {
        return numbers.computeIfAbsent(state, added -> numbers.size());
    }

    private Object state(Object object) throws IOException {
        Class<?> type = object.getClass();
        if (!UNORDERED.contains(type) && !ORDERED.contains(type)) {
            ByteArrayOutputStream bytes = new ByteArrayOutputStream();
            try (ObjectOutputStream output = new ShallowOutput(bytes)) {
                output.writeObject(object);
            }
            return ByteBuffer.wrap(bytes.toByteArray());
        }
        List<Integer> elements = new ArrayList<>();
        if (object instanceof Map) {
            for (Map.Entry<?, ?> entry : ((Map<?, ?>) object).entrySet()) {
                elements.add(intern(Arrays.asList("entry", number(entry.getKey()), number(entry.getValue()))));
            }
        } else {
            for (Object element : (Set<?>) object) {
                elements.add(number(element));
            }
        }
        if (UNORDERED.contains(type)) {
            Collections.sort(elements);
        }
        return Arrays.asList(type, elements);
    }

    private final class ShallowOutput extends ObjectOutputStream {
        private boolean rootWritten;

        ShallowOutput(OutputStream out) throws IOException {
            super(out);
            enableReplaceObject(true);
        }

        @Override
        protected Object replaceObject(Object object) throws IOException {
            if (rootWritten) {
                return number(object);
            }
            rootWritten = true;
            return object;
        }
    }
}
