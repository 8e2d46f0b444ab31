package io.bop.vxc.vertx.scenarios;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bop.vxc.testing.Wait;
import io.bop.vxc.vertx.data.SharedMap;
import io.vertx.core.json.JsonObject;

/** What the scenarios of the near cache share. */
abstract class NearCacheScenario extends Scenario {
    /** Settings under which no entry is bypassed because of its age, so that only an invalidation causes a miss. */
    static JsonObject patient() {
        return new JsonObject().put("maxStalenessMs", Wait.NEVER_MS);
    }

    /** Joins with a near cache, and with a session that does not expire unless the configuration has a timeout. */
    Node joinCaching(JsonObject config, String pattern, JsonObject settings) {
        return join(new JsonObject().put("sessionTimeoutMs", Wait.NEVER_MS).mergeIn(config)
                .put("closeGraceMs", 0).put("nearCache", new JsonObject().put(pattern, settings)));
    }

    static SharedMap<Object, Object> map(Node node, String name) {
        return of(node.vertx.sharedData().getAsyncMap(name).map(SharedMap::of));
    }

    /** Reads the key until a get is a hit. Every get must return the expected value. */
    static void warm(SharedMap<Object, Object> map, Object key, Object expected) {
        Wait.until("a get of " + key + " is a hit", () -> {
            long hits = map.nearCacheStats().hits();
            assertEquals(expected, of(map.get(key)));
            return map.nearCacheStats().hits() > hits;
        });
    }

    /** Asserts the value after the events of all earlier writes, which precede the response to any read. */
    static void assertCurrent(SharedMap<Object, Object> map, Object key, Object expected) {
        of(map.size());
        warm(map, key, expected);
    }
}
