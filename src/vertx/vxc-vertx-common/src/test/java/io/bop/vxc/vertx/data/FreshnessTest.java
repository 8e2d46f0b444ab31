package io.bop.vxc.vertx.data;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class FreshnessTest {
    private long nowNs = Long.MAX_VALUE - 50; // the monotonic clock may overflow
    private final Freshness freshness = new Freshness(() -> nowNs);

    private CompletableFuture<Void> send() {
        nowNs++;
        CompletableFuture<Void> read = new CompletableFuture<>();
        freshness.track(() -> read);
        return read;
    }

    @Test
    void theBoundRunsFromWhenTheReadWasSent() {
        CompletableFuture<Void> read = send();
        assertFalse(freshness.isWithin(100));
        nowNs += 100;
        read.complete(null);
        assertTrue(freshness.isWithin(100));
        nowNs++;
        assertFalse(freshness.isWithin(100));
    }

    @Test
    void aFailedReadProvesNothing() {
        send().completeExceptionally(new IllegalStateException());
        assertFalse(freshness.isWithin(100));
    }

    @Test
    void aLateResponseDoesNotReplaceANewerOne() {
        CompletableFuture<Void> slow = send();
        nowNs += 1000;
        send().complete(null);
        slow.complete(null);
        assertTrue(freshness.isWithin(100));
    }

    @Test
    void onlyAReadThatIsSentAfterABarrierPassesIt() {
        send().complete(null);
        CompletableFuture<Void> before = send();
        freshness.barrier();
        assertFalse(freshness.isWithin(100));
        before.complete(null);
        assertFalse(freshness.isWithin(100));
        send().complete(null);
        assertTrue(freshness.isWithin(100));
    }
}
