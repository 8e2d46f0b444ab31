package io.bop.vxc.vertx.data;

import io.bop.vxc.VxcCounter;
import io.bop.vxc.vertx.node.ClusterNode;
import io.bop.vxc.vertx.node.Contexts;
import io.vertx.core.Future;
import io.vertx.core.shareddata.Counter;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** A cluster-wide counter. It is linearizable and durable, and each change takes effect exactly once. Thread-safe. */
public final class SharedCounter implements Counter {
    private final ClusterNode node;
    private final DataAccess access;
    private final String name;

    /** @hidden */
    public SharedCounter(ClusterNode node, String name) {
        this.node = node;
        this.access = new DataAccess(node);
        this.name = name;
    }

    SharedCounter(SharedCounter source, DataAccess access) {
        this.access = access;
        node = source.node;
        name = source.name;
    }

    /**
     * Gives access to the operations beyond the Vert.x API.
     *
     * @param counter a result of {@code SharedData.getCounter}
     * @throws IllegalArgumentException if the counter is local or belongs to another cluster manager
     */
    public static SharedCounter of(Counter counter) {
        if (!(counter instanceof SharedCounter)) {
            throw new IllegalArgumentException("the counter (" + (counter == null ? null : counter.getClass().getName())
                    + ") is not a cluster counter: check that Vert.x is clustered with BopClusterManager");
        }
        return (SharedCounter) counter;
    }

    /**
     * Removes the counter from the cluster, and returns whether it existed. It then reads as 0, and the next change
     * creates it again.
     */
    public Future<Boolean> remove() {
        return write(VxcCounter::destroy);
    }

    @Override
    public Future<Long> get() {
        return call(access, VxcCounter::get);
    }

    @Override
    public Future<Long> incrementAndGet() {
        return addAndGet(1);
    }

    @Override
    public Future<Long> getAndIncrement() {
        return getAndAdd(1);
    }

    @Override
    public Future<Long> decrementAndGet() {
        return addAndGet(-1);
    }

    @Override
    public Future<Long> addAndGet(long value) {
        return write(counter -> counter.addAndGet(value));
    }

    @Override
    public Future<Long> getAndAdd(long value) {
        return write(counter -> counter.getAndAdd(value));
    }

    @Override
    public Future<Boolean> compareAndSet(long expected, long value) {
        return write(counter -> counter.compareAndSet(expected, value));
    }

    private <T> Future<T> write(Function<VxcCounter, CompletionStage<T>> call) {
        return call(access.forWrite(), call);
    }

    private <T> Future<T> call(DataAccess via, Function<VxcCounter, CompletionStage<T>> call) {
        return Contexts.future(node,
                via.inTurn(via.kind(), turn -> turn, turn -> via.send(turn, client -> client.counter(name), call)),
                result -> result);
    }
}
