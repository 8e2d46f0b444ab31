package io.bop.vxc.vertx.node;

import io.bop.vxc.HeldLock;
import io.bop.vxc.VxcError;
import io.bop.vxc.VxcException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;

/**
 * The locks of a node. They live in sessions of their own: while an acquire waits, the server keeps the answer to every
 * later write of its session, 4,096 at most, so that a leader's lock that is waited for all day must not share a
 * session with what the application writes all day. For the same reason a session in which an acquire has waited for
 * long gets no new ones until that acquire ends: another session does. The first is opened by the first lock, and an
 * idle one is closed unless no other accepts acquires. Thread-safe.
 */
final class Locks {
    /**
     * As many sessions as one node opens for locks; each but one has an acquire that waits behind a thousand others.
     */
    private static final int SESSIONS_MAX = 64;

    /** What the locks are used for. Each use has its own sessions. */
    enum Use {
        /** {@code SharedData.getLock}. A lost lock is released in the background. */
        LOCKS,
        /** A lock is lost early enough to stop a verticle, and is kept until {@link #release}. */
        ELECTIONS
    }

    private final ClusterNode node;
    private final Use use;
    private final List<LockSession> sessions = new ArrayList<>(); // oldest first
    private boolean closed;

    Locks(ClusterNode node, Use use) {
        this.node = node;
        this.use = use;
    }

    /**
     * The result is empty if the lock was not granted in time. If the session expires meanwhile, an acquire with a
     * limited wait queues again in the next session, and one without a limit has an empty result.
     *
     * @param cancel completes to cancel the acquire; or {@code null}
     */
    CompletionStage<Optional<HeldLock>> acquire(String name, long waitMs, CompletionStage<?> cancel) {
        CompletableFuture<Optional<HeldLock>> result = new CompletableFuture<>();
        acquire(name, waitMs, waitMs, System.nanoTime(), cancel, result);
        return result;
    }

    private void acquire(String name, long restMs, long waitMs, long begunNs, CompletionStage<?> cancel,
            CompletableFuture<Optional<HeldLock>> result) {
        LockSession session;
        CompletionStage<Optional<HeldLock>> acquired;
        try {
            synchronized (this) { // the session must not be closed as idle in between
                session = current();
                acquired = session.acquire(name, restMs, cancel);
            }
        } catch (RuntimeException e) {
            result.completeExceptionally(e);
            return;
        }
        Stages.whenDone(acquired, (held, failure) -> {
            long leftMs = waitMs - TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begunNs);
            if (failure == null || !session.isLost()) {
                if (failure == null && held.isPresent()) {
                    node.nearCaches().barrier(); // the grant uses another connection, and can overtake invalidations
                }
                Stages.complete(result, held, failure);
            } else if (session.refusal() != null) {
                result.completeExceptionally(session.refusal());
            } else if (leftMs > 0) {
                acquire(name, leftMs, waitMs, begunNs, cancel, result);
            } else {
                result.complete(Optional.empty()); // whatever it was granted went with the session
            }
        });
    }

    private LockSession current() {
        if (closed) {
            throw VxcException.failed(VxcError.ECANCELED, "this node has left the cluster");
        }
        for (LockSession session : sessions) {
            if (session.takesMore()) {
                return session;
            }
        }
        if (sessions.size() >= SESSIONS_MAX) {
            throw VxcException.failed(VxcError.EBUSY, "this node is already waiting for locks in " + SESSIONS_MAX
                    + " sessions: acquire fewer locks concurrently, or use shorter timeouts");
        }
        LockSession next = new LockSession(node, use, this::closeUnused);
        sessions.add(next);
        return next;
    }

    private synchronized void closeUnused() {
        for (int i = sessions.size() - 1; i >= 0; i--) {
            LockSession session = sessions.get(i);
            if (session.isIdle() && (session.isLost()
                    || sessions.stream().anyMatch(other -> other != session && other.takesMore()))) {
                sessions.remove(i).close();
            }
        }
    }

    /** Until it is done: a lock that nobody gives back would be held for as long as this program runs. */
    void release(HeldLock lock) {
        if (use == Use.ELECTIONS || lock.isHeld()) {
            release(lock, new Backoff());
        }
    }

    synchronized boolean holdsAny() {
        return sessions.stream().anyMatch(LockSession::holdsAny);
    }

    private void release(HeldLock lock, Backoff backoff) {
        Stages.whenDone(lock.release(), (held, failure) -> {
            if (failure == null || Stages.isSessionLost(failure) || isClosed(failure)) {
                released(lock);
            } else {
                node.log().warn("lock " + lock.name() + " has not been released yet: " + failure.getMessage());
                node.dispatchAfter(backoff.after(failure), () -> release(lock, backoff));
            }
        });
    }

    /** Its client is closed: the session has ended. */
    private static boolean isClosed(Throwable failure) {
        return Stages.is(failure, VxcError.ECANCELED, VxcError.EIO);
    }

    private synchronized void released(HeldLock lock) {
        sessions.forEach(session -> session.released(lock));
        closeUnused();
    }

    /** @param clean whether the sessions are closed; otherwise they are left to expire */
    CompletionStage<Void> close(boolean clean) {
        List<LockSession> all;
        synchronized (this) {
            closed = true;
            all = new ArrayList<>(sessions);
            sessions.clear();
        }
        CompletableFuture<?>[] ends = all.stream()
                .map(session -> (clean ? session.close() : session.abandon()).toCompletableFuture())
                .toArray(CompletableFuture[]::new);
        return CompletableFuture.allOf(ends);
    }
}
