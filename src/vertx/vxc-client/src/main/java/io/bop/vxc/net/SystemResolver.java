package io.bop.vxc.net;

import io.bop.vxc.Limits;
import java.net.InetAddress;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;

/** See {@link Resolver#system}. */
final class SystemResolver implements Resolver {
    static final SystemResolver INSTANCE = new SystemResolver();

    private final Map<String, CompletableFuture<InetAddress[]>> underWay = new ConcurrentHashMap<>();
    private final Map<String, HostName> names = new LinkedHashMap<>(16, 0.75f, true); // guarded by this

    private SystemResolver() {
    }

    @Override
    public CompletionStage<InetAddress[]> resolve(String host) {
        if (isNumeric(host)) {
            return lookUp(host);
        }
        try {
            return underWay.computeIfAbsent(host, this::start);
        } catch (OutOfMemoryError e) { // no thread can be started: the client tries again later
            CompletableFuture<InetAddress[]> none = new CompletableFuture<>();
            none.completeExceptionally(e);
            return none;
        }
    }

    /** Whether the host is an IP address, which needs no name server. */
    static boolean isNumeric(String host) {
        return host.indexOf(':') >= 0 || host.chars().allMatch(c -> c == '.' || c >= '0' && c <= '9');
    }

    private CompletableFuture<InetAddress[]> start(String host) {
        CompletableFuture<InetAddress[]> found = new CompletableFuture<>();
        Thread thread = new Thread(() -> {
            try {
                nameOf(host).resolve(Loop.nowMs(), found);
            } finally {
                underWay.remove(host);
            }
        }, "vxc-resolver");
        thread.setDaemon(true);
        thread.start();
        return found;
    }

    private synchronized HostName nameOf(String host) {
        HostName name = names.computeIfAbsent(host, key -> new HostName(key, SystemResolver::lookUp));
        if (names.size() > Limits.HOST_NAMES_MAX) {
            names.remove(names.keySet().iterator().next());
        }
        return name;
    }

    private static CompletableFuture<InetAddress[]> lookUp(String host) {
        CompletableFuture<InetAddress[]> found = new CompletableFuture<>();
        Resolver.lookUp(host, found);
        return found;
    }
}
