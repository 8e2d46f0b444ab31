package io.bop.vxc.vertx.data;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bop.vxc.Entry;
import java.util.AbstractMap;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Decodes the contents of a map, set or multimap. An error names the object and the entry as {@code vxc} takes them to
 * remove it. The elements of a set are its keys. Thread-safe.
 */
final class Contents<K, V> {
    enum Kind { MAP, SET, MULTIMAP }

    private static final int SHOWN_MAX = 200; // characters of a key in a message

    private final Kind kind;
    private final String name;
    private final Values values;

    Contents(String map, Values values) {
        this(Kind.MAP, map, values);
    }

    Contents(Kind kind, String name, Values values) {
        this.kind = kind;
        this.name = name;
        this.values = values;
    }

    /** Of the entry under this key; {@code null} when there is none. */
    V value(byte[] key, byte[] value) {
        try {
            return value == null ? null : values.decode(value);
        } catch (ValueException e) {
            String place = kind == Kind.MULTIMAP ? place(key) + ", value " + shown(value) : place(key);
            throw new ValueException(place + ": " + e.getMessage(), e);
        }
    }

    /** Of an entry that has been changed, whether or not what was there can be read. */
    V before(byte[] key, byte[] value) {
        try {
            return value(key, value);
        } catch (ValueException e) {
            throw new ValueException("the write succeeded, but the previous value cannot be read: " + e.getMessage(),
                    e);
        }
    }

    Set<K> keys(List<byte[]> keys) {
        Set<K> all = new HashSet<>(2 * keys.size());
        keys.forEach(key -> all.add(key(key)));
        return all;
    }

    List<V> values(List<byte[]> found) {
        List<V> all = new ArrayList<>(found.size());
        try {
            found.forEach(value -> all.add(values.decode(value)));
        } catch (ValueException e) {
            throw new ValueException(place() + ": " + e.getMessage(), e);
        }
        return all;
    }

    Map<K, V> entries(List<Entry> entries) {
        Map<K, V> all = new LinkedHashMap<>(2 * entries.size());
        entries.forEach(entry -> all.put(key(entry.key()), value(entry.key(), entry.value())));
        return all;
    }

    Map.Entry<K, V> entry(Entry row) {
        return new AbstractMap.SimpleImmutableEntry<>(key(row.key()), value(row.key(), row.value()));
    }

    K key(byte[] key) {
        try {
            return values.decode(key);
        } catch (ValueException e) {
            String place = kind == Kind.SET ? "the set \"" + name + "\", element " + shown(key)
                    : "the key of " + place(key);
            throw new ValueException(place + ": " + e.getMessage(), e);
        }
    }

    private String place() {
        return "an entry of the " + (kind == Kind.MAP ? "map" : "multimap") + " \"" + name + "\"";
    }

    String place(byte[] key) {
        return place() + ", key " + shown(key);
    }

    /** As text that a terminal takes, or in base 64. */
    static String shown(byte[] key) {
        String text = new String(key, UTF_8);
        boolean clean = Arrays.equals(key, text.getBytes(UTF_8)) && text.codePoints().allMatch(Contents::isClean);
        String whole = clean ? text : Base64.getEncoder().encodeToString(key);
        String shown = whole.length() <= SHOWN_MAX ? whole : whole.substring(0, SHOWN_MAX) + "...";
        return clean ? "\"" + shown + "\"" : shown + " (base64)";
    }

    private static boolean isClean(int point) {
        return point >= ' ' && point <= '~' || Character.isLetterOrDigit(point);
    }
}
