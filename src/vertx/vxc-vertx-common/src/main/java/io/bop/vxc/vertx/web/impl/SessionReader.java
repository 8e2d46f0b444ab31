package io.bop.vxc.vertx.web.impl;

import static io.vertx.core.Future.succeededFuture;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.ext.web.Session;
import java.util.Objects;
import java.util.function.Supplier;

/**
 * Loads the session of a request. SessionHandler responds before it has stored a session, and replaces the cookie of a
 * request whose session is unknown. A read therefore waits for an unknown id. The wait is brief, except in two cases
 * in which the new cookie would replace that of a login:
 *
 * <ul>
 * <li>The id is {@linkplain SessionIds young} and has not been removed, so its write is slow.
 * <li>The id has just been regenerated, so the request comes from the page before the login. The browser cancels it
 *     when it shows the next page.
 * </ul>
 *
 * <p>Thread-safe.
 */
final class SessionReader {
    /** Requests in the long wait. Forged ids look young too; beyond this limit they get the brief wait. */
    private static final int LONG_WAITS_MAX = 1000;

    private final SessionMap map;
    private final Supplier<WebSession> copies;
    private final boolean waits;
    private final Polling briefWait;
    private final Polling longWait;
    private final WaitLimit longWaits;

    SessionReader(Vertx vertx, SessionMap map, Supplier<WebSession> copies, long retryTimeoutMs) {
        this.map = map;
        this.copies = copies;
        waits = retryTimeoutMs > 0;
        briefWait = Polling.once(vertx, retryTimeoutMs / 2); // SessionHandler asks twice
        long longWaitMs = Math.max(retryTimeoutMs, Polling.SLOW_WRITE_MS) / 2;
        longWait = Polling.dense(vertx, longWaitMs);
        longWaits = new WaitLimit(LONG_WAITS_MAX, longWaitMs);
    }

    Future<Session> get(String id) {
        return map.get(id).compose(bytes -> bytes == null && waits ? await(id).compose(late -> load(late, true))
                : load(bytes, true));
    }

    private Future<byte[]> await(String id) {
        return map.getFormer(id).map(FormerId::decode).compose(record -> {
            boolean brief = record == FormerId.UNKNOWN ? !SessionIds.isYoung(id) : record.deleted;
            long nowNs = System.nanoTime();
            Supplier<Future<byte[]>> read = () -> map.get(id);
            return brief || !longWaits.tryBegin(nowNs) ? briefWait.until(null, read, Objects::nonNull)
                    : longWait.until(null, read, Objects::nonNull).andThen(outcome -> longWaits.end(nowNs));
        });
    }

    private Future<Session> load(byte[] bytes, boolean mayHold) {
        WebSession session = copies.get();
        SessionEntry entry = bytes == null ? null : map.decode(bytes, session.values());
        if (entry == null || entry.isExpired()) {
            return succeededFuture();
        } else if (!mayHold || !entry.needsHold()) {
            return succeededFuture(session.loaded(entry));
        }
        SessionEntry held = entry.held();
        return map.replace(entry, held).compose(
                done -> done ? succeededFuture(session.loaded(held))
                        : map.get(entry.id).compose(current -> load(current, false)),
                failure -> succeededFuture(session.loaded(entry))); // the put reports that writes fail
    }
}
