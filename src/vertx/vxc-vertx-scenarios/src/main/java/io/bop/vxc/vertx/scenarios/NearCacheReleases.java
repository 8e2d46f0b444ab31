package io.bop.vxc.vertx.scenarios;

import io.bop.vxc.testing.Project;
import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import io.bop.vxc.vertx.data.SharedMap;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.junit.jupiter.api.Test;

/** The near cache with the servers of each earlier release. */
public abstract class NearCacheReleases extends NearCacheScenario {
    @Test
    void earlierReleasesInvalidateTheCache() {
        Project.releases().keySet().forEach(this::check);
    }

    private void check(String release) {
        Vxcd[] servers = Vxcd.cluster(Project.releasedPrograms(release), directory(release), 3);
        Arrays.stream(servers).forEach(this::closing);
        SharedMap<Object, Object> map = map(joinCaching(config(servers), "m", patient()), "m");
        SharedMap<Object, Object> theirs = map(join(config(servers)), "m");
        warm(map, "k", null);
        for (int i = 0; i < 20; i++) {
            of(theirs.put("k", i));
            assertCurrent(map, "k", i);
            of(map.put("k", -i));
            warm(map, "k", -i);
        }
        of(theirs.clear());
        assertCurrent(map, "k", null);
        of(theirs.put("k", "brief", 1000));
        of(map.size());
        Wait.until("it expires", () -> of(map.get("k")) == null);
        primary(servers).kill();
        of(theirs.put("k", "new"));
        assertCurrent(map, "other", null); // the first get after the failover bypasses the cache
        warm(map, "k", "new");
    }

    private Path directory(String release) {
        try {
            return Files.createDirectory(folder.resolve(release));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
