package io.bop.vxc;

import static io.bop.vxc.Arguments.key;
import static io.bop.vxc.Arguments.ttl;
import static io.bop.vxc.Arguments.value;

import io.bop.vxc.wire.Kind;
import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * A replicated map from byte arrays to byte arrays, ordered by key. The first write creates it, and a map that does not
 * exist reads as empty. Values are compared byte by byte. TTLs are in milliseconds and must be positive; an entry may
 * expire slightly late. See {@link Handle} for how calls complete.
 */
public final class VxcMap extends DataHandle<VxcMap> {
    VxcMap(VxcClient client, byte[] name, CallMode mode) {
        super(client, name, mode);
    }

    @Override
    VxcMap with(CallMode mode) {
        return new VxcMap(client, name, mode);
    }

    // ---- reads ----

    /** Returns the value, or {@code null} if the key is absent. */
    public CompletionStage<byte[]> get(byte[] key) {
        return bytes(() -> message(Kind.MAP_GET, name, key(key)));
    }

    public CompletionStage<Boolean> containsKey(byte[] key) {
        return truth(() -> message(Kind.MAP_CONTAINS, name, key(key)));
    }

    public CompletionStage<Long> size() {
        return number(() -> message(Kind.MAP_SIZE, name));
    }

    /**
     * Returns one page of keys, values or both.
     *
     * @param cursor {@link Page#next()} of the previous page, or {@code null} for the first page
     * @param limitRows the maximum number of rows, or 0 for the server's limit of 10,000
     */
    public CompletionStage<Page> scan(Rows what, byte[] cursor, int limitRows) {
        return page(() -> message(Kind.MAP_SCAN, name, what.number, cursor, (long) limitRows, 0L));
    }

    /**
     * Returns all keys, reading page by page. Keys that are added or removed concurrently may or may not be included.
     * The timeout applies to each page.
     */
    public CompletionStage<List<byte[]>> keys() {
        return Pages.all(cursor -> scan(Rows.KEYS, cursor, 0), Entry::key);
    }

    /** Returns all values, reading page by page like {@link #keys}. */
    public CompletionStage<List<byte[]>> values() {
        return Pages.all(cursor -> scan(Rows.VALUES, cursor, 0), Entry::value);
    }

    /** Returns all entries, reading page by page like {@link #keys}. */
    public CompletionStage<List<Entry>> entries() {
        return Pages.all(cursor -> scan(Rows.ENTRIES, cursor, 0), entry -> entry);
    }

    // ---- writes ----

    /** Sets the value and removes any TTL. */
    public CompletionStage<Void> put(byte[] key, byte[] value) {
        return done(() -> message(Kind.MAP_PUT, name, key(key), value(value), 0L, false));
    }

    /** Sets the value with a TTL in milliseconds. */
    public CompletionStage<Void> put(byte[] key, byte[] value, long ttlMs) {
        return done(() -> message(Kind.MAP_PUT, name, key(key), value(value), ttl(ttlMs), false));
    }

    /** Like {@link #put(byte[], byte[])}, but returns the previous value, or {@code null} if there was none. */
    public CompletionStage<byte[]> getAndPut(byte[] key, byte[] value) {
        return bytes(() -> message(Kind.MAP_PUT, name, key(key), value(value), 0L, true));
    }

    /** Like {@link #put(byte[], byte[], long)}, but returns the previous value, or {@code null} if there was none. */
    public CompletionStage<byte[]> getAndPut(byte[] key, byte[] value, long ttlMs) {
        return bytes(() -> message(Kind.MAP_PUT, name, key(key), value(value), ttl(ttlMs), true));
    }

    /**
     * Sets the value and returns {@code null} if the key is absent. Otherwise, returns the existing value and leaves
     * its TTL unchanged.
     */
    public CompletionStage<byte[]> putIfAbsent(byte[] key, byte[] value) {
        return bytes(() -> message(Kind.MAP_PUT_IF_ABSENT, name, key(key), value(value), 0L));
    }

    public CompletionStage<byte[]> putIfAbsent(byte[] key, byte[] value, long ttlMs) {
        return bytes(() -> message(Kind.MAP_PUT_IF_ABSENT, name, key(key), value(value), ttl(ttlMs)));
    }

    /** Removes the entry. Returns the previous value, or {@code null} if there was none. */
    public CompletionStage<byte[]> remove(byte[] key) {
        return bytes(() -> message(Kind.MAP_REMOVE, name, key(key), true));
    }

    /** Removes the entry without returning the previous value. */
    public CompletionStage<Void> delete(byte[] key) {
        return done(() -> message(Kind.MAP_REMOVE, name, key(key), false));
    }

    /** Removes the entry if its value equals {@code expected}. Returns whether it did. */
    public CompletionStage<Boolean> removeIf(byte[] key, byte[] expected) {
        return truth(() -> message(Kind.MAP_REMOVE_IF, name, key(key), value(expected)));
    }

    /** Sets the value only if the key is present. Returns the previous value, or {@code null} if nothing was set. */
    public CompletionStage<byte[]> replace(byte[] key, byte[] value) {
        return bytes(() -> message(Kind.MAP_REPLACE, name, key(key), value(value), 0L));
    }

    public CompletionStage<byte[]> replace(byte[] key, byte[] value, long ttlMs) {
        return bytes(() -> message(Kind.MAP_REPLACE, name, key(key), value(value), ttl(ttlMs)));
    }

    /** Sets the value if the current value equals {@code expected}. Returns whether it did. */
    public CompletionStage<Boolean> replaceIf(byte[] key, byte[] expected, byte[] value) {
        return truth(() -> message(Kind.MAP_REPLACE_IF, name, key(key), value(expected), value(value), 0L));
    }

    public CompletionStage<Boolean> replaceIf(byte[] key, byte[] expected, byte[] value, long ttlMs) {
        return truth(() -> message(Kind.MAP_REPLACE_IF, name, key(key), value(expected), value(value), ttl(ttlMs)));
    }

    /**
     * Sets only the TTL of an entry, and sends no event. Returns false if the key is absent. It fails with
     * {@code EUNSUPPORTED} or {@code EKIND} until the cluster has state format 8.
     */
    public CompletionStage<Boolean> setTtl(byte[] key, long ttlMs) {
        return truth(() -> message(Kind.MAP_TOUCH, name, key(key), ttl(ttlMs)));
    }

    /** Like {@link #setTtl}, but the entry no longer expires. */
    public CompletionStage<Boolean> removeTtl(byte[] key) {
        return truth(() -> message(Kind.MAP_TOUCH, name, key(key), 0L));
    }

    /** Removes all entries atomically and returns their number. */
    public CompletionStage<Long> clear() {
        return number(() -> message(Kind.MAP_CLEAR, name));
    }

    /** Creates an empty map. Returns false if it already exists. */
    public CompletionStage<Boolean> create() {
        return truth(() -> message(Kind.MAP_CREATE, name));
    }

    /** Removes the map and all its entries. Returns false if it did not exist. */
    public CompletionStage<Boolean> destroy() {
        return truth(() -> message(Kind.MAP_DESTROY, name));
    }
}
