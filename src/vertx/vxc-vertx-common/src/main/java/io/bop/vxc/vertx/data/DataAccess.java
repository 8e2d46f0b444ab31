package io.bop.vxc.vertx.data;

import io.bop.vxc.DataHandle;
import io.bop.vxc.HeldLock;
import io.bop.vxc.VxcClient;
import io.bop.vxc.VxcError;
import io.bop.vxc.VxcException;
import io.bop.vxc.vertx.node.ClusterNode;
import io.bop.vxc.vertx.node.Stages;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Sends the requests for shared data, with their session and fence. A request that fails because the session is lost is
 * retried in the next one, unless it is part of an unfenced write that was called under a lock. Immutable.
 */
final class DataAccess {
    final ClusterNode node;
    private final HeldLock fence; // null: none
    private final boolean captured;
    private final long session; // 0: any

    DataAccess(ClusterNode node) {
        this(node, null, false, 0);
    }

    private DataAccess(ClusterNode node, HeldLock fence, boolean captured, long session) {
        this.node = node;
        this.fence = fence;
        this.captured = captured;
        this.session = session;
    }

    /** For data that the application's locks do not concern. */
    static DataAccess inAnySession(ClusterNode node) {
        return new DataAccess(node, null, true, 0);
    }

    static DataAccess fencedBy(ClusterNode node, HeldLock lock) {
        return new DataAccess(node, lock, false, 0);
    }

    boolean isFenced() {
        return fence != null;
    }

    /** For all steps of a write that the application is calling now. A step that calls this again changes nothing. */
    DataAccess forWrite() {
        return captured ? this : new DataAccess(node, fence, true, isFenced() ? 0 : node.lockSession());
    }

    <H extends DataHandle<H>, T> CompletionStage<T> send(Function<VxcClient, H> object,
            Function<H, CompletionStage<T>> request) {
        CompletionStage<T> sent = node.inSession(session, client -> {
            H handle = object.apply(client).direct().inSession(session);
            return request.apply(fence == null ? handle : handle.fencedBy(fence));
        });
        if (fence == null || !captured) {
            return sent;
        }
        CompletableFuture<T> result = new CompletableFuture<>();
        Stages.whenDone(sent, (reply, failure) -> Stages.complete(result, reply, ofFencedWrite(failure)));
        return result;
    }

    /** The error is the same whether the client or the server has noticed the loss of the lock first. */
    private Throwable ofFencedWrite(Throwable failure) {
        if (!Stages.is(failure, VxcError.ESESSION) || ((VxcException) failure).isUnknown()) {
            return failure;
        }
        return VxcException.failed(VxcError.ENOTHELD, "the write had no effect, because the lock \"" + fence.name()
                + "\" was lost with this node's session; acquire it again");
    }
}
