package example;

import io.bop.vxc.vertx.data.FencedLock;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.shareddata.SharedData;

/** A read-modify-write that loses no update, even if this JVM pauses and loses the lock. */
public final class Fenced {
    private Fenced() {
    }

    public static Future<Void> restock(Vertx vertx) {
        return vertx.sharedData().getLock("stock").compose(lock -> {
            SharedData fenced = ((FencedLock) lock).sharedData(); // its writes fail once the lock is lost
            return fenced.<String, Integer>getAsyncMap("stock")
                    .compose(stock -> stock.get("tea").compose(old -> stock.put("tea", old == null ? 1 : old + 1)))
                    .onComplete(done -> lock.release());
        });
    }
}
