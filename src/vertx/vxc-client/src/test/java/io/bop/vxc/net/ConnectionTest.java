package io.bop.vxc.net;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.Limits;
import io.bop.vxc.ServerInfo;
import io.bop.vxc.VxcError;
import io.bop.vxc.VxcException;
import io.bop.vxc.core.Call;
import io.bop.vxc.core.Core;
import io.bop.vxc.core.CoreListener;
import io.bop.vxc.core.Endpoint;
import io.bop.vxc.core.Router;
import io.bop.vxc.core.SessionWish;
import io.bop.vxc.testing.Wait;
import io.bop.vxc.wire.Frame;
import io.bop.vxc.wire.Kind;
import io.bop.vxc.wire.Message;
import io.bop.vxc.wire.Pair;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.nio.channels.SelectableChannel;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Core, router and connection together, over a network and a clock of the test's own: three members, one primary. */
class ConnectionTest implements CoreListener {
    private static final long LEASE_MS = 10_000;
    private static final long GRACE_MS = 500;
    private static final long TOKEN = 77;

    /** A member of a cluster: counts, once per sequence. */
    private final class Node {
        final int port;
        boolean up = true;
        boolean silent; // takes everything, says nothing
        int connectionLimit = Integer.MAX_VALUE; // for a resume
        boolean denies; // every hello
        boolean refuses; // authentication, in the hello reply

        Node(int port) {
            this.port = port;
        }

        void answer(Frame frame, Consumer<ByteBuffer> send) {
            Message m = frame.message();
            if (silent) {
                return;
            }
            boolean leads = this == primary;
            if (denies && m.kind == Kind.HELLO) {
                send.accept(reply(frame, Kind.ERROR_REPLY, (long) VxcError.EDENIED.code, 0L, bytes("nobody")));
            } else if (m.kind == Kind.HELLO) {
                send.accept(reply(frame, Kind.HELLO_REPLY, 1L, 4096L, (long) port, new byte[16], 1L,
                        bytes("0.6.0"), leads, bytes(primary == null || leads ? "" : "10.0.0.1:" + primary.port),
                        1L << 24, bytes(refuses ? "unknown token" : ""), bytes("shop"), refuses ? 0L : 1L, 1L,
                        bytes(""), 1L));
            } else if (refuses && m.kind != Kind.PING) {
                send.accept(reply(frame, Kind.ERROR_REPLY, (long) VxcError.EDENIED.code, 0L,
                        bytes("shop: unknown token")));
            } else if (m.kind == Kind.MEMBER_LIST) {
                List<Pair> rows = new ArrayList<>();
                nodes.values().forEach(node -> rows.add(new Pair(new byte[8], new Message(Kind.MEMBER_INFO,
                        (long) node.port, 1L, bytes("10.0.0.1:" + node.port), 0L, null, bytes(""), null).encode())));
                send.accept(reply(frame, Kind.PAGE_REPLY, 1L, null, rows));
            } else if (m.kind == Kind.PING) {
                send.accept(Frame.encode(Frame.RESPONSE | Frame.PONG, Kind.PONG.number, frame.requestId, new byte[0]));
            } else if (!leads) {
                send.accept(reply(frame, Kind.ERROR_REPLY, -12L, 0L,
                        bytes("not the primary" + (primary == null ? "" : "; it is at 10.0.0.1:" + primary.port))));
            } else if (m.kind == Kind.SESSION_RESUME && attempts.size() - closed > connectionLimit) {
                send.accept(reply(frame, Kind.ERROR_REPLY, (long) VxcError.ELIMIT.code, 0L, bytes("")));
            } else if (m.kind == Kind.SESSION_OPEN || m.kind == Kind.SESSION_RESUME) {
                send.accept(reply(frame, Kind.SESSION_REPLY, 1L, 42L, bytes("secret"), LEASE_MS, false, false, 0L));
            } else if (m.kind == Kind.LOCK_ACQUIRE) {
                send.accept(reply(frame, Kind.LOCK_REPLY, 1L, true, TOKEN, 0L));
            } else if (m.kind == Kind.COUNTER_ADD) {
                send.accept(reply(frame, Kind.NUMBER_REPLY, ++counter, counter, true));
            }
        }
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private static ByteBuffer reply(Frame to, Kind kind, Object... values) {
        return Frame.encode(Frame.RESPONSE, kind.number, to.requestId, new Message(kind, values).encode());
    }

