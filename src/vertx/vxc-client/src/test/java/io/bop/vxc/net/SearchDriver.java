package io.bop.vxc.net;

import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import io.bop.vxc.core.ClusterMemory;
import io.bop.vxc.net.SimulatedSites.Client;
import io.bop.vxc.net.SimulatedSites.Node;
import io.bop.vxc.wire.Kind;
import io.bop.vxc.wire.Message;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/** Executes the steps that tests/scenarios/search/README.md describes. */
final class SearchDriver {
    private static final int SLACK_MS = 8; // each turn of the client or a node takes 1 ms
    private static final int RESTORE_MS = 100;
    private static final List<String> KINDS = Arrays.asList("connect", "hello", "report", "members", "ready", "down");
    private static final List<String> STATES = Arrays.asList("up", "refusing", "dropping", "hung", "mute");

    private final class Event {
        final String kind;
        final Node node;
        final long atMs = world.nowMs;

        Event(String kind, Node node) {
            this.kind = kind;
            this.node = node;
        }
    }

    private final SimulatedSites world = new SimulatedSites();
    private final Map<String, String> answers = new HashMap<>(); // by host: a list of nodes, "unknown" or "silent"
    private final List<Event> events = new ArrayList<>();
    private int cursor; // the first event that an expectation can match
    private long sinceMs; // of the last matched event or other step
    private Client client;
    private Node readyNode; // null unless the client is ready

    SearchDriver(long seed) {
        world.seed = seed;
        world.resolver = this::resolve;
        world.observer = (kind, node) -> events.add(new Event(kind, node));
    }

    // ---- steps ----

    void step(String[] words) {
        switch (words[0]) {
            case "expect":
                expect(words);
                return;
            case "members":
                for (Node node : world.addSite(words.length > 2 ? words[2] : "", Integer.parseInt(words[1]), 0)) {
                    node.host = "10.0.0." + node.port;
                    answers.put(node.host, Integer.toString(node.port));
                }
                break;
            case "tls":
                world.tls = true;
                break;
            case "client":
                client = world.new Client(nodes(words[1]), new ClusterMemory());
                if (words.length > 2 && words[2].equals("session")) {
                    client.openSession();
                } else if (words.length > 2 && words[2].equals("staleness")) {
                    client.core.setMaxStalenessMs(1000);
                }
                break;
            case "write":
                client.startWrite();
                break;
            case "read":
                client.submit(new Message(Kind.COUNTER_GET, (Object) new byte[] {'c'}), true);
                break;
            case "elect":
                world.term++;
                world.primary = node(words[1]);
                break;
            case "wait":
                pass(Long.parseLong(words[1]));
                break;
            default:
                nodes(words[1]).forEach(node -> change(node, words[0], words.length > 2 ? words[2] : ""));
                break;
        }
        skipEvents();
    }

    private void change(Node node, String step, String value) {
        switch (step) {
            case "node":
                assertTrue(STATES.contains(value), "unknown state");
                node.refusing = value.equals("refusing");
                node.blackholed = value.equals("dropping");
                node.overloaded = value.equals("hung") || value.equals("mute");
                node.queuesHandshakes = value.equals("hung") && world.tls;
                break;
            case "name":
                node.host = "node" + node.port;
                answers.put(node.host, value);
                break;
            case "forward":
                node.backend = () -> node(value);
                break;
            case "member":
                node.member = value.equals("yes");
                break;
            case "partition":
                node.partitioned = true;
                break;
            case "cluster":
                node.cluster = Integer.parseInt(value);
                break;
            case "epoch":
                node.epoch = Long.parseLong(value);
                break;
            case "announce":
                node.announceMembers();
                break;
            case "close":
                node.closeConnections();
                break;
            case "restore":
                for (int i = 0; i < Integer.parseInt(value); i++) {
                    node.cluster++;
                    node.closeConnections();
                    pass(RESTORE_MS);
                }
                break;
            default:
                fail("unknown step");
        }
    }

    // ---- expectations ----

    private void expect(String[] words) {
        String kind = words[2];
        List<Node> nodes = nodes(words[3]);
        String[] range = words[4].split("\\.\\.");
        long min = Long.parseLong(range[0]);
        long max = Long.parseLong(range[range.length - 1]);
        assertTrue(KINDS.contains(kind), "unknown event");
        if (words[1].equals("count")) {
            pass(Long.parseLong(words[6]));
            long count = events.stream().skip(cursor)
                    .filter(event -> event.kind.equals(kind) && nodes.contains(event.node)).count();
            assertTrue(count >= min && count <= max, count + " events");
            skipEvents();
        } else {
            assertTrue(words[1].equals("next") || words[1].equals("later"), "unknown expectation");
            expectEvent(kind, nodes, min, max, words[1].equals("later"));
        }
    }

    private void expectEvent(String kind, List<Node> nodes, long minMs, long maxMs, boolean skipsOtherNodes) {
        while (cursor < events.size() || world.nowMs <= sinceMs + maxMs + SLACK_MS) {
            if (cursor == events.size()) {
                pass(1);
                continue;
            }
            Event event = events.get(cursor++);
            long tookMs = event.atMs - sinceMs;
            if (event.kind.equals(kind) && (nodes.contains(event.node) || !skipsOtherNodes)) {
                assertTrue(nodes.contains(event.node) && tookMs + SLACK_MS >= minMs && tookMs <= maxMs + SLACK_MS,
                        "node " + event.node.port + " after " + tookMs + " ms");
                sinceMs = event.atMs;
                return;
            }
        }
        fail("no such event in time");
    }

    private void skipEvents() {
        cursor = events.size();
        sinceMs = world.nowMs;
    }

    // ---- the network ----

    private void pass(long ms) {
        for (long i = 0; i < ms; i++) {
            world.pass(1);
            Node node = client.core.isReady() ? world.nodes.get((int) client.core.server().nodeId() - 1) : null;
            if (node != readyNode) {
                events.add(node != null ? new Event("ready", node) : new Event("down", readyNode));
                readyNode = node;
            }
        }
    }

    private Node node(String number) {
        return number.equals("none") ? null : world.nodes.get(Integer.parseInt(number) - 1);
    }

    private List<Node> nodes(String list) {
        return Arrays.stream(list.split(",")).map(this::node).collect(Collectors.toList());
    }

    private CompletableFuture<InetAddress[]> resolve(String host) {
        String answer = answers.get(host);
        if (answer.equals("silent")) {
            return new CompletableFuture<>();
        }
        return CompletableFuture.completedFuture(answer.equals("unknown") ? new InetAddress[0]
                : nodes(answer).stream().map(SearchDriver::addressOf).toArray(InetAddress[]::new));
    }

    private static InetAddress addressOf(Node node) {
        try {
            return InetAddress.getByAddress(new byte[] {10, 0, 0, (byte) node.port});
        } catch (UnknownHostException e) {
            throw new UncheckedIOException(e);
        }
    }
}
