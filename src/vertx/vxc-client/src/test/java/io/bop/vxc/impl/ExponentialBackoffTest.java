package io.bop.vxc.impl;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Random;
import org.junit.jupiter.api.Test;

class ExponentialBackoffTest {
    @Test
    void delayDoublesUpToTheMaximum() {
        long[] expectedMs = {20, 40, 80, 160, 320, 640, 1000, 1000};
        long previousMs = 20;
        for (int failures = 0; failures < expectedMs.length; failures++) {
            assertEquals(expectedMs[failures], ExponentialBackoff.delayMs(20, 1000, failures));
            assertEquals(expectedMs[failures], previousMs);
            previousMs = ExponentialBackoff.nextMs(previousMs, 1000);
        }
        assertEquals(40, ExponentialBackoff.delayMs(20, 41, 1));
    }

    @Test
    void maximumTakesPrecedenceOverTheInitialDelay() {
        assertEquals(10, ExponentialBackoff.delayMs(20, 10, 0));
    }

    @Test
    void largeArgumentsDoNotOverflow() {
        for (int failures = 6; failures < 300; failures++) {
            assertEquals(1000, ExponentialBackoff.delayMs(20, 1000, failures));
        }
        assertEquals(1000, ExponentialBackoff.delayMs(20, 1000, Integer.MAX_VALUE));
        assertEquals(1000, ExponentialBackoff.delayMs(20, 1000, Integer.MIN_VALUE));
        assertEquals(1L << 62, ExponentialBackoff.delayMs(1, Long.MAX_VALUE, 62));
        assertEquals(Long.MAX_VALUE, ExponentialBackoff.delayMs(1, Long.MAX_VALUE, 63));
        assertEquals(Long.MAX_VALUE, ExponentialBackoff.nextMs(1L << 62, Long.MAX_VALUE));
    }

    @Test
    void jitterDrawsOneNumberFromTheUpperHalfOfTheDelay() {
        Random expected = new Random(1);
        Random random = new Random(1);
        for (int i = 0; i < 100; i++) {
            assertEquals(50 + expected.nextInt(51), ExponentialBackoff.jitterMs(100, random));
            assertEquals(2 + expected.nextInt(3), ExponentialBackoff.jitterMs(5, random));
        }
    }
}
