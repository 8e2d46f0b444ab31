package io.bop.vxc.vertx.scenarios;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bop.vxc.testing.Project;
import io.bop.vxc.testing.Vxcd;
import io.vertx.ext.web.Session;
import java.io.IOException;
import java.nio.file.Files;
import org.junit.jupiter.api.Test;

/** BopSessionStore with the servers of each earlier release. */
public abstract class WebSessionReleases extends WebSessionScenario {
    @Test
    void theStoreNeedsNoNewServer() throws IOException {
        for (String release : Project.releases().keySet()) {
            use(join(config(closing(Vxcd.cluster(Project.releasedPrograms(release),
                    Files.createDirectory(folder.resolve(release)), 1)[0]))));
            String id = create(stock);
            Session winner = load(id);
            Session loser = load(id);
            save(load(id));
            save(winner.put("n", 1));
            assertConflict(store.put(loser.put("n", 2)), "changed");
            of(regenerate(winner));
            assertEquals(1, value(winner.id(), "n"));
        }
    }
}
