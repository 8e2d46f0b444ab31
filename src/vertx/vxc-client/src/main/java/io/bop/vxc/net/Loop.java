package io.bop.vxc.net;

import io.bop.vxc.VxcError;
import io.bop.vxc.core.Core;
import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The I/O thread of a client. It drives the core and the connection, runs tasks from other threads, and blocks only in
 * its selector. When it exits for any reason, all calls complete.
 *
 * @hidden
 */
public final class Loop {
    /** A task that either runs on the loop's thread or is rejected. */
    public interface Task {
        void run(long nowMs);

        /** Called if the loop has exited, on whichever thread detects that. */
        void rejected();
    }

    private static final class LoopThread extends Thread {
        LoopThread(Runnable body, String name) {
            super(body, name);
        }
    }

    private static final long SELECT_MS_MAX = 60_000;
    private static final AtomicInteger COUNT = new AtomicInteger();

    private final Core core;
    private final Connection connection;
    private final Runnable onEnd;
    private final Queue<Task> tasks = new ConcurrentLinkedQueue<>();
    private final Selector selector;
    /** Between waking the selector and closing it; the selector holds its own lock while it sleeps. */
    private final Object gate = new Object();
    private final Thread thread;
    private Task current; // taken from the queue, and not finished
    private Link registered;
    private SelectionKey key;
    private boolean readable; // something has arrived
    private volatile boolean asleep;
    private volatile boolean stopped;
    private volatile boolean ended;
    private volatile Throwable failure;

    /** @param onEnd runs once on the loop's thread, after all calls have completed */
    public Loop(Core core, Connection connection, Runnable onEnd) throws IOException {
        this.core = core;
        this.connection = connection;
        this.onEnd = onEnd;
        this.selector = Selector.open();
        this.thread = new LoopThread(this::run, "vxc-client-" + COUNT.incrementAndGet());
        thread.setDaemon(true);
    }

    /** Returns the time of the monotonic clock that the core uses. It advances during process pauses. */
    public static long nowMs() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
    }

    /** Returns whether the current thread belongs to any loop. */
    public static boolean isLoopThread() {
        return Thread.currentThread() instanceof LoopThread;
    }

    public void start() {
        thread.start();
    }

    /** Submits a task. Thread-safe. */
    public void execute(Task task) {
        tasks.add(task);
        if (ended) {
            rejectAll();
        } else if (asleep) {
            wake();
        }
    }

    /** Asks the loop to exit. Calls in flight fail with ECANCELED. Thread-safe and idempotent. */
    public void stop() {
        stopped = true;
        wake();
    }

    private void wake() {
        synchronized (gate) {
            if (selector.isOpen()) {
                selector.wakeup();
            }
        }
    }

    public boolean isEnded() {
        return ended;
    }

    /** Returns the error that terminated the loop, or {@code null} if it is running or was stopped. Thread-safe. */
    public Throwable failure() {
        return failure;
    }

    private void run() {
        try {
            while (!stopped) {
                turn();
            }
        } catch (Throwable e) { // the state of the core is unknown now, so it cannot go on
            failure = e;
        }
        end();
    }

    private void turn() throws IOException {
        long nowMs = nowMs();
        for (Task task; (task = tasks.poll()) != null; ) {
            current = task;
            task.run(nowMs);
            current = null;
        }
        connection.turn(nowMs(), readable);
        register();
        long waitMs = Math.min(connection.dueMs() - nowMs(), SELECT_MS_MAX);
        asleep = true;
        if (waitMs <= 0 || !tasks.isEmpty() || stopped) {
            selector.selectNow();
        } else {
            selector.select(waitMs);
        }
        asleep = false;
        readable = key != null && selector.selectedKeys().contains(key) && key.isValid() && key.isReadable();
        selector.selectedKeys().clear();
    }

    private void register() throws IOException {
        connection.forEachOtherLink((other, interest) -> {
            try {
                other.channel().register(selector, interest);
            } catch (ClosedChannelException e) {
                // the link fails at its next read or timeout
            }
        });
        Link link = connection.link();
        if (link != registered) {
            registered = link;
            key = link == null ? null : link.channel().register(selector, 0);
        }
        if (key != null && key.isValid()) {
            int interest = connection.interest();
            if (key.interestOps() != interest) {
                key.interestOps(interest);
            }
        }
    }

    private static void report(Throwable e) {
        Thread thread = Thread.currentThread();
        thread.getUncaughtExceptionHandler().uncaughtException(thread, e);
    }

    private void end() {
        attempt(connection::close);
        attempt(this::closeSelector);
        attempt(() -> core.failAll(failure == null ? VxcError.ECANCELED : VxcError.EIO,
                failure == null ? "the client was closed" : "the client has failed: " + failure));
        if (current != null) {
            attempt(current::rejected);
        }
        ended = true;
        attempt(this::rejectAll);
        attempt(onEnd);
        if (failure != null) {
            report(failure);
        }
    }

    /** A step that fails must not keep the later ones from completing calls and notifying the owner. */
    private static void attempt(Runnable step) {
        try {
            step.run();
        } catch (RuntimeException | Error e) {
            report(e);
        }
    }

    private void closeSelector() {
        try {
            synchronized (gate) {
                selector.close();
            }
        } catch (IOException e) {
            // nobody waits on it any more
        }
    }

    private void rejectAll() {
        for (Task task; (task = tasks.poll()) != null; ) {
            task.rejected();
        }
    }
}
