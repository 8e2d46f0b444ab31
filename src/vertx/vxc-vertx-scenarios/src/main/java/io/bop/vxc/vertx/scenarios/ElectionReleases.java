package io.bop.vxc.vertx.scenarios;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bop.vxc.testing.Project;
import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import io.bop.vxc.vertx.node.ClusterMetrics;
import io.bop.vxc.vertx.node.Leader;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

/** Elections and meters with the server of each earlier release. */
public abstract class ElectionReleases extends Scenario {
    /** The first state format whose servers accept campaigns. */
    private static final int FORMAT_OF_ELECTIONS = 5;

    @Test
    void onlyCampaignsNeedANewerServer() throws IOException {
        for (Map.Entry<String, Integer> release : Project.releases().entrySet()) {
            check(release.getKey(), release.getValue());
        }
    }

    private void check(String release, int stateFormat) throws IOException {
        Vxcd server = closing(
                Vxcd.cluster(Project.releasedPrograms(release), Files.createDirectory(folder.resolve(release)), 1)[0]);
        Node node = join(config(server));
        MeterRegistry registry = new SimpleMeterRegistry();
        new ClusterMetrics(node.manager).bindTo(registry);
        Solo.Group job = new Solo.Group("job");
        if (stateFormat < FORMAT_OF_ELECTIONS) {
            failure(job.deploy(node.vertx), 0, "EUNSUPPORTED", "election job needs vxcd 0.3.0", "upgrade");
            assertEquals(0, job.started.size());
        } else {
            Solo.Group early = new Solo.Group("early");
            of(early.deploy(node.vertx));
            assertEquals(1, early.running.size());
        }

        long token = of(node.locking("lock", 0)).fencingToken();
        assertEquals(token, of(node.manager.election("lock").leader()).fencingToken());
        Wait.until("the call is measured",
                () -> registry.find("vxc.client.calls").tag("operation", "lock_get").timer() != null);
        List<Leader> seen = new CopyOnWriteArrayList<>();
        of(node.manager.election("other").watch(seen::add));
        of(node.locking("other", 0));
        Wait.until("the holder is reported", () -> seen.size() == 2 && seen.get(1).nodeId().equals(node.id()));

        server.stop();
        server.start(Project.programs());
        Wait.until("a campaign succeeds", () -> of(job.deploy(node.vertx).map(true).otherwise(false)));
        assertEquals(1, job.running.size());
    }
}
