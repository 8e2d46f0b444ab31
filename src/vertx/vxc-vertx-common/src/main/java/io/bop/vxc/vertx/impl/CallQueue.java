package io.bop.vxc.vertx.impl;

import io.bop.vxc.Limits;
import io.bop.vxc.VxcError;
import io.bop.vxc.VxcException;
import io.bop.vxc.core.Ordering;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Keeps calls behind the unfinished writes of several requests. The client's send queue orders only requests.
 *
 * <ul>
 *   <li>A call follows its caller's earlier {@linkplain Turn turns} on the same key or on the whole map.
 *   <li>A call of one request also follows the caller's waiting writes of one request, on any object. Those therefore
 *       keep their order as if nothing had waited. A series does not, so series on different keys stay pipelined.
 *   <li>A lock release follows all turns in the lanes of its holder.
 * </ul>
 *
 * <p>A turn records only its direct predecessors, so it stays queued until they have left, even if its call has failed.
 * Thread-safe. Calls begin outside the monitor, on the thread that ends their last predecessor.
 */
public final class CallQueue {
    /** Waiting calls of a node: as many as its client queues. */
    private static final int WAITING_MAX = 262_144;
    /** Checks per call timeout while a call waits. One timer serves all calls. */
    private static final int CHECKS_PER_TIMEOUT = 10;
    /** Call timeouts after which a turn that needs a context counts as abandoned. Retries need a few at most. */
    private static final int ABANDONED_TIMEOUTS = 4;

    /** The latest turns of one caller on one map. Those on keys are later than the one on the whole map. */
    private static final class Latest {
        final Map<ByteBuffer, Turn> onKeys = new HashMap<>();
        Turn onWhole;
    }

    private final long timeoutMs;
    private final Supplier<Object> callers;
    private final LongSupplier clockNs;
    private final BiConsumer<Long, Runnable> timer;
    private volatile boolean idle = true;
    // The following are guarded by this.
    private final Set<Turn> turns = new LinkedHashSet<>(); // in call order
    private final Map<List<Object>, Latest> latest = new HashMap<>(); // by caller and map
    private final Map<Object, Turn> tails = new HashMap<>(); // by caller: what its next call of one request follows
    private final Map<String, Turn> releases = new HashMap<>(); // by lock name
    private final Queue<Turn> ready = new ArrayDeque<>();
    private boolean isBeginning; // a thread is emptying ready
    private boolean isCheckScheduled;
    private int waiting;
    private long waitingBytes;

    /**
     * @param timeoutMs how long a call may wait
     * @param callers identifies the calls with which one from this thread keeps its order; {@code null} for none
     * @param timer runs a task after a delay in milliseconds
     */
    public CallQueue(long timeoutMs, Supplier<Object> callers, LongSupplier clockNs, BiConsumer<Long, Runnable> timer) {
        this.timeoutMs = timeoutMs;
        this.callers = callers;
        this.clockNs = clockNs;
        this.timer = timer;
    }

    /** Whether no call can have to wait, so that one that is not a series needs no turn. */
    public boolean isIdle() {
        return idle;
    }

    /** Queues a call that this thread is making. */
    public synchronized Turn enter(Turn turn) {
        Object caller = callers.get();
        if (caller == null) {
            turn.due.complete(null);
            return turn;
        }
        turn.caller = caller;
        Turn tail = turn.isSeries() ? null : tails.get(caller);
        List<Turn> earlier = conflictsOf(turn);
        earlier.add(tail);
        earlier.add(releases.get(turn.lock));
        earlier.removeIf(each -> each == null);
        if (earlier.isEmpty() && !turn.isSeries()) {
            turn.due.complete(null);
        } else if (!earlier.isEmpty() && (waiting >= WAITING_MAX || waitingBytes > Limits.QUEUE_BYTES_MAX)) {
            turn.due.completeExceptionally(VxcException.failed(VxcError.EBUSY, waiting + " calls (" + waitingBytes
                    + " bytes) already wait for earlier writes; limit the number of calls that you have outstanding"));
        } else {
            recordAsLatest(turn);
            if (tail != null || turn.kind == Turn.Kind.WRITE) {
                tails.put(caller, turn);
            }
            add(turn, earlier);
        }
        return turn;
    }

    /** Submits the release of a lock once the turns that share a lane with it have ended. */
    public void release(String lock, Ordering ordering, Runnable submit) {
        List<Object> lanes = Arrays.asList(ordering.lanes());
        barrier(lock, turn -> !Collections.disjoint(lanes, Arrays.asList(turn.ordering.lanes())), submit);
    }

    /** Submits an acquire once a waiting release of that lock has been submitted. */
    public void acquire(String lock, Runnable submit) {
        barrier(null, turn -> turn == releases.get(lock), submit);
    }

    /** Completes when the calls so far have been submitted, except for the series that may have been abandoned. */
    public CompletionStage<Void> drained() {
        CompletableFuture<Void> drained = new CompletableFuture<>();
        barrier(null, turn -> turn.kind != Turn.Kind.SERIES_ON_CONTEXT, () -> drained.complete(null));
        return drained;
    }