    /** The client's end of a connection to a node. */
    private final class FakeLink implements Link {
        private final Node node;
        private boolean open = true;
        private boolean stopsAtWrite; // the node announces a close, and resets the connection
        private final ByteBuffer toNode = ByteBuffer.allocate(1 << 16);
        private final ByteBuffer toClient = ByteBuffer.allocate(1 << 16);

        FakeLink(Node node) {
            this.node = node;
        }

        @Override
        public SelectableChannel channel() {
            return null;
        }

        @Override
        public boolean finishConnect() throws IOException {
            if (node == null) {
                return false; // a place where nobody answers
            }
            if (!node.up) {
                throw new ConnectException("Connection refused");
            }
            return true;
        }

        @Override
        public int read(ByteBuffer to) {
            if (!node.up && !hasInput()) {
                return -1;
            }
            toClient.flip();
            int count = 0;
            while (to.hasRemaining() && toClient.hasRemaining() && count < pieceSize) {
                to.put(toClient.get());
                count++;
            }
            toClient.compact();
            return count;
        }

        @Override
        public long write(ByteBuffer[] parts) throws IOException {
            if (stopsAtWrite) {
                toClient.put(Frame.encode(Frame.EVENT, Kind.EVENT_CLOSING.number, 0, new byte[0]));
                node.up = false;
            }
            if (!node.up) {
                throw new IOException("Broken pipe");
            }
            long count = 0;
            for (ByteBuffer part : parts) {
                while (part.hasRemaining() && count < pieceSize) {
                    toNode.put(part.get());
                    count++;
                }
            }
            toNode.flip();
            for (Frame frame; (frame = Frame.decode(toNode)) != null; ) {
                node.answer(frame, toClient::put);
            }
            toNode.compact();
            return count;
        }

        @Override
        public int interest(boolean output) {
            return 0;
        }

        @Override
        public boolean hasInput() {
            return toClient.position() > 0;
        }

        @Override
        public SocketAddress localAddress() {
            return new InetSocketAddress("127.0.0.1", 1);
        }

        @Override
        public void close() {
            open = false;
            closed++;
        }
    }

    private final Map<Integer, Node> nodes = new HashMap<>();
    private Node primary;
    private long counter;
    private int closed;
    private int pieceSize = Integer.MAX_VALUE;
    private final List<Integer> attempts = new ArrayList<>();
    private final List<InetAddress> silent = new ArrayList<>(); // where nobody answers
    private final List<String> told = new ArrayList<>();
    private final List<Runnable> tasks = new ArrayList<>();
    private Resolver resolver = host -> CompletableFuture.completedFuture(
            new InetAddress[] {InetAddress.getLoopbackAddress()});
    private Core core;
    private Connection connection;
    private long nowMs = 1_000_000;

    private void cluster(String endpoints, int... ports) {
        for (int port : ports) {
            nodes.put(port, new Node(port));
        }
        primary = nodes.get(ports.length == 0 ? 0 : ports[0]);
        Random random = new Random(1);
        core = new Core("test", new byte[0], 20_000, random, this);
        Transport transport = (address, host) -> {
            attempts.add(address.getPort());
            return new FakeLink(silent.contains(address.getAddress()) ? null : nodes.get(address.getPort()));
        };
        connection = new Connection(core, new Router(Endpoint.parse(endpoints), false, random), transport,
                host -> resolver.resolve(host), tasks::add);
    }

    /** Lets time pass until the condition holds; how long that took. */
    private long until(BooleanSupplier condition, long limitMs) {
        long beganMs = nowMs;
        while (!condition.getAsBoolean()) {
            assertTrue(nowMs - beganMs <= limitMs, "not within " + limitMs + " ms");
            List<Runnable> due = new ArrayList<>(tasks);
            tasks.clear();
            due.forEach(Runnable::run);
            connection.turn(nowMs, !nodes.values().stream().allMatch(node -> node.up));
            nowMs++;
        }
        return nowMs - beganMs;
    }

    private final class Add extends Call {
        private Object outcome;

