package io.bop.vxc.vertx.config;

import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.ThreadLocalRandom;

/**
 * This JVM's share in a node, as locks on the file of {@code vxcd --owner-lock}. The kernel releases them when the JVM
 * exits. All releases must agree on the layout:
 *
 * <pre>
 *     byte 0       the supervisor: the owner that starts the node, unless it fails to do so in time
 *     byte 1       unused
 *     byte 2 …     one byte for each owner, in either range of {@link LockFile#isLocked}
 *     whole file   vxcd, from when the last owner has left until it has exited
 * </pre>
 *
 * Used by one thread at a time.
 */
final class Ownership implements AutoCloseable {
    private static final long SUPERVISOR = 0;
    private static final long FIRST_OWNER = 2;

    private final Path path;
    private LockFile file;
    private boolean owner;
    private boolean supervisor;

    Ownership(Path path) throws IOException {
        this.path = path;
        file = LockFile.open(path);
    }

    /** Becomes or remains an owner. Returns false if it must be retried, because a node is still shutting down. */
    boolean tryOwn() throws IOException {
        if (file.isReplaced()) {
            LockFile replaced = file;
            file = LockFile.open(path);
            owner = false;
            supervisor = false;
            replaced.close();
        }
        owner = owner || tryLockOwnerByte();
        return owner;
    }

    /** A JVM that is paused while it tests the file blocks one range; only vxcd blocks both. */
    private boolean tryLockOwnerByte() throws IOException {
        long position = ThreadLocalRandom.current().nextLong(FIRST_OWNER, Integer.MAX_VALUE);
        return file.tryLock(position, 1) || file.tryLock(LockFile.SECOND_RANGE + position, 1);
    }

    /** Becomes or remains the supervisor, unless another owner is. */
    boolean trySupervise() throws IOException {
        supervisor = supervisor || file.tryLock(SUPERVISOR, 1);
        return supervisor;
    }

    void stopSupervising() throws IOException {
        supervisor = false;
        file.unlock(SUPERVISOR);
    }

    /** Gives up the share, and returns whether other owners remain. May be repeated. */
    boolean leave() throws IOException {
        owner = false;
        supervisor = false;
        file.unlockAll();
        boolean others = file.isLocked() && tryLockOwnerByte();
        file.unlockAll();
        return others && file.isLocked(); // the first lock may have been that of a node that has exited since
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
