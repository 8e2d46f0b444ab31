package io.bop.vxc;

import static io.bop.vxc.Failure.failure;
import static io.bop.vxc.testing.Wait.of;
import static java.util.Arrays.asList;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.testing.Vxc;
import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import io.bop.vxc.wire.Kind;
import io.bop.vxc.wire.Message;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Fenced writes, and writes that are bound to a session. */
class LockedWritesIT {
    private static final byte[] KEY = {'k'};

    @TempDir
    Path directory;

    private final List<VxcClient> clients = new ArrayList<>();
    private Vxcd[] servers;
    private VxcClient holder;
    private long session;
    private HeldLock lock;

    private void start(int count, String... options) {
        servers = Vxcd.cluster(directory, count, options);
        acquireInNewClient();
    }

    private void acquireInNewClient() {
        holder = client(options().queueMax(1));
        session = of(holder.openSession(Wait.NEVER_MS));
        lock = of(holder.lock("l").acquire(0)).get();
    }

    private VxcOptions options() {
        return new VxcOptions(Vxcd.endpoints(servers)).timeoutMs(Wait.HANG_MS);
    }

    private VxcClient client(VxcOptions options) {
        VxcClient client = VxcClient.create(options);
        clients.add(client);
        return client;
    }

    @AfterEach
    void stop() {
        clients.forEach(VxcClient::abandon);
        asList(servers).forEach(Vxcd::close);
    }

    static void assertRejected(VxcError error, String text, CompletionStage<?> write) {
        VxcException failure = failure(write);
        assertEquals(error, failure.error());
        assertFalse(failure.isUnknown());
        assertTrue(failure.getMessage().contains(text), failure.getMessage());
    }

    @Test
    void anyClientOfTheNamespaceMayUseTheTokenUntilTheRelease() {
        start(1);
        List<String> observed = new CopyOnWriteArrayList<>();
        VxcCounter counter = client(options().callObserver((operation, ns, failure) -> observed.add(operation)))
                .counter("c").fencedBy("l", lock.token()).withTimeout(Wait.HANG_MS).stale().direct();
        assertEquals(1, of(counter.addAndGet(1)));
        assertRejected(VxcError.ENOTHELD, "\"l\"",
                client(options().namespace("other")).counter("c").fencedBy(lock).addAndGet(1));
        of(lock.release());
        assertRejected(VxcError.ENOTHELD, "token " + lock.token(), counter.addAndGet(1));
        assertEquals(1, of(counter.get()));
        assertEquals(asList("counter_add", "counter_add", "counter_get"), observed);
        assertThrows(IllegalArgumentException.class, () -> counter.fencedBy("l", 0));
    }

    @Test
    void theLargestEntryCanBeFenced() {
        start(1);
        VxcMap map = holder.map("m").fencedBy(lock);
        byte[] key = new byte[Limits.KEY_SIZE_MAX];
        byte[] value = new byte[Limits.VALUE_SIZE_MAX];
        assertNull(of(map.getAndPut(key, value)));
        assertArrayEquals(value, of(map.remove(key)));
    }

    @Test
    void aFencedRemovalWorksAtTheQuota() {
        start(1, "--state-quota", "1M");
        VxcMap map = holder.map("m").fencedBy(lock);
        byte[] value = new byte[600_000];
        of(map.put(KEY, value));
        assertRejected(VxcError.ENOSPC, "quota", map.put(new byte[1], value));
        assertTrue(of(map.replaceIf(KEY, value, value)));
        assertTrue(of(map.removeIf(KEY, value)));
    }

    @Test
    void fencedWritesTakeEffectOnceAcrossAFailover() {
        start(3);
        VxcCounter counter = holder.counter("c").fencedBy(lock);
        Vxcd primary = servers[(int) holder.server().nodeId() - 1];
        List<CompletionStage<Long>> sums = new ArrayList<>();
        for (int i = 0; i < 400; i++) {
            sums.add(counter.addAndGet(1));
            if (i == 200) {
                of(sums.get(0));
                primary.kill();
            }
        }
        assertEquals(sums.size(), sums.stream().map(Wait::of).distinct().count());
        assertEquals(sums.size(), of(counter.get()));
    }

    @Test
    void noTokenFromBeforeARestoreIsValid() {
        start(1);
        Path snapshot = directory.resolve("snapshot");
        Vxc.run("-e", servers[0].endpoint(), "snapshot", "save", snapshot.toString());
        of(lock.release());
        List<HeldLock> old = asList(lock, of(holder.lock("l").acquire(0)).get());
        servers[0].stop();
        Vxcd.restore(snapshot, servers);
        acquireInNewClient();
        old.forEach(each -> assertRejected(VxcError.ENOTHELD, "\"l\"", holder.set("s").fencedBy(each).add(KEY)));
        assertTrue(of(holder.set("s").fencedBy(lock).add(KEY)));
    }

    @Test
    void aHandleThatIsBoundToASessionOnlyReadsInTheNext() {
        start(1);
        VxcCounter counter = holder.counter("c").inSession(session);
        assertEquals(1, of(counter.addAndGet(1)));
        of(holder.closeSession());
        assertRejected(VxcError.ESESSION, "session", counter.addAndGet(1));
        of(holder.openSession(Wait.NEVER_MS));
        assertRejected(VxcError.ESESSION, "session", counter.addAndGet(1));
        assertEquals(1, of(counter.get()));
    }

    @Test
    void aQueuedWriteUnderALockIsNotSentInTheNextSession() {
        start(1);
        // The steps of a put whose thread is paused before it reaches the client's queue.
        Message put = new Message(Kind.MAP_PUT, KEY, KEY, KEY, 0L, false);
        ClientCall<Void> write = new ClientCall<>(holder, put, holder.map("m").modeOf(put), reply -> null);
        of(client(options()).cluster().expireSession(session));
        Wait.until("another session is open",
                () -> of(holder.openSession(Wait.NEVER_MS).exceptionally(stillOpen -> session)) != session);
        assertRejected(VxcError.ESESSION, "session", holder.submit(write));
    }
}
