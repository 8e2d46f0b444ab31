package io.bop.vxc.vertx.node;

import io.bop.vxc.VxcClient;
import io.bop.vxc.vertx.config.ManagedServer;
import io.bop.vxc.vertx.config.Roster;
import io.bop.vxc.vertx.config.VxcConfig;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;

/** One node's use of the embedded server, which it may share with others. Thread-safe. */
final class EmbeddedServer {
    private static final Executor BLOCKING = task -> Threads.run("server", task);

    private final String nodeId;
    private final VxcConfig config;
    private final Log log;
    private final AtomicReference<ManagedServer> server = new AtomicReference<>();
    private volatile Roster roster; // set before server
    private volatile long startMs;
    private volatile String machineAddress;
    private CompletionStage<Void> released = CompletableFuture.completedFuture(null); // guarded by this

    EmbeddedServer(String nodeId, VxcConfig config, Log log) {
        this.nodeId = nodeId;
        this.config = config;
        this.log = log;
    }

    /** @param left cancels the start */
    CompletionStage<ManagedServer> start(CompletableFuture<Void> left) {
        return CompletableFuture.supplyAsync(() -> {
            long begunNs = System.nanoTime();
            config.server().checkDeployment(null);
            ManagedServer started = ManagedServer.acquire(config.server(), log, config.joinTimeoutMs(), left);
            roster = new Roster(started, nodeId);
            startMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begunNs);
            server.set(started);
            return started;
        }, BLOCKING);
    }

    /** Throws if the event bus is meant for other machines, which the server does not serve. */
    void checkEventBus(String advertisedHost) {
        if (config.server() != null) {
            config.server().checkDeployment(advertisedHost);
        }
    }

    /** Expires the sessions of nodes on this machine that are known to have exited. */
    CompletionStage<?> expireDeparted(VxcClient client) {
        return roster.expireDeparted(client.cluster());
    }

    /** Completes after the join, or fails as soon as the server does. */
    CompletionStage<Void> supervise(ManagedServer started, CompletionStage<Void> join) {
        // A member's name may resolve only once it runs, so the address is looked up after the cluster has formed.
        CompletableFuture<Void> result = Stages.unwrapped(join.thenRunAsync(() -> {
            machineAddress = started.machineAddress();
            roster.removeDeparted();
        }, BLOCKING));
        CompletableFuture<IllegalStateException> failure = started.failure().toCompletableFuture();
        failure.thenAccept(result::completeExceptionally);
        Stages.then(result, () -> failure.cancel(false)); // a shared server must not retain this node
        return result;
    }

    /** Concurrent calls all wait for the one that releases the server. */
    synchronized CompletionStage<Void> release() {
        ManagedServer started = server.getAndSet(null);
        if (started != null) {
            released = CompletableFuture.runAsync(() -> {
                roster.close();
                started.release();
            }, BLOCKING);
        }
        return released;
    }

    /** Returns {@code null} unless the node is using an embedded server. */
    ManagedServer get() {
        return server.get();
    }

    /** Returns the part of joinTimeoutMs that starting the server took. */
    long startMs() {
        return startMs;
    }

    /** Returns the address at which the other members reach this machine, or {@code null}. */
    String machineAddress() {
        return machineAddress;
    }
}
