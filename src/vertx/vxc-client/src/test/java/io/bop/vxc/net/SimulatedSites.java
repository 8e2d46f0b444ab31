package io.bop.vxc.net;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.ServerInfo;
import io.bop.vxc.VxcError;
import io.bop.vxc.VxcException;
import io.bop.vxc.core.Call;
import io.bop.vxc.core.ClusterMemory;
import io.bop.vxc.core.Core;
import io.bop.vxc.core.CoreListener;
import io.bop.vxc.core.Endpoint;
import io.bop.vxc.core.Router;
import io.bop.vxc.core.SessionWish;
import io.bop.vxc.wire.Frame;
import io.bop.vxc.wire.Kind;
import io.bop.vxc.wire.Message;
import io.bop.vxc.wire.Pair;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SelectableChannel;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Real clients with a simulated clock, network and servers. Node N listens on port N. A client gets a turn only when
 * its selector would wake it, so a missing timer or registration fails a test.
 */
final class SimulatedSites {
    static final String UNKNOWN_HOST = "unknown";
    static final String SLOW_HOST = "slow"; // its lookup never completes

    private static final byte[] NONE = new byte[0];

    final List<Node> nodes = new ArrayList<>();
    final List<Client> clients = new ArrayList<>();
    final Set<Long> sessions = new HashSet<>();
    Node primary;
    long term = 1;
    long nowMs = 1_000_000;
    long seed = 1;
    boolean tls; // each connection begins with a handshake
    Resolver resolver = SimulatedSites::resolve; // an address other than loopback selects the node by its last byte
    BiConsumer<String, Node> observer = (event, node) -> { }; // of "connect", "hello", "report" and "members"
    private final List<Wire> wires = new ArrayList<>();
    private long lastSession;

    final class Node {
        final int port = nodes.size() + 1;
        final String site;
        final long delayMs; // one way, from the clients
        final List<Kind> served = new ArrayList<>(); // reads and writes
        String host = "10.0.0.1";
        long epoch = 1;
        int cluster = 1;
        long lagMs;
        boolean member = true;
        boolean refusing;
        boolean blackholed;
        boolean overloaded; // accepts connections, but does not read from them
        boolean claimsPrimary; // although it was deposed
        boolean partitioned; // knows no primary
        boolean queuesHandshakes; // accepts connections, but does not complete their TLS handshakes
        Supplier<Node> backend = () -> this; // of a new connection; a load balancer closes it if this is null
        int connections;
        long reportedTerm; // in the last hello

        Node(String site, long delayMs) {
            this.site = site;
            this.delayMs = delayMs;
        }

        String address() {
            return host + ":" + port;
        }

        boolean isPrimary() {
            return this == primary || claimsPrimary;
        }

        private Message hello() {
            byte[] id = new byte[16];
            id[0] = (byte) cluster;
            return new Message(Kind.HELLO_REPLY, 1L, 4096L, (long) port, id, 1L, NONE, isPrimary(),
                    bytes(primary == null || partitioned ? "" : primary.address()), 1L << 24, NONE, NONE, 1L, epoch,
                    bytes(site), term);
        }

        void announceClusterId() {
            wires.stream().filter(wire -> wire.node == this).forEach(wire -> wire.send(Frame.EVENT, 0, hello()));
        }

        void announceMembers() {
            wires.stream().filter(wire -> wire.node == this).forEach(wire -> wire.send(Frame.EVENT, 0, members()));
        }

        void closeConnections() {
            wires.stream().filter(wire -> wire.node == this).forEach(wire -> wire.endMs = nowMs + delayMs);
        }
    }

    List<Node> addSite(String site, int count, long delayMs) {
        for (int i = 0; i < count; i++) {
            nodes.add(new Node(site, delayMs));
        }
        primary = primary == null ? nodes.get(0) : primary;
        return new ArrayList<>(nodes.subList(nodes.size() - count, nodes.size()));
    }

    void failover(List<Node> site) {
        nodes.forEach(node -> node.member = site.contains(node));
        site.forEach(node -> node.epoch++);
        sessions.clear();
        primary = site.get(site.size() - 1);
    }

