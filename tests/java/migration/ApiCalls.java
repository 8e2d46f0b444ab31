import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.EventBus;
import io.vertx.core.eventbus.MessageConsumer;
import io.vertx.core.eventbus.ReplyException;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.core.shareddata.AsyncMap;
import io.vertx.core.shareddata.ClusterSerializable;
import io.vertx.core.shareddata.Counter;
import io.vertx.core.shareddata.Lock;
import io.vertx.core.shareddata.SharedData;
import io.vertx.core.spi.cluster.ClusterManager;
import java.io.PrintStream;
import java.io.Serializable;
import java.math.BigDecimal;
import java.sql.Timestamp;
import java.time.DayOfWeek;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.EnumSet;
import java.util.GregorianCalendar;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;

/** {@code ApiCalls MANAGER_CLASS OUTPUT}: calls Vert.x's cluster API and writes "case: outcome" for each case. */
public final class ApiCalls {
    private static final long HANG_MS = 60_000;

    private final Vertx vertx;
    private final ClusterManager manager;
    private final SharedData data;
    private final PrintStream output;

    private interface Case<T> {
        Object run(T subject) throws Exception;
    }

    /** Allowed by the configuration. Its equals() ignores the content. */
    static final class Entity implements Serializable {
        private static final long serialVersionUID = 1;
        final Object content;

        Entity(Object content) {
            this.content = content;
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof Entity;
        }

        @Override
        public int hashCode() {
            return 1;
        }
    }

    static final class Unlisted implements Serializable {
        private static final long serialVersionUID = 1;
    }

    public static class Empty implements ClusterSerializable {
        @Override
        public void writeToBuffer(Buffer buffer) {
        }

        @Override
        public int readFromBuffer(int at, Buffer buffer) {
            return at;
        }
    }

    private static final class Hidden extends Empty {
    }

    private ApiCalls(ClusterManager manager, PrintStream output) throws Exception {
        // Hazelcast's lock on Vert.x 5 is reentrant per worker thread. Until the pool is full, each call gets a new one.
        VertxOptions options = new VertxOptions().setWorkerPoolSize(200);
        options.getEventBusOptions().setHost("127.0.0.1");
        vertx = await(Vertx.builder().with(options).withClusterManager(manager).buildClustered());
        data = vertx.sharedData();
        this.manager = manager;
        this.output = output;
    }

    public static void main(String[] arguments) throws Exception {
        try (PrintStream output = new PrintStream(arguments[1], "UTF-8")) {
            ApiCalls calls = new ApiCalls(
                    (ClusterManager) Class.forName(arguments[0]).getConstructor().newInstance(), output);
            try {
                calls.countersAndLocks(); // first, while the worker pool still grows
                calls.maps();
                calls.timesToLive();
                calls.types();
                calls.blockingMaps();
                calls.eventBusAndMembers();
            } finally {
                await(calls.vertx.close());
            }
            calls.record("active after close", calls.manager::isActive);
        }
        System.exit(0);
    }

    private static <T> T await(Future<T> future) throws Exception {
        return future.toCompletionStage().toCompletableFuture().get(HANG_MS, TimeUnit.MILLISECONDS);
    }

    /** Each manager has its own exception classes, so a failed future is only "fails". */
    private static String outcome(Callable<Object> call) {
        try {
            return String.valueOf(call.call());
        } catch (ExecutionException e) {
            System.err.println(e);
            return e.getCause() instanceof ReplyException
                    ? "fails with " + ((ReplyException) e.getCause()).failureType() : "fails";
        } catch (Exception e) {
            System.err.println(e);
            return "throws " + e.getClass().getSimpleName();
        }
    }

    private void record(String name, Callable<Object> call) {
        output.println(name + ": " + outcome(call));
    }

    private void map(String name, Case<AsyncMap<Object, Object>> test) {
        record(name, () -> test.run(await(data.getClusterWideMap(name))));
    }

