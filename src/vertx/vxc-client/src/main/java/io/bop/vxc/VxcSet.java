package io.bop.vxc;

import static io.bop.vxc.Arguments.key;

import io.bop.vxc.wire.Kind;
import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * A replicated set, ordered by value. Like a {@link VxcMap}, it is created by the first write. See {@link Handle} for
 * how calls complete.
 */
public final class VxcSet extends DataHandle<VxcSet> {
    VxcSet(VxcClient client, byte[] name, CallMode mode) {
        super(client, name, mode);
    }

    @Override
    VxcSet with(CallMode mode) {
        return new VxcSet(client, name, mode);
    }

    /** Adds the value. Returns whether it is new. */
    public CompletionStage<Boolean> add(byte[] value) {
        return truth(() -> message(Kind.SET_ADD, name, key(value)));
    }

    /** Removes the value. Returns whether it was present. */
    public CompletionStage<Boolean> remove(byte[] value) {
        return truth(() -> message(Kind.SET_REMOVE, name, key(value)));
    }

    public CompletionStage<Boolean> contains(byte[] value) {
        return truth(() -> message(Kind.SET_CONTAINS, name, key(value)));
    }

    public CompletionStage<Long> size() {
        return number(() -> message(Kind.SET_SIZE, name));
    }

    /** Returns one page, with the values as the keys of its entries. See {@link VxcMap#scan} for the parameters. */
    public CompletionStage<Page> scan(byte[] cursor, int limitRows) {
        return page(() -> message(Kind.SET_SCAN, name, cursor, (long) limitRows, 0L));
    }

    /** Returns all values, reading page by page like {@link VxcMap#keys}. */
    public CompletionStage<List<byte[]>> values() {
        return Pages.all(cursor -> scan(cursor, 0), Entry::key);
    }

    /** Removes all values atomically and returns their number. */
    public CompletionStage<Long> clear() {
        return number(() -> message(Kind.SET_CLEAR, name));
    }

    /** Creates an empty set. Returns false if it already exists. */
    public CompletionStage<Boolean> create() {
        return truth(() -> message(Kind.SET_CREATE, name));
    }

    /** Removes the set and all its values. Returns false if it did not exist. */
    public CompletionStage<Boolean> destroy() {
        return truth(() -> message(Kind.SET_DESTROY, name));
    }
}
