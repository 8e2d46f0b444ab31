package io.bop.vxc;

import static io.bop.vxc.Arguments.key;

import io.bop.vxc.wire.Kind;
import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * A replicated multimap, in which each key has a set of values. Like a {@link VxcMap}, it is created by the first
 * write. See {@link Handle} for how calls complete.
 */
public final class VxcMultimap extends DataHandle<VxcMultimap> {
    VxcMultimap(VxcClient client, byte[] name, CallMode mode) {
        super(client, name, mode);
    }

    @Override
    VxcMultimap with(CallMode mode) {
        return new VxcMultimap(client, name, mode);
    }

    /** Adds the value to the key. Returns whether the entry is new. */
    public CompletionStage<Boolean> put(byte[] key, byte[] value) {
        return truth(() -> message(Kind.MULTIMAP_PUT, name, key(key), key(value)));
    }

    /** Removes the value from the key. Returns whether the entry existed. */
    public CompletionStage<Boolean> remove(byte[] key, byte[] value) {
        return truth(() -> message(Kind.MULTIMAP_REMOVE, name, key(key), key(value)));
    }

    /** Removes the key with all its values and returns their number. */
    public CompletionStage<Long> removeKey(byte[] key) {
        return number(() -> message(Kind.MULTIMAP_REMOVE_KEY, name, key(key)));
    }

    /** Returns all values of the key, reading page by page like {@link VxcMap#keys}. */
    public CompletionStage<List<byte[]>> get(byte[] key) {
        return Pages.all(cursor -> get(key, cursor, 0), Entry::value);
    }

    /** Returns one page of the values of the key. See {@link VxcMap#scan} for the cursor and the limit. */
    public CompletionStage<Page> get(byte[] key, byte[] cursor, int limitRows) {
        return page(() -> message(Kind.MULTIMAP_GET, name, key(key), cursor, (long) limitRows, 0L));
    }

    public CompletionStage<Boolean> containsKey(byte[] key) {
        return truth(() -> message(Kind.MULTIMAP_CONTAINS_KEY, name, key(key)));
    }

    /** Returns whether any key has this value. It scans all entries. */
    public CompletionStage<Boolean> containsValue(byte[] value) {
        return truth(() -> message(Kind.MULTIMAP_CONTAINS_VALUE, name, key(value)));
    }

    public CompletionStage<Boolean> containsEntry(byte[] key, byte[] value) {
        return truth(() -> message(Kind.MULTIMAP_CONTAINS_ENTRY, name, key(key), key(value)));
    }

    /** Returns the number of entries (key-value pairs). */
    public CompletionStage<Long> size() {
        return number(() -> message(Kind.MULTIMAP_SIZE, name));
    }

    /** Returns the number of values of the key. */
    public CompletionStage<Long> size(byte[] key) {
        return number(() -> message(Kind.MULTIMAP_KEY_SIZE, name, key(key)));
    }

    /** Returns one page, like {@link VxcMap#scan}. A scan of keys returns each key once. */
    public CompletionStage<Page> scan(Rows what, byte[] cursor, int limitRows) {
        return page(() -> message(Kind.MULTIMAP_SCAN, name, what.number, cursor, (long) limitRows, 0L));
    }

    /** Returns the distinct keys, reading page by page like {@link VxcMap#keys}. */
    public CompletionStage<List<byte[]>> keys() {
        return Pages.all(cursor -> scan(Rows.KEYS, cursor, 0), Entry::key);
    }

    /** Returns all entries, reading page by page like {@link VxcMap#keys}. */
    public CompletionStage<List<Entry>> entries() {
        return Pages.all(cursor -> scan(Rows.ENTRIES, cursor, 0), entry -> entry);
    }

    /** Removes all entries atomically and returns their number. */
    public CompletionStage<Long> clear() {
        return number(() -> message(Kind.MULTIMAP_CLEAR, name));
    }

    /** Creates an empty multimap. Returns false if it already exists. */
    public CompletionStage<Boolean> create() {
        return truth(() -> message(Kind.MULTIMAP_CREATE, name));
    }

    /** Removes the multimap and all its entries. Returns false if it did not exist. */
    public CompletionStage<Boolean> destroy() {
        return truth(() -> message(Kind.MULTIMAP_DESTROY, name));
    }
}
