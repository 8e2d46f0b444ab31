package io.bop.vxc.vertx.node;

import io.bop.vxc.ClientListener;
import io.bop.vxc.HeldLock;
import io.bop.vxc.VxcClient;
import io.bop.vxc.VxcError;
import io.bop.vxc.VxcException;
import io.bop.vxc.VxcLock;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;

/**
 * Separate sessions for locks, on a cluster below state format 6. There, the grace period of the node's session would
 * apply to its locks, and a session can make only 4,095 writes after an acquire that still waits. These sessions expire
 * independently of the node's. Thread-safe.
 */
final class FallbackLockSessions {
    /** Acquires after one that still waits. Each may be followed by a cancel and a release. */
    private static final long BEHIND_MAX = 1024;
    /** Sessions per node, each with a connection and a thread. */
    private static final int SESSIONS_MAX = 64;
    /** Milliseconds between checks for sessions that are no longer needed. */
    private static final long CHECK_MS = 1000;

    private final ClusterNode node;
    private final List<Session> sessions = new CopyOnWriteArrayList<>(); // oldest first; modified under the monitor

    FallbackLockSessions(ClusterNode node) {
        this.node = node;
    }

    synchronized CompletionStage<Optional<HeldLock>> acquire(VxcLock.OnDoubt onDoubt,
            Function<VxcClient, CompletionStage<Optional<HeldLock>>> send) {
        Session session = available().orElseGet(this::open);
        if (onDoubt == VxcLock.OnDoubt.KEEP) {
            session.client.doubtAhead(NodeSession.AHEAD_MS, 0);
        }
        CompletionStage<Optional<HeldLock>> granted = send.apply(session.client);
        long number = ++session.acquires;
        session.waiting.add(number);
        CompletableFuture<Optional<HeldLock>> result = new CompletableFuture<>();
        Stages.whenDone(granted, (held, failure) -> {
            synchronized (this) {
                session.waiting.remove(number);
            }
            Stages.complete(result, held, failure != null && session.end != null ? session.end : failure);
        });
        return result;
    }

    boolean holdsAny() {
        return !sessions.isEmpty() && sessions.stream().anyMatch(each -> each.client.lockSession() != 0);
    }

    /** @param clean whether the sessions are closed; otherwise they are left to expire */
    synchronized CompletionStage<Void> close(boolean clean) {
        return CompletableFuture.allOf(sessions.stream()
                .map(each -> (clean ? each.client.shutdown() : each.client.abandon()).toCompletableFuture())
                .toArray(CompletableFuture[]::new));
    }

    private Optional<Session> available() {
        return sessions.stream()
                .filter(each -> each.waiting.isEmpty() || each.acquires - each.waiting.iterator().next() < BEHIND_MAX)
                .findFirst();
    }

    private Session open() {
        if (!node.isActive()) {
            throw ClusterNode.hasLeft();
        }
        if (sessions.size() >= SESSIONS_MAX) {
            throw VxcException.failed(VxcError.EBUSY, "this node is already waiting for locks in " + SESSIONS_MAX
                    + " sessions: acquire fewer locks concurrently, or upgrade the servers to 0.4.0");
        }
        Session session = new Session();
        sessions.add(session);
        Stages.whenDone(session.client.openSession(node.config().sessionTimeoutMs(), node.id(), VxcClient.FOREVER),
                (id, failure) -> {
                    if (failure != null) {
                        discard(session, failure);
                    }
                });
        node.dispatchAfter(CHECK_MS, () -> closeIfUnused(session));
        return session;
    }

    private synchronized void discard(Session session, Throwable reason) {
        session.end = reason;
        sessions.remove(session);
        session.client.abandon();
    }

    private synchronized void closeIfUnused(Session session) {
        if (session.waiting.isEmpty() && session.client.lockSession() == 0
                && (available().orElse(null) != session || node.client().server().hasSharedLockSessions())) {
            sessions.remove(session);
            session.client.shutdown();
        } else if (session.end == null) {
            node.dispatchAfter(CHECK_MS, () -> closeIfUnused(session));
        }
    }

    private final class Session implements ClientListener {
        final Set<Long> waiting = new LinkedHashSet<>(); // the numbers of acquires, oldest first
        final VxcClient client = VxcClient.create(node.session.options().credentialsOf(node.client())
                .clusterOf(node.client()).closeGraceMs(node.session.lockGraceMs()).listener(this));
        long acquires;
        volatile Throwable end; // why it was refused or lost

        @Override
        public void sessionLost(long id, String reason) {
            node.activity().lockSessionLosses.increment();
            discard(this, VxcException.failed(VxcError.ESESSION, reason));
        }

        @Override
        public void lockLost(String name, long token, String reason) {
            node.session.lockLost(name, token, reason);
        }
    }
}
