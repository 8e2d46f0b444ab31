package io.bop.vxc.vertx.data;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Encodes the elements of sets and the keys and values of multimaps. The server identifies them by their bytes, so this
 * class chooses an encoding in {@link Values} that decoding and encoding reproduce: an element that was read can always
 * be removed. It also sorts the fields of JSON objects, so that equal objects are one element. Thread-safe.
 */
final class Elements {
    /** The first round trip resizes hash tables, the second shows the result to be stable, and one is spare. */
    private static final int ROUND_TRIPS_MAX = 3;

    private final Values values;

    Elements(Values values) {
        this.values = values;
    }

    /** @throws ValueException if the element cannot be encoded, or has no stable encoding */
    byte[] encode(Object element) {
        if (element == null) {
            throw new NullPointerException("a shared set or multimap does not allow null");
        }
        byte[] bytes = values.encode(element);
        if ("jako".indexOf(bytes[0]) < 0) {
            return bytes;
        }
        for (int i = 0; i < ROUND_TRIPS_MAX; i++) {
            byte[] again = values.encode(normalize(bytes[0], values.decode(bytes)));
            if (Arrays.equals(again, bytes)) {
                return bytes;
            }
            bytes = again;
        }
        throw new ValueException("this " + element.getClass().getName() + " is serialized differently each time it is"
                + " read, so it could not be found in a set or multimap; store its id instead");
    }

    private static Object normalize(byte tag, Object decoded) {
        if (tag == 'j') {
            return new JsonObject(sortFields(((JsonObject) decoded).getMap()));
        }
        return tag == 'a' ? new JsonArray(sortInItems(((JsonArray) decoded).getList())) : decoded;
    }

    private static Map<String, Object> sortFields(Map<?, ?> object) {
        Map<String, Object> sorted = new TreeMap<>();
        for (Map.Entry<?, ?> field : object.entrySet()) {
            sorted.put((String) field.getKey(), sortWithin(field.getValue()));
        }
        return sorted;
    }

    private static List<Object> sortInItems(List<?> array) {
        List<Object> items = new ArrayList<>(array.size());
        for (Object item : array) {
            items.add(sortWithin(item));
        }
        return items;
    }

    /** The JSON parser has limited the depth. */
    private static Object sortWithin(Object json) {
        return json instanceof Map ? sortFields((Map<?, ?>) json) : json instanceof List ? sortInItems((List<?>) json)
                : json;
    }
}
