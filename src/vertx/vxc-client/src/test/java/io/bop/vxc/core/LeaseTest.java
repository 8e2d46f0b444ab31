package io.bop.vxc.core;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.Limits;
import io.bop.vxc.VxcError;
import io.bop.vxc.core.Peer.Asked;
import io.bop.vxc.wire.Frame;
import io.bop.vxc.wire.Kind;
import java.util.Arrays;
import java.util.Collections;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What the core says of a lease that may be over, and of what hangs on it. The lease is 9 s. */
class LeaseTest {
    private static final long TOKEN = 77;

    private final Peer peer = new Peer();

    private void begin(long closeGraceMs) {
        peer.wantSession(0, closeGraceMs);
        peer.ready();
        peer.told.clear();
    }

    private void lock() {
        peer.acquire("l", 0);
        peer.send();
        peer.reply(peer.take(Kind.LOCK_ACQUIRE), Kind.LOCK_REPLY, 20L, true, TOKEN, 0L);
    }

    private void pong(Asked ping) {
        peer.receive(Frame.encode(Frame.RESPONSE | Frame.PONG, Kind.PONG.number, ping.frame.requestId, Peer.NONE));
    }

    /** Time passes in steps, as the core asks for them; what it sends is not answered. */
    private void silence(long ms) {
        for (long endMs = peer.nowMs + ms; peer.nowMs < endMs; ) {
            peer.tick(Math.max(1, Math.min(peer.core.dueMs(), endMs) - peer.nowMs));
        }
    }

    @Test
    void aLockIsLostBeforeTheServerCanGiveItAwayAndGivenBackIfTheSessionLives() {
        begin(0);
        lock();
        peer.disconnect();
        silence(8099);
        assertEquals(Collections.singletonList("disconnected"), peer.told);
        assertFalse(peer.core.mayBeOver(peer.nowMs));
        silence(1);
        assertEquals(Arrays.asList("disconnected", "doubtful 42", "lock l " + TOKEN), peer.told);
        assertTrue(peer.core.mayBeOver(peer.nowMs));
        peer.told.clear();
        peer.ready();
        assertEquals(Arrays.asList("confirmed 42", "connected 42"), peer.told);
        assertFalse(peer.core.mayBeOver(peer.nowMs));
        assertEquals(TOKEN, peer.take(Kind.LOCK_RELEASE).message.number("token"));
    }

    @Test
    void aLateAnswerOnTheSameConnectionConfirmsTheSession() {
        begin(0);
        silence(1125);
        peer.nowMs += 6975;
        pong(peer.take(Kind.PING));
        assertEquals(Arrays.asList("doubtful 42", "confirmed 42"), peer.told);
        assertFalse(peer.core.mayBeOver(peer.nowMs + 1124));
        assertTrue(peer.core.mayBeOver(peer.nowMs + 1125), "the lease counts from the ping");
    }

    @Test
    void aLateGrantIsConfirmedBeforeItIsDelivered() {
        begin(0);
        Peer.Noted acquire = peer.acquire("l", -1);
        peer.send();
        peer.reply(peer.take(Kind.LOCK_ACQUIRE), Kind.LOCK_REPLY, 20L, false, 0L, 1L);
        peer.nowMs += 60_000; // the process was paused
        peer.tick(0);
        peer.event(Kind.EVENT_LOCK, 21L, 0L, 1L, 40L, Peer.bytes("l"), TOKEN);
        peer.tick(Limits.BUSY_RETRY_MS_MIN);
        assertFalse(acquire.isOver());
        assertEquals(1, peer.asked.getLast().frame.sequence);
        peer.reply(peer.asked.getLast(), Kind.LOCK_REPLY, 21L, true, TOKEN, 0L);
        assertEquals("done", acquire.outcome());
        assertEquals(Arrays.asList("doubtful 42", "confirmed 42"), peer.told);
    }

    @Test
    void whoLooksAtTheClockFirstLosesHisLockAlone() {
        begin(0);
        lock();
        peer.core.giveUpLock(TOKEN, peer.nowMs);
        peer.core.giveUpLock(TOKEN, peer.nowMs);
        peer.send();
        assertEquals(Collections.singletonList("lock l " + TOKEN), peer.told);
        assertEquals(TOKEN, peer.take(Kind.LOCK_RELEASE).message.number("token"));
        assertTrue(peer.asked.isEmpty());
    }

    /** The server ends the session soon after it has seen the connection closed, if it was asked to. */
    @Test
    void aClosedConnectionEndsALockWithTheGraceThatWasAskedFor() {
        begin(1000);
        lock();
        peer.disconnect();
        silence(899);
        assertEquals(Collections.singletonList("disconnected"), peer.told);
        silence(1);
        assertEquals(Arrays.asList("disconnected", "doubtful 42", "lock l " + TOKEN), peer.told);
    }

