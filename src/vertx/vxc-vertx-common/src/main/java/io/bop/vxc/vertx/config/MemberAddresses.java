package io.bop.vxc.vertx.config;

import io.bop.vxc.Limits;
import io.bop.vxc.core.Endpoint;
import io.bop.vxc.net.Resolver;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.stream.Collectors;

/** The addresses that follow from the settings of a cluster member. Immutable. */
final class MemberAddresses {
    private final ServerConfig config;

    MemberAddresses(ServerConfig config) {
        this.config = config;
    }

    /**
     * Parses a comma-separated list of HOST[:PORT].
     *
     * @throws IllegalArgumentException if an entry is malformed
     */
    static List<Endpoint> parse(String list, int defaultPort) {
        List<Endpoint> endpoints = new ArrayList<>();
        for (String word : list.split(",", -1)) {
            String entry = word.trim();
            boolean bareVersion6 = !entry.startsWith("[") && entry.indexOf(':') != entry.lastIndexOf(':');
            String bracketed = bareVersion6 ? "[" + entry + "]" : entry;
            boolean hasPort = bracketed.lastIndexOf(':') > bracketed.lastIndexOf(']');
            try {
                endpoints.addAll(Endpoint.parse(hasPort ? bracketed : bracketed + ":" + defaultPort));
            } catch (IllegalArgumentException e) {
                throw new IllegalArgumentException("\"" + word + "\" is not a valid address; expected HOST or"
                        + " HOST:PORT", e);
            }
        }
        return endpoints;
    }

    /** Where this JVM reaches its own node. */
    String own() {
        String host = config.host() == null || config.host().equals("0.0.0.0") ? "127.0.0.1"
                : config.host().equals("::") ? "::1" : config.host();
        return join(host, config.port());
    }

    /** The name by which the other machines know this node, with the port on which it listens. */
    String ownName() {
        String list = config.advertise() != null ? config.advertise() : config.discover();
        List<Endpoint> names = parse(list, config.port());
        if (config.advertise() == null) {
            names.removeIf(name -> name.port != config.port()
                    || addresses(name).stream().noneMatch(MemberAddresses::isLocal));
        }
        return names.isEmpty() ? own() : join(names.get(0).host, config.port());
    }

    private static String join(String host, int port) {
        return (host.contains(":") ? "[" + host + "]" : host) + ":" + port;
    }

    /** The own node and the discovery list. A client learns the members that do not fit. */
    String all() {
        List<String> all = new ArrayList<>();
        all.add(own());
        parse(config.discover(), config.port()).forEach(endpoint -> all.add(endpoint.toString()));
        return all.stream().distinct().limit(Limits.ENDPOINTS_MAX).collect(Collectors.joining(","));
    }

    /**
     * The advertised address if it belongs to this machine, or else the source address of the route to a member. Null
     * if all of them are on loopback or cannot be resolved.
     */
    String machine() {
        List<InetAddress> targets = resolve(config.advertise());
        targets.removeIf(address -> !isLocal(address));
        if (!targets.isEmpty()) {
            return targets.get(0).getHostAddress();
        }
        for (InetAddress target : resolve(all())) {
            try (DatagramSocket socket = new DatagramSocket()) {
                socket.connect(new InetSocketAddress(target, config.port())); // selects a route and sends nothing
                InetAddress source = socket.getLocalAddress();
                if (!source.isAnyLocalAddress() && !source.isLoopbackAddress()) {
                    return source.getHostAddress();
                }
            } catch (IOException e) {
                // There is no route to this member; try the next.
            }
        }
        return null;
    }

    /** Omits loopback addresses, to which many systems resolve their own name. */
    private List<InetAddress> resolve(String list) {
        List<InetAddress> found = new ArrayList<>();
        for (Endpoint endpoint : list == null ? new ArrayList<Endpoint>() : parse(list, config.port())) {
            found.addAll(addresses(endpoint));
        }
        found.removeIf(InetAddress::isLoopbackAddress);
        return found;
    }

    private static List<InetAddress> addresses(Endpoint endpoint) {
        try {
            return Arrays.asList(Resolver.system().resolve(endpoint.host).toCompletableFuture().join());
        } catch (CompletionException e) {
            return Collections.emptyList(); // a member that is down may have no name
        }
    }

    private static boolean isLocal(InetAddress address) {
        try {
            return NetworkInterface.getByInetAddress(address) != null;
        } catch (IOException e) {
            return false;
        }
    }
}
