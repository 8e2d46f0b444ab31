package io.bop.vxc.vertx.node;

import io.bop.vxc.Member;
import io.bop.vxc.SessionInfo;
import io.bop.vxc.core.Endpoint;
import io.vertx.core.VertxException;
import io.vertx.core.spi.cluster.NodeInfo;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/**
 * Chooses the default address of the event bus, publishes the actual one, and fails the start of a node that could not
 * exchange messages with another, because they are on different machines and one is only on loopback. Thread-safe.
 *
 * <p>A node reads the others' addresses after it has published its own, so of two that start together at least one
 * sees the other.
 */
final class EventBusAddress {
    private final ClusterNode node;
    private volatile String serverAddress; // of this machine, as a server on it advertises it; null: none
    private volatile NodeInfos.Scope scope = NodeInfos.Scope.UNKNOWN;

    EventBusAddress(ClusterNode node) {
        this.node = node;
    }

    // ---- the default ----

    /**
     * A step of the join. Only an address of this machine counts: a server behind a forwarded port, as on a developer's
     * laptop, is no reason to open the event bus to the network.
     */
    CompletionStage<Void> findServerAddress() {
        InetAddress local = connectionAddress();
        if (node.config().clusterHost() != null || local == null || !local.isLoopbackAddress()) {
            return CompletableFuture.completedFuture(null);
        }
        return node.client().cluster().members().thenCompose(members -> {
            List<CompletableFuture<Optional<InetAddress>>> all = members.stream().map(Member::address)
                    .filter(address -> !address.isEmpty())
                    .map(address -> LocalNetwork.resolve(Endpoint.parse(address).get(0).host))
                    .collect(Collectors.toList());
            return CompletableFuture.allOf(all.toArray(new CompletableFuture<?>[0])).thenRun(() -> all.forEach(each ->
                    each.join().filter(address -> !LocalNetwork.isLoopback(address) && LocalNetwork.isOwn(address))
                            .ifPresent(address -> serverAddress = address.getHostAddress())));
        });
    }

    /** See {@link ClusterNode#clusterHost}. */
    String defaultHost() {
        InetAddress local = connectionAddress();
        String machine = node.server.machineAddress() != null ? node.server.machineAddress() : serverAddress;
        if (machine != null && (local == null || local.isLoopbackAddress())) {
            return machine;
        }
        return local == null ? null : local.getHostAddress();
    }

    private InetAddress connectionAddress() {
        SocketAddress address = node.client() == null ? null : node.client().localAddress();
        return address instanceof InetSocketAddress ? ((InetSocketAddress) address).getAddress() : null;
    }

    // ---- the actual address ----

    byte[] encode(NodeInfo info) {
        return NodeInfos.encode(info, scope);
    }

    /** May be repeated. */
    CompletionStage<Void> publish(NodeInfo info) {
        return LocalNetwork.resolve(info.host()).thenCompose(address -> {
            scope = new NodeInfos.Scope(LocalNetwork.id(), address.filter(each -> isLoopback(info, each)).isPresent());
            return node.client().nodes().setInfo(encode(info));
        }).thenCompose(done -> node.registry().list()).thenCompose(this::findSuspects)
                .thenCompose(suspects -> suspects.isEmpty() ? CompletableFuture.completedFuture(null)
                        : node.client().cluster().sessions().thenAccept(all -> check(info, suspects, all)));
    }

    /** Many systems resolve their own name to loopback, although other machines resolve it properly. */
    private static boolean isLoopback(NodeInfo info, InetAddress address) {
        boolean isName = info.host().matches("[^:]*[a-zA-Z][^:]*") && !info.host().startsWith("localhost");
        return LocalNetwork.isLoopback(address) && !(isName && LocalNetwork.isListening(info.port()));
    }

    /** Returns the infos of the nodes that may be on another machine, if either they or this node are on loopback. */
    private CompletionStage<Map<String, byte[]>> findSuspects(Map<String, byte[]> nodes) {
        Map<String, byte[]> suspects = new ConcurrentHashMap<>();
        return CompletableFuture.allOf(nodes.entrySet().stream().filter(each -> !each.getKey().equals(node.id()))
                .map(each -> mayBeApart(each.getValue()).thenAccept(apart -> {
                    if (apart) {
                        suspects.put(each.getKey(), each.getValue());
                    }
                })).toArray(CompletableFuture<?>[]::new)).thenApply(done -> suspects);
    }

    /**
     * A node of release 0.5.0 reports no scope. If it is on loopback, it keeps no node from joining, or a rolling
     * upgrade could not replace the first of several.
     */
    private CompletableFuture<Boolean> mayBeApart(byte[] info) {
        NodeInfos.Scope other = NodeInfos.scopeOf(info);
        if (scope.isComparableTo(other)) {
            return CompletableFuture.completedFuture(
                    (scope.loopback || other.loopback) && !scope.machine.equals(other.machine));
        }
        String host = NodeInfos.hostOf(info);
        if (other.loopback || !scope.loopback || host == null) {
            return CompletableFuture.completedFuture(other.loopback);
        }
        return LocalNetwork.resolve(host).thenApply(found -> found.isPresent() && !LocalNetwork.isOwn(found.get()));
    }

    /** A disconnected node does not count, because it may be this one before its container or machine restarted. */
    private void check(NodeInfo info, Map<String, byte[]> suspects, List<SessionInfo> sessions) {
        Map<String, String> hostNames = new HashMap<>();
        sessions.stream().filter(SessionInfo::isConnected).forEach(each -> hostNames.put(each.nodeId(), each.host()));
        String ownName = hostNames.getOrDefault(node.id(), "");
        suspects.forEach((id, otherInfo) -> {
            NodeInfos.Scope other = NodeInfos.scopeOf(otherInfo);
            String name = hostNames.get(id);
            boolean proven = scope.isComparableTo(other) || !other.loopback;
            if (name != null && (proven || !name.isEmpty() && !ownName.isEmpty() && !name.equalsIgnoreCase(ownName))) {
                throw apart(info, id + (name.isEmpty() ? "" : " on " + name), otherInfo);
            }
        });
    }

    private VertxException apart(NodeInfo info, String other, byte[] otherInfo) {
        String culprits = !scope.loopback ? "that node" : NodeInfos.scopeOf(otherInfo).loopback ? "both" : "this node";
        return new VertxException("cannot join the cluster: this node's event bus advertises " + info.host()
                + " and that of node " + other + " advertises " + NodeInfos.hostOf(otherInfo) + ", but they are on"
                + " different machines or containers, so messages would be lost. On " + culprits + ", set"
                + " \"clusterHost\" to an address that other machines can reach, or \"clusterPublicHost\" behind"
                + " address translation. The host in EventBusOptions takes precedence; in Quarkus, that is"
                + " quarkus.vertx.cluster.host, which defaults to localhost", true);
    }
}
