package example;

import io.bop.vxc.vertx.BopClusterManager;
import io.vertx.core.Future;
import io.vertx.core.Vertx;

/** A read-modify-write that loses no update, even if this JVM pauses and loses the lock. */
public final class Fenced {
    private Fenced() {
    }

    public static Future<Void> restock(Vertx vertx) {
        return BopClusterManager.of(vertx).withLock("stock", fenced -> fenced.<String, Integer>getAsyncMap("stock")
                .compose(stock -> stock.get("tea").compose(old -> stock.put("tea", old == null ? 1 : old + 1))));
    }
}
