package io.bop.vxc;

import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/** Runs what callers are told, in its order: on their executor, or on one daemon thread that goes when it is idle. */
final class Dispatcher {
    private static final long IDLE_SECONDS = 10;
    private static final AtomicInteger COUNT = new AtomicInteger();

    private final Executor executor;
    private final AtomicInteger unfinished = new AtomicInteger(); // tasks given to the executor
    private volatile Thread here; // runs a task now

    Dispatcher(Executor given) {
        executor = given != null ? given : ownThread();
    }

    private static Executor ownThread() {
        String name = "vxc-dispatch-" + COUNT.incrementAndGet();
        ThreadPoolExecutor pool = new ThreadPoolExecutor(
                1, 1, IDLE_SECONDS, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), task -> {
                    Thread thread = new Thread(task, name);
                    thread.setDaemon(true);
                    return thread;
                });
        pool.allowCoreThreadTimeOut(true);
        return pool;
    }

    void execute(Runnable task) {
        unfinished.incrementAndGet();
        Runnable guarded = () -> {
            try {
                run(task);
            } finally {
                unfinished.decrementAndGet();
            }
        };
        try {
            executor.execute(guarded);
        } catch (RejectedExecutionException | OutOfMemoryError e) {
            // The executor has ended, or cannot start a thread: a stage completes all the same.
            guarded.run();
        }
    }

    /** Runs the task on this thread if all earlier ones have finished, and otherwise after them on the executor. */
    void executeDirectly(Runnable task) {
        if (unfinished.get() == 0) {
            run(task);
        } else {
            execute(task);
        }
    }

    private void run(Runnable task) {
        Thread thread = Thread.currentThread();
        Thread outer = here; // a direct executor runs one task within another
        here = thread;
        try {
            task.run();
        } catch (Throwable e) { // of a listener: it must not end the others
            thread.getUncaughtExceptionHandler().uncaughtException(thread, e);
        } finally {
            here = outer == thread ? outer : null;
        }
    }

    /** Is this called from a task? */
    boolean isHere() {
        return here == Thread.currentThread();
    }
}
