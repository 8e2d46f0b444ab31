package io.bop.vxc.vertx.node;

import io.vertx.core.Context;
import io.vertx.core.Vertx;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Binds the writes of a singleton verticle to the session in which it was elected. Its backlog, its stop method and the
 * handlers of its last calls can run after the node has rejoined, and must not overwrite the data of its successor.
 *
 * <p>The binding ends when those calls have timed out, because other code may keep using the context. Thread-safe.
 */
final class SingletonSessions {
    private final ClusterNode node;
    private final Map<Long, Integer> leaderships = new ConcurrentHashMap<>(); // their number by session
    private volatile long latest;

    SingletonSessions(ClusterNode node) {
        this.node = node;
    }

    void elected(Leadership term) {
        long session = node.client().lockSession(); // 0 for a separate lock session
        latest = session;
        leaderships.merge(session, 1, Integer::sum);
        Stages.then(term.stopped, () -> node.dispatchAfter(node.config().timeoutMs(),
                () -> leaderships.compute(session, (same, count) -> count == 1 ? null : count - 1)));
    }

    /** Returns the session to which a write of the calling context is bound, or 0. */
    long ofCaller() {
        Context context = leaderships.isEmpty() ? null : Vertx.currentContext();
        if (context == null || context.owner() != node.vertx()) {
            return 0;
        }
        Long session = context.get(this);
        if (session == null) {
            session = node.isInSingleton(context) ? latest : 0;
            context.put(this, session);
        }
        return leaderships.containsKey(session) ? session : 0;
    }
}
