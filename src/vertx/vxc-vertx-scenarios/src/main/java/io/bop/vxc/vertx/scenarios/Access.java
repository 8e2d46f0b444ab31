package io.bop.vxc.vertx.scenarios;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.VxcClient;
import io.bop.vxc.VxcOptions;
import io.bop.vxc.testing.Authority;
import io.bop.vxc.testing.Users;
import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import io.bop.vxc.vertx.data.FencedLock;
import io.bop.vxc.vertx.data.SharedMap;
import io.vertx.core.Promise;
import io.vertx.core.VertxOptions;
import io.vertx.core.eventbus.MessageConsumer;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.healthchecks.Status;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

/** Credentials that are renewed, permissions that are revoked, and limits. */
public abstract class Access extends Scenario {
    private static final Generation GENERATION = Generation.present();

    private final List<String> changes = new CopyOnWriteArrayList<>(); // of the watched map
    private final List<Throwable> watchFailures = new CopyOnWriteArrayList<>();
    private Vxcd server;
    private Users users;
    private Path token;
    private Node shop;
    private Node other; // of the local operator

    private void start(long leaseMs) {
        server = alone();
        users = new Users(folder, "-e", server.endpoint());
        token = users.add("shop", "write:shop");
        other = join(config(server).put("namespace", "shop"));
        shop = join(config(server).put("namespace", "shop").put("token", token.toString())
                .put("sessionTimeoutMs", leaseMs).put("closeGraceMs", 1)); // it must not apply to a denial
        of(shop.vertx.sharedData().getClusterWideMap("m").map(SharedMap::of).compose(map -> map.watch(
                change -> changes.add(change.type() + (change.key() == null ? "" : " " + change.key())))))
                .exceptionHandler(watchFailures::add);
        shop.consume("shop");
        other.consume("other");
        assertEquals(other.id(), shop.ask("other"));
    }

    private VxcClient operator() {
        return closing(VxcClient.create(new VxcOptions(server.endpoint()).namespace("shop").timeoutMs(Wait.HANG_MS)));
    }

    /** "" if the node is healthy. */
    private static String health(Node node) {
        Promise<Status> promise = Promise.promise();
        GENERATION.healthCheck(node.vertx).handle(promise);
        Status status = of(promise.future());
        return status.isOk() ? "" : status.getData().getString("reason");
    }

    private void awaitDown(String reason) {
        Wait.until("the health check says " + reason, () -> health(shop).contains(reason));
    }

    private void awaitWatch(String key) {
        Wait.until("the map watch works", () -> {
            other.put("m", key, "v");
            return changes.contains("PUT " + key);
        });
    }

    private void awaitRecovery() {
        Wait.until("it is healthy", () -> health(shop).isEmpty());
        Wait.until("the event bus works", () -> other.isAnsweredBy(shop, "shop") && shop.isAnsweredBy(other, "other"));
        awaitWatch("recovered");
    }

    private void awaitDeniedRequests() {
        Wait.until("the cached registrations are dropped", () -> !shop.isAnsweredBy(other, "other"));
        Wait.until("requests say why", () -> of(shop.asking("other").otherwise(Throwable::getMessage))
                .contains("EDENIED"));
    }

    @Test
    void aTokenRenewedWithinTheLeaseKeepsMembershipLocksAndWatches() {
        start(Wait.NEVER_MS);
        FencedLock kept = of(shop.locking("kept", 0));
        FencedLock released = of(shop.locking("released", 0));
        Path renewed = users.revoke("shop");
        awaitDown("EDENIED");
        failure(shop.putting("m", "k", "v"), 0, "EDENIED", "shop: ");
        released.release();
        MessageConsumer<String> added = shop.consumer("added");
        failure(shop.registered(added), 0, "EDENIED");
        Users.install(renewed, token);
        awaitRecovery();
        Wait.until("the registration is repeated", () -> other.isAnsweredBy(shop, "added"));
        of(other.locking("released", Wait.HANG_MS));
        assertTrue(kept.isHeld());
        assertFalse(other.heard("left", shop));
        assertEquals(Collections.emptyList(), watchFailures);
    }

