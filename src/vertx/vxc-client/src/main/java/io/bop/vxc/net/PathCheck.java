package io.bop.vxc.net;

import io.bop.vxc.Limits;
import io.bop.vxc.core.Core;
import io.bop.vxc.core.Router;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.SocketChannel;

/**
 * Distinguishes an unreachable primary from a slow one, as in {@code src/client/path_check.c}.
 *
 * <p>When a pong is overdue, the client opens a TCP connection to the same address and sends nothing on it. The kernel
 * of a slow primary accepts it, and the client keeps waiting. Otherwise the client leaves early, and reports the
 * primary to the other members. Used by one thread.
 */
final class PathCheck {
    private final Core core;
    private final Router router;
    private final Transport transport;

    private Link link; // null unless a test is running
    private long testedMs = Long.MAX_VALUE; // the start of the silence that was tested last
    private long dueMs = Long.MIN_VALUE; // the end of the test, or else the earliest start of the next one

    PathCheck(Core core, Router router, Transport transport) {
        this.core = core;
        this.router = router;
        this.transport = transport;
    }

    private long silentSinceMs() {
        return core.isReady() && core.server().isPrimary() && router.hasOthers() ? core.unansweredSinceMs()
                : Long.MAX_VALUE;
    }

    long dueMs() {
        if (link != null) {
            return dueMs;
        }
        long sinceMs = silentSinceMs();
        return sinceMs == Long.MAX_VALUE || sinceMs == testedMs ? Long.MAX_VALUE
                : Math.max(sinceMs + Limits.PATH_CHECK_MS, dueMs);
    }

    /** Starts and ends the test. Returns true if the primary is unreachable, and the connection must be dropped. */
    boolean turn(InetSocketAddress address, long nowMs) {
        if (silentSinceMs() != testedMs) {
            stop();
        }
        if (nowMs < dueMs()) {
            return false;
        }
        if (link == null) {
            start(address, nowMs);
            return false;
        }
        boolean accepted = isAccepted();
        boolean leaves = !accepted && core.mayLeave();
        router.reachability().attempted(router.place(), accepted);
        stop();
        dueMs += leaves ? Limits.PATH_CHECK_PAUSE_MS : 0;
        return leaves;
    }

    private void start(InetSocketAddress address, long nowMs) {
        testedMs = silentSinceMs();
        dueMs = nowMs + Limits.PATH_CHECK_MS;
        try {
            link = transport.open(address, router.place().host);
        } catch (IOException | RuntimeException | OutOfMemoryError e) {
            // the usual timeout applies
        }
    }

    /** Asks the socket if possible, because the link would start a TLS handshake. */
    private boolean isAccepted() {
        try {
            return link.channel() instanceof SocketChannel ? ((SocketChannel) link.channel()).finishConnect()
                    : link.finishConnect() || link.isGreeting();
        } catch (IOException | RuntimeException e) {
            return false;
        }
    }

    void stop() {
        Connection.close(link, false);
        link = null;
    }
}
