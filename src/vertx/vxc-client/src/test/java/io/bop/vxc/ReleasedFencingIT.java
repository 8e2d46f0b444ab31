package io.bop.vxc;

import static io.bop.vxc.testing.Wait.of;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bop.vxc.testing.Project;
import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Against releases that cannot fence a write. */
class ReleasedFencingIT {
    private static final int FORMAT_OF_FENCES = 6;

    @Test
    void aFencedWriteIsRejectedUntilTheServerIsUpgraded(@TempDir Path directory) throws IOException {
        for (Map.Entry<String, Integer> release : Project.releases().entrySet()) {
            if (release.getValue() < FORMAT_OF_FENCES) {
                check(Project.releasedPrograms(release.getKey()),
                        Files.createDirectory(directory.resolve(release.getKey())));
            }
        }
    }

    private static void check(Path programs, Path directory) {
        try (Vxcd server = Vxcd.cluster(programs, directory, 1)[0];
                VxcClient client = VxcClient.create(new VxcOptions(server.endpoint()).timeoutMs(Wait.HANG_MS))) {
            of(client.openSession(Wait.NEVER_MS));
            VxcCounter fenced = client.counter("c").fencedBy(of(client.lock("l").acquire(0)).get());
            LockedWritesIT.assertRejected(VxcError.EUNSUPPORTED, "upgrade", fenced.addAndGet(1));
            assertEquals(1, of(client.counter("c").addAndGet(1)));
            server.stop();
            server.start(Project.programs());
            Wait.until("the state is migrated", () -> of(fenced.addAndGet(1).handle((sum, error) -> error == null)));
            assertEquals(2, of(fenced.get()));
        }
    }
}
