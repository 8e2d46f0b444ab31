package io.bop.vxc.vertx.data;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.bop.vxc.VxcError;
import io.bop.vxc.VxcException;
import io.bop.vxc.VxcMap;
import io.bop.vxc.vertx.impl.Turn;
import io.bop.vxc.vertx.node.Stages;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * One change of an entry's TTL. That is a single request from state format 8 on. An older cluster refuses it, and gets
 * a read and a conditional write of the same value instead. Every call tries the request, so none misses the migration.
 */
final class TtlChange {
    private final MapCall call;
    private final byte[] key;
    private final OptionalLong ttlMs;
    private final AtomicBoolean isSupported;

    /** @param isSupported whether the node's cluster has accepted the request before */
    TtlChange(MapCall call, byte[] key, OptionalLong ttlMs, AtomicBoolean isSupported) {
        this.call = call;
        this.key = key;
        this.ttlMs = ttlMs;
        this.isSupported = isSupported;
    }

    /** The result is false if the entry does not exist. */
    CompletionStage<Boolean> send() {
        if (isSupported.get()) {
            return call.inTurn(key, this::touch);
        }
        return call.series(key, turn -> {
            CompletableFuture<Boolean> result = new CompletableFuture<>();
            Stages.whenDone(touch(turn), (found, refusal) -> {
                if (!mayBeUnsupported(refusal)) {
                    Stages.complete(result, found, refusal);
                    return;
                }
                Stages.whenDone(rewrite(turn, MapCall.ATTEMPTS_MAX), (done, failure) -> Stages.complete(result, done,
                        failure != null && ((VxcException) refusal).isUnknown() ? refusal : failure));
            });
            return result;
        });
    }

    private CompletionStage<Boolean> touch(Turn turn) {
        CompletionStage<Boolean> sent =
                call.send(turn, map -> ttlMs.isPresent() ? map.setTtl(key, ttlMs.getAsLong()) : map.removeTtl(key));
        return sent.whenComplete((found, failure) -> {
            // The format goes back only if the cluster is restored from an older snapshot.
            if (failure == null || Stages.is(Stages.unwrap(failure), VxcError.EUNSUPPORTED, VxcError.EKIND)) {
                isSupported.set(failure == null);
            }
        });
    }

    /**
     * Release 0.5.0 reports an unknown request in a fenced write as invalid, and the client reports any
     * refusal after a failover as an unknown outcome. If there was another cause, the rewrite fails too.
     */
    private boolean mayBeUnsupported(Throwable failure) {
        return Stages.is(failure, VxcError.EUNSUPPORTED, VxcError.EKIND)
                || call.isFenced() && Stages.is(failure, VxcError.EINVAL)
                || failure instanceof VxcException && ((VxcException) failure).isRetryRefused();
    }

    private CompletionStage<Boolean> rewrite(Turn turn, int attempts) {
        if (attempts == 0) {
            return call.contended(key);
        }
        return call.send(turn, map -> map.get(key)).thenCompose(value -> value == null ? completedFuture(false)
                : call.send(turn, map -> replace(map, value))
                        .thenCompose(done -> done ? completedFuture(true) : rewrite(turn, attempts - 1)));
    }

    private CompletionStage<Boolean> replace(VxcMap map, byte[] value) {
        return ttlMs.isPresent() ? map.replaceIf(key, value, value, ttlMs.getAsLong())
                : map.replaceIf(key, value, value);
    }
}
