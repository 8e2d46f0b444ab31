package io.bop.vxc.vertx.node;

import io.bop.vxc.CallObserver;
import io.bop.vxc.VxcException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.LongAdder;

/** What a node does, for {@link ClusterMetrics}. It keeps Micrometer out of the other classes. Thread-safe. */
final class Activity implements CallObserver {
    /** Its methods may run on a client's I/O thread. */
    interface Observer extends CallObserver {
        /** @param failure {@code null} if the lock was granted */
        void lockWaitEnded(long durationNs, Throwable failure);
    }

    final LongAdder successes = new LongAdder(); // of calls
    final LongAdder sessionLosses = new LongAdder();
    final LongAdder lockSessionLosses = new LongAdder();
    final LongAdder lockWaiters = new LongAdder();
    final CopyOnWriteArrayList<Observer> observers = new CopyOnWriteArrayList<>();

    @Override
    public void completed(String operation, long durationNs, VxcException failure) {
        if (failure == null) {
            successes.increment();
        }
        for (Observer observer : observers) {
            observer.completed(operation, durationNs, failure);
        }
    }

    /** Measures an acquire that has just begun. */
    <T> CompletionStage<T> lockWait(CompletionStage<T> acquire) {
        long begunNs = System.nanoTime();
        lockWaiters.increment();
        return acquire.whenComplete((lock, failure) -> {
            lockWaiters.decrement();
            for (Observer observer : observers) {
                observer.lockWaitEnded(System.nanoTime() - begunNs, failure == null ? null : Stages.unwrap(failure));
            }
        });
    }
}