    /** @param released the lock that the step releases, or {@code null} */
    private void barrier(String released, Predicate<Turn> precedes, Runnable step) {
        if (idle) {
            step.run();
            return;
        }
        Turn barrier = new Turn(Turn.Kind.BARRIER, Ordering.SUBMISSION).behindRelease(released);
        synchronized (this) {
            List<Turn> earlier = new ArrayList<>(turns);
            earlier.removeIf(precedes.negate());
            add(barrier, earlier);
            if (released != null) {
                releases.put(released, barrier);
            }
        }
        barrier.due.thenRun(step).whenComplete((done, failure) -> barrier.end());
    }

    private List<Turn> conflictsOf(Turn turn) {
        List<Turn> conflicts = new ArrayList<>();
        Latest known = turn.map == null ? null : latest.get(placeOf(turn));
        if (known != null) {
            conflicts.add(known.onWhole);
            if (turn.keys.isEmpty()) {
                conflicts.addAll(known.onKeys.values());
            }
            turn.keys.forEach(key -> conflicts.add(known.onKeys.get(key)));
        }
        return conflicts;
    }

    private void recordAsLatest(Turn turn) {
        if (turn.map != null) {
            Latest known = latest.computeIfAbsent(placeOf(turn), none -> new Latest());
            if (turn.keys.isEmpty()) {
                known.onKeys.clear();
                known.onWhole = turn;
            }
            turn.keys.forEach(key -> known.onKeys.put(key, turn));
        }
    }

    private static List<Object> placeOf(Turn turn) {
        return Arrays.asList(turn.caller, turn.map);
    }

    /** Nothing depends on the turn yet, so completing it runs no call under the monitor. */
    private void add(Turn turn, List<Turn> earlier) {
        turn.queue = this;
        turn.enteredNs = clockNs.getAsLong();
        turns.add(turn);
        idle = false;
        earlier.forEach(turn::follow);
        if (earlier.isEmpty()) {
            turn.due.complete(null);
        } else {
            setWaiting(turn, true);
            scheduleCheck();
        }
    }

    private void setWaiting(Turn turn, boolean isWaiting) {
        if (turn.isCounted != isWaiting) {
            turn.isCounted = isWaiting;
            waiting += isWaiting ? 1 : -1;
            waitingBytes += isWaiting ? turn.bytes : -turn.bytes;
        }
    }

    // ---- the end of a turn ----

    void end(Turn turn) {
        synchronized (this) {
            if (turn.isEnded) {
                return;
            }
            turn.isEnded = true;
            if (turn.predecessors == 0) {
                remove(turn);
            }
            // A call that begins may end its turn at once, so recursion would be as deep as the queue is long.
            if (isBeginning || ready.isEmpty()) {
                return;
            }
            isBeginning = true;
        }
        for (Turn next = nextReady(); next != null; next = nextReady()) {
            next.due.complete(null);
        }
    }

    private synchronized Turn nextReady() {
        Turn next = ready.poll();
        while (next != null && next.isEnded) { // its call has failed while it waited
            remove(next);
            next = ready.poll();
        }
        isBeginning = next != null;
        return next;
    }

    private void remove(Turn turn) {
        if (!turns.remove(turn)) {
            return;
        }
        idle = turns.isEmpty();
        tails.remove(turn.caller, turn);
        releases.remove(turn.lock, turn);
        latest.computeIfPresent(placeOf(turn), (place, known) -> {
            turn.keys.forEach(key -> known.onKeys.remove(key, turn));
            known.onWhole = known.onWhole == turn ? null : known.onWhole;
            return known.onWhole == null && known.onKeys.isEmpty() ? null : known;
        });
        for (Turn follower : turn.followers) {
            if (--follower.predecessors == 0) {
                setWaiting(follower, false);
                ready.add(follower);
            }
        }
        turn.followers.clear();
    }

    // ---- time limits ----

    private void scheduleCheck() {
        if (!isCheckScheduled && waiting > 0) {
            isCheckScheduled = true;
            timer.accept(Math.max(timeoutMs / CHECKS_PER_TIMEOUT, 1), this::check);
        }
    }

    private void check() {
        List<Turn> late = new ArrayList<>();
        List<Turn> abandoned = new ArrayList<>();
        synchronized (this) {
            long nowNs = clockNs.getAsLong();
            for (Turn turn : turns) {
                long timeouts = TimeUnit.NANOSECONDS.toMillis(nowNs - turn.enteredNs) / timeoutMs;
                if (timeouts == 0) {
                    break;
                } else if (turn.isCounted && turn.kind != Turn.Kind.BARRIER) {
                    setWaiting(turn, false);
                    late.add(turn);
                } else if (turn.mayBeAbandoned() && timeouts >= ABANDONED_TIMEOUTS) {
                    abandoned.add(turn);
                }
            }
            isCheckScheduled = false;
            scheduleCheck();
        }
        late.forEach(turn -> turn.due.completeExceptionally(VxcException.failed(VxcError.EBUSY,
                "the call had no effect: it waited " + timeoutMs + " ms for its context's earlier writes"
                        + (turn.map == null ? "" : " before using the map \"" + turn.map + "\"")
                        + "; check the connection to the cluster, or make fewer calls on one key at a time")));
        abandoned.forEach(Turn::end);
    }
}
