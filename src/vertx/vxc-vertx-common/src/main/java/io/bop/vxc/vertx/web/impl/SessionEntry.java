package io.bop.vxc.vertx.web.impl;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.vertx.core.buffer.Buffer;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Map;

/**
 * A stored session: its format and its expiry. Immutable.
 *
 * <p>The format is that of the stock store (type, id, timeout, time of last access, version, values) followed by a
 * one-byte mark. The stock store ignores the mark and drops it when it writes, so an entry without one is known to
 * have a TTL of exactly the timeout.
 *
 * <p>Reads do not return the TTL, so the age of an entry is computed from the clocks of the JVMs. A <i>step</i> is 5%
 * of the timeout. An unchanged entry is refreshed when it is one step old. Its TTL exceeds the timeout by two steps:
 * one for the requests that did not refresh it, and one for clock skew.
 *
 * <p>A write cannot distinguish an expired session from a deleted one, so the entry must outlast the request. A read
 * therefore <i>holds</i> an entry that is older than half its timeout, by restarting its TTL. A read alone must not
 * keep a session alive, so a held entry is not held again, and later reads ignore it once it would have expired.
 *
 * <p>The TTL alone does not end a session, because it excludes the time between a snapshot and its restore.
 */
final class SessionEntry {
    private static final byte[] TYPE = "k:io.vertx.ext.web.sstore.impl.SharedDataSessionImpl\0".getBytes(UTF_8);
    private static final int FIELDS_SIZE = 2 * Integer.BYTES + 2 * Long.BYTES + 1;
    private static final int STEPS_PER_TIMEOUT = 20;
    private static final byte UNMARKED = 0;
    private static final byte ACCESSED = 1;
    private static final byte HELD = 2;

    final byte[] bytes;
    final String id;
    final long timeoutMs;
    final long accessedMs;
    final int version;
    final byte[] data;
    private final byte mark;

    /** An entry that is accessed now. */
    SessionEntry(String id, long timeoutMs, int version, byte[] data) {
        this(id, timeoutMs, System.currentTimeMillis(), version, data, ACCESSED);
    }

    private SessionEntry(String id, long timeoutMs, long accessedMs, int version, byte[] data, byte mark) {
        this.id = id;
        this.timeoutMs = timeoutMs;
        this.accessedMs = accessedMs;
        this.version = version;
        this.data = data;
        this.mark = mark;
        byte[] idBytes = id.getBytes(UTF_8);
        bytes = ByteBuffer.allocate(TYPE.length + FIELDS_SIZE + idBytes.length + data.length).put(TYPE)
                .putInt(idBytes.length).put(idBytes).putLong(timeoutMs).putLong(accessedMs).putInt(version).put(data)
                .put(mark).array();
    }

    /** Decodes an entry, and adds its values to the map. */
    SessionEntry(byte[] bytes, Map<String, Object> values) {
        if (!Arrays.equals(TYPE, Arrays.copyOf(bytes, TYPE.length))) {
            throw new IllegalArgumentException("the entry is not a session");
        }
        this.bytes = bytes;
        int idSize = ByteBuffer.wrap(bytes).getInt(TYPE.length);
        int idStart = TYPE.length + Integer.BYTES;
        id = new String(bytes, idStart, idSize, UTF_8);
        ByteBuffer fields = ByteBuffer.wrap(bytes, idStart + idSize, bytes.length - idStart - idSize);
        timeoutMs = fields.getLong();
        accessedMs = fields.getLong();
        version = fields.getInt();
        int end = SessionData.decode(Buffer.buffer(bytes), fields.position(), values);
        data = Arrays.copyOfRange(bytes, fields.position(), end);
        mark = end < bytes.length ? bytes[end] : UNMARKED;
    }

    SessionEntry changed(byte[] newData) {
        return new SessionEntry(id, timeoutMs, version + 1, newData);
    }

    SessionEntry refreshed() {
        return new SessionEntry(id, timeoutMs, version, data);
    }

    /** It stays readable for at least a step, so that requests that arrive together all find it. */
    SessionEntry held() {
        long earliestMs = System.currentTimeMillis() - (ttlMs() - stepMs());
        return new SessionEntry(id, timeoutMs, Math.max(accessedMs, earliestMs), version, data, HELD);
    }

    long ttlMs() {
        return timeoutMs + Math.min(2 * stepMs(), Long.MAX_VALUE - timeoutMs);
    }

    boolean needsRefresh() {
        return mark != ACCESSED || Math.abs(ageMs()) >= stepMs();
    }

    boolean needsHold() {
        return mark != HELD && ageMs() > timeoutMs / 2;
    }

    /** Returns whether new requests must ignore the entry. */
    boolean isExpired() {
        return ageMs() > ttlMs();
    }

    /** Returns whether running requests must ignore it too. A hold gives them a second TTL. */
    boolean isGone() {
        return ageMs() / (mark == HELD ? 2 : 1) > ttlMs();
    }

    private long stepMs() {
        return timeoutMs / STEPS_PER_TIMEOUT;
    }

    private long ageMs() {
        return System.currentTimeMillis() - accessedMs;
    }
}
