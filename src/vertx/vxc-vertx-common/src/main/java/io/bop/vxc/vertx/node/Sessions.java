package io.bop.vxc.vertx.node;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** What to do with calls that meet the end of a session. Thread-safe. */
final class Sessions {
    /** Milliseconds between the retries of background work that may concern many addresses. */
    static final long RETRY_MS = 500;

    private final OrderedThread dispatcher;
    private final BooleanSupplier active;
    private List<Runnable> waiting = new ArrayList<>(); // for the next session
    private long count; // of sessions that were asked for
    private boolean over;

    Sessions(OrderedThread dispatcher, BooleanSupplier active) {
        this.dispatcher = dispatcher;
        this.active = active;
    }

    /** A call that was refused because its session had ended, and so has not taken effect, is made in the next one. */
    <T> CompletionStage<T> retried(Supplier<CompletionStage<T>> call) {
        return again(call, Stages::isSessionLost);
    }

    /** The same for a call that may well take effect twice: it is also made again when it may have taken effect. */
    <T> CompletionStage<T> repeated(Supplier<CompletionStage<T>> call) {
        return again(call, Stages::isSessionOver);
    }

    private <T> CompletionStage<T> again(Supplier<CompletionStage<T>> call, Predicate<Throwable> ended) {
        CompletableFuture<T> result = new CompletableFuture<>();
        long session = current();
        Stages.whenDone(Stages.of(call), (done, failure) -> {
            if (failure != null && ended.test(failure) && active.getAsBoolean()) {
                behind(session, () -> Stages.into(result, isOver() ? Stages.of(call) : again(call, ended)));
            } else {
                Stages.complete(result, done, failure);
            }
        });
        return result;
    }

    private synchronized long current() {
        return count;
    }

    private synchronized boolean isOver() {
        return over;
    }

    /** When a session behind this one was asked for, be it now: a call is refused before its session's end is told. */
    private void behind(long session, Runnable task) {
        synchronized (this) {
            if (count == session && !over) {
                waiting.add(task);
                return;
            }
        }
        task.run();
    }

    /** The next session is asked for: calls wait for its answer from here on. */
    void next() {
        makeWaiting(false);
    }

    /** There will be none: calls fail. */
    void end() {
        makeWaiting(true);
    }

    private void makeWaiting(boolean last) {
        List<Runnable> due;
        synchronized (this) {
            over = over || last;
            count++;
            due = waiting;
            waiting = new ArrayList<>();
        }
        due.forEach(Runnable::run);
    }

    /** Runs the task on the dispatcher a bit later, unless the node has left by then. */
    void later(Runnable task) {
        dispatchAfter(Backoff.jittered(Backoff.DELAY_MS_MIN), task);
    }

    /** Runs the task on the dispatcher after the delay, unless the node has left by then. */
    void dispatchAfter(long delayMs, Runnable task) {
        dispatcher.after(delayMs, task);
    }

    /** Guards state that is confined to the dispatcher. */
    void assertDispatcher() {
        dispatcher.assertHere();
    }
}
