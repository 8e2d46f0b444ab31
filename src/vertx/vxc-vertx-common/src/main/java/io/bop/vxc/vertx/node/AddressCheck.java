package io.bop.vxc.vertx.node;

import io.bop.vxc.SessionInfo;
import io.bop.vxc.VxcClient;
import io.vertx.core.spi.cluster.NodeListener;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;

/**
 * Warns, once, when the event bus of this node tells the others an address by which each of them reaches only its own
 * machine, while some are on other machines: what they send to this node never arrives.
 *
 * <p>It looks when the event bus has told its address, and whenever a node comes. Thread-safe.
 */
final class AddressCheck implements NodeListener {
    /** Milliseconds from the coming of a node until it is looked where it is: its event bus has to tell that first. */
    private static final int SETTLE_MS = 1000;

    private final ClusterNode node;
    private final Log log;
    private final AtomicInteger reasons = new AtomicInteger(); // to look; never 0 again once it was warned

    AddressCheck(ClusterNode node, Log log) {
        this.node = node;
        this.log = log;
    }

    @Override
    public void nodeAdded(String nodeId) {
        begin();
    }

    @Override
    public void nodeLeft(String nodeId) {
        // whoever is gone sends nothing
    }

    void begin() {
        if (node.info() != null && reasons.getAndIncrement() == 0) {
            Threads.run("address", this::run);
        }
    }

    private void run() {
        int seen;
        do {
            seen = reasons.get();
            if (look()) {
                return;
            }
        } while (!reasons.compareAndSet(seen, 0));
    }

    /** Has it warned? */
    private boolean look() {
        try {
            Thread.sleep(SETTLE_MS);
            String told = node.info().host();
            String other = meansItsReader(told) ? findElsewhere() : null;
            if (other == null) {
                return false;
            }
            log.warn("the event bus of this node advertises " + told + ", which is reachable only locally, but "
                    + other + " and cannot send messages to this node. Set \"clusterHost\" in vxc.json to an address"
                    + " of this machine that other nodes can reach, or set \"clusterPublicHost\" if they reach it"
                    + " through address translation. The host in Vert.x's EventBusOptions takes precedence over both;"
                    + " in Quarkus that is quarkus.vertx.cluster.host, which defaults to localhost");
            return true;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return true; // whoever interrupts wants it to end
        } catch (ExecutionException | TimeoutException | RuntimeException e) {
            return false; // the cluster is away, or this node is: the next who comes is a reason to look again
        }
    }

    /** A node on another machine, by what its event bus tells, or by where its connection to the cluster comes from. */
    private String findElsewhere() throws InterruptedException, ExecutionException, TimeoutException {
        Map<String, byte[]> nodes = ask(client -> client.nodes().list());
        for (Map.Entry<String, byte[]> each : nodes.entrySet()) {
            String host = each.getKey().equals(node.id()) || each.getValue().length == 0
                    ? null : NodeInfos.decode(each.getKey(), each.getValue()).host();
            if (host != null && !meansItsReader(host)) {
                return "node " + each.getKey() + " is at " + host;
            }
        }
        List<SessionInfo> sessions = ask(client -> client.cluster().sessions());
        String here = sessions.stream().filter(each -> each.nodeId().equals(node.id())).map(AddressCheck::from)
                .findFirst().orElse("");
        return sessions.stream()
                .filter(each -> nodes.containsKey(each.nodeId()) && !isSameMachine(here, from(each)))
                .map(each -> "node " + each.nodeId() + " is on another machine (it connects to the cluster from "
                        + from(each) + ", and this node from " + here + ")")
                .findFirst().orElse(null);
    }

    private <T> T ask(Function<VxcClient, CompletionStage<T>> call)
            throws InterruptedException, ExecutionException, TimeoutException {
        return node.inSession(call).toCompletableFuture().get(2 * node.config().timeoutMs(), TimeUnit.MILLISECONDS);
    }

    /** The host of "host:port"; "" while there is no connection. */
    private static String from(SessionInfo session) {
        String address = session.address();
        return address.substring(0, Math.max(0, address.lastIndexOf(':'))).replace("[", "").replace("]", "");
    }

    private static boolean isSameMachine(String one, String other) {
        return one.isEmpty() || other.isEmpty() || one.equals(other) || meansItsReader(one) && meansItsReader(other);
    }

    /** Loopback, and the address that stands for all of a machine. May look up a name. */
    static boolean meansItsReader(String host) {
        try {
            InetAddress address = InetAddress.getByName(host);
            return address.isLoopbackAddress() || address.isAnyLocalAddress();
        } catch (UnknownHostException e) {
            return false;
        }
    }
}
