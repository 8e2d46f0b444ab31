import com.hazelcast.core.EntryView;
import com.hazelcast.map.IMap;
import io.bop.vxc.vertx.BopClusterManager;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.json.JsonObject;
import io.vertx.core.shareddata.AsyncMap;
import io.vertx.core.spi.cluster.ClusterManager;
import io.vertx.spi.cluster.hazelcast.HazelcastClusterManager;
import java.util.Objects;

/** Runs the migration guide's recipe for copying a map from Hazelcast, and checks the copy. */
public final class CopyMap {
    private static final long HOUR_MS = 3_600_000;
    private static final long SHORT_TTL_MS = 5000;
    private static final long HANG_MS = 60_000;

    private CopyMap() {
    }

    static void copy(HazelcastClusterManager hazelcast, Vertx source, Vertx target, String name) {
        IMap<String, ?> expiry = hazelcast.getHazelcastInstance().getMap(name);
        AsyncMap<String, Object> from = await(source.sharedData().getAsyncMap(name));
        AsyncMap<String, Object> to = await(target.sharedData().getAsyncMap(name));
        await(from.entries()).forEach((key, value) -> {
            EntryView<String, ?> entry = expiry.getEntryView(key);
            long end = entry == null ? 0 : entry.getExpirationTime();
            long ttl = end - System.currentTimeMillis();
            if (ttl > 0) {
                await(end == Long.MAX_VALUE ? to.put(key, value) : to.put(key, value, ttl));
            }
        });
    }

    static <T> T await(Future<T> future) {
        return future.toCompletionStage().toCompletableFuture().join();
    }

    private static Vertx start(ClusterManager manager) {
        VertxOptions options = new VertxOptions();
        options.getEventBusOptions().setHost("127.0.0.1");
        return await(Vertx.builder().with(options).withClusterManager(manager).buildClustered());
    }

    private static void expect(String what, Object expected, Object actual) {
        if (!Objects.equals(expected, actual)) {
            throw new AssertionError(what + ": expected " + expected + ", but found " + actual);
        }
    }

    private static void check(HazelcastClusterManager hazelcast, Vertx source, Vertx target) throws Exception {
        AsyncMap<String, Object> from = await(source.sharedData().getAsyncMap("carts"));
        AsyncMap<String, Object> to = await(target.sharedData().getAsyncMap("carts"));
        JsonObject cart = new JsonObject().put("items", 2);
        await(from.put("lasting", 17));
        await(from.put("cart", cart, HOUR_MS));
        await(from.put("brief", "text", SHORT_TTL_MS));
        copy(hazelcast, source, target, "carts");
        long deadline = System.currentTimeMillis() + HANG_MS;
        while (await(to.get("brief")) != null && System.currentTimeMillis() < deadline) {
            Thread.sleep(50);
        }
        expect("the entry with a short TTL", null, await(to.get("brief")));
        expect("the entry with a long TTL", cart, await(to.get("cart")));
        expect("the entry without a TTL", 17, await(to.get("lasting")));
    }

    public static void main(String[] arguments) throws Exception {
        HazelcastClusterManager hazelcast = new HazelcastClusterManager();
        Vertx source = start(hazelcast);
        Vertx target = start(new BopClusterManager());
        try {
            check(hazelcast, source, target);
        } finally {
            await(target.close());
            await(source.close());
        }
    }
}
