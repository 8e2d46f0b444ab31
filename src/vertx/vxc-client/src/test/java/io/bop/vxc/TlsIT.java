package io.bop.vxc;

import static io.bop.vxc.testing.Wait.of;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.testing.Authority;
import io.bop.vxc.testing.Proxy;
import io.bop.vxc.testing.Settings;
import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** TLS in front of real nodes: connections that break, nodes that end, and large values. */
class TlsIT {
    private static final int CALLS = 2000;

    @TempDir
    private Path folder;
    private Authority authority;
    private Path certificate;

    @BeforeEach
    void makeCertificate() {
        authority = new Authority(folder.resolve("ca"));
        certificate = authority.issue("DNS:node.vxc.internal");
    }

    private Proxy before(Vxcd node, Proxy.Cut cut) {
        return new Proxy(authority.sockets(certificate), 0, node.endpoint(), cut);
    }

    private VxcOptions options(String endpoints) {
        return new VxcOptions(endpoints).onlyGivenEndpoints().timeoutMs(Wait.HANG_MS)
                .tls(authority.trusting().toString());
    }

    private static List<CompletionStage<Long>> add(VxcClient client, int count) {
        List<CompletionStage<Long>> calls = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            calls.add(client.counter("c").addAndGet(1));
        }
        return calls;
    }

    @Test
    void overBrokenConnectionsEachWriteTakesEffectOnce() {
        Random random = new Random(Settings.seed());
        try (Vxcd node = Vxcd.alone(folder.resolve("data"));
                Proxy tls = before(node, (connection, toClient) -> connection > 20 ? Long.MAX_VALUE
                        : 500 + random.nextInt(20_000));
                VxcClient client = VxcClient.create(options(tls.endpoint()))) {
            of(client.openSession(Wait.HANG_MS));
            add(client, CALLS).forEach(call -> of(call));
            assertEquals(CALLS, (long) of(client.counter("c").get()));
            assertTrue(tls.accepted() > 2, tls.accepted() + " connections");
        }
    }

    /** Tried in turn, the silent endpoints would all time out before the node is reached. */
    @Test
    void aProbeFindsTheNodeBehindSilentEndpoints() {
        List<Proxy> proxies = new ArrayList<>();
        try (Vxcd node = Vxcd.alone(folder.resolve("data"))) {
            for (int i = 1; i < Limits.ENDPOINTS_MAX; i++) {
                Proxy silent = new Proxy(0, node.endpoint(), Proxy.Cut.NEVER);
                silent.cutSilently();
                proxies.add(silent);
            }
            proxies.add(before(node, Proxy.Cut.NEVER));
            String endpoints = proxies.stream().map(Proxy::endpoint).collect(Collectors.joining(","));
            try (VxcClient client = VxcClient.create(options(endpoints).namespace("shop"))) {
                of(client.openSession(Wait.HANG_MS));
                add(client, CALLS).forEach(call -> of(call));
                assertEquals(CALLS, (long) of(client.counter("c").get()));
            }
        } finally {
            proxies.forEach(Proxy::close);
        }
    }

    @Test
    void aKilledPrimaryIsFollowedByTheNext() {
        Vxcd[] nodes = Vxcd.cluster(folder, 3);
        List<Proxy> tls = new ArrayList<>();
        List<String> endpoints = new ArrayList<>();
        for (Vxcd node : nodes) {
            Proxy one = before(node, Proxy.Cut.NEVER);
            tls.add(one);
            endpoints.add(one.endpoint());
        }
        try (VxcClient client = VxcClient.create(options(String.join(",", endpoints)))) {
            of(client.openSession(Wait.HANG_MS));
            add(client, CALLS).forEach(call -> of(call));
            List<CompletionStage<Long>> calls = add(client, CALLS);
            nodes[(int) client.server().nodeId() - 1].kill();
            calls.forEach(call -> of(call));
            assertEquals(2 * CALLS, (long) of(client.counter("c").get()));
        } finally {
            tls.forEach(Proxy::close);
            for (Vxcd node : nodes) {
                node.close();
            }
        }
    }

    @Test
    void theLargestValuesPassBothWays() {
        byte[] value = new byte[Limits.VALUE_SIZE_MAX];
        new Random(1).nextBytes(value);
        try (Vxcd node = Vxcd.alone(folder.resolve("data"));
                Proxy tls = before(node, Proxy.Cut.NEVER);
                VxcClient client = VxcClient.create(options(tls.endpoint()))) {
            VxcMap map = client.map("m");
            CompletionStage<?> first = map.put("a".getBytes(UTF_8), value);
            CompletionStage<?> second = map.put("b".getBytes(UTF_8), value);
            of(first);
            of(second);
            CompletionStage<byte[]> one = map.get("a".getBytes(UTF_8));
            CompletionStage<byte[]> other = map.get("b".getBytes(UTF_8));
            assertArrayEquals(value, of(one));
            assertArrayEquals(value, of(other));
        }
    }
}
