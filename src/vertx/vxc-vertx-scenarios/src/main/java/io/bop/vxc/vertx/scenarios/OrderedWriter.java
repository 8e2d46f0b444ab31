package io.bop.vxc.vertx.scenarios;

import io.bop.vxc.VxcException;
import io.bop.vxc.testing.Wait;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.shareddata.AsyncMap;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;

/**
 * Pipelines calls on its own keys of a map from one caller, and checks their results against a model that applies them
 * in submission order. A failed write has no effect, and one with an unknown outcome may have one, so the model has a
 * set of possible values for each key. The package's methods are for other threads.
 */
final class OrderedWriter {
    static final String MAP = "ordered";

    private static final long ABSENT = 0; // any other value is identified by the number of the call that wrote it
    private static final int KEYS = 40;
    private static final int TICK_MS = 10;
    private static final int BURST_CALLS = 300; // their responses exceed the response cache
    private static final int TICKS_PER_BURST = 200;
    private static final int PENDING_MAX = 1500;
    private static final int USUAL_SIZE_MAX = 20_000;
    private static final int LARGE_SIZE_MAX = 600_000;
    private static final int CALLS_PER_LARGE_VALUE = 300;

    enum Operation { REMOVE, PUT, REPLACE, GET }

    private final class Call {
        final long number = ++submitted;
        final Operation operation;
        final String key;
        Future<String> result;

        Call(Operation operation, String key) {
            this.operation = operation;
            this.key = key;
        }

        @Override
        public String toString() {
            return "call " + number + " (" + operation + " " + key + ")";
        }
    }

    private final Vertx vertx;
    private final Caller caller;
    private final String prefix;
    private final Random random;
    private final Deque<Call> pending = new ArrayDeque<>();
    private final Map<String, Set<Long>> model = new HashMap<>();
    private final Map<String, Integer> failures = new TreeMap<>();
    private final AsyncMap<String, String> map;
    private long submitted;
    private long lastSuccess;
    private volatile long timer = -1;
    private String violation; // the first one

    OrderedWriter(Node node, Caller caller, String prefix, long seed) {
        this.caller = caller;
        this.prefix = prefix;
        vertx = node.vertx;
        map = Node.of(vertx.sharedData().getClusterWideMap(MAP));
        random = new Random(seed);
    }

    static OrderedWriter deploy(Node node, String prefix, long seed) {
        return new OrderedWriter(node, new Caller(Caller.Kind.EVENT_LOOP, node), prefix, seed);
    }

    // ---- calls ----

    /** Submits the operations for each key, without waiting for any. */
    void pipeline(int keys, int valueSize, Operation... operations) {
        caller.call(() -> {
            for (int key = 0; key < keys; key++) {
                for (Operation operation : operations) {
                    submit(operation, key, valueSize);
                }
            }
            return null;
        });
    }

    /** Starts a steady stream of random calls, with occasional bursts. */
    void startStream() {
        timer = vertx.setPeriodic(TICK_MS, id -> caller.execute(() -> {
            if (timer != id) {
                return; // it was queued when the stream stopped
            }
            int count = random.nextInt(TICKS_PER_BURST) == 0 ? BURST_CALLS : 1;
            for (int i = 0; i < count && pending.size() < PENDING_MAX; i++) {
                int sizeMax = random.nextInt(CALLS_PER_LARGE_VALUE) == 0 ? LARGE_SIZE_MAX : USUAL_SIZE_MAX;
                submit(randomOperation(), random.nextInt(KEYS), random.nextInt(random.nextInt(4) == 0 ? 100 : sizeMax));
            }
        }));
    }

    private Operation randomOperation() {
        return random.nextInt(4) == 0 ? Operation.PUT : Operation.values()[random.nextInt(Operation.values().length)];
    }

    private void submit(Operation operation, int key, int valueSize) {
        Call call = new Call(operation, prefix + "-" + key);
        switch (operation) {
            case REMOVE:
                call.result = map.remove(call.key);
                break;
            case PUT:
                call.result = map.put(call.key, value(call.number, valueSize)).mapEmpty();
                break;
            case REPLACE:
                call.result = map.replace(call.key, value(call.number, valueSize));
                break;
            default:
                call.result = map.get(call.key);
        }
        pending.add(call);
        call.result.onComplete(outcome -> caller.execute(() -> {
            while (!pending.isEmpty() && pending.peek().result.isComplete()) {
                apply(pending.remove());
            }
        }));
    }

