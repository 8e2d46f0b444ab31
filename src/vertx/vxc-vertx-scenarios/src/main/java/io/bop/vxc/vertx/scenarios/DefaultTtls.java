package io.bop.vxc.vertx.scenarios;

import static java.util.Arrays.asList;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import io.bop.vxc.vertx.data.SharedMap;
import io.vertx.core.json.JsonObject;
import java.util.HashSet;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The setting {@code defaultTtlMs}. */
public abstract class DefaultTtls extends NearCacheScenario {
    private static final long TTL_MS = 200;

    private Node node;
    private Node plain; // without the setting

    @BeforeEach
    void begin() {
        Vxcd server = alone();
        node = joinCaching(config(server).put("defaultTtlMs", new JsonObject().put("*", TTL_MS).putNull("kept")), "m",
                patient());
        plain = join(config(server));
    }

    @Test
    void everyWriteWithoutATtlAppliesIt() {
        SharedMap<Object, Object> map = map(node, "m");
        Map<Object, Object> sync = node.manager.getSyncMap("m");
        for (int key = 0; key < 6; key++) {
            plain.put("m", "old" + key, "v");
        }
        of(map.put("put", "v"));
        of(map.putIfAbsent("putIfAbsent", "v"));
        of(map.replace("old0", "w"));
        of(map.replaceIfPresent("old1", "v", "w"));
        sync.put("sync put", "v");
        sync.putIfAbsent("sync putIfAbsent", "v");
        sync.computeIfAbsent("computeIfAbsent", key -> "v");
        sync.merge("merge", "v", (old, given) -> given);
        sync.replace("old2", "w");
        sync.replace("old3", "v", "w");
        sync.compute("old4", (key, old) -> "w");
        sync.entrySet().stream().filter(entry -> entry.getKey().equals("old5")).forEach(entry -> entry.setValue("w"));
        of(map.get("put"));
        Wait.until("all entries expire", sync::isEmpty);
        Wait.until("the near cache drops them", () -> of(map.get("put")) == null);
    }

    @Test
    void explicitTtlsAndExemptMapsAreNotAffected() {
        SharedMap<Object, Object> map = map(node, "m");
        node.put("kept", "k", "v");
        node.put("__vertx.other", "k", "v");
        of(map.put("explicit", "v", Wait.NEVER_MS));
        of(map.putIfAbsent("explicit", "not written"));
        for (String key : asList("extended", "unlimited", "rewritten")) {
            of(map.put(key, "v", Wait.NEVER_MS));
        }
        of(map.setTtl("extended", Wait.NEVER_MS));
        of(map.removeTtl("unlimited"));
        of(map.removeTtl("rewritten"));
        of(map.put("rewritten", "w"));
        Wait.until("the last write expires", () -> of(map.getUncached("rewritten")) == null);
        assertEquals(new HashSet<>(asList("explicit", "extended", "unlimited")), of(map.keys()));
        assertEquals(asList("v", "v"), asList(of(node.getting("kept", "k")), of(node.getting("__vertx.other", "k"))));
    }
}
