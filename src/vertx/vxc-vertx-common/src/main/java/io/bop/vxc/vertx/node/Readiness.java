package io.bop.vxc.vertx.node;

import io.bop.vxc.VxcClient;
import io.bop.vxc.VxcOptions;
import io.bop.vxc.vertx.config.ManagedServer;
import io.bop.vxc.vertx.config.VxcConfig;
import io.vertx.core.VertxException;
import io.vertx.core.json.JsonObject;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * The part of a node's health that concerns its embedded server. Thread-safe.
 *
 * <p>An application works with any primary, so its own member can fail unnoticed, and a rollout would then stop the
 * next one. The check therefore compares the {@linkplain MemberStatus status} of that member with the primary's. Every
 * authenticated user may read both. A second client, the probe, is connected to the member unless it is the primary,
 * where the probe would count toward the connection limit that all applications share.
 */
final class Readiness {
    /** The timeout of a status request. It leaves time to report the reason within the second of a health check. */
    private static final int STATUS_MS_MAX = 500;

    private final VxcConfig config;
    private final Supplier<VxcClient> client;
    private final Supplier<ManagedServer> server;
    private volatile String ownStartId; // of the process that the probe last reached, or null
    private volatile String readyStartId; // of the process that was last ready, or null
    // Guarded by this.
    private CompletableFuture<VxcClient> probe; // null: there is none
    private boolean closed;

    Readiness(VxcConfig config, Supplier<VxcClient> client, Supplier<ManagedServer> server) {
        this.config = config;
        this.client = client;
        this.server = server;
    }

    /** Adds to the health data of a node that is a member of the Vert.x cluster, or fails with the reason. */
    CompletionStage<JsonObject> check(JsonObject data) {
        ManagedServer own = server.get();
        if (own == null) {
            return CompletableFuture.completedFuture(data);
        }
        return client.get().cluster().status().thenApply(MemberStatus::new).thenCompose(primary -> {
            // Without server.discover, server.arguments or the variables of vxcd may still have set up a cluster.
            if (!config.server().isMember() && primary.isAlone()) {
                return CompletableFuture.completedFuture(data);
            }
            return statusOf(own, primary).thenApply(member -> data.put("member", judge(own, member, primary)));
        });
    }

    private JsonObject judge(ManagedServer own, MemberStatus member, MemberStatus primary) {
        String problem = member.problem(primary, member.startId().equals(readyStartId));
        if (problem != null) {
            throw notReady(own, problem);
        }
        readyStartId = member.startId();
        return new JsonObject().put("id", member.id()).put("role", member.role());
    }

    private CompletionStage<MemberStatus> statusOf(ManagedServer own, MemberStatus primary) {
        if (primary.startId().equals(ownStartId)) {
            closeProbe();
            return CompletableFuture.completedFuture(primary);
        }
        if (config.server().isMember() && !own.isRunningMember()) {
            throw notReady(own, "is not running; correct the cause that its log names and restart the application. If"
                    + " its data is corrupt or was rejected, empty the data directory first" + primary.removalAdvice());
        }
        return probe(own).thenCompose(to -> to.cluster().status()).handle((text, failure) -> {
            if (failure != null) {
                throw notReady(own, "does not serve requests, because it is starting, waiting to join the cluster or"
                        + " hung: " + Stages.unwrap(failure).getMessage() + primary.removalAdvice());
            }
            MemberStatus member = new MemberStatus(text);
            ownStartId = member.startId().isEmpty() ? null : member.startId();
            return member;
        });
    }

    private static VertxException notReady(ManagedServer own, String problem) {
        return new VertxException("this application's vxcd (log: " + own.directory() + ".log) " + problem, true);
    }

    /** Creates the probe on another thread, because that may resolve names. */
    private synchronized CompletionStage<VxcClient> probe(ManagedServer own) {
        if (closed) {
            throw new VertxException("this node has left the cluster", true);
        }
        if (probe == null || probe.isCompletedExceptionally()) {
            probe = CompletableFuture.supplyAsync(() -> VxcClient.create(probeOptions(own)),
                    task -> Threads.run("probe", task));
        }
        return probe;
    }

    private VxcOptions probeOptions(ManagedServer own) {
        return config.ownServerOptions(own).credentialsOf(client.get()).timeoutMs(STATUS_MS_MAX)
                .executor(Runnable::run);
    }

    private synchronized void closeProbe() {
        if (probe != null) {
            probe.thenAccept(VxcClient::abandon);
            probe = null;
        }
    }

    /** The node has left the cluster. */
    synchronized void close() {
        closed = true;
        closeProbe();
    }
}
