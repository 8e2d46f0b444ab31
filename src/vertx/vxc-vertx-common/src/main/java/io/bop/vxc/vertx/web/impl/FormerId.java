package io.bop.vxc.vertx.web.impl;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonArray;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * What became of a session id. The format is a byte that is 1 if the session was deleted, a JSON array of the
 * successors, and the last entry. Immutable.
 */
final class FormerId {
    static final FormerId UNKNOWN = new FormerId(false, Collections.emptyList(), new byte[0]);

    /** Whether the session was deleted, as opposed to only getting a new id. */
    final boolean deleted;
    /** The new ids that requests have announced. A successor is stored later, or never if its request fails. */
    final List<String> successors;
    /** The bytes of the last entry under this id; empty without successors. */
    final byte[] last;

    private FormerId(boolean deleted, List<String> successors, byte[] last) {
        this.deleted = deleted;
        this.successors = successors;
        this.last = last;
    }

    /** @param bytes null if there is no record */
    static FormerId decode(byte[] bytes) {
        if (bytes == null) {
            return UNKNOWN;
        }
        Buffer buffer = Buffer.buffer(bytes);
        JsonArray array = new JsonArray();
        int end = array.readFromBuffer(1, buffer);
        List<String> successors = new ArrayList<>();
        array.forEach(id -> successors.add((String) id));
        return new FormerId(bytes[0] == 1, successors, buffer.getBytes(end, bytes.length));
    }

    byte[] encode() {
        Buffer buffer = Buffer.buffer().appendByte((byte) (deleted ? 1 : 0));
        new JsonArray(successors).writeToBuffer(buffer);
        return buffer.appendBytes(last).getBytes();
    }

    FormerId asDeleted() {
        return new FormerId(true, successors, new byte[0]);
    }

    /** An entry that is already recorded stays, because this request may have an outdated one. */
    FormerId withSuccessor(String id, SessionEntry known) {
        List<String> more = new ArrayList<>(successors);
        more.add(id);
        return new FormerId(deleted, more, successors.isEmpty() ? known.bytes : last);
    }

    FormerId withLast(byte[] entry) {
        return new FormerId(deleted, successors, entry);
    }
}
