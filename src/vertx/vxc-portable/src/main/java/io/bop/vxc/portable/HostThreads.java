package io.bop.vxc.portable;

import com.dylibso.chicory.runtime.GlobalInstance;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Runs the module's threads on threads of the JVM, one at a time.
 *
 * <p>The module is compiled for a single thread, so it has one stack pointer and one errno. A thread holds a lock while
 * it runs the module's code or uses its memory, and saves both values when it gives the lock up in order to block.
 */
final class HostThreads implements Host_Threads {
    /** Fair, so that a busy event loop cannot starve the thread that has finished a flush. */
    private final ReentrantLock lock = new ReentrantLock(true);
    private final Map<Integer, Condition> sleepers = new HashMap<>();
    private final ThreadLocal<Integer> current = new ThreadLocal<>();
    private Host_ModuleExports module;
    private GlobalInstance stackPointer;
    private int errnoAddress;

    void runMain(Host_ModuleExports exports) {
        lock.lock();
        module = exports;
        stackPointer = exports._StackPointer();
        errnoAddress = exports.errnoAddress();
        exports._start();
    }

    /** Lets other threads run, until the result is passed to {@link #resume}. */
    long suspend() {
        long context = save();
        lock.unlock();
        return context;
    }

    void resume(long context) {
        lock.lock();
        restore(context);
    }

    /** Whether the thread that runs the module lets another one run within this time. */
    boolean yieldsWithin(long ms) throws InterruptedException {
        if (!lock.tryLock(ms, TimeUnit.MILLISECONDS)) {
            return false;
        }
        lock.unlock();
        return true;
    }

    private long save() {
        long errno = module.memory().readInt(errnoAddress);
        return errno << 32 | Integer.toUnsignedLong((int) stackPointer.getValue());
    }

    private void restore(long context) {
        stackPointer.setValue((int) context);
        module.memory().writeI32(errnoAddress, (int) (context >>> 32));
    }

    @Override
    public int start(int thread) {
        int stackTop = module.memory().readInt(thread);
        try {
            new Thread(() -> {
                current.set(thread);
                resume(stackTop);
                module.runThread(thread);
                lock.unlock(); // not after an exception, which stops the process
            }, "vxcd").start();
            return 0;
        } catch (OutOfMemoryError e) {
            return -Errno.EAGAIN;
        }
    }

    @Override
    public int current() {
        Integer thread = current.get();
        return thread == null ? 0 : thread;
    }

    @Override
    public int sleep(int address, long waitNs) {
        Condition condition = sleepers.get(address);
        if (condition == null) {
            condition = lock.newCondition();
            sleepers.put(address, condition);
        }
        long context = save();
        try {
            if (waitNs >= 0) {
                condition.awaitNanos(waitNs);
            } else {
                condition.await();
            }
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
        restore(context);
        boolean woken = sleepers.get(address) != condition;
        if (!woken && !lock.hasWaiters(condition)) {
            sleepers.remove(address);
        }
        return woken ? 1 : 0;
    }

    @Override
    public void wake(int address) {
        Condition condition = sleepers.remove(address);
        if (condition != null) {
            condition.signalAll();
        }
    }
}
