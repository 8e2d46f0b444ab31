package io.bop.vxc.core;

import io.bop.vxc.core.Pending.State;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * All calls that have not ended, in the order in which they were sent, and then of their submission. Queued acquires
 * can be many and wait for long, so they are kept apart, and return to the front of the list only to be sent again.
 */
final class PendingList {
    private final Map<Integer, Pending> byRequestId = new HashMap<>(); // SENT and QUEUED
    private final Map<Long, Pending> bySequence = new HashMap<>();
    /** In the order of their sequences; those that are answered go when they are the first. */
    private final ArrayDeque<Pending> unanswered = new ArrayDeque<>();
    private final Set<Pending> queued = new LinkedHashSet<>();
    private final SendWindow window;
    final Lanes lanes = new Lanes();
    private Pending first;
    private Pending last;
    private Pending next;
    private int size;
    private long lastSequence;

    PendingList(SendWindow window) {
        this.window = window;
    }

    /** The oldest; walk on by {@code next}, taken before the call may end. */
    Pending first() {
        return first;
    }

    /** Returns a copy. */
    List<Pending> queued() {
        return new ArrayList<>(queued);
    }

    /** Returns the length of the list, which omits queued acquires. */
    int size() {
        return size;
    }

    /** Returns where sending continues, or {@code null} at the end of the list. */
    Pending next() {
        return next;
    }

    void skip() {
        next = next.next;
    }

    void rewind() {
        next = first;
    }

    void add(Pending p) {
        link(p, null);
        next = next == null ? p : next;
        window.submit(p);
    }

    void assign(Pending p, long sequence) {
        p.sequence = lastSequence = sequence;
        p.needsSequence = false;
        bySequence.put(sequence, p);
        unanswered.add(p);
    }

    /** The call is sent without its sequence number from now on, or gets another one. */
    void unassign(Pending p) {
        if (bySequence.remove(p.sequence, p)) {
            unanswered.remove(p);
        }
        p.sequence = 0;
    }

    void remove(Pending p) {
        move(p, State.WAITING);
        window.count(p, -1);
        lanes.remove(p);
        unlink(p);
        bySequence.remove(p.sequence);
        p.ended = true;
        trim(); // so that an idle client keeps no caller's objects
    }

    private void unlink(Pending p) {
        size--;
        next = next == p ? p.next : next;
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

    /** @param before {@code null} for the end of the list */
    private void link(Pending p, Pending before) {
        size++;
        p.next = before;
        p.previous = before == null ? last : before.previous;
        if (p.previous == null) {
            first = p;
        } else {
            p.previous.next = p;
        }
        if (before == null) {
            last = p;
        } else {
            before.previous = p;
        }
    }

    /** The only way into another state; SENT with the request id of its frame. */
    void move(Pending p, State state) {
        window.count(p, -1);
        if (p.state == State.QUEUED) {
            queued.remove(p);
            link(p, first);
        }
        if (state == State.QUEUED) {
            unlink(p);
            queued.add(p);
        }
        if (state == State.WAITING && p.state != State.WAITING) {
            byRequestId.remove(p.requestId);
        }
        p.state = state;
        window.count(p, 1);
    }

    /** The call is the next one, or passes it. */
    void sent(Pending p, int requestId) {
        if (p == next) {
            skip();
        } else {
            unlink(p);
            link(p, next);
        }
        lanes.remove(p);
        p.wasSent = true;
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

    /** The floor to send: one less than the oldest sequence without answer, or the latest if there is none. */
    long floor() {
        trim();
        return unanswered.isEmpty() ? lastSequence : unanswered.peek().sequence - 1;
    }

    private void trim() {
        while (!unanswered.isEmpty() && (unanswered.peek().ended || unanswered.peek().wasQueued)) {
            unanswered.poll();
        }
    }
}
