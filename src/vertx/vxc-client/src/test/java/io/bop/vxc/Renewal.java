package io.bop.vxc;

import static io.bop.vxc.Failure.failure;
import static io.bop.vxc.testing.Wait.of;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.net.TcpTransport;
import io.bop.vxc.testing.Users;
import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Revoked and renewed tokens, against real nodes. */
abstract class Renewal {
    static final byte[] KEY = {'k'};

    @TempDir
    Path directory;
    final AtomicInteger connections = new AtomicInteger();
    final List<String> notices = new CopyOnWriteArrayList<>();
    final CompletableFuture<VxcException> denied = new CompletableFuture<>();
    final Deque<AutoCloseable> open = new ArrayDeque<>();
    String endpoints;
    Users users;
    Path token;

    /** Records what a watch reports. */
    static final class Watcher implements WatchListener {
        final CompletableFuture<WatchEvent> event = new CompletableFuture<>();
        final CompletableFuture<String> lost = new CompletableFuture<>();

        @Override
        public void event(WatchEvent next) {
            event.complete(next);
        }

        @Override
        public void lost(String reason) {
            lost.complete(reason);
        }
    }

    @AfterEach
    void closeAll() throws Exception {
        while (!open.isEmpty()) {
            open.pop().close();
        }
    }

    Vxcd[] start(int count) {
        Vxcd[] nodes = Vxcd.cluster(directory, count);
        for (Vxcd node : nodes) {
            open.push(node);
        }
        endpoints = Vxcd.endpoints(nodes);
        users = new Users(directory, "-e", endpoints);
        token = users.add("shop", "write:shop");
        return nodes;
    }

    /** A call that completes has not waited for its timeout. */
    VxcClient client(VxcOptions options) {
        VxcClient client = VxcClient.create(options.namespace("shop").timeoutMs(Wait.NEVER_MS)
                .transport((address, host) -> {
                    connections.incrementAndGet();
                    return new TcpTransport().open(address, host);
                }).listener(new ClientListener() {
                    @Override
                    public void connected(long session) {
                        notices.add("connected " + session);
                    }

                    @Override
                    public void denied(VxcException reason) {
                        denied.complete(reason);
                    }
                }));
        open.push(() -> of(client.abandon()));
        return client;
    }

    VxcClient client() {
        return client(new VxcOptions(endpoints).tokenFile(token.toString()));
    }

    static VxcException assertDenied(VxcClient client, String reason) {
        VxcException failure = failure(client.map("m").put(KEY, KEY));
        assertEquals(VxcError.EDENIED, failure.error(), failure::getMessage);
        assertFalse(failure.isUnknown());
        assertTrue(failure.getMessage().contains(reason), failure::getMessage);
        return failure;
    }

    @Test
    void theFirstCallAfterARenewalSucceeds() throws IOException {
        start(3);
        VxcClient client = client();
        of(client.map("m").put(KEY, KEY));
        Path renewed = users.revoke("shop");
        of(denied);
        assertDenied(client, "shop: ");
        Files.write(token, "".getBytes(UTF_8));
        Wait.until("the empty file is reported, and grants nothing",
                () -> assertDenied(client, "shop: ").getMessage().contains(token + ": the token file is empty"));
        Users.install(renewed, token);
        of(client.map("m").put(KEY, KEY));
    }

    @Test
    void anIdleSessionSurvivesWithItsLockAndWatch() {
        start(1);
        VxcClient client = client();
        long session = of(client.openSession(Wait.NEVER_MS));
        HeldLock lock = of(client.lock("l").acquire(0)).get();
        Watcher watcher = new Watcher();
        of(client.watch(WatchTarget.map("m"), watcher));
        Path renewed = users.revoke("shop");
        of(denied);
        assertDenied(client, "shop: ");
        notices.clear();
        Users.install(renewed, token);
        Wait.until("it resumes without a call", () -> notices.contains("connected " + session));
        of(client.map("m").put(KEY, KEY));
        of(watcher.event);
        assertTrue(lock.isHeld());
        assertTrue(of(lock.release()));
    }

    @Test
    void aDeniedCloseKeepsTheSessionAndReleasesItsLocks() {
        start(1);
        VxcClient client = client();
        of(client.openSession(Wait.NEVER_MS));
        HeldLock lock = of(client.lock("l").acquire(0)).get();
        Path renewed = users.revoke("shop");
        of(denied);
        assertEquals(VxcError.EDENIED, failure(client.closeSession()).error());
        assertFalse(lock.isHeld());
        of(lock.lost());
        Users.install(renewed, token);
        assertTrue(of(client.lock("l").acquire(VxcLock.FOREVER)).isPresent());
    }

    @Test
    void aSessionThatStaysDeniedIsLostWithTheReason() {
        start(1);
        VxcClient client = client();
        long session = of(client.openSession(2000));
        Watcher watcher = new Watcher();
        of(client.watch(WatchTarget.map("m"), watcher));
        Path renewed = users.revoke("shop");
        assertTrue(of(watcher.lost).contains("access was denied: "), () -> of(watcher.lost));
        assertEquals(VxcError.EDENIED, failure(client.openSession(2000)).error());
        Users.install(renewed, token);
        assertNotEquals(session, of(client.openSession(Wait.NEVER_MS)));
    }

    @Test
    void aMissingPermissionCausesAReconnectOnlyForANewToken() {
        start(1);
        Path writer = token;
        token = users.add("reader", "read:shop");
        VxcClient client = client();
        of(client.connect());
        int before = connections.get();
        for (int i = 0; i < 100; i++) {
            assertDenied(client, "reader");
        }
        assertEquals(before, connections.get());
        Users.install(writer, token);
        Wait.until("the new token is used", () -> of(client.map("m").put(KEY, KEY).handle((done, e) -> e == null)));
        assertEquals(before + 1, connections.get());
        assertFalse(denied.isDone());
    }

    @Test
    void aSessionEndsWhenItsNamespaceIsRevoked() {
        start(1);
        VxcClient client = client();
        of(client.openSession(Wait.NEVER_MS));
        HeldLock lock = of(client.lock("l").acquire(0)).get();
        Watcher watcher = new Watcher();
        of(client.watch(WatchTarget.map("m"), watcher));
        users.grant("shop", "write:other");
        assertEquals(of(watcher.lost), of(lock.lost()));
        of(client.connect());
        assertFalse(denied.isDone(), "authentication has not failed");
    }
}
