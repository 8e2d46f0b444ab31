package io.bop.vxc.vertx.node;

import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** A thread that runs tasks in order. It is a daemon, and goes while it is idle. Thread-safe. */
final class OrderedThread implements Executor {
    private static final long IDLE_SECONDS = 10;

    private final ThreadPoolExecutor one;
    private final Consumer<Throwable> failed;
    private final Set<CompletableFuture<Void>> timers = ConcurrentHashMap.newKeySet();
    private volatile boolean timersCanceled;
    private volatile Thread running; // a task

    /** @param failed is told what a task throws: it must not keep the others from being run */
    OrderedThread(String name, Consumer<Throwable> failed) {
        String full = Threads.name(name);
        this.failed = failed;
        one = new ThreadPoolExecutor(1, 1, IDLE_SECONDS, TimeUnit.SECONDS, new LinkedBlockingQueue<>(),
                task -> Threads.daemon(full, task));
        one.allowCoreThreadTimeOut(true);
    }

    @Override
    public void execute(Runnable task) {
        one.execute(() -> {
            running = Thread.currentThread();
            try {
                guarded(task);
            } finally {
                running = null;
            }
        });
    }

    /** Runs the task on the calling thread, and reports whatever it throws. */
    void guarded(Runnable task) {
        try {
            task.run();
        } catch (RuntimeException | Error e) {
            failed.accept(e);
        }
    }

    /** Starts the work on this thread. So it never completes in the caller's stack, on which Vert.x relies. */
    <T> CompletionStage<T> call(Supplier<CompletionStage<T>> work) {
        CompletableFuture<T> result = new CompletableFuture<>();
        execute(() -> Stages.into(result, Stages.of(work)));
        return result;
    }

    /** Runs the task on this thread after the delay, unless the timers are canceled. */
    void after(long delayMs, Runnable task) {
        CompletableFuture<Void> timer = Threads.delay(delayMs);
        timers.add(timer);
        timer.thenRun(() -> execute(() -> {
            timers.remove(timer);
            if (!timersCanceled) {
                task.run();
            }
        }));
        if (timersCanceled) {
            cancelTimers();
        }
    }

    /** Cancels the current and all later timers, which would retain a closed node. */
    void cancelTimers() {
        timersCanceled = true;
        timers.removeIf(timer -> timer.cancel(false));
    }

    /** Guards state that is confined to this thread. */
    void assertHere() {
        assert isHere() : "state of the dispatcher is used on " + Thread.currentThread().getName();
    }

    /** From now on, the thread exits as soon as it is idle. Later tasks still run. */
    void retire() {
        one.setKeepAliveTime(1, TimeUnit.MILLISECONDS);
    }

    /** Is this called from one of its tasks? Then nothing may wait for another. */
    boolean isHere() {
        return running == Thread.currentThread();
    }
}
