package io.bop.vxc.net;

import io.bop.vxc.VxcError;
import io.bop.vxc.core.Core;
import java.io.IOException;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The thread that drives a client's core and connection: tasks of other threads, the socket, the clock. It never blocks
 * but in its selector. Whatever ends it, every call ends too.
 */
public final class Loop {
    /** Something to be done on the loop's thread, or told that it never will. */
    public interface Task {
        void run(long nowMs);

        /** The loop has ended; on whatever thread finds out. */
        void rejected();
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

    /** @param onEnd runs once, on the loop's thread, when all calls have ended */
    public Loop(Core core, Connection connection, Runnable onEnd) throws IOException {
        this.core = core;
        this.connection = connection;
        this.onEnd = onEnd;
        this.selector = Selector.open();
        this.thread = new Thread(this::run, "vxc-client-" + COUNT.incrementAndGet());
        thread.setDaemon(true);
    }

    /** The clock of the cores: never goes back, and counts pauses of the process. */
    public static long nowMs() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
    }

    public void start() {
        thread.start();
    }

    /** Any thread. */
    public void execute(Task task) {
        tasks.add(task);
        if (ended) {
            rejectAll();
        } else if (asleep) {
            wake();
        }
    }

    /** Ends the loop soon: calls under way end with ECANCELED. Any thread; again is fine. */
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

    /** What ended the loop; {@code null} if it is running or was stopped. Any thread. */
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
