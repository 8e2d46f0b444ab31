package io.bop.vxc.vertx.data;

import io.vertx.core.VertxException;

/**
 * Reports that a lock was not granted in time because it is held. Any other failure of {@code getLock} means that the
 * request to the cluster failed.
 */
public final class LockTimeoutException extends VertxException {
    private static final long serialVersionUID = 1;

    private final String lockName;

    /** @param lockName the name of the lock */
    public LockTimeoutException(String lockName) {
        super("Timed out waiting to get lock " + lockName, true); // the text that all cluster managers have
        this.lockName = lockName;
    }

    /** Returns the name of the lock. */
    public String lockName() {
        return lockName;
    }
}
