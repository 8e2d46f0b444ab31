package example;

import io.bop.vxc.vertx.BopClusterManager;
import io.bop.vxc.vertx.data.MapWatch;
import io.bop.vxc.vertx.data.SharedCounter;
import io.bop.vxc.vertx.data.SharedMap;
import io.bop.vxc.vertx.data.SharedMultimap;
import io.bop.vxc.vertx.data.SharedSet;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.Set;
import java.util.function.Consumer;

/** Entry listeners, sets, multimaps and the removal of counters. */
public final class Listeners {
    private Listeners() {
    }

    /** The equivalent of Hazelcast's {@code IMap.addEntryListener}. */
    public static Future<MapWatch> followStock(Vertx vertx, Consumer<String> log) {
        return vertx.sharedData().<String, Integer>getAsyncMap("stock").compose(map -> {
            SharedMap<String, Integer> stock = SharedMap.of(map);
            return stock.watchEntries(true, change -> { // true: with old values
                switch (change.type()) {
                    case ADDED:
                        log.accept("added " + change.key() + ": " + change.value());
                        break;
                    case UPDATED:
                        log.accept("updated " + change.key() + ": " + change.oldValue() + " to " + change.value());
                        break;
                    case REMOVED:
                    case EXPIRED:
                        log.accept("removed " + change.key() + ": " + change.oldValue());
                        break;
                    default: // CLEARED or MISSED
                        log.accept("read the map again");
                }
            });
        });
    }

    /** A set and a multimap. */
    public static Future<Set<String>> enterRoom(Vertx vertx, Consumer<String> log) {
        BopClusterManager manager = BopClusterManager.of(vertx);
        SharedSet<String> online = manager.getSet("online");
        SharedMultimap<String, String> rooms = manager.getMultimap("rooms");
        return online.watch(change -> log.accept(change.type() + " " + change.element()))
                .compose(watch -> online.add("ada"))
                .compose(added -> rooms.put("lobby", "ada"))
                .compose(added -> rooms.get("lobby"));
    }

    /** Removes a counter that is no longer needed. */
    public static Future<Boolean> forgetVisits(Vertx vertx) {
        return vertx.sharedData().getCounter("visits").compose(visits -> SharedCounter.of(visits).remove());
    }
}