    private Message members() {
        return new Message(Kind.PAGE_REPLY, 1L, null, nodes.stream().filter(node -> node.member)
                .map(node -> new Pair(NONE, new Message(Kind.MEMBER_INFO, (long) node.port, 1L, bytes(node.address()),
                        0L, null, bytes(node.site), null).encode())).collect(Collectors.toList()));
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private static CompletableFuture<InetAddress[]> resolve(String host) {
        return host.equals(SLOW_HOST) ? new CompletableFuture<>() : CompletableFuture.completedFuture(
                host.equals(UNKNOWN_HOST) ? new InetAddress[0] : new InetAddress[] {InetAddress.getLoopbackAddress()});
    }

    private Node nodeAt(InetSocketAddress address) {
        InetAddress host = address.getAddress();
        return nodes.get((host.isLoopbackAddress() ? address.getPort() : host.getAddress()[3]) - 1);
    }

    long openConnections() {
        return wires.size();
    }

    // ---- time ----

    /** Returns the milliseconds until the condition held. */
    long until(BooleanSupplier condition, long limitMs) {
        long beganMs = nowMs;
        while (!condition.getAsBoolean()) {
            assertTrue(nowMs - beganMs <= limitMs, "not within " + limitMs + " ms");
            new ArrayList<>(wires).forEach(Wire::serve);
            clients.forEach(Client::turn);
            nowMs++;
        }
        return nowMs - beganMs;
    }

    void pass(long ms) {
        long endMs = nowMs + ms;
        until(() -> nowMs >= endMs, ms);
    }

    // ---- the network and the servers ----

    private static final class Packet {
        final long arrivesMs;
        final ByteBuffer bytes;

        Packet(long arrivesMs, ByteBuffer bytes) {
            this.arrivesMs = arrivesMs;
            this.bytes = bytes;
        }
    }

    private final class Wire implements Link {
        final Node node;
        final long connectedMs;
        final Deque<Packet> toNode = new ArrayDeque<>();
        final Deque<Packet> toClient = new ArrayDeque<>();
        long endMs;
        boolean greeting;
        boolean established;
        long maxStalenessMs;
        long epoch; // of the node at the last hello
        long session;

        Wire(Node front) {
            Node backend = front.backend.get();
            node = backend == null ? front : backend;
            connectedMs = nowMs + 2 * node.delayMs;
            endMs = backend == null ? connectedMs : Long.MAX_VALUE;
            front.connections++;
            observer.accept("connect", front);
            wires.add(this);
        }

        void send(int flags, int requestId, Message m) {
            toClient.add(new Packet(nowMs + node.delayMs, Frame.encode(flags, m.kind.number, requestId, m.encode())));
        }

        void serve() {
            while (!node.blackholed && !node.overloaded && endMs == Long.MAX_VALUE && hasArrived(toNode)) {
                ByteBuffer bytes = toNode.remove().bytes;
                for (Frame frame; (frame = Frame.decode(bytes)) != null; ) {
                    send(Frame.RESPONSE, frame.requestId, answer(frame));
                }
            }
        }

        private Message answer(Frame frame) {
            Message m = frame.message();
            if (m.kind == Kind.HELLO) {
                maxStalenessMs = node.epoch == 0 ? 0 : m.number("max_staleness_ms");
                epoch = node.epoch;
                node.reportedTerm = m.number("unreachable_term");
                observer.accept("hello", node);
                if (node.reportedTerm == term) {
                    observer.accept("report", node);
                }
                return node.hello();
            }
            if (epoch != node.epoch) {
                endMs = nowMs + node.delayMs;
                return error(VxcError.ENOTPRIMARY, "it is at " + primary.address());
            }
            if (m.kind == Kind.PING) {
                return new Message(Kind.PONG);
            }
            if (m.kind == Kind.MEMBER_LIST) {
                observer.accept("members", node);
                return members();
            }
            if (!node.isPrimary() && (!frame.has(Frame.STALE) || maxStalenessMs != 0 && node.lagMs > maxStalenessMs)) {
                return error(VxcError.ENOTPRIMARY, primary == null ? "no primary" : "it is at " + primary.address());
            }
            if (m.kind == Kind.SESSION_OPEN) {
                sessions.add(++lastSession);
            }
            if (m.kind == Kind.SESSION_OPEN || m.kind == Kind.SESSION_RESUME) {
                session = m.kind == Kind.SESSION_OPEN ? lastSession : m.number("session");
                return !sessions.contains(session) ? error(VxcError.ESESSION, "ended by a failover")
                        : new Message(Kind.SESSION_REPLY, 1L, session, NONE, 10_000L, false, false, 0L);
            }
            if (frame.has(Frame.SEQUENCED) && !sessions.contains(session)) {
                return error(VxcError.ESESSION, "no session");
            }
            node.served.add(m.kind);
            return m.kind == Kind.LOCK_ACQUIRE ? new Message(Kind.LOCK_REPLY, 1L, true, 7L, 0L)
                    : new Message(Kind.NUMBER_REPLY, 1L, (long) node.port, true);
        }

        private Message error(VxcError error, String text) {
            return new Message(Kind.ERROR_REPLY, (long) error.code, 0L, bytes(text));
        }

        private boolean hasArrived(Deque<Packet> packets) {
            return !packets.isEmpty() && packets.peek().arrivesMs <= nowMs;
        }

        boolean isSelected() {
            return !node.blackholed && (established ? hasArrived(toClient) || nowMs >= endMs : nowMs >= connectedMs);
        }

        @Override
        public boolean finishConnect() throws IOException {
            if (tls && !greeting && isSelected() && !node.refusing) {
                greeting = true;
                return false;
            }
            established = isSelected() && !node.queuesHandshakes;
            if (established && node.refusing) {
                throw new ConnectException("Connection refused");
            }
            return established;
        }

        @Override
        public boolean isGreeting() {
            return !established && (greeting || node.queuesHandshakes);
        }

        @Override
        public int read(ByteBuffer to) {
            int start = to.position();
            while (!node.blackholed && hasArrived(toClient)) {
                to.put(toClient.remove().bytes);
            }
            return to.position() == start && nowMs >= endMs ? -1 : to.position() - start;
        }

        @Override
        public long write(ByteBuffer[] parts) {
            ByteBuffer bytes = ByteBuffer.allocate(4096);
            for (ByteBuffer part : parts) {
                bytes.put(part);
            }
            bytes.flip();
            toNode.add(new Packet(nowMs + node.delayMs, bytes));
            return bytes.remaining();
        }

        @Override
        public SelectableChannel channel() {
            return null;
        }

        @Override
        public int interest(boolean output) {
            return 0;
        }

        @Override
        public SocketAddress localAddress() {
            return null;
        }

        @Override
        public void close() {
            wires.remove(this);
        }
    }

    // ---- clients ----

    final class Client implements CoreListener {
        final Core core;
        final Router router;
        final ClusterMemory memory;
        final List<String> told = new ArrayList<>();
        private final Connection connection;
        private final Deque<Runnable> tasks = new ArrayDeque<>();
        private boolean woken = true;

        Client(List<Node> given, ClusterMemory memory) {
            Random random = new Random(seed);
            this.memory = memory;
            core = new Core("test", bytes("space"), 20_000, random, this);
            router = new Router(given.stream().map(node -> Endpoint.parse(node.address()).get(0))
                    .collect(Collectors.toList()), false, random, memory);
            connection = new Connection(core, router, (address, host) -> new Wire(nodeAt(address)), resolver,
                    tasks::add);
            memory.addObserver(() -> woken = true);
            clients.add(this);
        }

        private void turn() {
            boolean readable = connection.link() != null && ((Wire) connection.link()).isSelected();
            connection.forEachOtherLink((link, interest) -> woken |= ((Wire) link).isSelected());
            if (woken || readable || !tasks.isEmpty() || nowMs >= connection.dueMs()) {
                woken = false;
                while (!tasks.isEmpty()) {
                    tasks.remove().run();
                }
                connection.turn(nowMs, readable);
            }
        }

        void openSession() {
            woken = true;
            core.openSession(new SessionWish(0, NONE, 1, 10_000, NONE, 60_000, 0) {
                @Override
                public void opened(long session) {
                    told.add("opened");
                }

                @Override
                public void failed(VxcException failure) {
                    throw failure;
                }
            }, nowMs);
        }

        /** Returns the outcome: the port of the node that served the call, or the failure. */
        CompletableFuture<String> submit(Message request, boolean stale) {
            CompletableFuture<String> outcome = new CompletableFuture<>();
            woken = true;
            core.submit(new Call(request, 5000, stale) {
                @Override
                protected void done(Message reply) {
                    outcome.complete("node " + core.server().nodeId());
                }

                @Override
                protected void failed(VxcException failure) {
                    outcome.complete(failure.getMessage());
                }
            }, nowMs);
            return outcome;
        }

        CompletableFuture<String> startWrite() {
            return submit(new Message(Kind.COUNTER_ADD, bytes("c"), 1L, false), false);
        }

        String await(CompletableFuture<String> outcome) {
            until(outcome::isDone, 5001);
            return outcome.join();
        }

        String write() {
            return await(startWrite());
        }

        String staleRead() {
            return await(submit(new Message(Kind.COUNTER_GET, (Object) bytes("c")), true));
        }

        String lock() {
            return await(submit(new Message(Kind.LOCK_ACQUIRE, bytes("l"), 0L), false));
        }

        @Override
        public void connected(ServerInfo server, long session) {
            // the tests ask the core
        }

        @Override
        public void disconnected(String reason) {
            // the tests ask the core
        }

        @Override
        public void sessionLost(long session, String reason) {
            told.add("session lost: " + reason);
        }

        @Override
        public void sessionDoubtful(long session) {
            told.add("doubtful");
        }

        @Override
        public void lockLost(byte[] name, long token, String reason) {
            told.add("lock lost: " + reason);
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
}
