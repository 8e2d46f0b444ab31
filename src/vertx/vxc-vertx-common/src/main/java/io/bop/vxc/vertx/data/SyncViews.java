package io.bop.vxc.vertx.data;

import io.bop.vxc.Entry;
import io.bop.vxc.Rows;
import java.util.AbstractCollection;
import java.util.AbstractMap;
import java.util.AbstractSet;
import java.util.Collection;
import java.util.Iterator;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * The live collection views of a {@link SyncMap}. A removal that depends on a value, such as {@code removeIf}, keeps an
 * entry that changes after it was tested.
 */
final class SyncViews<K, V> {
    /** Without SIZED: the size may change during a traversal. */
    private static final int CHARACTERISTICS = Spliterator.CONCURRENT | Spliterator.NONNULL;

    private final SyncMap<K, V> map;

    SyncViews(SyncMap<K, V> map) {
        this.map = map;
    }

    SetView<K> keys() {
        return new SetView<K>() {
            @Override
            public Iterator<K> iterator() {
                return iterate(Rows.KEYS, map::key);
            }

            @Override
            public boolean contains(Object key) {
                return map.containsKey(key);
            }

            @Override
            public boolean remove(Object key) {
                return map.remove(key) != null;
            }

            @Override
            public boolean removeIf(Predicate<? super K> filter) {
                return removeKeys(filter);
            }

            @Override
            public boolean removeAll(Collection<?> keys) {
                return new SyncViews<>(map.forWrite()).keys().removeEach(keys);
            }

            @Override
            public boolean retainAll(Collection<?> keys) {
                Objects.requireNonNull(keys);
                return removeIf(key -> !keys.contains(key));
            }
        };
    }

    Set<Map.Entry<K, V>> entries() {
        return new SetView<Map.Entry<K, V>>() {
            @Override
            public Iterator<Map.Entry<K, V>> iterator() {
                return iterate(Rows.ENTRIES, LiveEntry::new);
            }

            @Override
            public boolean contains(Object entry) {
                return test(entry, map::containsEntry);
            }

            @Override
            public boolean remove(Object entry) {
                return test(entry, map::remove);
            }

            @Override
            public boolean removeIf(Predicate<? super Map.Entry<K, V>> filter) {
                return removeRows(LiveEntry::new, filter);
            }

            @Override
            public boolean removeAll(Collection<?> entries) {
                return removeIf(entries::contains);
            }

            @Override
            public boolean retainAll(Collection<?> entries) {
                Objects.requireNonNull(entries);
                return removeIf(entry -> !entries.contains(entry));
            }
        };
    }

    Collection<V> values() {
        return new AbstractCollection<V>() {
            @Override
            public Iterator<V> iterator() {
                return iterate(Rows.ENTRIES, map::value);
            }

            @Override
            public Spliterator<V> spliterator() {
                return Spliterators.spliteratorUnknownSize(iterator(), CHARACTERISTICS);
            }

            @Override
            public int size() {
                return map.size();
            }

            @Override
            public void clear() {
                map.clear();
            }

            @Override
            public boolean contains(Object value) {
                return anyRowWith(value, row -> true);
            }

            @Override
            public boolean remove(Object value) {
                SyncMap<K, V> writer = map.forWrite();
                return anyRowWith(value, row -> removeUnchanged(writer, row));
            }

            @Override
            public boolean removeIf(Predicate<? super V> filter) {
                return removeRows(map::value, filter);
            }

            @Override
            public boolean removeAll(Collection<?> values) {
                return removeIf(values::contains);
            }

            @Override
            public boolean retainAll(Collection<?> values) {
                Objects.requireNonNull(values);
                return removeIf(value -> !values.contains(value));
            }
        };
    }

    private static boolean test(Object candidate, BiPredicate<Object, Object> keyAndValue) {
        if (!(candidate instanceof Map.Entry)) {
            return false;
        }
        Map.Entry<?, ?> entry = (Map.Entry<?, ?>) candidate;
        return entry.getKey() != null && entry.getValue() != null && keyAndValue.test(entry.getKey(), entry.getValue());
    }

    private boolean anyRowWith(Object value, Predicate<Entry> action) {
        Predicate<byte[]> matcher = map.matcher(value);
        for (Iterator<Entry> rows = map.rows(Rows.ENTRIES); rows.hasNext();) {
            Entry row = rows.next();
            if (matcher.test(row.value()) && action.test(row)) {
                return true;
            }
        }
        return false;
    }

    private <T> boolean removeRows(Function<Entry, T> decode, Predicate<? super T> filter) {
        Objects.requireNonNull(filter, "filter");
        SyncMap<K, V> writer = map.forWrite();
        boolean removed = false;
        for (Iterator<Entry> rows = map.rows(Rows.ENTRIES); rows.hasNext();) {
            Entry row = rows.next();
            removed |= filter.test(decode.apply(row)) && removeUnchanged(writer, row);
        }
        return removed;
    }

    private boolean removeKeys(Predicate<? super K> filter) {
        Objects.requireNonNull(filter, "filter");
        boolean removed = false;
        for (Iterator<K> keys = map.forWrite().keySet().iterator(); keys.hasNext();) {
            if (filter.test(keys.next())) {
                keys.remove();
                removed = true;
            }
        }
        return removed;
    }

    private boolean removeUnchanged(SyncMap<K, V> writer, Entry row) {
        return writer.swap(row.key(), row.value(), null);
    }

    private <T> Iterator<T> iterate(Rows what, Function<Entry, T> decode) {
        Iterator<Entry> rows = map.rows(what);
        return new Iterator<T>() {
            private Entry last;

            @Override
            public boolean hasNext() {
                return rows.hasNext();
            }

            @Override
            public T next() {
                last = rows.next();
                return decode.apply(last);
            }

            @Override
            public void remove() {
                if (last == null) {
                    throw new IllegalStateException("remove() must follow a call to next()");
                }
                byte[] key = last.key();
                map.forWrite().send(key, stored -> stored.delete(key));
                last = null;
            }
        };
    }

    abstract class SetView<T> extends AbstractSet<T> {
        /** Iterates over the smaller of the two collections. */
        boolean removeEach(Collection<?> elements) {
            return super.removeAll(elements);
        }

        @Override
        public Spliterator<T> spliterator() {
            return Spliterators.spliteratorUnknownSize(iterator(), CHARACTERISTICS | Spliterator.DISTINCT);
        }

        @Override
        public int size() {
            return map.size();
        }

        @Override
        public void clear() {
            map.clear();
        }
    }

    private final class LiveEntry extends AbstractMap.SimpleEntry<K, V> {
        private static final long serialVersionUID = 1;

        private final transient byte[] key;

        LiveEntry(Entry row) {
            super(map.key(row), map.value(row));
            key = row.key();
        }

        @Override
        public V setValue(V value) {
            map.forWrite().store(key, map.encode(value));
            return super.setValue(value);
        }

        /** Serializes as a plain entry, without the map. */
        private Object writeReplace() {
            return new AbstractMap.SimpleEntry<>(this);
        }
    }
}
