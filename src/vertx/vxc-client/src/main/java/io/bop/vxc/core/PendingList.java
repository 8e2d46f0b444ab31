package io.bop.vxc.core;

import io.bop.vxc.core.Pending.State;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/**
 * All calls that have not ended, in the order of their submission. Queued acquires can be many and wait for long, so
 * they are kept apart, and return to the front of the list only to be sent again.
 */
final class PendingList {
    private final Map<Integer, Pending> byRequestId = new HashMap<>(); // SENT and QUEUED
    private final Map<Long, Pending> bySequence = new HashMap<>();
    /** In the order of their sequences; those that are answered go when they are the first. */
    private final ArrayDeque<Pending> unanswered = new ArrayDeque<>();
    private final Set<Pending> queued = new LinkedHashSet<>();
    private final Consumer<Pending> onSettled;
    boolean floorPassesQueued; // the server supports that
    private Pending first;
    private Pending last;
    private int waitingCount;
    private int sentCount;

    /** @param onSettled called when a request ceases to be SENT */
    PendingList(Consumer<Pending> onSettled) {
        this.onSettled = onSettled;
    }

    /** The oldest; walk on by {@code next}, taken before the call may end. */
    Pending first() {
        return first;
    }

    /** Returns a copy. */
    List<Pending> queued() {
        return new ArrayList<>(queued);
    }

    boolean hasWaiting() {
        return waitingCount > 0;
    }

    boolean hasSent() {
        return sentCount > 0;
    }

    void add(Pending p) {
        p.previous = last;
        if (last == null) {
            first = p;
        } else {
            last.next = p;
        }
        last = p;
        waitingCount++;
        if (p.sequence != 0) {
            bySequence.put(p.sequence, p);
            unanswered.add(p);
        }
    }

    void remove(Pending p) {
        move(p, State.WAITING);
        waitingCount--;
        unlink(p);
        bySequence.remove(p.sequence);
        p.ended = true;
    }

    private void unlink(Pending p) {
        if (p.previous == null) {
            first = p.next;
        } else {
            p.previous.next = p.next;
        }
        if (p.next == null) {
            last = p.previous;
        } else {
            p.next.previous = p.previous;
        }
        p.previous = null;
        p.next = null;
    }

    private void linkFirst(Pending p) {
        p.next = first;
        if (first == null) {
            last = p;
        } else {
            first.previous = p;
        }
        first = p;
    }

    /** The only way into another state; SENT with the request id of its frame. */
    void move(Pending p, State state) {
        waitingCount -= p.state == State.WAITING ? 1 : 0;
        if (p.state == State.SENT) {
            sentCount--;
            onSettled.accept(p);
        } else if (p.state == State.QUEUED) {
            queued.remove(p);
            linkFirst(p);
        }
        if (state == State.QUEUED) {
            unlink(p);
            queued.add(p);
        }
        if (state == State.WAITING && p.state != State.WAITING) {
            byRequestId.remove(p.requestId);
        }
        p.state = state;
        waitingCount += state == State.WAITING ? 1 : 0;
        sentCount += state == State.SENT ? 1 : 0;
    }

    void sent(Pending p, int requestId) {
        p.requestId = requestId;
        move(p, State.SENT);
        byRequestId.put(requestId, p);
    }

    /** {@code null}: its caller gave up waiting. */
    Pending ofRequest(int requestId) {
        return byRequestId.get(requestId);
    }

    Pending ofSequence(long sequence) {
        return bySequence.get(sequence);
    }

    /** The floor to send: one less than the oldest sequence without answer, or 0 if there is none. */
    long floor() {
        while (!unanswered.isEmpty() && (unanswered.peek().ended || floorPassesQueued && unanswered.peek().wasQueued)) {
            unanswered.poll();
        }
        return unanswered.isEmpty() ? 0 : unanswered.peek().sequence - 1;
    }
}
