package io.bop.vxc.vertx.web.impl;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonArray;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * What became of a session id. The format is a byte that is 1 if the session was deleted, JSON arrays of the
 * successors and the siblings, and the last entry. Immutable.
 */
final class FormerId {
    static final FormerId UNKNOWN =
            new FormerId(false, Collections.emptyList(), Collections.emptyList(), new byte[0]);

    /** Whether the session was deleted, as opposed to only getting a new id. */
    final boolean deleted;
    /** The new ids that requests have announced. A successor is stored later, or never if its request fails. */
    final List<String> successors;
    /** The ids that requests have obtained for the same predecessor after this one. Only a logout reaches them. */
    final List<String> siblings;
    /** The bytes of the last entry under this id; empty without successors. */
    final byte[] last;

    private FormerId(boolean deleted, List<String> successors, List<String> siblings, byte[] last) {
        this.deleted = deleted;
        this.successors = successors;
        this.siblings = siblings;
        this.last = last;
    }

    /** @param bytes null if there is no record */
    static FormerId decode(byte[] bytes) {
        if (bytes == null) {
            return UNKNOWN;
        }
        Buffer buffer = Buffer.buffer(bytes);
        List<String> successors = new ArrayList<>();
        List<String> siblings = new ArrayList<>();
        int end = readIds(buffer, readIds(buffer, 1, successors), siblings);
        return new FormerId(bytes[0] == 1, successors, siblings, buffer.getBytes(end, bytes.length));
    }

    /** Returns the offset after the array. */
    private static int readIds(Buffer buffer, int offset, List<String> ids) {
        JsonArray array = new JsonArray();
        int end = array.readFromBuffer(offset, buffer);
        array.forEach(id -> ids.add((String) id));
        return end;
    }

    byte[] encode() {
        Buffer buffer = Buffer.buffer().appendByte((byte) (deleted ? 1 : 0));
        new JsonArray(successors).writeToBuffer(buffer);
        new JsonArray(siblings).writeToBuffer(buffer);
        return buffer.appendBytes(last).getBytes();
    }

    FormerId asDeleted() {
        return new FormerId(true, successors, siblings, new byte[0]);
    }

    /** An entry that is already recorded stays, because this request may have an outdated one. */
    FormerId withSuccessor(String id, SessionEntry known) {
        List<String> more = new ArrayList<>(successors);
        more.add(id);
        return new FormerId(deleted, more, siblings, successors.isEmpty() ? known.bytes : last);
    }

    FormerId withSibling(String id) {
        List<String> more = new ArrayList<>(siblings);
        more.add(id);
        return new FormerId(deleted, successors, more, last);
    }

    FormerId withLast(byte[] entry) {
        return new FormerId(deleted, successors, siblings, entry);
    }
}
