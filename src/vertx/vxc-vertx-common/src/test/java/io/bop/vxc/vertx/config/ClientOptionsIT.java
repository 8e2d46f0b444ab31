package io.bop.vxc.vertx.config;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bop.vxc.VxcClient;
import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import io.vertx.core.json.JsonObject;
import java.nio.file.Path;
import java.util.Arrays;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ClientOptionsIT {
    private static VxcClient client(String endpoints, JsonObject config) {
        return VxcClient.create(VxcConfig.load(config.put("timeoutMs", Wait.HANG_MS)).clientOptions(endpoints));
    }

    @Test
    void onlyGivenEndpointsPreventsFollowingARedirect(@TempDir Path directory) {
        Vxcd[] nodes = Vxcd.cluster(directory, 3);
        try (VxcClient any = client(Vxcd.endpoints(nodes), new JsonObject())) {
            Wait.of(any.map("map").size());
            Vxcd follower = Arrays.stream(nodes).filter(node -> node.id != any.server().nodeId()).findFirst().get();
            try (VxcClient free = client(follower.endpoint(), new JsonObject());
                    VxcClient pinned = client(follower.endpoint(), new JsonObject().put("onlyGivenEndpoints", true))) {
                assertEquals(0, Wait.of(free.map("map").size()));
                Wait.of(pinned.map("map").stale().size());
                // Linearizable reads need the primary. This one can only succeed if the follower was elected.
                Wait.of(pinned.map("map").withTimeout(500).size().exceptionally(noPrimary -> 0L));
                Wait.of(pinned.map("map").stale().size());
                assertEquals(follower.id, pinned.server().nodeId());
            }
        } finally {
            Arrays.stream(nodes).forEach(Vxcd::close);
        }
    }
}
