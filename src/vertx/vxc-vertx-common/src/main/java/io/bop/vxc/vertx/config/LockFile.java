package io.bop.vxc.vertx.config;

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
import java.util.List;

/**
 * A file with POSIX record locks that copies of this class in several class loaders can use safely.
 *
 * <p>Such locks belong to the process: closing any descriptor of the file releases all of them. A channel is therefore
 * closed only while this JVM holds no lock on its file, which the JDK's JVM-wide lock table reveals. Until then it is
 * parked, and a thread keeps the garbage collector from closing it. Only nonblocking channel operations are used,
 * because an interrupt during a blocking one closes the channel. Thread-safe.
 */
final class LockFile implements AutoCloseable {
    /** A string literal is the same object in all class loaders. Its text must be the same in all releases. */
    private static final Object JVM_MONITOR = "io.bop.vxc: record locks";
    /** Guarded by JVM_MONITOR, as are all operations on channels. */
    private static final List<LockFile> PARKED = new ArrayList<>();

    private final Path path;
    private final Object fileKey;
    private final FileChannel channel;
    private final List<FileLock> held = new ArrayList<>();

    private LockFile(Path path) throws IOException {
        this.path = path;
        channel = FileChannel.open(path, EnumSet.of(StandardOpenOption.CREATE, StandardOpenOption.WRITE),
                Directories.PRIVATE_FILE);
        fileKey = keyOf(path);
    }

    /** Opens the file, which is created if necessary. */
    static LockFile open(Path path) throws IOException {
        synchronized (JVM_MONITOR) {
            for (LockFile parked : PARKED) {
                if (parked.path.equals(path) && !parked.isReplaced()) {
                    PARKED.remove(parked);
                    JVM_MONITOR.notifyAll();
                    return parked;
                }
            }
            return new LockFile(path);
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

    /** Releases the lock that begins at this position, if there is one. */
    void unlock(long position) throws IOException {
        synchronized (JVM_MONITOR) {
            for (FileLock lock : new ArrayList<>(held)) {
                if (lock.position() == position) {
                    held.remove(lock);
                    lock.release();
                }
            }
            JVM_MONITOR.notifyAll();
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
            if (!closeIfUnlocked()) {
                PARKED.add(this);
                Thread keeper = new Thread(this::closeLater, "vert.x-vxc-lock-file");
                keeper.setDaemon(true);
                keeper.start();
            }
        }
    }

    private boolean closeIfUnlocked() {
        try {
            channel.tryLock();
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

    private void closeLater() {
        synchronized (JVM_MONITOR) {
            while (PARKED.contains(this) && !closeIfUnlocked()) {
                try {
                    JVM_MONITOR.wait();
                } catch (InterruptedException e) {
                    // Exiting now would release the locks of another class loader.
                }
            }
            PARKED.remove(this);
        }
    }

    private static Object keyOf(Path path) {
        try {
            return Files.readAttributes(path, BasicFileAttributes.class).fileKey();
        } catch (IOException e) {
            return null;
        }
    }
}
