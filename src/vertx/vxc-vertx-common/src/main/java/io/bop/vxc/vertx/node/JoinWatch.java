package io.bop.vxc.vertx.node;

import io.bop.vxc.core.Core;
import io.bop.vxc.core.Endpoint;
import io.bop.vxc.net.Resolver;
import io.bop.vxc.vertx.config.VxcConfig;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;

/** Says whom a node is waiting for, when joining takes longer than it should: it may go on for long. */
final class JoinWatch {
    /** Milliseconds of joining until it is looked who listens. An election of the primary takes less. */
    private static final int QUIET_MS = 1000;
    /** Milliseconds that a look at all endpoints takes at most; then it is told what was seen. */
    private static final int LOOK_MS = 1000;

    private final CompletableFuture<?> end;
    private final ClusterNode node;
    private final VxcConfig config;
    private final Log log;
    private volatile boolean reached; // an endpoint accepts connections

    private JoinWatch(CompletableFuture<?> end, ClusterNode node, Log log) {
        this.end = end;
        this.node = node;
        config = node.config();
        this.log = log;
    }

    static void start(CompletableFuture<Void> joined, ClusterNode node, Log log) {
        if (!joined.isDone()) {
            // Not for the stage itself: who waits for one may run what hangs on it, here the start of Vert.x, on its
            // own thread, and nothing would hold the JVM meanwhile.
            CompletableFuture<?> end = joined.handle((done, failure) -> null);
            Threads.run("join-watch", () -> new JoinWatch(end, node, log).run(joined));
        }
    }

    private void run(CompletableFuture<Void> joined) {
        if (endsWithin(QUIET_MS)) {
            return;
        }
        Map<Endpoint, CompletableFuture<String>> seen = new LinkedHashMap<>();
        if (config.server() == null) {
            for (Endpoint endpoint : Endpoint.parse(config.endpoints())) {
                seen.put(endpoint,
                        CompletableFuture.supplyAsync(() -> look(endpoint), task -> Threads.run("look", task)));
            }
        }
        if (!endsWithin(LOOK_MS) && !joined.isDone()) { // end waits for the start of Vert.x too
            String obstacle = node.session.obstacle();
            log.warn("still joining the cluster, " + (obstacle != null ? "because " + obstacle : seen.isEmpty()
                    ? "waiting for the vxcd that this application starts, or for its peers if it has any"
                    : "for at most " + config.joinTimeoutMs() + " ms (joinTimeoutMs): waiting for " + describe(seen)));
        }
    }

    private String describe(Map<Endpoint, CompletableFuture<String>> seen) {
        return seen.entrySet().stream().map(each -> each.getKey() + " (" + each.getValue().getNow("no response") + ")")
                .collect(Collectors.joining(", "))
                + (reached ? "" : "; " + Core.NO_SERVER + "; " + config.serverAdvice());
    }

    private boolean endsWithin(long ms) {
        try {
            end.get(ms, TimeUnit.MILLISECONDS);
            return true;
        } catch (TimeoutException e) {
            return false;
        } catch (InterruptedException | ExecutionException e) {
            return true; // nobody waits for what this would say
        }
    }

    private String look(Endpoint endpoint) {
        InetAddress[] found = Resolver.system().resolve(endpoint.host).exceptionally(failure -> null)
                .toCompletableFuture().join();
        if (found == null) {
            return "cannot resolve the host name";
        }
        try (Socket socket = new Socket()) {
            socket.connect(new InetSocketAddress(found[0], endpoint.port), LOOK_MS);
            reached = true;
            return "accepts connections, but has not opened a session; check for a primary with \"vxc -e " + endpoint
                    + " status\"";
        } catch (IOException e) {
            return e.getMessage() == null ? e.toString() : e.getMessage();
        }
    }
}