        Add(long timeoutMs) {
            super(new Message(Kind.COUNTER_ADD, bytes("c"), 1L, false), timeoutMs, false);
            core.submit(this, nowMs);
        }

        @Override
        protected void done(Message reply) {
            outcome = reply.number("number");
        }

        @Override
        protected void failed(VxcException failure) {
            outcome = failure.getMessage();
        }

        boolean isOver() {
            return outcome != null;
        }
    }

    @Test
    void aBackupLeadsToThePrimaryAtOnce() {
        cluster("10.0.0.1:2", 1, 2, 3);
        Add add = new Add(5000);
        assertTrue(until(add::isOver, 5000) < 20);
        assertEquals(1L, add.outcome);
        assertEquals(Arrays.asList(2, 1), attempts);
    }

    @Test
    void fromOneEndpointTheOthersAreLearnedAndAnElectionIsSurvived() {
        cluster("10.0.0.1:1", 1, 2, 3);
        until(new Add(5000)::isOver, 1000);
        nodes.get(1).up = false;
        primary = null;
        Add add = new Add(5000);
        until(() -> nowMs > 1_001_500, 2000);
        primary = nodes.get(3);
        long tookMs = until(add::isOver, 2000);
        assertTrue(tookMs <= 200, tookMs + " ms behind the election");
        assertEquals(2L, add.outcome);
        assertTrue(attempts.size() < 120, attempts.size() + " attempts in 1.5 s");
    }

    @Test
    void aPrimaryThatStepsDownIsLeftForTheOneThatItNames() {
        cluster("10.0.0.1:1", 1, 2, 3);
        until(new Add(5000)::isOver, 1000);
        primary = nodes.get(2);
        Add add = new Add(5000);
        assertTrue(until(add::isOver, 1000) < 20);
        assertEquals(Arrays.asList(1, 2), attempts);
        assertEquals(1, closed);
    }

    @Test
    void oneNodeThatDeniesIsLeftForTheNextAndOnlyAllOfThemEndTheCall() {
        cluster("10.0.0.1:2,10.0.0.1:1", 1, 2);
        nodes.get(2).denies = true; // a user that it has not heard of yet
        Add add = new Add(5000);
        assertTrue(until(add::isOver, 1000) < 50);
        assertEquals(1L, add.outcome);
        nodes.get(1).denies = true;
        nodes.get(1).up = false;
        until(() -> closed > 1, 1000);
        nodes.get(1).up = true;
        Add denied = new Add(5000);
        until(denied::isOver, 1000);
        assertTrue(denied.outcome.toString().matches(
                "EDENIED: 10\\.0\\.0\\.1:[12]: the server rejected the handshake: nobody"), denied.outcome.toString());
        nodes.get(1).denies = false;
        until(core::isReady, 2 * Limits.DENIED_MS_MAX);
        Add again = new Add(5000);
        until(again::isOver, 2000);
        assertEquals(2L, again.outcome);
    }

    @Test
    void aFollowerThatLagsBehindANewTokenFailsNoCall() {
        cluster("10.0.0.1:2", 1, 2);
        nodes.get(2).refuses = true;
        until(() -> !attempts.isEmpty() && told.size() > 0, 1000);
        Add add = new Add(5000);
        until(add::isOver, 50);
        assertEquals(1L, add.outcome);
    }

    @Test
    void aLoneFollowerHasTimeToCatchUp() {
        cluster("10.0.0.1:2", 1, 2);
        primary = null;
        nodes.get(2).refuses = true;
        Add add = new Add(5000);
        long endMs = nowMs + Limits.FOLLOWER_DENIAL_MS;
        until(() -> nowMs >= endMs, Limits.FOLLOWER_DENIAL_MS);
        primary = nodes.get(1);
        until(add::isOver, 1000);
        assertEquals(1L, add.outcome);
    }

    @Test
    void aRefusalIsFinalWhenNoPrimaryIsKnown() {
        cluster("10.0.0.1:1,10.0.0.1:2,10.0.0.1:3", 1, 2, 3);
        primary = null;
        nodes.get(3).up = false;
        nodes.values().forEach(node -> node.refuses = true);
        until(core::isDenied, 1000);
        Add add = new Add(5000);
        until(add::isOver, 1);
        assertTrue(add.outcome.toString().matches("EDENIED: .*: shop: unknown token"), add.outcome::toString);
    }

