package io.bop.vxc.vertx.node;

import java.util.concurrent.atomic.AtomicReference;

/**
 * The life cycle of a node: what it does when its session is in doubt, confirmed or lost. It does no I/O and reads no
 * clock; {@link NodeSession} reports the events and performs the actions.
 *
 * <pre>
 *     NEW → JOINING → CONNECTED ←─────────────┐
 *                         │ doubt             │
 *                         ↓       confirmed   │
 *              ┌────→ SUSPENDED ←────────→ RESUMING
 *              │          │ lost    doubt
 *              │          ├───────→ EXPIRED
 *              │          ↓
 *          SETTLING ← REJOINING ←→ BACKING_OFF          any state → LEFT
 * </pre>
 *
 * <p>If a lock keeps the session alive beyond its grace period, other nodes still take over the HA verticles. The end
 * of the grace period therefore passes through the same states as a doubt, but suspends only HA.
 *
 * <p>An action that takes time receives a step number, and reports it to {@link #done} or {@link #failed}. Each
 * transition starts a new step, so the result of an outdated action is ignored.
 *
 * <p>Any thread may call {@link #join}, {@link #leave} and the queries. All other events come from one thread.
 */
final class Lifecycle {
    enum State {
        NEW,
        JOINING,
        CONNECTED,
        /** The session or its grace period may have expired, so exclusive work is stopped. */
        SUSPENDED,
        /** The session is certain again, and the node publishes its HA entry. */
        RESUMING,
        /** The node opens a new session, and restores its entry and its registrations. */
        REJOINING,
        /** That has failed, and the next attempt is not due yet. */
        BACKING_OFF,
        /** The node is a member again, and waits for nodes that lost their sessions with it. */
        SETTLING,
        /** The session is lost, and Vert.x closes instead of rejoining. */
        EXPIRED,
        LEFT
    }

    interface Actions {
        /** Restarts what was stopped, and notifies the listeners. */
        void connect();

        /** Stops the HA verticles, which another node may take over. */
        void suspendHa();

        /** Reports that the membership is in doubt. HA is already suspended. May be repeated. */
        void suspend();

        /** Reports that the membership has ended. The node is already suspended. */
        void lose(String reason);

        void closeVertx();

        void restoreRegistrations();

        void rejoin(long step);

        /** Closes the session of a failed attempt, and waits. */
        void backOff(long step, Throwable failure);

        void settle(long step);

        void resume(long step);
    }

    private final Actions actions;
    private final boolean rejoins;
    private final AtomicReference<State> state = new AtomicReference<>(State.NEW);
    private volatile long step;
    private boolean doubtful; // the current session
    private boolean graceEnding; // that of the current session
    private String lossWhileJoining; // the reason, or null

    /** @param rejoins whether a lost session is replaced */
    Lifecycle(Actions actions, boolean rejoins) {
        this.actions = actions;
        this.rejoins = rejoins;
    }

    // ---- queries ----

    State state() {
        return state.get();
    }

    /** Whether the node has joined and has not left. */
    boolean isActive() {
        State now = state();
        return now != State.NEW && now != State.JOINING && now != State.LEFT;
    }

    /** Whether the node is registered in its current session, as far as it knows. */
    boolean isMember() {
        State now = state();
        return now == State.CONNECTED || now == State.SUSPENDED || now == State.RESUMING || now == State.SETTLING;
    }

    boolean isCurrent(long number) {
        return number == step && state() != State.LEFT;
    }

    // ---- events ----

    /** Returns false if the node has tried to join before. */
    boolean join() {
        return state.compareAndSet(State.NEW, State.JOINING);
    }

    /** Returns false if the node has left meanwhile. */
    boolean joined() {
        if (!state.compareAndSet(State.JOINING, State.CONNECTED)) {
            return false;
        }
        actions.connect();
        if (lossWhileJoining != null) {
            sessionLost(lossWhileJoining);
        } else if (doubtful) {
            suspend();
        }
        return true;
    }

    /** Returns false if the node has already left. */
    boolean leave() {
        return state.getAndSet(State.LEFT) != State.LEFT;
    }

    void sessionOpened() {
        doubtful = false;
        graceEnding = false;
        lossWhileJoining = null;
    }

    void sessionDoubtful() {
        doubtful = true;
        suspend();
    }

    void sessionConfirmed() {
        doubtful = false;
        resumeIfCertain();
    }

    /** @param ending false when the session has been resumed */
    void graceEnding(boolean ending) {
        graceEnding = ending;
        if (ending) {
            suspendHa();
        } else {
            resumeIfCertain();
        }
    }

    void sessionLost(String reason) {
        suspend();
        State now = state();
        if (now == State.JOINING) {
            lossWhileJoining = reason;
        } else if (isActive() && now != State.EXPIRED && move(now, rejoins ? State.REJOINING : State.EXPIRED)) {
            actions.lose(reason);
            if (rejoins) {
                actions.rejoin(step);
            } else {
                actions.closeVertx();
            }
        }
    }

    /** The server has removed the registrations of a session that is still alive. */
    void registrationsWithdrawn() {
        if (isMember() || state() == State.REJOINING) {
            actions.restoreRegistrations();
        }
    }

    void done(long number) {
        if (number != step) {
            return;
        }
        if (move(State.BACKING_OFF, State.REJOINING)) {
            actions.rejoin(step);
        } else if (move(State.REJOINING, State.SETTLING)) {
            actions.settle(step);
        } else if (move(State.RESUMING, State.CONNECTED)) {
            actions.connect();
        } else if (move(State.SETTLING, State.SUSPENDED)) {
            resumeIfCertain();
        }
    }

    /** Only a rejoin can fail. */
    void failed(long number, Throwable failure) {
        if (number == step && move(State.REJOINING, State.BACKING_OFF)) {
            actions.backOff(step, failure);
        }
    }

    private void suspend() {
        suspendHa();
        if (state() == State.SUSPENDED) {
            actions.suspend();
        }
    }

    private void suspendHa() {
        if (move(State.CONNECTED, State.SUSPENDED) || move(State.RESUMING, State.SUSPENDED)) {
            actions.suspendHa();
        }
    }

    private void resumeIfCertain() {
        if (!doubtful && !graceEnding && move(State.SUSPENDED, State.RESUMING)) {
            actions.resume(step);
        }
    }

    private boolean move(State from, State to) {
        boolean moved = state.compareAndSet(from, to);
        if (moved) {
            step++;
        }
        return moved;
    }
}
