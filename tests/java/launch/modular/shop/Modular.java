package shop;

import io.bop.vxc.vertx.data.SharedMap;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.shareddata.ClusterSerializable;
import java.io.Serializable;
import java.sql.Timestamp;
import java.util.HashSet;
import java.util.List;
import java.util.stream.Collectors;

/** An application in a named module. It finds the manager as a service and stores values of its own classes. */
public final class Modular {
    private static final class Order implements Serializable {
        private static final long serialVersionUID = 1;
        final HashSet<Timestamp> times = new HashSet<>(List.of(new Timestamp(1)));
    }

    public static final class Price implements ClusterSerializable {
        @Override
        public void writeToBuffer(Buffer buffer) {
            buffer.appendInt(320);
        }

        @Override
        public int readFromBuffer(int at, Buffer buffer) {
            return at + Integer.BYTES;
        }
    }

    public static void main(String[] arguments) {
        Vertx vertx = await(Vertx.clusteredVertx(new VertxOptions()));
        try {
            SharedMap<String, Object> map = SharedMap.of(await(vertx.sharedData().getAsyncMap("map")));
            await(map.put("key", new Order()));
            boolean replaced = await(map.replaceIfPresent("key", await(map.get("key")), new Price()));
            List<Object> values = await(map.valueStream().collect(Collectors.toList()));
            System.out.println(SharedMap.class.getModule() + " " + replaced + " " + values.get(0).getClass().getName());
        } finally {
            await(vertx.close());
        }
    }

    private static <T> T await(Future<T> future) {
        return future.toCompletionStage().toCompletableFuture().join();
    }
}
