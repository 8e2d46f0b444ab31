package io.bop.vxc.impl;

import java.util.Random;

/**
 * Exponential backoff for retry delays and timeouts, like {@code src/base/timing/backoff.h}. The caller keeps either
 * the number of failures or the previous delay. Durations must be positive.
 */
public final class ExponentialBackoff {
    private ExponentialBackoff() {
    }

    /**
     * Returns {@code initialMs}, doubled once for each failure, but at most {@code maxMs}. A negative count has
     * overflowed, and gives the maximum.
     */
    public static long delayMs(long initialMs, long maxMs, int failures) {
        return failures < 0 || failures >= Long.SIZE || initialMs > maxMs >> failures ? maxMs : initialMs << failures;
    }

    /** Returns twice {@code previousMs}, but at most {@code maxMs}. */
    public static long nextMs(long previousMs, long maxMs) {
        return delayMs(previousMs, maxMs, 1);
    }

    /**
     * Returns a random duration between half of {@code delayMs} and {@code delayMs}, so that callers that failed
     * together do not retry together. The delay must fit in an {@code int}.
     */
    public static long jitterMs(long delayMs, Random random) {
        return delayMs / 2 + random.nextInt(Math.toIntExact(delayMs) / 2 + 1);
    }
}