    /** The map holds a=1 and b=2. The outcome includes what it holds afterwards. */
    private void filled(String name, Case<AsyncMap<Object, Object>> test) {
        map(name, map -> {
            await(map.put("a", 1));
            await(map.put("b", 2));
            return outcome(() -> await((Future<?>) test.run(map))) + " " + new TreeMap<>(await(map.entries()));
        });
    }

    private void blocking(String name, Case<Map<Object, Object>> test) {
        record("blocking " + name, () -> {
            Map<Object, Object> map = manager.getSyncMap("blocking " + name);
            map.putAll(Map.of("a", 1, "b", 2));
            return outcome(() -> test.run(map)) + " " + new TreeMap<>(map);
        });
    }

    private static Set<Object> set(int capacity, Object... elements) {
        Set<Object> set = new HashSet<>(capacity);
        set.addAll(Arrays.asList(elements));
        return set;
    }

    private static Object nested(int depth) {
        return depth == 0 ? "leaf" : new Entity(nested(depth - 1));
    }

    private void maps() {
        for (String key : List.of("a", "absent")) {
            filled("get " + key, map -> map.get(key));
            filled("put " + key, map -> map.put(key, 9));
            filled("putIfAbsent " + key, map -> map.putIfAbsent(key, 9));
            filled("remove " + key, map -> map.remove(key));
            filled("replace " + key, map -> map.replace(key, 9));
            for (Object expected : List.of(1, 2, 1L)) {
                String suffix = key + " " + expected.getClass().getSimpleName() + " " + expected;
                filled("removeIfPresent " + suffix, map -> map.removeIfPresent(key, expected));
                filled("replaceIfPresent " + suffix, map -> map.replaceIfPresent(key, expected, 9));
            }
        }
        filled("clear", AsyncMap::clear);
        filled("size", AsyncMap::size);
        filled("keys", map -> map.keys().map(TreeSet::new));
        filled("values", map -> map.values().map(TreeSet::new));
        filled("change the result of keys", map -> map.keys().map(keys -> keys.remove("a")));
        filled("change the result of values", map -> map.values().map(values -> values.remove((Object) 1)));
        filled("change the result of entries", map -> map.entries().map(entries -> entries.remove("a")));
        filled("null key", map -> map.get(null));
        filled("null value", map -> map.put("a", null));
        filled("value that is not serializable", map -> map.put("a", new Object()));
        map("field that is not serializable", map -> await(map.put("a", new Entity(Optional.empty()))));
        map("key of 100 KiB", map -> await(map.put("k".repeat(100 << 10), 1)));
        map("value of 17 MiB", map -> await(map.put("a", new byte[17 << 20])));
        for (String name : List.of("", "a/b", "a@b", "\u540d")) {
            record("map named '" + name + "'",
                    () -> await(data.getClusterWideMap(name).compose(map -> map.put("a", 1))));
        }
    }

    private void timesToLive() {
        for (long ttl : new long[] {0, -1, HANG_MS * 10, Long.MAX_VALUE}) {
            filled("put with TTL " + ttl, map -> map.put("a", 9, ttl));
            filled("putIfAbsent with TTL " + ttl, map -> map.putIfAbsent("c", 9, ttl));
        }
        filled("replace with TTL", map -> map.replace("a", 9, HANG_MS * 10));
        filled("replaceIfPresent with TTL", map -> map.replaceIfPresent("a", 1, 9, HANG_MS * 10));
        expiry("get", map -> map.get("a"));
        expiry("put", map -> map.put("a", 2));
        expiry("putIfAbsent", map -> map.putIfAbsent("a", 2));
        expiry("replace", map -> map.replace("a", 2));
        expiry("replaceIfPresent", map -> map.replaceIfPresent("a", 1, 2));
    }

    /** Does an entry still expire after this call? The TTL is doubled until the call comes before the expiry. */
    private void expiry(String name, Case<AsyncMap<Object, Object>> test) {
        map("TTL after " + name, map -> {
            for (long ttl = 2000; ttl < HANG_MS; ttl *= 2) {
                await(map.put("earlier", 1, ttl));
                await(map.put("a", 1, ttl));
                await((Future<?>) test.run(map));
                if (await(map.get("earlier")) != null) {
                    await(map.put("later", 1, ttl + 1000)); // Hazelcast keeps expiry times in seconds
                    until(() -> await(map.get("later")) == null);
                    return await(map.get("a")) == null ? "expires" : "stays";
                }
            }
            throw new AssertionError("the machine is too slow");
        });
    }

