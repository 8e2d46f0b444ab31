package io.bop.vxc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.testing.Proxy;
import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import io.bop.vxc.wire.Kind;
import io.bop.vxc.wire.Message;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A lock must not count as held once the server could grant it to another client. */
class HeldLockIT {
    private Vxcd server;
    private Proxy proxy;
    private VxcClient holder;
    private VxcClient other;

    @BeforeEach
    void start(@TempDir Path directory) {
        server = Vxcd.hidden(directory.resolve("data"));
        proxy = server.proxy();
        holder = client(proxy.endpoint());
        other = client(server.endpoint());
    }

    private static VxcClient client(String endpoint) {
        VxcClient client = VxcClient.create(new VxcOptions(endpoint).onlyGivenEndpoints().timeoutMs(Wait.HANG_MS));
        Wait.of(client.openSession(Wait.NEVER_MS));
        return client;
    }

    @AfterEach
    void stop() {
        holder.abandon();
        other.abandon();
        proxy.close();
        server.close();
    }

    @Test
    void aLockIsNotHeldWhileItsSessionIsBeingClosed() {
        HeldLock lock = Wait.of(holder.lock("l").acquire(0)).get();
        proxy.cutSilently();
        holder.closeSession();
        assertFalse(lock.isHeld());
    }

    @Test
    void anOutageReleasesALockOnlyOnceItsHolderHasAsked() {
        Wait.of(holder.closeSession());
        Wait.of(holder.openSession(5000));
        HeldLock plain = Wait.of(holder.lock("plain").acquire(0)).get();
        HeldLock observed = Wait.of(holder.lock("observed").acquire(0)).get();

        server.kill();
        Wait.of(observed.lost());
        server.start();

        assertTrue(Wait.of(other.lock("observed").acquire(Wait.HANG_MS)).isPresent());
        assertFalse(Wait.of(other.lock("plain").acquire(0)).isPresent());
        assertTrue(holder.lockSession() != 0);
        assertFalse(plain.isHeld());
        assertEquals(0, holder.lockSession());
        assertTrue(Wait.of(other.lock("plain").acquire(Wait.HANG_MS)).isPresent());
    }

    @Test
    void aFailedReleaseIsFinalAndCompletesInTheBackground() {
        HeldLock lock = Wait.of(holder.lock("l").withTimeout(100).acquire(Wait.HANG_MS)).get();
        proxy.cutLoudly();
        assertThrows(VxcException.class, () -> Wait.of(lock.release()));
        assertFalse(lock.isHeld());
        proxy.heal();
        assertTrue(Wait.of(other.lock("l").acquire(VxcLock.FOREVER)).isPresent());
    }

    @Test
    void aGrantThatTheExecutorDeliversAfterTheSessionHasExpiredIsNotHeld() {
        long session = Wait.of(holder.sessionHandle()).session();
        CompletableFuture<Void> blocked = new CompletableFuture<>();
        holder.dispatch(() -> Wait.of(blocked));
        CompletionStage<Boolean> held = holder.lock("l").acquire(0).thenApply(lock -> lock.get().isHeld());
        Wait.until("the lock is granted", () -> Wait.of(other.lock("l").info()).isPresent());
        Wait.of(other.cluster().expireSession(session));
        CompletableFuture<Void> noticed = new CompletableFuture<>();
        Message write = new Message(Kind.COUNTER_ADD, new byte[1], 1L, false);
        holder.submit(new ClientCall<Void>(holder, write, new CallMode(Wait.HANG_MS), reply -> null) {
            @Override
            protected void failed(VxcException failure) { // on the I/O thread
                noticed.complete(null);
            }
        });
        Wait.of(noticed);
        blocked.complete(null);
        assertFalse(Wait.of(held));
    }
}
