package io.bop.vxc.vertx.node;

import java.util.Collections;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.function.Consumer;

/**
 * The threads of one node. They exit with the node, because a JVM that starts many nodes, as a test run does, would
 * otherwise accumulate thousands of idle ones. Thread-safe.
 */
final class OrderedThreads {
    private final Consumer<Throwable> failed;
    private final Set<OrderedThread> threads = Collections.newSetFromMap(new WeakHashMap<>()); // listeners are removed

    /** @param failed receives what a task throws */
    OrderedThreads(Consumer<Throwable> failed) {
        this.failed = failed;
    }

    synchronized OrderedThread create(String name) {
        OrderedThread thread = new OrderedThread(name, failed);
        threads.add(thread);
        return thread;
    }

    synchronized void retire() {
        threads.forEach(OrderedThread::retire);
    }
}
