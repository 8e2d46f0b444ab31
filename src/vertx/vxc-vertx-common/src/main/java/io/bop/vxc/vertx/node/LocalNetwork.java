package io.bop.vxc.vertx.node;

import io.bop.vxc.net.Resolver;
import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Paths;
import java.util.Collections;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** The network of this machine or container. */
final class LocalNetwork {
    /** Milliseconds that a name server may delay a join. A name that is not resolved by then counts as unknown. */
    private static final long RESOLVE_MS_MAX = 2000;

    private LocalNetwork() {
    }

    /**
     * Returns a text that is equal in exactly those processes that share a loopback interface: the boot id and the
     * network namespace. It is {@code null} except on Linux.
     */
    static String id() {
        try {
            return Files.readAllLines(Paths.get("/proc/sys/kernel/random/boot_id")).get(0) + "/"
                    + Files.readSymbolicLink(Paths.get("/proc/self/ns/net")).toString().replaceAll("\\D", "");
        } catch (IOException | IndexOutOfBoundsException e) {
            return null;
        }
    }

    /** Returns the address to which the event bus would connect, or none if the name is unknown. Never fails. */
    static CompletableFuture<Optional<InetAddress>> resolve(String host) {
        CompletableFuture<Optional<InetAddress>> found = Resolver.system().resolve(host).toCompletableFuture()
                .handle((all, failure) -> failure == null ? Optional.of(all[0]) : Optional.empty());
        if (!found.isDone()) {
            Threads.after(RESOLVE_MS_MAX, () -> found.complete(Optional.empty()));
        }
        return found;
    }

    /** Whether a connection to the address stays on the machine that opens it. */
    static boolean isLoopback(InetAddress address) {
        return address.isLoopbackAddress() || address.isAnyLocalAddress();
    }

    static boolean isOwn(InetAddress address) {
        try {
            return isLoopback(address) || NetworkInterface.getByInetAddress(address) != null;
        } catch (IOException e) {
            return false;
        }
    }

    /** Whether the port is in use at an address other than loopback. True if that cannot be determined. */
    static boolean isListening(int port) {
        try {
            return Collections.list(NetworkInterface.getNetworkInterfaces()).stream()
                    .flatMap(each -> Collections.list(each.getInetAddresses()).stream())
                    .anyMatch(address -> !isLoopback(address) && !address.isLinkLocalAddress()
                            && isInUse(address, port));
        } catch (IOException e) {
            return true;
        }
    }

    private static boolean isInUse(InetAddress address, int port) {
        try (ServerSocket socket = new ServerSocket()) {
            socket.setReuseAddress(false);
            socket.bind(new InetSocketAddress(address, port));
            return false;
        } catch (IOException e) {
            return e instanceof BindException;
        }
    }
}
