package io.bop.vxc.vertx.web.impl;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;

/**
 * Limits the number of concurrent waits. Unlike with a semaphore, an overdue wait no longer counts: undeploying a
 * verticle cancels its timers, so that its waits never end. Thread-safe.
 */
final class WaitLimit {
    private final int waitsMax;
    private final long waitNs;
    /** When the waits in progress began. */
    private final Deque<Long> beginningsNs = new ArrayDeque<>();

    WaitLimit(int waitsMax, long waitMs) {
        this.waitsMax = waitsMax;
        waitNs = TimeUnit.MILLISECONDS.toNanos(waitMs);
    }

    synchronized boolean tryBegin(long nowNs) {
        while (!beginningsNs.isEmpty() && nowNs - beginningsNs.peek() > waitNs) {
            beginningsNs.poll();
        }
        return beginningsNs.size() < waitsMax && beginningsNs.add(nowNs);
    }

    synchronized void end(long beganNs) {
        beginningsNs.remove(beganNs);
    }
}