    @Test
    void aNodeRejoinsWhenTheTokenArrivesAfterTheLease() {
        start(3000);
        FencedLock lock = of(shop.locking("l", 0));
        Path renewed = users.revoke("shop");
        of(lock.lost());
        Wait.until("the watch reports it", () -> !watchFailures.isEmpty() && changes.contains("MISSED"));
        assertTrue(watchFailures.get(0).getMessage().startsWith("EDENIED"), watchFailures::toString);
        Wait.until("it has left", () -> other.heard("left", shop));
        awaitDown("EDENIED");
        awaitDeniedRequests();
        failure(shop.locking("l", Wait.NEVER_MS), 0, "EDENIED");
        Users.install(renewed, token);
        awaitRecovery();
        of(shop.locking("l", Wait.HANG_MS));
    }

    @Test
    void revokedPermissionsAreReportedAndPermittedWatchesContinue() {
        start(Wait.NEVER_MS);
        long first = shop.session(operator()).session();
        FencedLock lock = of(shop.locking("l", 0));
        users.grant("shop", "read:shop");
        of(lock.lost());
        awaitDown("EDENIED");
        awaitWatch("read-only");
        assertTrue(changes.contains("MISSED"));
        assertEquals(Collections.emptyList(), watchFailures);

        users.grant("shop", "write:other");
        Wait.until("the watch reports it", () -> !watchFailures.isEmpty());
        awaitDeniedRequests();
        other.put("m", "secret", "v");
        assertTrue(health(shop).contains("EDENIED"));

        users.grant("shop", "write:shop");
        awaitRecovery();
        assertFalse(changes.contains("PUT secret"));

        users.vxc("-n", "shop", "session", "expire", "--yes", String.valueOf(first)); // as its lease would
        assertEquals(Collections.singletonList(shop.id()), other.listeners("shop"));
        awaitRecovery();
    }

    @Test
    void aLockSessionUsesTheLastValidToken() throws IOException {
        start(Wait.NEVER_MS);
        Files.write(token, new byte[0]);
        FencedLock lock = of(shop.locking("l", 0));
        users.grant("shop", "write:other");
        of(lock.lost()); // so it was not the local operator's
    }

    @Test
    void limitsReachTheApplication() {
        start(Wait.NEVER_MS);
        JsonObject second = config(server).put("namespace", "shop").put("token", token.toString());
        for (String resource : Arrays.asList("user-sessions", "user-connections")) {
            users.vxc("limit", "set", resource, "shop", "1");
            of(shop.locking(resource, 0)); // it needs no further session or connection
            failure(Node.joining(second), 0, "ELIMIT", resource);
            users.vxc("limit", "remove", resource, "shop");
        }
        users.vxc("limit", "set", "namespace-bytes", "shop", "1");
        failure(shop.putting("m", "k", "v"), 0, "ELIMIT", "namespace-bytes");
        Node next = join(second); // what its session owns has headroom
        next.consume("added");
        of(next.locking("cleanup", 0));
        assertEquals(next.id(), other.ask("added"));
        assertFalse(other.heard("left", shop));
    }

    @Test
    void storesAndAContextSecureAllConnections() throws IOException {
        Authority authority = new Authority(folder.resolve("ca"));
        server = closing(Vxcd.alone(folder.resolve("data"), "--require-auth",
                "--tls", authority.issue("DNS:node.vxc.internal").toString()));
        Path certificate = authority.issue("DNS:admin.vxc.internal");
        String password = Files.write(folder.resolve("password"), "secret\n".getBytes(UTF_8)).toString();
        JsonObject stores = config(server)
                .put("keyStore", authority.keyStore(certificate, "secret").toString())
                .put("trustStore", authority.trustStore("secret").toString())
                .put("keyStorePasswordFile", password).put("trustStorePasswordFile", password);
        of(join(stores).locking("stores", 0));
        failure(Node.joining(stores.put("tls", certificate.toString())), 0, "tls and keyStore conflict");
        Node node = closing(of(Node.joining(GENERATION.manager(config(server), authority.context(certificate)),
                new VertxOptions())));
        of(node.locking("context", 0));
    }
}
