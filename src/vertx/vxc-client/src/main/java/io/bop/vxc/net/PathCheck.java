package io.bop.vxc.net;

import io.bop.vxc.Limits;
import io.bop.vxc.core.Core;
import io.bop.vxc.core.Endpoint;
import io.bop.vxc.core.Router;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.SocketChannel;
import java.util.concurrent.CompletableFuture;

/**
 * Distinguishes an unreachable primary from a slow one, as in {@code src/client/connection/path_check.c}.
 *
 * <p>When a pong is overdue, the client opens TCP connections to the primary and to another member, the witness, and
 * sends nothing on them. The kernel of a slow primary accepts its connection, and in a congested network neither is
 * accepted. Only if the witness alone accepts does the client leave early and report the primary. Used by one thread.
 */
final class PathCheck {
    private static final int LOOKUP_POLL_MS = 20;

    private final Core core;
    private final Router router;
    private final Transport transport;
    private final Resolver resolver;

    private Endpoint witness; // null unless a test is running
    private CompletableFuture<InetAddress[]> lookup; // of the witness; null once the links are opened
    private Link toPrimary; // null if it failed at once
    private Link toWitness;
    private long testedMs = Long.MAX_VALUE; // the start of the silence that was tested last
    private long dueMs = Long.MIN_VALUE; // of the next step, or the earliest start of the next test
    private long testedId; // the node that was tested last; a pause applies only to it

    PathCheck(Core core, Router router, Transport transport, Resolver resolver) {
        this.core = core;
        this.router = router;
        this.transport = transport;
        this.resolver = resolver;
    }

    private long silentSinceMs() {
        return core.isReady() && core.server().isPrimary() ? core.unansweredSinceMs() : Long.MAX_VALUE;
    }

    long dueMs() {
        if (witness != null) {
            return dueMs;
        }
        long sinceMs = silentSinceMs();
        return sinceMs == Long.MAX_VALUE || sinceMs == testedMs ? Long.MAX_VALUE
                : Math.max(sinceMs + Limits.PATH_CHECK_MS, core.server().nodeId() == testedId ? dueMs : sinceMs);
    }

    /** Starts and ends the test. Returns true if the primary is unreachable, and the connection must be dropped. */
    boolean turn(InetSocketAddress address, long nowMs) {
        if (silentSinceMs() != testedMs) {
            stop();
        }
        if (nowMs < dueMs()) {
            return false;
        }
        if (witness == null) {
            testedMs = silentSinceMs();
            testedId = core.server().nodeId();
            witness = router.witness();
            lookup = witness == null ? null : resolver.resolve(witness.host).toCompletableFuture();
        } else if (lookup == null) {
            return finish();
        }
        if (lookup != null) {
            connectBoth(address, nowMs);
        }
        return false;
    }

    private void connectBoth(InetSocketAddress address, long nowMs) {
        if (!lookup.isDone()) {
            dueMs = nowMs + LOOKUP_POLL_MS;
            return;
        }
        InetAddress[] found = lookup.exceptionally(problem -> new InetAddress[0]).join();
        lookup = null;
        dueMs = nowMs + Limits.PATH_CHECK_MS;
        if (found.length > 0) {
            toPrimary = open(address, router.place());
            toWitness = open(new InetSocketAddress(found[0], witness.port), witness);
        }
    }

    private boolean finish() {
        boolean cutOff = isAccepted(toWitness) && !isAccepted(toPrimary);
        boolean leaves = cutOff && core.mayLeave();
        router.attempted(router.place(), !cutOff);
        stop();
        dueMs += leaves ? Limits.PATH_CHECK_PAUSE_MS : 0;
        return leaves;
    }

    private Link open(InetSocketAddress address, Endpoint endpoint) {
        try {
            return transport.open(address, endpoint.host);
        } catch (IOException | RuntimeException | OutOfMemoryError e) {
            return null;
        }
    }

    /** Asks the socket if possible, because the link would start a TLS handshake. */
    private static boolean isAccepted(Link link) {
        try {
            return link != null && (link.channel() instanceof SocketChannel
                    ? ((SocketChannel) link.channel()).finishConnect() : link.finishConnect() || link.isGreeting());
        } catch (IOException | RuntimeException e) {
            return false;
        }
    }

    void stop() {
        Connection.close(toPrimary, false);
        Connection.close(toWitness, false);
        toPrimary = null;
        toWitness = null;
        witness = null;
    }
}
