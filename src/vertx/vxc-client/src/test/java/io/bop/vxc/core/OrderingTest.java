package io.bop.vxc.core;

import static io.bop.vxc.core.Ordering.ACROSS_SESSIONS;
import static io.bop.vxc.core.Ordering.SUBMISSION;
import static io.bop.vxc.core.Ordering.URGENT;
import static io.bop.vxc.core.Peer.NONE;
import static io.bop.vxc.core.Peer.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.Limits;
import io.bop.vxc.VxcError;
import io.bop.vxc.core.Peer.Asked;
import io.bop.vxc.core.Peer.Noted;
import io.bop.vxc.wire.Kind;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Urgent calls, lanes, and writes that wait for the next session. */
class OrderingTest {
    private static final long SESSION_EXPIRED = 50;

    private final Peer peer = new Peer();

    @BeforeEach
    void fillTheWindow() {
        peer.wantSession(0);
        peer.ready();
        peer.call(Kind.MAP_PUT, NONE, NONE, new byte[Limits.WINDOW_BYTES_FIRST], 0L, false);
        peer.send();
    }

    private Noted submit(Ordering ordering, long timeoutMs, Kind kind, Object... values) {
        Noted call = new Noted(timeoutMs, false, kind, values);
        call.ordering = ordering;
        peer.core.submit(call, peer.nowMs);
        return call;
    }

    private Noted add(String name, Ordering ordering) {
        return submit(ordering, 5000, Kind.COUNTER_ADD, bytes(name), 1L, false);
    }

    /** Opens the window, and returns the names in the order in which they are then sent. */
    private String sent() {
        peer.reply(peer.take(Kind.MAP_PUT), Kind.VALUE_REPLY, 11L, null);
        return outstanding();
    }

    private String outstanding() {
        peer.tick(5);
        List<String> names = new ArrayList<>();
        long sequence = 0;
        for (Asked asked : peer.asked) {
            names.add(asked.kind() == Kind.SESSION_CLOSE ? "close" : asked.message.text("counter"));
            assertTrue(asked.frame.sequence == 0 || asked.frame.sequence > sequence, "the sequence numbers increase");
            sequence = Math.max(sequence, asked.frame.sequence);
        }
        return String.join(" ", names);
    }

    @Test
    void urgentCallsPassOtherLanesInTheirOwnOrder() {
        add("a1", SUBMISSION.in("a"));
        add("x", SUBMISSION);
        add("B", URGENT.in("b"));
        add("C", URGENT);
        add("B2", URGENT.in("b"));
        assertEquals("B C B2 a1 x", sent());
    }

    @Test
    void anUrgentCallTakesItsLaneAlong() {
        add("a1", SUBMISSION.in("a"));
        add("b1", SUBMISSION.in("b"));
        add("a2", SUBMISSION.in("a"));
        add("B", URGENT.in("b"));
        add("b2", SUBMISSION.in("b"));
        assertEquals("b1 B a1 a2 b2", sent());
    }

    @Test
    void aCallThatIsTakenAlongKeepsTheOrderOfItsOtherLane() {
        add("a1", SUBMISSION.in("a"));
        add("c1", SUBMISSION.in("c"));
        add("fenced", SUBMISSION.in("c").in("lock"));
        add("c2", SUBMISSION.in("c"));
        add("RELEASE", URGENT.in("b").in("lock"));
        assertEquals("c1 fenced RELEASE a1 c2", sent());
    }

    @Test
    void aLongLaneWithAnUrgentCallDoesNotDelayAShortOne() {
        for (int i = 1; i <= 4; i++) {
            add("a" + i, SUBMISSION.in("a"));
        }
        add("A", URGENT.in("a"));
        add("b1", SUBMISSION.in("b"));
        add("B", URGENT.in("b"));
        add("C", URGENT.in("c"));
        assertEquals("C a1 b1 a2 B a3 a4 A", sent());
    }

    @Test
    void callsThatTimeOutOrAreCanceledLeaveTheirLanes() {
        add("a1", SUBMISSION.in("a"));
        submit(SUBMISSION.in("b"), 1, Kind.COUNTER_ADD, bytes("b1"), 1L, false);
        peer.core.cancel(add("A", URGENT.in("a")), peer.nowMs);
        add("B", URGENT.in("b"));
        assertEquals("B a1", sent());
    }

    @Test
    void anUrgentCallPassesNoRefusedWrite() {
        add("a1", SUBMISSION.in("a"));
        assertEquals("a1", sent());
        peer.error(peer.take(Kind.COUNTER_ADD), VxcError.EBUSY.code, "");
        add("a2", SUBMISSION.in("a"));
        add("B", URGENT.in("b"));
        assertEquals("a1 B a2", outstanding());
    }

    @Test
    void noCallPassesAnEarlierOneOfItsLanes() {
        Random random = new Random(1);
        List<Ordering> orderings = new ArrayList<>();
        for (int i = 0; i < 1000; i++) {
            orderings.add((random.nextInt(5) == 0 ? URGENT : SUBMISSION).in(random.nextInt(40))
                    .in(random.nextInt(4) == 0 ? random.nextInt(40) : null));
            add(Integer.toString(i), orderings.get(i));
        }
        String[] order = sent().split(" ");
        List<Integer> latest = new ArrayList<>(Collections.nCopies(40, -1));
        assertEquals(orderings.size(), order.length);
        for (String name : order) {
            int call = Integer.parseInt(name);
            for (Object lane : orderings.get(call).lanes()) {
                assertTrue(latest.set((Integer) lane, call) < call, "call " + call + " was passed");
            }
        }
    }

    @Test
    void aHandleLeavesSequenceNumbersForTheUnsentWrites() {
        add("a1", SUBMISSION);
        long next = peer.core.nextSequence();
        assertEquals("a1", sent());
        assertEquals(next - 1, peer.take(Kind.COUNTER_ADD).frame.sequence);
    }

    @Test
    void unsentWritesKeepTheirOrderInTheNextSession() {
        add("before", ACROSS_SESSIONS);
        Noted bound = add("bound", SUBMISSION);
        submit(SUBMISSION, 5000, Kind.COUNTER_GET, (Object) bytes("read"));
        peer.event(Kind.EVENT_SESSION, 20L, 0L, peer.core.sessionId(), SESSION_EXPIRED);
        peer.asked.clear();
        add("between", ACROSS_SESSIONS);
        assertEquals("", outstanding());
        assertEquals("ESESSION", bound.outcome());
        peer.wantSession(0);
        add("after", ACROSS_SESSIONS);
        peer.send();
        peer.answerSession();
        assertEquals("before read between after", outstanding());
    }

    @Test
    void aWriteThatFollowsTheCloseWaitsForTheNextSession() {
        add("before", ACROSS_SESSIONS);
        peer.call(Kind.SESSION_CLOSE);
        Noted after = add("after", ACROSS_SESSIONS);
        assertEquals("before", sent());
        peer.number(peer.take(Kind.COUNTER_ADD), 12, 1);
        assertEquals("close", outstanding());
        peer.reply(peer.take(Kind.SESSION_CLOSE), Kind.DONE_REPLY, 13L);
        assertEquals("", outstanding());
        peer.tick(5000);
        assertEquals("ETIMEOUT", after.outcome());
    }
}