    private static String value(long number, int size) {
        char[] padding = new char[size];
        Arrays.fill(padding, 'v');
        return number + ":" + new String(padding);
    }

    private static long numberOf(String value) {
        return value == null ? ABSENT : Long.parseLong(value.substring(0, value.indexOf(':')));
    }

    // ---- the model ----

    private void apply(Call call) {
        Set<Long> possible = model.computeIfAbsent(call.key, key -> new TreeSet<>(Collections.singleton(ABSENT)));
        if (call.result.succeeded() && call.operation == Operation.GET) {
            expect(withLaterWrites(possible, call.key), numberOf(call.result.result()), call.toString());
        } else if (call.result.succeeded()) {
            lastSuccess = call.number;
            long found = numberOf(call.result.result());
            if (call.operation != Operation.PUT) {
                expect(possible, found, call.toString());
            }
            possible.clear();
            possible.add(effect(call, found));
        } else if (call.result.cause() instanceof VxcException) {
            VxcException failure = (VxcException) call.result.cause();
            failures.merge(failure.isUnknown() ? "unknown" : failure.error().name(), 1, Integer::sum);
            if (failure.isUnknown()) {
                new TreeSet<>(possible).forEach(before -> possible.add(effect(call, before)));
            }
        } else if (violation == null) {
            violation = call + " failed without an outcome: " + call.result.cause();
        }
    }

    /** A read follows the earlier writes, but if it is resent, later ones may already have taken effect. */
    private Set<Long> withLaterWrites(Set<Long> possible, String key) {
        Set<Long> all = new TreeSet<>(possible);
        pending.stream().filter(later -> later.key.equals(key) && later.operation != Operation.GET)
                .forEach(later -> all.add(later.operation == Operation.REMOVE ? ABSENT : later.number));
        return all;
    }

    private static long effect(Call call, long before) {
        switch (call.operation) {
            case REMOVE:
                return ABSENT;
            case PUT:
                return call.number;
            case REPLACE:
                return before == ABSENT ? ABSENT : call.number;
            default:
                return before;
        }
    }

    private void expect(Set<Long> possible, long found, String reader) {
        if (violation == null && !possible.contains(found)) {
            violation = reader + " found the value of call " + found + " instead of " + possible + " (0: no entry)";
        }
    }

    // ---- checks ----

    /** Waits until a write succeeds that is submitted after this many more calls. */
    void awaitProgress(int calls) {
        long target = caller.call(() -> submitted) + calls;
        Wait.until("writer " + prefix + " makes progress", () -> checked(() -> lastSuccess > target));
    }

    void awaitCalls() {
        Wait.until("all calls complete", () -> checked(pending::isEmpty));
    }

    /** Stops the stream, waits for all calls, and compares the map with the model. */
    void verify() {
        vertx.cancelTimer(timer);
        timer = -1;
        awaitCalls();
        // Once a later write has succeeded, one with an unknown outcome can no longer take effect.
        Wait.until("a last write succeeds", () -> Node.of(map.remove("none").map(true).otherwise(false)));
        Map<String, String> stored = new HashMap<>();
        Wait.until("the map is read", () -> Node.of(map.entries().map(entries -> {
            stored.putAll(entries);
            return true;
        }).otherwise(false)));
        caller.call(() -> {
            model.forEach((key, possible) -> expect(possible, numberOf(stored.get(key)), "the last read of " + key));
            return null;
        });
        checked(() -> null);
    }

    /** The number of failed calls by their error, or by "unknown". */
    Map<String, Integer> failures() {
        return caller.call(() -> new TreeMap<>(failures));
    }

    String summary() {
        return caller.call(() -> submitted + " calls, failures: " + failures);
    }

    private <T> T checked(Supplier<T> query) {
        return caller.call(() -> {
            if (violation != null) {
                throw new AssertionError(violation);
            }
            return query.get();
        });
    }
}