    /** Returns the revision, which a test increments to replace the credentials. */
    private long[] useCredentials() {
        long[] revision = {0};
        connection.setCredentials(new Credentials() {
            @Override
            public long revision() {
                return revision[0];
            }

            @Override
            public byte[] token() {
                return null;
            }
        });
        return revision;
    }

    @Test
    void credentialsThatAreReplacedDuringAnAttemptFailNoCall() {
        cluster("10.0.0.1:1", 1);
        long[] revision = useCredentials();
        primary.refuses = true;
        until(() -> connection.link() != null && connection.link().hasInput(), 1000); // the refusal is in flight
        primary.refuses = false;
        revision[0]++;
        Add add = new Add(5000);
        until(add::isOver, 1000);
        assertEquals(1L, add.outcome);
        assertEquals(2, attempts.size());
    }

    @Test
    void aDeniedClientBacksOffUntilItsCredentialsChange() {
        cluster("10.0.0.1:1", 1);
        long[] revision = useCredentials();
        primary.refuses = true;
        int seconds = 60;
        for (int i = 0; i < 10 * seconds; i++) {
            long endMs = nowMs + 100;
            Add add = new Add(5000);
            until(() -> nowMs >= endMs, 100);
            assertEquals("EDENIED: 10.0.0.1:1: shop: unknown token", add.outcome);
        }
        int slowest = 1000 * seconds / Limits.DENIED_MS_MAX;
        assertTrue(attempts.size() >= slowest && attempts.size() <= 2 * slowest + 5, attempts.size() + " attempts");

        int before = attempts.size();
        until(() -> attempts.size() > before && connection.link() == null, Limits.DENIED_MS_MAX + 10);
        primary.refuses = false;
        revision[0]++;
        until(core::isReady, Limits.CREDENTIALS_POLL_MS + 10);
    }

    @Test
    void aSilentPrimaryIsLeftWithinThreeSeconds() {
        cluster("10.0.0.1:1", 1, 2, 3);
        until(new Add(5000)::isOver, 1000);
        nodes.get(1).silent = true;
        primary = nodes.get(2);
        Add read = new Add(10_000);
        // It is a write without session, which may have taken effect: its end is "unknown", and no guess.
        until(read::isOver, 3000);
        assertTrue(read.outcome.toString().startsWith("EUNKNOWN"), read.outcome.toString());
        Add next = new Add(5000);
        assertTrue(until(next::isOver, 1000) < 20);
    }

    @Test
    void aPlaceWhereNobodyAnswersIsGivenUpForTheNext() {
        cluster("10.0.0.1:9,10.0.0.1:1", 1);
        Add add = new Add(5000);
        long tookMs = until(add::isOver, 1000);
        assertTrue(tookMs > 300 && tookMs < 350, tookMs + " ms");
    }

    @Test
    void withoutAnyServerTheDeadlineEndsTheCallAndSaysWhy() {
        cluster("10.0.0.1:1", 1);
        nodes.get(1).up = false;
        Add add = new Add(2000);
        until(add::isOver, 2001);
        assertEquals("ETIMEOUT: timed out waiting for a response: 10.0.0.1:1: Connection refused", add.outcome);
        int before = attempts.size();
        assertTrue(before < 12, before + " attempts in 2 s");
        nodes.get(1).up = true;
        Add again = new Add(5000);
        until(again::isOver, 1100);
        assertEquals(1L, again.outcome, "it recovers by itself");
    }

    @Test
    void bytesInPiecesOfOneAreTheSameBytes() {
        cluster("10.0.0.1:1", 1);
        pieceSize = 1;
        for (int i = 1; i <= 3; i++) {
            Add add = new Add(5000);
            until(add::isOver, 1000);
            assertEquals((long) i, add.outcome);
        }
    }

