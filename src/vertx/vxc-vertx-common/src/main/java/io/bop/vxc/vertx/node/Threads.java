package io.bop.vxc.vertx.node;

import java.security.AccessController;
import java.security.PrivilegedAction;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/**
 * Threads, named as Vert.x names its own, for tools that tell threads by their names.
 *
 * @hidden
 */
public final class Threads {
    private static final AtomicInteger COUNT = new AtomicInteger();
    private static final ScheduledThreadPoolExecutor TIMER =
            new ScheduledThreadPoolExecutor(1, task -> shared(() -> new Thread(task, name("timer"))));
    /** Two at least, so that one slow task does not stop all others. */
    private static final int COMPUTING_MAX = Math.max(2, Runtime.getRuntime().availableProcessors());
    private static final ThreadPoolExecutor COMPUTING = new ThreadPoolExecutor(COMPUTING_MAX, COMPUTING_MAX, 1,
            TimeUnit.SECONDS, new LinkedBlockingQueue<>(), task -> shared(() -> new Thread(task, name("compute"))));

    static {
        COMPUTING.allowCoreThreadTimeOut(true);
        TIMER.setKeepAliveTime(1, TimeUnit.SECONDS);
        TIMER.allowCoreThreadTimeOut(true);
        TIMER.setRemoveOnCancelPolicy(true);
    }

    private Threads() {
    }

    static String name(String what) {
        return "vert.x-vxc-" + what + "-" + COUNT.getAndIncrement();
    }

    static Thread daemon(String name, Runnable task) {
        Thread thread = new Thread(task, name);
        thread.setDaemon(true);
        return thread;
    }

    /**
     * Creates a daemon thread that may outlive the application that happens to start it. It inherits neither the
     * context class loader nor the access control context, both of which would retain that application's classes.
     */
    public static <T extends Thread> T shared(Supplier<T> create) {
        T thread = AccessController.doPrivileged((PrivilegedAction<T>) create::get);
        thread.setContextClassLoader(Threads.class.getClassLoader());
        thread.setDaemon(true);
        return thread;
    }

    static void run(String what, Runnable task) {
        daemon(name(what), task).start();
    }

    /** Runs a task that may be slow, and that must not wait for a context or for a pool of the application. */
    public static void compute(Runnable task) {
        COMPUTING.execute(task);
    }

    /** Runs a short task after the delay. Unlike a Vert.x timer, it does not depend on an event loop. */
    static void after(long delayMs, Runnable task) {
        TIMER.schedule(() -> Stages.guarded(task), delayMs, TimeUnit.MILLISECONDS);
    }

    /** Returns a future that completes after the delay. Completing it earlier removes the timer. */
    static CompletableFuture<Void> delay(long delayMs) {
        CompletableFuture<Void> elapsed = new CompletableFuture<>();
        ScheduledFuture<?> timer = TIMER.schedule(() -> elapsed.complete(null), delayMs, TimeUnit.MILLISECONDS);
        Stages.then(elapsed, () -> timer.cancel(false));
        return elapsed;
    }

    /** Makes an exit of the JVM wait for the stage. Returns false if the exit has already begun. */
    static boolean delayExit(CompletableFuture<?> until) {
        Thread hook = new Thread(until::join, name("exit"));
        try {
            Runtime.getRuntime().addShutdownHook(hook);
        } catch (IllegalStateException exiting) {
            return false;
        }
        until.thenRun(() -> Runtime.getRuntime().removeShutdownHook(hook)); // fails harmlessly during the exit
        return true;
    }

    /**
     * Keeps the JVM from ending until the returned task runs. While a node joins there may be daemons only: main has
     * returned, and Vert.x starts its event loops when it has joined.
     */
    static Runnable holdJvm(String what) {
        CountDownLatch held = new CountDownLatch(1);
        Thread thread = new Thread(() -> {
            try {
                held.await();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt(); // whoever wants it to end may have it
            }
        }, name(what));
        thread.setDaemon(false);
        thread.start();
        return held::countDown;
    }
}
