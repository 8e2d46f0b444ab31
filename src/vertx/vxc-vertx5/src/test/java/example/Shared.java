package example;

import io.bop.vxc.vertx.data.FencedLock;
import io.bop.vxc.vertx.data.MapWatch;
import io.bop.vxc.vertx.data.NearCacheStats;
import io.bop.vxc.vertx.data.SharedMap;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import io.vertx.core.streams.ReadStream;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/** Shared data: maps, counters and locks. */
public final class Shared {
    private Shared() {
    }

    /** A map and a counter that outlive all nodes. */
    public static Future<Long> order(Vertx vertx) {
        JsonObject order = new JsonObject().put("item", "tea").put("count", 2);
        return vertx.sharedData().getCounter("orders")
                .compose(orders -> orders.incrementAndGet())
                .compose(number -> vertx.sharedData().<Long, JsonObject>getAsyncMap("orders")
                        .compose(orders -> orders.put(number, order))
                        .map(number));
    }

    /** A lock whose token a store can check. */
    public static Future<Long> fenced(Vertx vertx) {
        return vertx.sharedData().getLockWithTimeout("deploy", 10_000).map(granted -> {
            FencedLock lock = (FencedLock) granted;
            lock.lost().onSuccess(reason -> System.out.println("stop: " + reason));
            long token = lock.fencingToken(); // send it with each write to the protected store
            lock.release();
            return token;
        });
    }

    /** Reads a map of any size. */
    public static Future<Integer> itemsOrdered(Vertx vertx) {
        return vertx.sharedData().<Long, JsonObject>getAsyncMap("orders").compose(map -> {
            ReadStream<JsonObject> orders = SharedMap.of(map).valueStream();
            return orders.collect(Collectors.summingInt(order -> order.getInteger("count")));
        });
    }

    /** Reads a map that has a near cache. */
    public static Future<NearCacheStats> cached(Vertx vertx) {
        return vertx.sharedData().<String, String>getAsyncMap("prices").compose(map -> {
            SharedMap<String, String> prices = SharedMap.of(map);
            return prices.get("tea") // may be served from memory
                    .compose(cached -> prices.getUncached("tea")) // always linearizable
                    .map(latest -> prices.nearCacheStats()); // hits, misses, evictions, entries and bytes
        });
    }

    /** Map operations beyond the Vert.x API. */
    public static Future<MapWatch> follow(Vertx vertx, Consumer<String> news) {
        return vertx.sharedData().<String, String>getClusterWideMap("prices").compose(map -> {
            SharedMap<String, String> prices = SharedMap.of(map);
            return prices.watch(change -> news.accept(change.type() + " " + change.key() + " " + change.value()))
                    .compose(watch -> prices.put("tea", "3.20").map(watch))
                    .compose(watch -> prices.setTtl("tea", 100).map(watch)); // only the expiry is reported
        });
    }
}