    @Test
    void aNameThatIsNotFoundIsTriedAgainAndOneThatTakesLongKeepsNobodyWaiting() {
        CompletableFuture<InetAddress[]> slow = new CompletableFuture<>();
        resolver = host -> slow;
        cluster("host.example:1", 1);
        Add add = new Add(2000);
        until(add::isOver, 2001);
        assertTrue(add.outcome.toString().startsWith("ETIMEOUT"), add.outcome.toString());
        until(() -> nowMs > 1_003_100, 2000);
        Add later = new Add(5000);
        slow.completeExceptionally(new UnknownHostException("host.example"));
        until(() -> nowMs > 1_004_000, 2000);
        assertFalse(later.isOver());
        resolver = host -> CompletableFuture.completedFuture(new InetAddress[] {InetAddress.getLoopbackAddress()});
        until(later::isOver, 3000);
        assertEquals(1L, later.outcome);
    }

    private static InetAddress[] addresses(int... last) {
        return Arrays.stream(last).mapToObj(one -> {
            try {
                return InetAddress.getByAddress(new byte[] {10, 0, 0, (byte) one});
            } catch (UnknownHostException e) {
                throw new AssertionError(e);
            }
        }).toArray(InetAddress[]::new);
    }

    @Test
    void everyAddressOfANameIsTried() {
        InetAddress[] found = addresses(1, 2, 3);
        silent.addAll(Arrays.asList(found[0], found[1]));
        resolver = host -> CompletableFuture.completedFuture(found);
        cluster("host.example:1", 1);
        Add add = new Add(5000);
        long tookMs = until(add::isOver, 1000);
        assertEquals(1L, add.outcome);
        assertTrue(tookMs > 600 && tookMs < 700, tookMs + " ms");
        assertEquals(Arrays.asList(1, 1, 1), attempts);
    }

    @Test
    void anAddressWhoseNodeDoesNotServeIsNotTheFirstOneAgain() {
        // Behind one name: a node without quorum, which names nobody, and the primary.
        InetAddress[] found = addresses(1, 2);
        resolver = host -> CompletableFuture.completedFuture(found);
        List<InetAddress> asked = new ArrayList<>();
        nodes.put(1, new Node(1));
        nodes.put(2, new Node(2));
        Random random = new Random(1);
        core = new Core("test", new byte[0], 20_000, random, this);
        connection = new Connection(core, new Router(Endpoint.parse("host.example:7400"), false, random),
                (address, host) -> {
                    asked.add(address.getAddress());
                    return new FakeLink(nodes.get((int) address.getAddress().getAddress()[3]));
                }, host -> resolver.resolve(host), tasks::add);
        Add add = new Add(5000);
        until(() -> nowMs > 1_000_200, 1000);
        primary = nodes.get(2);
        until(add::isOver, 1000);
        assertEquals(1L, add.outcome);
        assertTrue(asked.containsAll(Arrays.asList(found)), asked.toString());
    }

    @Test
    void aNameServerThatIsSlowDelaysNoOtherPlaceAndIsHeardLater() {
        CompletableFuture<InetAddress[]> slow = new CompletableFuture<>();
        List<String> asked = new ArrayList<>();
        resolver = host -> {
            asked.add(host);
            return host.equals("slow.example") ? slow : CompletableFuture.completedFuture(addresses(1));
        };
        cluster("slow.example:1,fast.example:2", 1, 2);
        nodes.get(2).up = false;
        Add add = new Add(20_000);
        until(() -> attempts.contains(2), 600);
        slow.complete(addresses(1)); // nobody waits for it now
        until(add::isOver, 1500);
        assertEquals(1L, add.outcome);
        assertEquals(1, asked.stream().filter("slow.example"::equals).count());
    }

    // ---- leases ----

    /** Returns the connection on which a session with a grace period has acquired a lock. */
    private FakeLink lock() {
        core.openSession(new SessionWish(0, bytes(""), 1, LEASE_MS, bytes(""), 5000, GRACE_MS) {
            @Override
            public void opened(long session) {
                told.add("opened");
            }

            @Override
            public void failed(VxcException failure) {
                throw new AssertionError(failure);
            }
        }, nowMs);
        core.submit(new Call(new Message(Kind.LOCK_ACQUIRE, bytes("l"), 0L), 5000, false) {
            @Override
            protected void done(Message reply) {
                told.add("granted");
            }

            @Override
            protected void failed(VxcException failure) {
                throw new AssertionError(failure);
            }
        }, nowMs);
        until(() -> told.contains("granted"), 1000);
        return (FakeLink) connection.link();
    }

