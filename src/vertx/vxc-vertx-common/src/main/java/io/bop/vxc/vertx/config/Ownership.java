package io.bop.vxc.vertx.config;

import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.ThreadLocalRandom;

/**
 * This JVM's share in a node, as locks on the file of {@code vxcd --owner-lock}. The kernel releases them when the JVM
 * exits. All releases must agree on the layout:
 *
 * <pre>
 *     byte 0       the supervisor: the one owner that may start the node
 *     byte 1       no owner; it is locked only as part of the whole file
 *     byte 2 …     one byte for each owner
 *     whole file   vxcd, from when the last owner has left until it has exited
 * </pre>
 *
 * Used by one thread at a time.
 */
final class Ownership implements AutoCloseable {
    private static final long SUPERVISOR = 0;
    private static final long UNOWNED = 1;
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
        owner = owner || file.tryLock(ThreadLocalRandom.current().nextLong(FIRST_OWNER, Integer.MAX_VALUE), 1);
        return owner;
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
        boolean others = !file.tryLockAll() && file.tryLock(UNOWNED, 1);
        file.unlockAll();
        return others;
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
