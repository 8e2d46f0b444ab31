package io.bop.vxc.portable;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import sun.misc.Signal;
import sun.misc.SignalHandler;

/** The module "process" of host.h. */
final class HostProcess implements Host_Process, SignalHandler {
    private static final String[] SIGNAL_NAMES = {"HUP", "INT", "USR1", "TERM"};
    private static final int SIGINT = 2;
    private static final int SIGTERM = 15;
    private static final int[] SIGNAL_NUMBERS = {1, SIGINT, 10, SIGTERM}; // the module's, not the operating system's
    /** The monotonic clock starts here, because the module subtracts timeouts from it and 0 means never. */
    private static final long START_NS = 1_000_000_000_000_000L;

    private final PagedMemory memory;
    private final HostThreads threads;
    private final StopGuard stopGuard;
    private final long originNs = System.nanoTime() - START_NS;
    private final SecureRandom random = new SecureRandom();
    private final FileOutputStream out = new FileOutputStream(FileDescriptor.out);
    private final FileOutputStream err = new FileOutputStream(FileDescriptor.err);
    private final BlockingQueue<Integer> signals = new LinkedBlockingQueue<>();

    HostProcess(PagedMemory memory, HostThreads threads) {
        this.memory = memory;
        this.threads = threads;
        stopGuard = new StopGuard(threads);
        for (String name : SIGNAL_NAMES) {
            install(name, this);
        }
    }

    private static void install(String name, SignalHandler handler) {
        try {
            Signal.handle(new Signal(name), handler);
        } catch (IllegalArgumentException e) {
            return; // this system lacks the signal, or the JVM uses it
        }
    }

    @Override
    public void handle(Signal signal) {
        for (int i = 0; i < SIGNAL_NAMES.length; i++) {
            if (SIGNAL_NAMES[i].equals(signal.getName())) {
                raise(SIGNAL_NUMBERS[i]);
            }
        }
    }

    @Override
    public void raise(int number) {
        signals.add(number);
        if (number == SIGINT || number == SIGTERM) {
            stopGuard.onStopSignal();
        }
    }

    @Override
    public int awaitSignal() {
        long context = threads.suspend();
        try {
            return signals.take();
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        } finally {
            threads.resume(context);
        }
    }

    /** Java cannot leave the terminal's process group. A handler, unlike SIG_IGN, also works on Windows. */
    @Override
    public void detach() {
        SignalHandler ignore = signal -> {};
        install("HUP", ignore);
        install("INT", ignore);
        install("TSTP", ignore);
    }

    @Override
    public int id() {
        return (int) ProcessHandle.current().pid();
    }

    @Override
    public long time(int wall) {
        if (wall == 0) {
            return System.nanoTime() - originNs;
        }
        Instant now = Instant.now();
        return now.getEpochSecond() * 1_000_000_000 + now.getNano();
    }

    @Override
    public void random(int address, int size) {
        byte[] bytes = new byte[size];
        random.nextBytes(bytes);
        memory.write(address, bytes);
    }

    @Override
    public int print(int stream, int address, int size) {
        byte[] bytes = memory.readBytes(address, size);
        long context = threads.suspend();
        try {
            (stream == 1 ? out : err).write(bytes);
            return size;
        } catch (IOException e) {
            return -Errno.of(e);
        } finally {
            threads.resume(context);
        }
    }
}
