package io.bop.vxc.vertx.scenarios;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.VxcClient;
import io.bop.vxc.VxcOptions;
import io.bop.vxc.testing.Measure;
import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;

/** What all scenarios use: servers, nodes, and their end. */
abstract class Scenario {
    /** A session that ends soon enough to be waited for, and bears a busy machine. */
    static final long SHORT_LEASE_MS = 5000;
    /** The expected duration of a call that fails without waiting for a timeout. */
    static final long PROMPT_MS = 2000;

    @TempDir
    protected Path folder;

    private final Deque<AutoCloseable> open = new ArrayDeque<>();

    /** Closed behind the test, the last one first. */
    <T extends AutoCloseable> T closing(T resource) {
        open.push(resource);
        return resource;
    }

    @AfterEach
    void closeAll() throws Exception {
        while (!open.isEmpty()) {
            open.pop().close();
        }
    }

    // ---- servers ----

    Vxcd alone() {
        return closing(Vxcd.alone(folder.resolve("data")));
    }

    /** Behind a proxy, for those who know no better. */
    Vxcd hidden() {
        return closing(Vxcd.hidden(folder.resolve("data")));
    }

    Vxcd[] three() {
        Vxcd[] nodes = Vxcd.cluster(folder, 3);
        for (Vxcd node : nodes) {
            closing(node);
        }
        return nodes;
    }

    VxcClient client(String endpoints) {
        return closing(VxcClient.create(new VxcOptions(endpoints).timeoutMs(Wait.HANG_MS)));
    }

    /** Which one is it now? */
    static Vxcd primary(Vxcd[] nodes) {
        try (VxcClient client = VxcClient.create(new VxcOptions(Vxcd.endpoints(nodes)).timeoutMs(Wait.HANG_MS))) {
            Wait.of(client.map("any").size()); // only the primary answers reads
            for (Vxcd node : nodes) {
                if (node.id == client.server().nodeId()) {
                    return node;
                }
            }
            throw new AssertionError("node " + client.server().nodeId() + " is none of these");
        }
    }

    // ---- nodes ----

    /** The timeouts exceed the hang timeout, so a call that completes has not waited for them. */
    static JsonObject config(String endpoints) {
        return new JsonObject().put("endpoints", endpoints).put("timeoutMs", Wait.NEVER_MS)
                .put("joinTimeoutMs", Wait.NEVER_MS).put("drainMs", 0)
                .put("closeGraceMs", SHORT_LEASE_MS); // a stalled client needs time to reconnect
    }

    static JsonObject config(Vxcd... servers) {
        return config(Vxcd.endpoints(servers));
    }

    Node join(JsonObject config) {
        return closing(Node.joined(config));
    }

    // ---- what is expected ----

    static <T> T of(Future<T> future) {
        return Node.of(future);
    }

    /** Asserts a failure whose message contains these strings, and measures its delay beyond expectedMs. */
    static Throwable failure(Future<?> future, long expectedMs, String... says) {
        long beganNs = System.nanoTime();
        AtomicReference<Throwable> failure = new AtomicReference<>();
        AtomicReference<Object> result = new AtomicReference<>();
        future.onComplete(outcome -> {
            result.set(outcome.result());
            failure.set(outcome.succeeded() ? new AssertionError("it has succeeded") : outcome.cause());
        });
        Wait.until("the call ends", () -> failure.get() != null);
        long tookMs = millisSince(beganNs);
        assertTrue(!(failure.get() instanceof AssertionError), () -> "no failure but " + result.get());
        Measure.report("failure_delay_ms", tookMs - expectedMs);
        for (String words : says) {
            assertTrue(String.valueOf(failure.get().getMessage()).contains(words),
                    () -> "\"" + words + "\" is not in: " + failure.get());
        }
        return failure.get();
    }

    /** The I/O threads of all clients in this JVM. */
    static long clientThreads() {
        return Thread.getAllStackTraces().keySet().stream().filter(each -> each.getName().startsWith("vxc-client"))
                .count();
    }

    /** Lets a fault last. Tests wait for conditions instead. */
    static void pause(long ms) {
        long beganNs = System.nanoTime();
        Wait.until("the pause ends", () -> millisSince(beganNs) >= ms);
    }

    static long millisSince(long ns) {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - ns);
    }

    /** A figure for whoever reads the log of the tests. */
    static void print(String format, Object... values) {
        System.out.println(String.format(format, values));
    }
}
