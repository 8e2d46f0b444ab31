package io.bop.vxc;

import static io.bop.vxc.Failure.failure;
import static io.bop.vxc.testing.Wait.of;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.testing.Authority;
import io.bop.vxc.testing.Users;
import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/** With certificates and limits too. */
class RenewalIT extends Renewal {
    private Authority authority;

    private void startWithTls() {
        authority = new Authority(directory.resolve("ca"));
        Vxcd node = Vxcd.alone(directory.resolve("data"), "--require-auth",
                "--tls", authority.issue("DNS:node.vxc.internal").toString());
        open.push(node);
        endpoints = node.endpoint();
        users = new Users(directory, "-e", endpoints, "--tls", authority.issue("DNS:admin.vxc.internal").toString());
        token = users.add("shop", "write:shop");
    }

    @Test
    void anExpiredCertificateIsRenewedWithoutARestart() {
        startWithTls();
        Path files = authority.issue(Duration.ofDays(-9), Duration.ofDays(-1), "DNS:shop");
        VxcClient client = client(new VxcOptions(endpoints).tls(files.toString()));
        assertDenied(client, "shop");
        Path renewed = authority.issue("DNS:shop");
        Users.install(renewed.resolve("tls.crt"), files.resolve("tls.crt"));
        assertDenied(client, "shop");
        Users.install(renewed.resolve("tls.key"), files.resolve("tls.key"));
        of(client.map("m").put(KEY, KEY));
    }

    @Test
    void aKeyStoreAndItsPasswordAreReadAgain() throws IOException {
        startWithTls();
        Path first = authority.issue("DNS:shop");
        Path store = authority.keyStore(first, "first");
        Path password = Files.write(directory.resolve("password"), "first\n".getBytes(UTF_8));
        VxcClient client = client(new VxcOptions(endpoints)
                .keyStore(store.toString()).keyStorePasswordFile(password.toString())
                .trustStore(authority.trustStore("trust").toString()).trustStorePassword("trust".toCharArray()));
        long session = of(client.openSession(Wait.NEVER_MS));
        users.vxc("cert", "refuse", first.resolve("tls.crt").toString());
        assertTrue(of(denied).getMessage().contains("revoked"));
        Users.install(authority.keyStore(authority.issue("DNS:shop"), "second"), store);
        assertDenied(client, "revoked");
        notices.clear();
        Files.write(password, "second".getBytes(UTF_8));
        Wait.until("the session is resumed", () -> notices.contains("connected " + session));
    }

    @Test
    void aContextAuthenticatesTheClient() {
        startWithTls();
        VxcClient client = client(new VxcOptions(endpoints).sslContext(authority.context(authority.issue("DNS:shop"))));
        of(client.map("m").put(KEY, KEY));
    }

    private static void assertLimited(CompletionStage<?> call, String resource) {
        VxcException failure = failure(call);
        assertEquals(VxcError.ELIMIT, failure.error(), failure::getMessage);
        assertFalse(failure.isUnknown());
        assertTrue(failure.getMessage().contains(resource), failure::getMessage);
    }

    @Test
    void namespaceAndSessionLimitsFailOnlyTheCall() {
        start(1);
        users.vxc("limit", "set", "namespace-bytes", "shop", "64KiB");
        users.vxc("limit", "set", "user-sessions", "shop", "1");
        VxcClient first = client();
        VxcClient second = client();
        of(first.openSession(Wait.NEVER_MS));
        assertLimited(first.map("m").put(KEY, new byte[64 << 10]), "namespace-bytes");
        assertLimited(second.openSession(Wait.NEVER_MS), "user-sessions");
        assertEquals("shop", of(second.cluster().sessions()).get(0).user());
        of(first.closeSession());
        of(second.openSession(Wait.NEVER_MS));
        assertEquals(2, connections.get());
    }

    @Test
    void aClientOverTheConnectionLimitFailsCallsUntilASlotIsFree() {
        start(1);
        users.vxc("limit", "set", "user-connections", "shop", "1");
        VxcClient first = client();
        of(first.openSession(Wait.NEVER_MS));
        SessionHandle session = of(first.sessionHandle());
        VxcClient second = client();
        assertLimited(second.map("m").get(KEY), "user-connections");
        assertLimited(second.openSession(Wait.NEVER_MS), "user-connections");
        of(first.abandon());
        awaitAdmitted(() -> second.map("m").get(KEY));

        VxcClient third = client();
        assertLimited(third.resumeSession(session), "user-connections");
        assertEquals(VxcError.ELIMIT, of(denied).error());
        of(second.shutdown());
        awaitAdmitted(() -> third.resumeSession(session));
    }

    private static void awaitAdmitted(Supplier<CompletionStage<?>> call) {
        Wait.until("it is admitted", () -> of(call.get().handle((done, failure) -> failure == null)));
    }

    /** A learned address is probed without the token first, and that hello is refused. */
    @Test
    void aNewTokenWorksFromEveryMemberOfAClusterThatRequiresAuthentication() throws IOException {
        authority = new Authority(directory.resolve("ca"));
        Path secret = Files.createTempFile(directory, "secret", ""); // readable by its owner alone
        Files.write(secret, "0123456789abcdef0123456789abcdef".getBytes(UTF_8));
        Vxcd[] nodes = Vxcd.cluster(directory, 3, "--require-auth", "--secret-file", secret.toString(),
                "--tls", authority.issue("DNS:node.vxc.internal").toString());
        Arrays.stream(nodes).forEach(open::push);
        users = new Users(directory, "-e", Vxcd.endpoints(nodes),
                "--tls", authority.issue("DNS:admin.vxc.internal").toString());
        for (Vxcd node : nodes) {
            token = users.add("user" + node.id, "write:shop");
            of(client(new VxcOptions(node.endpoint()).tls(authority.trusting().toString()).tokenFile(token.toString()))
                    .map("m").put(KEY, KEY));
        }
    }
}
