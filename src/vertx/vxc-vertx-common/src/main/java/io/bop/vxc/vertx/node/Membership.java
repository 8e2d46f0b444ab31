package io.bop.vxc.vertx.node;

import io.vertx.core.spi.cluster.NodeListener;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * The nodes of the cluster in join order, and the listeners of their changes. All nodes see the same sequence of views,
 * and in a listener, {@link #nodes} returns the view of the change that it is processing.
 *
 * <p>A node whose session may have expired is {@linkplain #cutOff cut off}. The application then keeps its last view,
 * because it may delete the data of any node that it sees leave.
 *
 * <p>Thread-safe. The methods that change the view are called in the order of the Raft log.
 */
final class Membership {
    private static final List<String> NONE = Collections.emptyList();

    private final String self;
    private final ThreadLocal<List<String>> notifiedView;
    private final NodeListeners observers;
    private final Supplier<Executor> executors;
    private MemberList members = new MemberList();
    private List<String> latest = members.snapshot(); // the last one from the cluster
    private volatile List<String> view = latest; // what the application sees
    private List<String> beforeCutOff; // null unless this node is cut off
    private List<Runnable> deferred; // notifications of the observers; null if the session was lost, and has a gap

    /** @param executors supplies one for each listener, which may block for minutes while it redeploys verticles */
    Membership(String self, Supplier<Executor> executors) {
        this(self, executors, new ThreadLocal<>());
    }

    private Membership(String self, Supplier<Executor> executors, ThreadLocal<List<String>> notifiedView) {
        this.self = self;
        this.executors = executors;
        this.notifiedView = notifiedView;
        observers = new NodeListeners(executors, notifiedView);
    }

    /** Returns an independent membership. In its listeners, {@link #nodes} of this one returns their view too. */
    Membership newSubset() {
        return new Membership(self, executors, notifiedView);
    }

    synchronized void listener(NodeListener listener) {
        observers.add(listener);
    }

    synchronized void removeListener(NodeListener listener) {
        observers.remove(listener);
    }

    /** Returns an immutable list: in a listener the view of its notification, elsewhere that of the application. */
    List<String> nodes() {
        List<String> notified = notifiedView.get();
        return notified != null ? notified : view;
    }

    /** Returns the cluster's latest view, even while this node is cut off. Immutable. */
    synchronized List<String> latest() {
        return latest;
    }

    /** Whether the cluster's latest view has the node, even while this node is cut off. */
    synchronized boolean isMember(Object id) {
        return members.contains(id);
    }

    /** Whether this node is cut off, and a node that it saw before is not a member. */
    synchronized boolean missesNodes() {
        return beforeCutOff != null && !beforeCutOff.stream().allMatch(members::contains);
    }

    /** Runs a notification on the listener's thread with the current view, unless this node is cut off. */
    synchronized void repeat(NodeListener listener, Runnable notification) {
        if (beforeCutOff == null) {
            observers.run(listener, view, notification);
        }
    }

    /** Runs a notification on the listener's thread with an empty view. */
    synchronized void runWithoutNodes(NodeListener listener, Runnable notification) {
        observers.run(listener, NONE, notification);
    }

    /** Replaces the view. */
    synchronized void update(List<String> next) {
        List<String> before = latest;
        members = new MemberList();
        next.forEach(members::add);
        changed(others(before, next), others(next, before));
    }

    synchronized void joined(String id) {
        if (members.add(id)) {
            changed(NONE, others(Collections.singletonList(id), NONE));
        }
    }

    synchronized void left(String id) {
        if (members.remove(id)) {
            changed(others(Collections.singletonList(id), NONE), NONE);
        }
    }

    private void changed(List<String> left, List<String> added) {
        List<String> after = members.snapshot();
        latest = after;
        if (beforeCutOff == null) {
            view = after;
            observers.report(after, left, added);
        } else if (deferred != null) {
            deferred.add(() -> observers.report(after, left, added));
        }
    }

    /**
     * The session may have expired. Changes are withheld until the node {@linkplain #back is back}: a paused JVM reads
     * old events when it resumes, and the nodes that they report as gone may have returned since.
     */
    synchronized void cutOff() {
        if (beforeCutOff == null) {
            beforeCutOff = view;
            deferred = new ArrayList<>();
        }
    }

    /** The node was cut off and has lost its session, so the application will see only the net change. */
    synchronized void sessionLost() {
        deferred = null;
    }

    /** The node is certain to be a member. Returns whether it was cut off. */
    synchronized boolean back() {
        if (beforeCutOff == null) {
            return false;
        }
        List<String> before = beforeCutOff;
        beforeCutOff = null;
        view = latest;
        if (deferred == null) {
            observers.report(view, others(before, view), others(view, before));
        } else {
            deferred.forEach(Runnable::run);
            deferred = null;
        }
        return true;
    }

    /** A node's own changes are never reported: Vert.x would fail over to itself. */
    private List<String> others(List<String> some, List<String> without) {
        Set<String> known = new HashSet<>(without);
        known.add(self);
        List<String> rest = new ArrayList<>(some);
        rest.removeIf(known::contains);
        return rest;
    }
}
