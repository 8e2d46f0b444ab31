package io.bop.vxc.net;

import io.bop.vxc.Limits;
import io.bop.vxc.core.Core;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.ObjIntConsumer;

/**
 * Keeps abandoned connections open until the session has another, because the server would take a close for the exit of
 * this process and start the grace period. Nothing is written to them, and their input is discarded.
 *
 * <p>A close by the other side starts the client's own count of the grace period. After a process pause, it may have
 * happened at any time since the previous check, so it counts from that check. Used by one thread, except where noted.
 */
final class ParkedLinks {
    private final Core core;
    private final Deque<Link> links = new ArrayDeque<>(); // oldest first
    private ByteBuffer discarded; // null while nothing is parked
    private long checkedMs; // the parked connections and the current one were open at this time
    private Thread checker; // published by trustedUntilMs
    private volatile long trustedUntilMs = Long.MAX_VALUE;

    ParkedLinks(Core core) {
        this.core = core;
    }

    /** Takes over a connection. If it has already failed, the next check detects that. */
    void add(Link link) {
        if (links.size() == Limits.PARKED_MAX) {
            close(links.remove());
        }
        links.add(link);
    }

    /** Call it at the end of each turn, after the current connection has been read. */
    void check(long nowMs) {
        if (!core.keepsParked()) {
            closeAll();
        }
        for (Iterator<Link> each = links.iterator(); each.hasNext(); ) {
            Link link = each.next();
            if (!drain(link)) {
                each.remove();
                close(link);
            }
        }
        checkedMs = nowMs;
        checker = Thread.currentThread();
        trustedUntilMs = isCloseCritical() ? nowMs + core.safeGraceMs() : Long.MAX_VALUE;
    }

    /** Returns whether the connection is still open. */
    private boolean drain(Link link) {
        try {
            if (discarded == null) {
                discarded = ByteBuffer.allocate(Limits.READ_SIZE);
            }
            for (int i = 0; i < Limits.READS_PER_TURN; i++) {
                discarded.clear();
                int size = link.read(discarded);
                if (size <= 0) {
                    return size == 0;
                }
            }
            return true;
        } catch (IOException | RuntimeException | OutOfMemoryError e) {
            return false;
        }
    }

    /** Returns whether there were any. */
    boolean closeAll() {
        boolean any = !links.isEmpty();
        while (!links.isEmpty()) {
            close(links.remove());
        }
        discarded = null;
        return any;
    }

    private void close(Link link) {
        if (core.keepsParked()) {
            core.closed(checkedMs);
        }
        Connection.close(link, true);
    }

    /** Whether exclusion depends on the time of a close, so each turn must read the current connection to its end. */
    boolean isCloseCritical() {
        return core.safeGraceMs() != 0;
    }

    long dueMs() {
        return isCloseCritical() ? checkedMs + Math.max(core.safeGraceMs() / Limits.CHECKS_PER_GRACE, 1)
                : Long.MAX_VALUE;
    }

    /** Whether a grace period could have started and ended since the latest check. Thread-safe. */
    boolean isCheckOverdue(long nowMs) {
        return nowMs >= trustedUntilMs;
    }

    /**
     * Waits for the overdue check, whose timer has already expired. Returns false if it does not come. Thread-safe. It
     * polls, because this is rare and a signal would cost a lock in every turn.
     */
    boolean awaitCheck(long nowMs) {
        long endMs = Loop.nowMs() + Limits.CHECK_WAIT_MS;
        while (isCheckOverdue(nowMs) && Thread.currentThread() != checker && Loop.nowMs() < endMs) {
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1));
        }
        return !isCheckOverdue(nowMs);
    }

    void forEachLink(ObjIntConsumer<Link> action) {
        links.forEach(link -> action.accept(link, SelectionKey.OP_READ));
    }
}
