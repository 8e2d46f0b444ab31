package io.bop.vxc.vertx.node;

import io.bop.vxc.VxcClient;
import io.bop.vxc.VxcError;
import io.bop.vxc.VxcException;
import io.bop.vxc.vertx.config.ManagedServer;
import io.bop.vxc.vertx.config.VxcConfig;
import io.vertx.core.VertxException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongFunction;

/** Repeats a node's first join, each time in a new session, until its timeout. Used on the dispatcher alone. */
final class JoinAttempts {
    /** The least milliseconds between the warnings of a member that waits for its cluster. */
    private static final long MEMBER_JOIN_MS_MIN = 10_000;

    private final VxcConfig config;
    private final Log log;
    private final VxcClient client;
    private final ManagedServer server;
    private final BooleanSupplier joining;
    private final LongFunction<CompletionStage<Void>> enter;

    /**
     * @param server the embedded one, or {@code null}
     * @param joining false once the node has left
     * @param enter registers the node in the given session
     */
    JoinAttempts(VxcConfig config, Log log, VxcClient client, ManagedServer server, BooleanSupplier joining,
            LongFunction<CompletionStage<Void>> enter) {
        this.config = config;
        this.log = log;
        this.client = client;
        this.server = server;
        this.joining = joining;
        this.enter = enter;
    }

    /**
     * Fails with a message that names the endpoints and suggests a remedy.
     *
     * @param serverStartMs the part of joinTimeoutMs that starting the server took
     */
    CompletionStage<Void> run(String endpoints, long serverStartMs) {
        return enterWithin(Math.max(config.joinTimeoutMs() - serverStartMs, 1)).handle((done, failure) -> {
            if (failure != null) {
                Throwable cause = Stages.unwrap(failure);
                throw new VertxException("cannot join the cluster at " + endpoints + ": " + cause.getMessage()
                        + advice(cause, serverStartMs), cause, true);
            }
            return done;
        });
    }

    /** A session that is lost before the node has entered is followed by the next, as long as there is time. */
    private CompletionStage<Void> enterWithin(long timeMs) {
        long begunNs = System.nanoTime();
        CompletableFuture<Long> opened =
                client.openSession(config.sessionTimeoutMs(), config.clientName(), timeMs).toCompletableFuture();
        CompletionStage<Void> entered = opened.thenCompose(enter::apply);
        CompletableFuture<Void> result = new CompletableFuture<>();
        Stages.whenDone(entered, (done, failure) -> {
            long restMs = timeMs - TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begunNs);
            if (failure != null && Stages.isSessionOver(failure) && restMs > 0 && joining.getAsBoolean()) {
                Stages.into(result, enterWithin(restMs));
            } else if (Stages.isUnavailable(failure) && !opened.isCompletedExceptionally() && restMs > 0
                    && joining.getAsBoolean()) { // the step may still take effect, so its session is replaced
                Stages.into(result, closeSessionBy(begunNs + TimeUnit.MILLISECONDS.toNanos(timeMs))
                        .thenCompose(this::enterWithin));
            } else if (opened.isCompletedExceptionally() && awaitsOtherMembers(failure)) {
                log.warn("still joining the cluster; joinTimeoutMs does not apply, because the other members may need"
                        + " this application's vxcd for a quorum: " + failure.getMessage());
                Stages.into(result, enterWithin(Math.max(config.joinTimeoutMs(), MEMBER_JOIN_MS_MIN)));
            } else {
                Stages.complete(result, done, failure);
            }
        });
        return result;
    }

    /** Returns the milliseconds that remain until the deadline once the client has no session. */
    private CompletionStage<Long> closeSessionBy(long deadlineNs) {
        CompletableFuture<Long> result = new CompletableFuture<>();
        Stages.whenDone(client.closeSession(), (done, failure) -> {
            long restMs = Math.max(TimeUnit.NANOSECONDS.toMillis(deadlineNs - System.nanoTime()), 0);
            if (failure == null || Stages.isSessionLost(failure)) {
                result.complete(restMs);
            } else if (Stages.is(failure, VxcError.ETIMEOUT, VxcError.ENOTPRIMARY, VxcError.EBUSY) && restMs > 0) {
                Stages.into(result, closeSessionBy(deadlineNs));
            } else {
                result.completeExceptionally(failure);
            }
        });
        return result;
    }

    /** If members gave up and stopped their nodes, ones that start at different times would never have a quorum. */
    private boolean awaitsOtherMembers(Throwable failure) {
        return joining.getAsBoolean() && server != null && server.isRunningMember()
                && Stages.is(failure, VxcError.ETIMEOUT, VxcError.ENOTPRIMARY, VxcError.ENOQUORUM, VxcError.ECLOSED);
    }

    private String advice(Throwable failure, long serverStartMs) {
        VxcError error = failure instanceof VxcException ? ((VxcException) failure).error() : null;
        if (error == VxcError.ECLOSED && config.server() == null) {
            return " (tried for " + config.joinTimeoutMs() + " ms: check that vxcd is running there; endpoints are set"
                    + " in vxc.json, -Dvxc.endpoints or VERTX_CLUSTER_ENDPOINTS; " + config.serverAdvice() + ")";
        }
        return config.server() == null || !Stages.isUnavailable(failure) ? "" : " (joinTimeoutMs is "
                + config.joinTimeoutMs() + ", of which starting vxcd took " + serverStartMs + " ms)";
    }
}