    @Test
    void aClosedConnectionIsNoDoubtToWhomItCostsNothing() {
        begin(1000);
        peer.disconnect();
        silence(8099);
        assertEquals(Collections.singletonList("disconnected"), peer.told);
        silence(1);
        assertEquals(Arrays.asList("disconnected", "doubtful 42"), peer.told);
    }

    @Test
    void theDoubtComesAheadWhenThatIsWantedAndTheServerWaitsLonger() {
        begin(500);
        peer.core.doubtAhead(1500, 4000);
        peer.send();
        assertEquals(4000, peer.asked.peek().message.number("close_grace_ms"));
        peer.answerSession();
        peer.disconnect();
        silence(2499);
        assertEquals(Collections.singletonList("disconnected"), peer.told);
        silence(1);
        assertEquals(Arrays.asList("disconnected", "doubtful 42"), peer.told);
        peer.connect();
        peer.answerHello(true, "");
        assertEquals(4000, peer.asked.peek().message.number("close_grace_ms"));
        peer.answerSession();
        peer.send();
        assertTrue(peer.asked.isEmpty(), "the server knows how long to wait");
    }

    @ParameterizedTest
    @CsvSource({"0, false, false", "0, true, false", "3000, false, true", "3000, true, false"})
    void locksOutlastTheGracePeriod(long graceMs, boolean locked, boolean doubts) {
        peer.core.setLocksOutlastGrace(true);
        peer.core.doubtAhead(1000, graceMs);
        begin(500);
        if (locked) {
            lock();
        }
        peer.disconnect();
        silence(4000);
        assertEquals(doubts, peer.told.contains("doubtful 42"));
        assertEquals(locked && !doubts, peer.core.holds(TOKEN, peer.nowMs));
        peer.call(Kind.LOCK_RELEASE, Peer.bytes("l"), TOKEN);
        silence(1);
        assertEquals(doubts || graceMs != 0, peer.told.contains("doubtful 42"), "a released lock protects nothing");
    }

    @Test
    void eachWithdrawalIsReportedOnce() {
        begin(500);
        for (long index : new long[] {0, 30, 30, 40}) {
            peer.withdrawnIndex = index;
            peer.disconnect();
            peer.ready();
        }
        peer.told.removeIf("disconnected"::equals);
        assertEquals(Arrays.asList("connected 42", "connected 42", "withdrawn", "connected 42", "connected 42",
                "withdrawn"), peer.told);
    }

    @Test
    void aLimitedWaitBelowTheFloorHasTimedOut() {
        begin(0);
        Peer.Noted acquire = peer.acquire("l", 100);
        peer.send();
        peer.reply(peer.take(Kind.LOCK_ACQUIRE), Kind.LOCK_REPLY, 20L, false, 0L, 1L);
        peer.disconnect();
        peer.ready();
        peer.error(peer.take(Kind.LOCK_ACQUIRE), VxcError.ESEQUENCE.code, "");
        assertFalse(acquire.reply.truth("acquired"));
    }

    @Test
    void theDoubtComesWithHalfOfAShortLeaseLeftAtTheEarliest() {
        begin(0);
        peer.core.doubtAhead(8000, 0);
        silence(4499);
        assertEquals(Collections.emptyList(), peer.told);
        silence(1);
        assertEquals(Collections.singletonList("doubtful 42"), peer.told);
    }

    @Test
    void aLongerGracePeriodCountsOnlyOnceTheServerHasIt() {
        begin(500);
        peer.core.doubtAhead(100, 4000);
        peer.disconnect();
        silence(400);
        assertEquals(Arrays.asList("disconnected", "doubtful 42"), peer.told);
    }

    @Test
    void aRefusedRetryOfAnAcquireIsUnknownAndCanceledUntilThatSucceeds() {
        begin(0);
        Peer.Noted acquire = peer.acquire("l", 0);
        peer.send();
        peer.disconnect();
        peer.ready();
        peer.error(peer.take(Kind.LOCK_ACQUIRE), VxcError.ENOSPC.code, "");
        assertEquals("EUNKNOWN unknown", acquire.outcome());
        assertTrue(acquire.failure.isRetryRefused());
        peer.error(peer.take(Kind.LOCK_CANCEL), VxcError.ENOSPC.code, "");
        silence(Limits.BUSY_RETRY_MS_MIN);
        assertEquals(1, peer.take(Kind.LOCK_CANCEL).message.number("acquire_sequence"));
    }

    @Test
    void anAcquireThatFailsDuringAFailingCloseIsCanceled() {
        begin(0);
        peer.call(100, false, Kind.LOCK_ACQUIRE, Peer.bytes("l"), 0L);
        peer.call(Kind.SESSION_CLOSE);
        peer.send();
        silence(100);
        peer.take(Kind.LOCK_ACQUIRE);
        peer.error(peer.take(Kind.SESSION_CLOSE), VxcError.ENOMEM.code, "");
        peer.take(Kind.LOCK_CANCEL);
    }
}
