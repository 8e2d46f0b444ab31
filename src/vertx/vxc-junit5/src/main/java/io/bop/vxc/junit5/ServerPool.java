package io.bop.vxc.junit5;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.extension.ExtensionConfigurationException;

/**
 * The servers of a test run. Each is leased to one test at a time, which may therefore stop it. Servers are started on
 * demand and reused, because a start takes longer than most tests. Thread-safe.
 */
final class ServerPool {
    /** The JUnit configuration parameter that limits the servers. The prefix "vxc." is the cluster manager's. */
    static final String SERVERS_MAX = "io.bop.vxc.junit5.maxServers";

    /** The default limit is the number of processors, within these bounds: a server needs up to 160 MiB of disk. */
    private static final int DEFAULT_SERVERS_MIN = 2;
    private static final int DEFAULT_SERVERS_MAX = 8;

    private final UnaryOperator<String> properties;
    private final int serversMax;
    private final Deque<TestServer> idle = new ArrayDeque<>(); // guarded by this
    private final List<Thread> holders = new ArrayList<>(); // one for each lease; guarded by this

    /** @param parameters JUnit's configuration parameters, which include the system properties */
    ServerPool(Function<String, Optional<String>> parameters) {
        Parameters.check();
        int processors = Runtime.getRuntime().availableProcessors();
        serversMax = parameters.apply(SERVERS_MAX).map(ServerPool::parseLimit)
                .orElse(Math.max(DEFAULT_SERVERS_MIN, Math.min(DEFAULT_SERVERS_MAX, processors)));
        properties = name -> parameters.apply(name).orElse(null);
    }

    private static int parseLimit(String text) {
        if (!text.trim().matches("[1-9][0-9]{0,8}")) {
            throw new ExtensionConfigurationException(SERVERS_MAX + " must be a positive number, but is: " + text);
        }
        return Integer.parseInt(text.trim());
    }

    /** Returns a running server. At the limit, it waits for another test to end. */
    TestServer lease() {
        TestServer server = reserve();
        try {
            return server != null ? server : new TestServer(properties);
        } catch (RuntimeException | Error e) {
            endLease(null);
            throw e;
        }
    }

    /** Returns an idle server, or null if the caller is to start one. */
    private synchronized TestServer reserve() {
        // A thread that waits for the dynamic tests of a factory runs other tests, and must not wait for itself.
        while (holders.size() >= serversMax && !holders.contains(Thread.currentThread())) {
            try {
                wait();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new IllegalStateException("interrupted while waiting for one of " + serversMax + " test servers ("
                        + SERVERS_MAX + ")", e);
            }
        }
        holders.add(Thread.currentThread());
        return idle.poll();
    }

    /** Ends a lease, on the thread that has taken it. */
    void release(TestServer server, boolean reusable) {
        try {
            if (!reusable) {
                server.close();
            }
        } finally {
            endLease(reusable ? server : null);
        }
    }

    private synchronized void endLease(TestServer reusable) {
        holders.remove(Thread.currentThread());
        if (reusable != null) {
            idle.push(reusable);
        }
        notifyAll();
    }

    /** Stops the servers and deletes their directories. All tests have ended. */
    synchronized void close() {
        while (!idle.isEmpty()) {
            idle.pop().close();
        }
    }
}
