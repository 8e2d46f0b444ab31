package io.bop.vxc.portable;

/**
 * Ends a node that is told to stop while one of its threads hangs in the module. No other thread of the module can run
 * then, including those that do this in the native node (tools/vxcd/shutdown.h).
 */
final class StopGuard {
    private static final long STALL_MS_MAX = 50_000; // as in the native node
    /** After a second signal, how long the module may take to exit by itself. */
    private static final long EXIT_MS_MAX = 2_000;
    private static final long CHECK_MS = 1_000;

    private final HostThreads threads;
    private boolean signaled;

    StopGuard(HostThreads threads) {
        this.threads = threads;
    }

    synchronized void onStopSignal() {
        boolean isRepeated = signaled;
        signaled = true;
        new Thread(() -> guard(isRepeated), "vxcd-stop").start();
    }

    private void guard(boolean isRepeated) {
        try {
            if (!isRepeated) {
                while (threads.yieldsWithin(STALL_MS_MAX)) {
                    Thread.sleep(CHECK_MS);
                }
                exit(Main.FATAL, "vxc: fatal: the shutdown made no progress for " + STALL_MS_MAX + " ms");
            } else if (!threads.yieldsWithin(EXIT_MS_MAX)) {
                exit(0, "vxcd: stopped by a second signal");
            }
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    private static void exit(int status, String message) throws InterruptedException {
        Thread report = new Thread(() -> System.err.println(message)); // blocks if nobody reads the log
        report.start();
        report.join(CHECK_MS);
        Runtime.getRuntime().halt(status);
    }
}
