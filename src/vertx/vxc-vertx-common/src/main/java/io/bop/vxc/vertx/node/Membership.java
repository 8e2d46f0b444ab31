package io.bop.vxc.vertx.node;

import io.vertx.core.spi.cluster.NodeListener;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * Who is in the cluster, in the order of joining, and who is told of changes. All nodes see the same sequence of views,
 * and while a change is told, {@link #nodes} answers with the view of that change.
 *
 * <p>A node whose place may be lost is {@linkplain #cutOff cut off}: it sees nobody, itself included. Vert.x counts the
 * nodes when it is told of a change, finds no quorum, and ends what another node is about to start.
 *
 * <p>Thread-safe; what changes the view is called in the order of the log.
 */
final class Membership {
    private final String self;
    private final Supplier<Executor> executors;
    private final List<Target> targets = new CopyOnWriteArrayList<>();
    private final ThreadLocal<List<String>> told = new ThreadLocal<>();
    private MemberList members = new MemberList();
    private List<String> latest = members.snapshot(); // as the cluster has said last
    private volatile List<String> view = latest; // as it is shown
    private List<String> seen; // before this node was cut off; null while it is not

    /** @param executors one in order for each listener: it may block for minutes, when it redeploys what failed over */
    Membership(String self, Supplier<Executor> executors) {
        this.self = self;
        this.executors = executors;
    }

    /** Told of every change from now on, beside the others: Vert.x has one for HA, an application may have its own. */
    synchronized void listener(NodeListener listener) {
        if (listener != null && targets.stream().noneMatch(target -> target.listener == listener)) {
            targets.add(new Target(listener, executors.get()));
        }
    }

    /** Within a listener the view of what it is told, elsewhere the latest one. */
    List<String> nodes() {
        List<String> now = told.get();
        return now != null ? now : view;
    }

    /** Whether the cluster's latest view has the node, even while this node is cut off. */
    synchronized boolean isMember(Object id) {
        return members.contains(id);
    }

    /** Runs a notification on the listener's thread with the current view, unless this node is cut off. */
    synchronized void repeat(NodeListener listener, Runnable notification) {
        for (Target target : targets) {
            if (seen == null && target.listener == listener) {
                target.tell(view, notification);
            }
        }
    }

    /** The view after a change. */
    synchronized void update(List<String> next) {
        members = new MemberList();
        next.forEach(members::add);
        latest = members.snapshot();
        if (seen == null) {
            List<String> before = view;
            view = latest;
            tell(others(before, latest), others(latest, before));
        }
    }

    synchronized void joined(String id) {
        if (members.add(id)) {
            changed(Collections.emptyList(), Collections.singletonList(id));
        }
    }

    synchronized void left(String id) {
        if (members.remove(id)) {
            changed(Collections.singletonList(id), Collections.emptyList());
        }
    }

    private void changed(List<String> left, List<String> added) {
        latest = members.snapshot();
        if (seen == null) {
            view = latest;
            tell(others(left, Collections.emptyList()), others(added, Collections.emptyList()));
        }
    }

    /**
     * This node's place may be lost, or is: what the cluster says is kept until it {@linkplain #back is back}.
     *
     * @param first runs before a listener is told, on its thread
     */
    synchronized void cutOff(Runnable first) {
        if (seen == null) {
            seen = view;
            view = Collections.emptyList();
            targets.forEach(target -> target.tell(view, first));
            tell(orSelf(others(seen, view)), Collections.emptyList());
        }
    }

    /**
     * Its place is sure again. Who has left meanwhile is told of once more: now there is a quorum that can take over
     * the work.
     *
     * @param last runs when a listener has been told, on its thread
     */
    synchronized void back(Runnable last) {
        if (seen != null) {
            List<String> before = seen;
            seen = null;
            view = latest;
            tell(others(before, latest), orSelf(others(latest, Collections.emptyList())));
            targets.forEach(target -> target.tell(view, last));
        }
    }

    /** The own comings and goings are no news to the own Vert.x: it would fail over to itself. */
    private List<String> others(List<String> some, List<String> without) {
        Set<String> known = new HashSet<>(without);
        known.add(self);
        List<String> rest = new ArrayList<>(some);
        rest.removeIf(known::contains);
        return rest;
    }

    /** Where there is nobody else the node itself goes and comes: without a change Vert.x does not count. */
    private List<String> orSelf(List<String> nodes) {
        return nodes.isEmpty() ? Collections.singletonList(self) : nodes;
    }

    /** A gap may hold several changes: the left are told before the new. */
    private void tell(List<String> left, List<String> added) {
        List<String> after = view;
        for (Target target : targets) {
            left.forEach(id -> target.tell(after, () -> target.listener.nodeLeft(id)));
            added.forEach(id -> target.tell(after, () -> target.listener.nodeAdded(id)));
        }
    }

    private final class Target {
        final NodeListener listener;
        private final Executor executor;

        Target(NodeListener listener, Executor executor) {
            this.listener = listener;
            this.executor = executor;
        }

        void tell(List<String> after, Runnable change) {
            executor.execute(() -> {
                told.set(after);
                try {
                    change.run();
                } finally {
                    told.remove();
                }
            });
        }
    }
}
