package io.bop.vxc.vertx.config;

import io.bop.vxc.vertx.node.Threads;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/**
 * A file with POSIX record locks that copies of this class in several class loaders can use safely.
 *
 * <p>Such locks belong to the process: closing any descriptor of the file releases all of them. A channel is therefore
 * closed only while this JVM holds no lock on its file, which the JDK's JVM-wide lock table reveals. Until then it is
 * parked with the {@link Keeper}s. Only nonblocking channel operations are used, because an interrupt during a blocking
 * one closes the channel. Thread-safe.
 */
final class LockFile implements AutoCloseable {
    /** Where the second of the two ranges begins that {@link #isLocked} tests separately. */
    static final long SECOND_RANGE = 1L << 32;

    /** A string literal is the same object in all class loaders. Its text must be the same in all releases. */
    private static final Object JVM_MONITOR = "io.bop.vxc: record locks";

    // Guarded by JVM_MONITOR, as are all operations on channels.
    private static Keeper keeper; // of this class loader, or null
    private static int openCount;

    private final Path path;
    private final Object fileKey;
    private final FileChannel channel;
    private final List<FileLock> held = new ArrayList<>();
    private boolean closed;

    private LockFile(Path path, FileChannel channel) {
        this.path = path;
        this.channel = channel;
        fileKey = keyOf(path);
    }

    /** Opens the file, which is created if necessary. */
    static LockFile open(Path path) throws IOException {
        synchronized (JVM_MONITOR) {
            if (keeper == null) {
                Keeper created = Threads.shared(Keeper::new);
                created.start();
                keeper = created;
            }
            FileChannel channel = keeper.take(keyOf(path));
            if (channel == null) {
                channel = FileChannel.open(path, EnumSet.of(StandardOpenOption.CREATE, StandardOpenOption.WRITE),
                        Directories.PRIVATE_FILE);
            }
            openCount++;
            return new LockFile(path, channel);
        }
    }

    /** Locks a byte range exclusively. Returns false if this or another process holds a lock on any part of it. */
    boolean tryLock(long position, long size) throws IOException {
        synchronized (JVM_MONITOR) {
            try {
                FileLock lock = channel.tryLock(position, size, false);
                return lock != null && held.add(lock);
            } catch (OverlappingFileLockException e) {
                return false;
            }
        }
    }

    boolean tryLockAll() throws IOException {
        return tryLock(0, Long.MAX_VALUE);
    }

    /** Whether this or another process holds a lock on any part of the file. */
    boolean isLocked() throws IOException {
        synchronized (JVM_MONITOR) {
            try {
                return isLockedElsewhere(channel);
            } catch (OverlappingFileLockException e) {
                return true;
            }
        }
    }

    /**
     * Java can test a lock only by taking it, and this JVM may be paused at that moment. It therefore tests one range
     * at a time, which leaves the other one available to other processes.
     *
     * @throws OverlappingFileLockException if this JVM holds a lock
     */
    private static boolean isLockedElsewhere(FileChannel channel) throws IOException {
        boolean locked = false;
        for (long[] range : new long[][] {{0, SECOND_RANGE}, {SECOND_RANGE, Long.MAX_VALUE - SECOND_RANGE}}) {
            try (FileLock lock = channel.tryLock(range[0], range[1], false)) {
                locked |= lock == null;
            }
        }
        return locked;
    }

    /**
     * Whether another process holds an exclusive lock on this byte of a file in which this JVM holds no locks. The test
     * takes a shared lock, so that two tests do not see each other.
     */
    static boolean isLockedExclusively(Path path, long position) throws IOException {
        synchronized (JVM_MONITOR) {
            try (FileChannel file = FileChannel.open(path); FileLock lock = file.tryLock(position, 1, true)) {
                return lock == null;
            }
        }
    }

    /** Releases the lock that begins at this position, if there is one. */
    void unlock(long position) throws IOException {
        synchronized (JVM_MONITOR) {
            for (FileLock lock : new ArrayList<>(held)) {
                if (lock.position() == position) {
                    held.remove(lock);
                    lock.release();
                    JVM_MONITOR.notifyAll(); // a parked channel may now be closed
                }
            }
        }
    }

