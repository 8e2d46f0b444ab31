package io.bop.vxc.vertx.data;

import io.bop.vxc.DataHandle;
import io.bop.vxc.HeldLock;
import io.bop.vxc.VxcClient;
import io.bop.vxc.VxcError;
import io.bop.vxc.VxcException;
import io.bop.vxc.core.Ordering;
import io.bop.vxc.vertx.impl.CallQueue;
import io.bop.vxc.vertx.impl.Turn;
import io.bop.vxc.vertx.node.ClusterNode;
import io.bop.vxc.vertx.node.Stages;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/**
 * Sends the requests for shared data, with their session, fence and lanes. A write that has had no effect when the
 * session is lost is sent in the next one, unless it is part of an unfenced write that was called under a lock.
 * Immutable.
 */
final class DataAccess {
    final ClusterNode node;
    private final HeldLock fence; // null: none
    private final boolean captured;
    private final long session; // 0: any
    private final Object lane; // besides those of the caller and the fence; null: none

    DataAccess(ClusterNode node) {
        this(node, null, false, 0, null);
    }

    private DataAccess(ClusterNode node, HeldLock fence, boolean captured, long session, Object lane) {
        this.node = node;
        this.fence = fence;
        this.captured = captured;
        this.session = session;
        this.lane = lane;
    }

    /** For data that the application's locks do not concern. */
    static DataAccess inAnySession(ClusterNode node) {
        return new DataAccess(node, null, true, 0, null);
    }

    static DataAccess fencedBy(ClusterNode node, HeldLock lock) {
        return new DataAccess(node, lock, false, 0, null);
    }

    /** For calls that must keep their order even if they come from different contexts. */
    DataAccess inLane(Object shared) {
        return new DataAccess(node, fence, captured, session, shared);
    }

    boolean isFenced() {
        return fence != null;
    }

    /** For all steps of a write that the application is calling now. A step that calls this again changes nothing. */
    DataAccess forWrite() {
        return captured ? this : new DataAccess(node, fence, true, isFenced() ? 0 : node.lockSession(), lane);
    }

    /** The kind of a call of one request. */
    Turn.Kind kind() {
        return captured ? Turn.Kind.WRITE : Turn.Kind.READ;
    }

    private Ordering ordering() {
        return node.orderOfData(session).in(fence).in(lane);
    }

    /**
     * Begins a call now, or on another thread when it is its turn.
     *
     * @param describe adds what the call uses
     * @param requests takes the turn to {@link #send} them in, which is {@code null} if the call needs none
     */
    <T> CompletionStage<T> inTurn(Turn.Kind kind, UnaryOperator<Turn> describe,
            Function<Turn, CompletionStage<T>> requests) {
        CallQueue queue = node.callQueue(CallQueue.class);
        if (kind != Turn.Kind.SERIES && queue.isIdle()) {
            return requests.apply(null);
        }
        Turn turn = describe.apply(new Turn(kind, ordering())).behindRelease(isFenced() ? fence.name() : null);
        queue.enter(turn);
        CompletableFuture<T> result = new CompletableFuture<>();
        Stages.whenDone(turn.due(), (due, refusal) -> {
            CompletionStage<T> sent = refusal == null ? Stages.of(() -> requests.apply(turn)) : Stages.failed(refusal);
            // The result comes first, so that the results of a caller keep their order too.
            Stages.whenDone(sent, (reply, failure) -> {
                Stages.complete(result, reply, failure);
                turn.end();
            });
            if (kind != Turn.Kind.SERIES) {
                turn.end();
            }
        });
        return result;
    }

    /** @param turn that of {@link #inTurn} */
    <H extends DataHandle<H>, T> CompletionStage<T> send(Turn turn, Function<VxcClient, H> object,
            Function<H, CompletionStage<T>> request) {
        Ordering ordering = turn == null ? ordering() : turn.ordering();
        CompletionStage<T> sent = node.inSession(session, client -> {
            H handle = object.apply(client).direct().inSession(session).ordered(ordering);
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
