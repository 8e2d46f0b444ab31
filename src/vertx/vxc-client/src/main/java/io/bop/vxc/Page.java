package io.bop.vxc;

import io.bop.vxc.wire.Message;
import io.bop.vxc.wire.Pair;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/** One page of a scan or a listing. Immutable except for the arrays, which belong to the caller. */
public final class Page {
    private final List<Entry> entries;
    private final byte[] next;

    private Page(List<Entry> entries, byte[] next) {
        this.entries = Collections.unmodifiableList(entries);
        this.next = next;
    }

    static Page of(Message reply) {
        List<Pair> rows = reply.pairs("rows");
        List<Entry> entries = new ArrayList<>(rows.size());
        rows.forEach(row -> entries.add(new Entry(row.first, row.second)));
        return new Page(entries, reply.bytes("next"));
    }

    /** Returns the entries in key order. Keys or values that were not requested are empty. */
    public List<Entry> entries() {
        return entries;
    }

    /** Returns the cursor of the next page, or {@code null} if this is the last page. */
    public byte[] next() {
        return next;
    }
}
