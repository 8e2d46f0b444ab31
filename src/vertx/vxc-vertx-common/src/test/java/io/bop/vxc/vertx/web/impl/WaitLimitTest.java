package io.bop.vxc.vertx.web.impl;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

class WaitLimitTest {
    private final WaitLimit limit = new WaitLimit(2, 1);

    @Test
    void aWaitThatEndsAdmitsAnother() {
        assertTrue(limit.tryBegin(0) && limit.tryBegin(1));
        assertFalse(limit.tryBegin(2));
        limit.end(1);
        assertTrue(limit.tryBegin(3));
        assertFalse(limit.tryBegin(4));
    }

    @Test
    void aWaitThatNeverEndsStopsCounting() {
        assertTrue(limit.tryBegin(0) && limit.tryBegin(10));
        assertFalse(limit.tryBegin(1_000_000));
        assertTrue(limit.tryBegin(1_000_001));
        limit.end(0);
        assertFalse(limit.tryBegin(1_000_002));
    }
}
