package io.bop.vxc.vertx.node;

import io.bop.vxc.impl.ExponentialBackoff;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Computes the retry delays of background work. They grow while a failure requires an operator. Thread-safe.
 *
 * @hidden
 */
public final class Backoff {
    /** Milliseconds, half of them random: a server in trouble is asked four to eight times a second. */
    static final long DELAY_MS_MIN = 250;
    /** Milliseconds: also the time it takes to notice a new permission or a higher limit. */
    private static final long DELAY_MS_MAX = 4000;

    private long delayMs = DELAY_MS_MIN;

    /** The delay after this failure, in milliseconds. */
    public synchronized long after(Throwable failure) {
        boolean refused = Stages.isDeniedOrLimited(failure);
        long ms = refused ? delayMs : DELAY_MS_MIN;
        delayMs = refused ? ExponentialBackoff.nextMs(delayMs, DELAY_MS_MAX) : DELAY_MS_MIN;
        return jittered(ms);
    }

    static long jittered(long ms) {
        return ms / 2 + ThreadLocalRandom.current().nextLong(ms / 2);
    }

    public synchronized void reset() {
        delayMs = DELAY_MS_MIN;
    }
}