    private void advance(long ms) {
        long endMs = nowMs + ms;
        until(() -> nowMs >= endMs, ms);
    }

    @ParameterizedTest
    @CsvSource({"1, 0", "1, 1240", "3, 0", "3, 600", "3, 1240"})
    void aLockOutlastsPacketLossOfHalfTheSessionTimeout(int members, long afterMs) {
        cluster("10.0.0.1:1", Arrays.copyOf(new int[] {1, 2, 3}, members));
        FakeLink first = lock();
        advance(afterMs);
        silent.add(InetAddress.getLoopbackAddress());
        primary.silent = true;
        advance(LEASE_MS / 2);
        assertTrue(first.open, "a close would start the grace period");
        silent.clear();
        primary.silent = false;
        advance(LEASE_MS);
        assertFalse(told.contains("doubtful"), told::toString);
        assertEquals(1, attempts.size() - closed, "open connections");
    }

    @Test
    void theCloseOfAParkedConnectionStartsTheGracePeriod() {
        cluster("10.0.0.1:1", 1, 2, 3);
        FakeLink first = lock();
        primary.silent = true;
        until(() -> connection.link() != first, LEASE_MS);
        advance(GRACE_MS);
        assertFalse(told.contains("lock"));
        primary.up = false;
        until(() -> told.contains("lock"), 9 * GRACE_MS / 10);
    }

    @Test
    void aCloseDuringAProcessPauseCountsFromItsStart() {
        cluster("10.0.0.1:1", 1);
        lock();
        assertTrue(connection.holds(TOKEN, nowMs));
        primary.up = false;
        nowMs += GRACE_MS;
        assertFalse(connection.holds(TOKEN, nowMs), "before the I/O thread runs");
        connection.turn(nowMs, false);
        assertFalse(connection.holds(TOKEN, nowMs));
        until(() -> told.contains("lock"), 0);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aHolderThatWakesBeforeTheIoThreadAwaitsItsCheck(boolean stillOpen) {
        cluster("10.0.0.1:1", 1);
        lock();
        primary.up = stillOpen;
        nowMs += LEASE_MS / 2;
        CompletableFuture<Boolean> held = new CompletableFuture<>();
        Thread holder = new Thread(() -> held.complete(connection.holds(TOKEN, nowMs)));
        long beforeMs = Loop.nowMs();
        holder.start();
        Wait.until("the holder waits", () -> holder.getState() != Thread.State.RUNNABLE);
        Wait.until("the holder has its result", () -> {
            connection.turn(nowMs + Loop.nowMs() - beforeMs, false);
            return held.isDone();
        });
        assertEquals(stillOpen, held.join());
    }

    @Test
    void aFailedWriteDoesNotHideAnAnnouncedClose() {
        cluster("10.0.0.1:1", 1);
        lock().stopsAtWrite = true;
        advance(LEASE_MS / 2);
        assertFalse(primary.up);
        assertTrue(connection.holds(TOKEN, nowMs));
    }

    @Test
    void aParkedConnectionYieldsToTheConnectionLimit() {
        cluster("10.0.0.1:1", 1);
        FakeLink first = lock();
        primary.connectionLimit = 1;
        core.credentialsRenewed(nowMs);
        Add add = new Add(5000);
        until(add::isOver, GRACE_MS);
        assertEquals(1L, add.outcome);
        assertFalse(first.open);
        assertFalse(told.contains("lock"));
    }

    // ---- what is told ----

    @Override
    public void connected(ServerInfo server, long session) {
        told.add("connected");
    }

    @Override
    public void disconnected(String reason) {
        told.add("disconnected " + reason);
    }

    @Override
    public void sessionLost(long session, String reason) {
        told.add("lost");
    }

    @Override
    public void sessionDoubtful(long session) {
        told.add("doubtful");
    }

    @Override
    public void lockLost(byte[] name, long token, String reason) {
        told.add("lock");
    }

    @Override
    public void event(Message event) {
        told.add("event");
    }

    @Override
    public void resync(long index) {
        told.add("resync");
    }

    @Override
    public void members(List<String> addresses, boolean spanSites) {
        connection.learn(addresses, spanSites);
    }
}