    void unlockAll() throws IOException {
        synchronized (JVM_MONITOR) {
            while (!held.isEmpty()) {
                unlock(held.get(0).position());
            }
        }
    }

    /** Whether the path no longer leads to the open file. */
    boolean isReplaced() {
        return fileKey == null || !fileKey.equals(keyOf(path));
    }

    /** Releases the locks that were taken through this object, and no others. */
    @Override
    public void close() throws IOException {
        synchronized (JVM_MONITOR) {
            unlockAll();
            if (!closed) {
                closed = true;
                if (!closeIfUnlocked(channel)) {
                    keeper.parked.put(channel, fileKey);
                }
                openCount--;
                JVM_MONITOR.notifyAll();
            }
        }
    }

    private static boolean closeIfUnlocked(FileChannel channel) {
        try {
            isLockedElsewhere(channel);
        } catch (OverlappingFileLockException e) {
            return false;
        } catch (IOException e) {
            // The JVM's lock table is checked first, so this JVM holds no lock.
        }
        try {
            channel.close();
        } catch (IOException e) {
            // Nothing was written, and the descriptor is released regardless.
        }
        return true;
    }

    /** Returns null if the file does not exist. Windows has no file keys, so a file's name stands for it there. */
    private static Object keyOf(Path path) {
        try {
            Object key = Files.readAttributes(path, BasicFileAttributes.class).fileKey();
            return key != null ? key : path.toAbsolutePath();
        } catch (IOException e) {
            return null;
        }
    }

    /**
     * Keeps the garbage collector from closing parked channels, and closes them once that is safe.
     *
     * <p>A class loader has a keeper while it has open files. The keepers of a JVM find each other among its threads,
     * and share one map that refers only to classes of the JDK. A closed application therefore leaves its channels to
     * the one that holds the locks, and can be unloaded. All releases must agree on the thread's name and on what
     * it supplies.
     */
    private static final class Keeper extends Thread implements Supplier<Map<FileChannel, Object>> {
        private static final String NAME = "vert.x-vxc-lock-files";

        private final Map<FileChannel, Object> parked; // the values are file keys

        Keeper() {
            super(NAME);
            Map<FileChannel, Object> shared = ofAnotherKeeper();
            parked = shared != null ? shared : new IdentityHashMap<>();
        }

        /** Returns the parked channels, or null if this thread is exiting. The caller holds JVM_MONITOR. */
        @Override
        public Map<FileChannel, Object> get() {
            return keeper == this ? parked : null;
        }

        /** Removes and returns a parked channel of this file, or null. */
        FileChannel take(Object fileKey) {
            for (FileChannel channel : parked.keySet()) {
                if (fileKey != null && fileKey.equals(parked.get(channel))) {
                    parked.remove(channel);
                    return channel;
                }
            }
            return null;
        }

        @Override
        public void run() {
            synchronized (JVM_MONITOR) {
                JVM_MONITOR.notifyAll(); // a keeper that remained as the last one may now exit
                while (isNeeded()) {
                    try {
                        JVM_MONITOR.wait();
                    } catch (InterruptedException e) {
                        // Exiting now would release the locks of another class loader.
                    }
                }
                keeper = null;
            }
        }

        private boolean isNeeded() {
            parked.keySet().removeIf(LockFile::closeIfUnlocked);
            return openCount > 0 || !parked.isEmpty() && ofAnotherKeeper() != parked;
        }

        @SuppressWarnings("unchecked") // the name identifies the type
        private Map<FileChannel, Object> ofAnotherKeeper() {
            for (Thread other : allThreads()) {
                if (other != this && other instanceof Supplier && other.getName().equals(NAME)) {
                    Object shared = ((Supplier<?>) other).get();
                    if (shared != null) {
                        return (Map<FileChannel, Object>) shared;
                    }
                }
            }
            return null;
        }

        /** The array ends with null elements. */
        private static Thread[] allThreads() {
            ThreadGroup root = Thread.currentThread().getThreadGroup();
            while (root.getParent() != null) {
                root = root.getParent();
            }
            Thread[] all = new Thread[root.activeCount() + 1];
            while (root.enumerate(all) == all.length) {
                all = new Thread[2 * all.length];
            }
            return all;
        }
    }
}