    private static void until(Callable<Boolean> condition) throws Exception {
        long endNs = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(2 * HANG_MS);
        while (!condition.call()) {
            if (System.nanoTime() - endNs > 0) {
                throw new AssertionError("a condition never became true");
            }
            Thread.sleep(20);
        }
    }

    private void types() {
        Map<String, Object> samples = new LinkedHashMap<>();
        for (Object value : List.of("text", 1, 1L, (short) 1, (byte) 1, 1.5f, Double.NaN, true, 'c', new byte[] {1},
                new int[] {1}, new String[] {"a"}, Buffer.buffer("b"), new BigDecimal("1.10"), new UUID(1, 2),
                new Timestamp(1), new java.sql.Date(1), Instant.EPOCH, new GregorianCalendar(2024, 1, 29),
                DayOfWeek.MONDAY, EnumSet.of(DayOfWeek.MONDAY), set(64, "a", "b"), new HashMap<>(Map.of("a", 1)),
                new ArrayList<>(List.of(1)), Arrays.asList("a", 1), List.of(1), new TreeMap<>(Map.of("a", 1)),
                new JsonObject().put("a", 1), new JsonArray().add(1), new Empty(), new Hidden(), new Unlisted(),
                new PriorityQueue<>(List.of(1)))) {
            samples.put(value.getClass().getTypeName(), value);
        }
        samples.put("JSON with a decimal", new JsonObject().put("a", new BigDecimal("1.10")));
        samples.put("object with a set", new Entity(set(64, "a")));
        samples.put("100 nested objects", nested(100));
        samples.put("300 nested objects", nested(300));
        samples.forEach((name, value) -> map("type " + name, map -> {
            await(map.put("key", value));
            Object read = await(map.get("key"));
            List<Object> checks = new ArrayList<>(List.of(read.getClass() == value.getClass(),
                    Objects.deepEquals(read, value), await(map.replaceIfPresent("key", read, value)),
                    await(map.removeIfPresent("key", await(map.get("key"))))));
            await(map.clear());
            await(map.put(value, "value"));
            checks.add(await(map.get(value)));
            checks.add(await(map.get(await(map.keys()).iterator().next())));
            return checks;
        }));
        equal("sets of other capacities", set(16, "a", "b"), set(1024, "b", "a"));
        equal("sets filled in another order", set(16, "Aa", "BB"), set(16, "BB", "Aa"));
        equal("JSON in another order", new JsonObject("{\"a\":1,\"b\":2}"), new JsonObject("{\"b\":2,\"a\":1}"));
        equal("lists of other classes", new ArrayList<>(List.of(1)), List.of(1));
        equal("objects with other fields", new Entity(1), new Entity(2));
    }

    private void equal(String name, Object one, Object other) {
        map("equal keys, " + name, map -> await(map.put(one, 1).compose(done -> map.get(other))) != null);
        map("equal values, " + name, map -> await(map.put(1, one).compose(done -> map.removeIfPresent(1, other))));
    }

