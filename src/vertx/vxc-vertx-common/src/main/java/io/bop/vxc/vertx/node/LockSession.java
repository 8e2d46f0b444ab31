package io.bop.vxc.vertx.node;

import io.bop.vxc.ClientListener;
import io.bop.vxc.HeldLock;
import io.bop.vxc.VxcClient;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;

/**
 * A session with locks in it. Thread-safe.
 *
 * <p>It has no grace for a closed connection, unlike the node's: a holder that lives may count on its whole lease.
 */
final class LockSession {
    /**
     * Acquires behind one that still waits. Each may be followed by a release, or by a cancel and a release, and the
     * server keeps 4,096 answers.
     */
    private static final long BEHIND_MAX = 1024;

    private final VxcClient client;
    private final boolean leading;
    private final Set<Long> waiting = new LinkedHashSet<>(); // the oldest first
    private final Set<HeldLock> held = new LinkedHashSet<>();
    private long acquires;
    private final Runnable changed;
    private boolean lost;
    private Throwable refusal; // of the request to open it

    /** @param changed called, without the monitor, when the session may have become idle or was lost */
    LockSession(ClusterNode node, Locks.Use use, Runnable changed) {
        this.changed = changed;
        leading = use == Locks.Use.ELECTIONS;
        client = VxcClient.create(node.lockOptions().keepLostLocks(leading).listener(new ClientListener() {
            @Override
            public void sessionLost(long session, String reason) {
                node.activity().lockSessionLosses.increment();
                end(null);
            }

            @Override
            public void lockLost(String name, long token, String reason) {
                node.log().warn("lock " + name + " (fencing token " + token + ") was lost: " + reason);
            }
        }));
        if (leading) {
            client.doubtAhead(ClusterNode.AHEAD_MS, 0);
        }
        long leaseMs = node.config().sessionTimeoutMs();
        Stages.whenDone(client.openSession(leaseMs, node.id(), VxcClient.FOREVER), (session, failure) -> {
            if (failure != null) {
                end(failure);
            }
        });
    }

    private void end(Throwable refused) {
        synchronized (this) {
            lost = true;
            refusal = refused;
        }
        client.abandon();
        changed.run();
    }

    synchronized boolean isLost() {
        return lost;
    }

    /** Why the server did not open the session; {@code null} if it did, or still may. */
    synchronized Throwable refusal() {
        return refusal;
    }

    synchronized boolean takesMore() {
        Iterator<Long> oldest = waiting.iterator();
        return !lost && (!oldest.hasNext() || acquires - oldest.next() < BEHIND_MAX);
    }

    boolean holdsAny() {
        return client.lockSession() != 0;
    }

    synchronized boolean isIdle() {
        return waiting.isEmpty() && held.isEmpty();
    }

    /** @param cancel completes to cancel the acquire; or {@code null} */
    CompletionStage<Optional<HeldLock>> acquire(String name, long waitMs, CompletionStage<?> cancel) {
        long mine;
        synchronized (this) {
            mine = ++acquires;
            waiting.add(mine);
        }
        CompletionStage<Optional<HeldLock>> granted = Stages.of(() -> client.lock(name).direct().acquire(waitMs));
        if (cancel != null) {
            cancel.thenRun(() -> granted.toCompletableFuture().cancel(true));
        }
        return granted.whenComplete((lock, failure) -> {
            synchronized (this) {
                waiting.remove(mine);
                if (failure == null) {
                    lock.ifPresent(held::add);
                } else if (Stages.isSessionOver(Stages.unwrap(failure))) {
                    lost = true; // it is told of a moment later, and takes no more from now on
                }
            }
            if (failure == null && lock.isPresent() && !leading) {
                lock.get().lost().thenRun(() -> { // possibly before the session ends
                    released(lock.get());
                    changed.run();
                });
            }
            changed.run();
        });
    }

    synchronized void released(HeldLock lock) {
        held.remove(lock);
    }

    CompletionStage<Void> close() {
        return client.shutdown();
    }

    CompletionStage<Void> abandon() {
        return client.abandon();
    }
}
