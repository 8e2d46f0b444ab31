package io.bop.vxc.vertx.data;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.util.Arrays;

/**
 * Decides whether a stored value is the one that a conditional operation expects. Their bytes may differ although
 * nothing has changed, because decoding and encoding a value need not reproduce its bytes.
 *
 * <p>It compares state instead of calling {@code equals}. Many classes have no {@code equals}, and one that compares
 * only an id would let a conditional write overwrite a concurrent change. Thread-safe.
 */
final class Equivalence {
    private final Values values;

    Equivalence(Values values) {
        this.values = values;
    }

    /** Whether the value has no other encoding, so that comparing bytes is enough. */
    static boolean hasOneEncoding(byte[] value) {
        return "sbBt".indexOf(value[0]) >= 0;
    }

    /** A stored value that cannot be decoded matches only its own bytes. */
    boolean matches(byte[] stored, byte[] expected) {
        if (Arrays.equals(stored, expected)) {
            return true;
        } else if (stored.length == 0 || stored[0] != expected[0] || hasOneEncoding(expected)) {
            return false;
        }
        try {
            Object value = values.decode(stored);
            if (Arrays.equals(values.encode(value), expected)) {
                return true;
            }
            Object wanted = values.decode(expected);
            // If two reads of the same bytes differ in their state, only equals() can recognize the value.
            return sameState(stored[0], value, wanted)
                    || value.equals(wanted) && !sameState(stored[0], values.decode(stored), values.decode(stored));
        } catch (IOException | RuntimeException | StackOverflowError notComparable) {
            return false;
        }
    }

    private boolean sameState(byte tag, Object one, Object other) throws IOException {
        switch (tag) {
            case 'o':
                return ObjectGraphs.same(one, other);
            case 'j': // JsonObject.equals() rounds numbers of different types
                return ((JsonObject) one).getMap().equals(((JsonObject) other).getMap());
            case 'a':
                return ((JsonArray) one).getList().equals(((JsonArray) other).getList());
            default:
                return Arrays.equals(values.encode(one), values.encode(other));
        }
    }
}
