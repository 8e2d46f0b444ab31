package io.bop.vxc;

import static io.bop.vxc.Failure.failure;
import static io.bop.vxc.testing.Wait.of;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.net.TcpTransport;
import io.bop.vxc.testing.Project;
import io.bop.vxc.testing.Proxy;
import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Scanner;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A cluster of three and an unrelated node, reached through port forwarding that the tests change. */
class ClusterIdentityIT {
    private static final int CONFIGURED = 1; // a port that exists only in the forwarding table
    private static final int SHORT_MS = 300;

    private static Vxcd[] members;
    private static Vxcd primary;
    private static Vxcd follower;
    private static Vxcd unrelated;

    private final Map<Integer, Vxcd> forwarding = new ConcurrentHashMap<>(); // other ports refuse connections
    private final AtomicInteger unrelatedConnections = new AtomicInteger();
    private final List<VxcClient> clients = new ArrayList<>();

    @BeforeAll
    static void start(@TempDir Path folder) {
        members = Vxcd.cluster(folder, 3, "--election-timeout", "4000");
        unrelated = Vxcd.alone(folder.resolve("unrelated"));
        try (VxcClient client = VxcClient.create(new VxcOptions(Vxcd.endpoints(members)).timeoutMs(Wait.HANG_MS))) {
            of(client.counter("none").get());
            primary = members[(int) client.server().nodeId() - 1];
            follower = members[(int) primary.id % members.length];
        }
    }

    @AfterAll
    static void stop() {
        unrelated.close();
        for (Vxcd member : members) {
            member.close();
        }
    }

    @AfterEach
    void closeClients() {
        clients.forEach(VxcClient::abandon);
    }

    private VxcClient create(VxcOptions options) {
        VxcClient client = VxcClient.create(options.timeoutMs(Wait.HANG_MS));
        clients.add(client);
        return client;
    }

    private VxcOptions forwarded(String namespace) {
        return new VxcOptions("127.0.0.1:" + CONFIGURED).namespace(namespace).transport((address, host) -> {
            Vxcd target = forwarding.get(address.getPort());
            if (target == null) {
                throw new ConnectException("Connection refused");
            }
            return new TcpTransport().open(new InetSocketAddress(address.getAddress(), target.port), host);
        });
    }

    private static String namespaces(Vxcd node) throws IOException {
        Process vxc = new ProcessBuilder(Project.programs().resolve("vxc").toString(), "-e", node.endpoint(),
                "--timeout", Wait.HANG_MS + "ms", "namespace", "list", "-o", "json").start();
        try (Scanner output = new Scanner(vxc.getInputStream(), "UTF-8")) {
            return output.useDelimiter("\\A").next();
        }
    }

    private static void awaitFailure(VxcClient client, String... parts) {
        Wait.until("a failure that says " + String.join(", ", parts), () -> {
            VxcException failure = failure(client.counter("c").withTimeout(SHORT_MS).addAndGet(1));
            assertFalse(failure.isUnknown(), failure::getMessage);
            for (String part : parts) {
                if (!failure.getMessage().contains(part)) {
                    return false;
                }
            }
            return failure.error() == VxcError.ENOTPRIMARY;
        });
    }

    @Test
    void firstRedirectIntoAnotherClusterIsRejectedAndLeavesNoTrace() throws IOException {
        forwarding.put(CONFIGURED, follower);
        forwarding.put(primary.port, unrelated);
        VxcClient client = create(forwarded("redirected"));
        awaitFailure(client, "the primary at " + primary.endpoint(), "a different cluster");
        assertFalse(namespaces(unrelated).contains("redirected"));

        forwarding.put(primary.port, primary);
        assertEquals(1, of(client.counter("c").addAndGet(1)));
        assertEquals(1, of(create(new VxcOptions(primary.endpoint()).namespace("redirected")).counter("c").get()));
        assertTrue(namespaces(primary).contains("redirected"));
    }

    @Test
    void memberAddressOfAnotherClusterIsRejectedWhileTheTunnelIsDown() {
        try (Proxy tunnel = new Proxy(0, primary.endpoint(), Proxy.Cut.NEVER)) {
            VxcClient client = create(forwarded("").transport((address, host) -> {
                boolean learned = address.getPort() != CONFIGURED;
                unrelatedConnections.addAndGet(learned ? 1 : 0);
                int port = learned ? unrelated.port : Integer.parseInt(tunnel.endpoint().split(":")[1]);
                return new TcpTransport().open(new InetSocketAddress(address.getAddress(), port), host);
            }));
            long session = of(client.openSession(Wait.HANG_MS));
            assertEquals(1, of(client.counter("tunnel").addAndGet(1))); // answered after the member list
            tunnel.cutLoudly();
            Wait.until("a member address is tried", () -> unrelatedConnections.get() > 0);
            CompletionStage<Long> second = client.counter("tunnel").addAndGet(1);
            Wait.until("all were tried again", () -> unrelatedConnections.get() > 2 * members.length);
            tunnel.heal();
            assertEquals(2, of(second));
            assertEquals(session, of(client.sessionHandle()).session());
            assertEquals(0, of(create(new VxcOptions(unrelated.endpoint())).counter("tunnel").get()));
        }
    }

    @Test
    void configuredEndpointMayBecomeAFollowerOfAnotherCluster(@TempDir Path folder) {
        CompletableFuture<Long> lost = new CompletableFuture<>();
        try (Vxcd old = Vxcd.alone(folder.resolve("old"))) {
            forwarding.put(CONFIGURED, old);
            VxcClient client = create(forwarded("replaced").listener(new ClientListener() {
                @Override
                public void sessionLost(long session, String reason) {
                    lost.complete(session);
                }
            }));
            long session = of(client.openSession(Wait.HANG_MS));
            of(client.counter("c").addAndGet(10));
            old.signal("STOP");
            CompletionStage<Long> inFlight = client.counter("c").addAndGet(100);
            forwarding.put(primary.port, primary);
            forwarding.put(CONFIGURED, follower);
            old.kill();

            assertEquals(session, of(lost));
            VxcError error = failure(inFlight).error();
            assertTrue(error == VxcError.EUNKNOWN || error == VxcError.ESESSION, error::name);
            of(client.openSession(Wait.HANG_MS));
            assertEquals(1, of(client.counter("c").addAndGet(1)));
        }
    }

    @Test
    void unreachablePrimaryIsReportedWithTheRemedy() {
        forwarding.put(CONFIGURED, follower);
        VxcClient client = create(forwarded("unreachable"));
        String unreachable = "the primary at " + primary.endpoint() + " is unreachable";
        awaitFailure(client, unreachable, "Connection refused", "onlyGivenEndpoints");
        Wait.until("the session request says so", () ->
                failure(client.openSession(0, "test", SHORT_MS)).getMessage().contains(unreachable));
        awaitFailure(create(forwarded("unreachable").onlyGivenEndpoints()), unreachable, "not a configured endpoint");

        forwarding.put(primary.port, follower);
        awaitFailure(client, unreachable, "the node at that address is not the primary");
    }
}
