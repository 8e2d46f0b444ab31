package io.bop.vxc.vertx.scenarios;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.Limits;
import io.bop.vxc.testing.Project;
import io.bop.vxc.testing.Vxc;
import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import io.bop.vxc.vertx.data.SharedMap;
import io.vertx.core.Future;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/** One application changes TTLs before and after its cluster migrates to state format 8. */
public abstract class TtlChanges extends NearCacheScenario {
    private Vxcd server;

    /** Returns a running server in state format 7. */
    protected Vxcd startOldServer(Path data) {
        return Vxcd.alone(data, "--state-format", "7");
    }

    @Test
    void theyWorkInBothFormatsAndThenLeaveTheValueAlone() {
        Path data = folder.resolve("data");
        server = closing(startOldServer(data));
        Node node = joinCaching(config(server), "map", patient());
        SharedMap<Object, Object> map = map(node, "map");
        SharedMap<Object, Object> fenced =
                SharedMap.of(of(of(node.locking("lock", Wait.HANG_MS)).sharedData().getAsyncMap("map")));
        assertTtlChanges(fenced);
        assertTtlChanges(map);

        server.stop();
        server = closing(Vxcd.on(data, server.port));
        server.start(Project.programs());
        Wait.until("the state migrates", () -> Vxc.awaitOutput("--endpoints", server.endpoint(), "status", "-o", "json")
                .contains("\"state_format\":8"));
        assertTtlChanges(fenced);
        assertTtlChanges(map);

        of(fenced.put("large", new byte[Limits.VALUE_SIZE_MAX / 2 + 1])); // a request cannot contain it twice
        assertTrue(of(map.setTtl("large", Wait.NEVER_MS)));
        of(map.put("k", "cached"));
        warm(map, "k", "cached");
        assertTrue(of(map.setTtl("k", Wait.NEVER_MS)));
        long hits = map.nearCacheStats().hits();
        assertEquals("cached", of(map.get("k")));
        assertEquals(hits + 1, map.nearCacheStats().hits());
    }

    private void assertTtlChanges(SharedMap<Object, Object> map) {
        of(map.put("replaced", "old"));
        of(Future.all(map.setTtl("replaced", Wait.NEVER_MS), map.put("replaced", "new")));
        of(map.put("kept", "v", Wait.NEVER_MS));
        assertTrue(of(map.removeTtl("kept")));
        assertFalse(of(map.setTtl("missing", 1)));
        of(map.put("expiring", "v"));
        assertTrue(of(map.setTtl("expiring", 1)));
        Wait.until("it expires", () -> of(map.get("expiring")) == null);
        assertEquals("{\"key\":\"s:kept\",\"value\":\"s:v\"}\n{\"key\":\"s:replaced\",\"value\":\"s:new\"}\n",
                Vxc.awaitOutput("--endpoints", server.endpoint(), "map", "export", "map"));
    }
}