    private void blockingMaps() {
        blocking("is concurrent", map -> map instanceof ConcurrentMap);
        for (String key : List.of("a", "absent")) {
            blocking("put " + key, map -> map.put(key, 9));
            blocking("remove " + key, map -> map.remove(key, 1));
            blocking("replace " + key, map -> map.replace(key, 1, 9));
            blocking("getOrDefault " + key, map -> map.getOrDefault(key, 9));
            blocking("merge " + key, map -> map.merge(key, 9, (old, given) -> (int) old + (int) given));
            blocking("compute " + key, map -> map.compute(key, (same, old) -> old == null ? 9 : null));
            blocking("computeIfAbsent " + key, map -> map.computeIfAbsent(key, same -> 9));
            blocking("computeIfPresent " + key, map -> map.computeIfPresent(key, (same, old) -> 9));
        }
        blocking("replaceAll", map -> {
            map.replaceAll((key, old) -> (int) old * 2);
            return map.size();
        });
        blocking("containsValue", map -> List.of(map.containsValue(1), map.containsValue(9)));
        blocking("equals", map -> map.equals(Map.of("a", 1, "b", 2)));
        blocking("null key", map -> map.get(null));
        blocking("null value", map -> map.put("a", null));
        blocking("key that is not serializable", map -> map.get(new Object()));
        blocking("removal through a view", map -> map.keySet().remove("a"));
        blocking("view after a change", map -> {
            Collection<Object> values = map.values();
            map.put("c", 3);
            return values.size();
        });
        blocking("entry of the async map", map -> await(data.getClusterWideMap("blocking entry of the async map")
                .compose(same -> same.get("a"))));
    }

    private void countersAndLocks() {
        record("counter", () -> {
            Counter counter = await(data.getCounter("counter"));
            return List.of(await(counter.get()), await(counter.incrementAndGet()), await(counter.getAndIncrement()),
                    await(counter.decrementAndGet()), await(counter.addAndGet(5)), await(counter.getAndAdd(-2)),
                    await(counter.compareAndSet(0, 1)), await(counter.compareAndSet(4, Long.MAX_VALUE)),
                    await(counter.incrementAndGet()));
        });
        record("compareAndSet on a new counter",
                () -> await(data.getCounter("new").compose(counter -> counter.compareAndSet(0, 1))));
        for (String name : List.of("", "a/b", "a@b")) {
            record("counter named '" + name + "'",
                    () -> await(data.getCounter(name).compose(Counter::incrementAndGet)));
            record("lock named '" + name + "'", () -> await(data.getLockWithTimeout(name, HANG_MS)) != null);
        }
        record("lock that is held", () -> {
            await(data.getLock("held"));
            return await(data.getLockWithTimeout("held", 100).map("granted").otherwise(Throwable::getMessage));
        });
        record("free lock with timeout 0", () -> await(data.getLockWithTimeout("free", 0)) != null);
        record("lock with a negative timeout", () -> await(data.getLockWithTimeout("negative", -1)));
        record("lock that is released twice", () -> {
            Lock first = await(data.getLock("twice"));
            first.release();
            await(data.getLockWithTimeout("twice", HANG_MS));
            first.release();
            return await(data.getLockWithTimeout("twice", 500).map("granted").otherwise("still held"));
        });
    }

    private void eventBusAndMembers() {
        EventBus bus = vertx.eventBus();
        for (String address : List.of("address", "a/b", "")) {
            record("request to '" + address + "'", () -> {
                MessageConsumer<Object> consumer = bus.consumer(address, message -> message.reply(message.body()));
                await(registered(consumer));
                Object reply = await(bus.request(address, "ping")).body();
                await(consumer.unregister());
                return reply;
            });
        }
        record("request to nobody", () -> await(bus.request("nobody", "ping")));
        record("request to a local consumer", () -> {
            await(registered(bus.localConsumer("local", message -> message.reply("pong"))));
            return await(bus.request("local", "ping", new DeliveryOptions().setLocalOnly(true))).body();
        });
        record("members", () -> manager.getNodes().equals(List.of(manager.getNodeId())));
        record("node info", () -> manager.getNodeInfo().host());
        record("active", manager::isActive);
    }

    /** Vert.x 4 has only completionHandler(), and Vert.x 5 only completion(). */
    private static Future<?> registered(MessageConsumer<?> consumer) throws ReflectiveOperationException {
        try {
            return (Future<?>) MessageConsumer.class.getMethod("completion").invoke(consumer);
        } catch (NoSuchMethodException vertx4) {
            Promise<Void> promise = Promise.promise();
            MessageConsumer.class.getMethod("completionHandler", Handler.class).invoke(consumer, promise);
            return promise.future();
        }
    }
}
