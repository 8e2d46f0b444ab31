package io.bop.vxc;

import static io.bop.vxc.testing.Wait.of;
import static java.util.Arrays.asList;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bop.vxc.testing.Project;
import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Against releases that cannot report map changes. */
class ReleasedMapChangesIT extends MapChanges {
    private static final String RELEASE_0_2 = "dfb150954ffeef3c2c3be923e957a9431e29c864";
    private static final String OLD_PRIMARY = "the primary is older: upgrade";

    @ParameterizedTest
    @ValueSource(strings = {"e78a8946fa1f3af7ccafface95fb2ec773f17397", "5016105cd3b0d64722bfd00c033a761528e3582c"})
    void anOldServerRejectsTheWatchAndServesPlainOnes(String release) {
        connect(Vxcd.cluster(Project.releasedPrograms(release), directory, 1));
        assertUnsupported(OLD_PRIMARY);
        Changes plain = watch(MAP);
        of(client.map("m").put(KEY, bytes("a")));
        assertEquals(asList("PUT k ->a"), plain.take(1));
    }

    @Test
    void theWatchIsRejectedWhileAnOldMemberCouldBecomeThePrimary() {
        Path released = Project.releasedPrograms(RELEASE_0_2);
        connect(Vxcd.cluster(released, directory, 3, "--election-timeout", "1500"));
        of(client.map("m").put(KEY, bytes("a")));
        assertUnsupported(OLD_PRIMARY);
        upgrade(nodes[0]);
        upgrade(nodes[1]);
        Wait.until("an upgraded member is the primary", () -> {
            of(client.cluster().transferPrimary(1).exceptionally(failure -> null)); // it may be the primary already
            of(client.map("m").size()); // only the primary serves reads
            return client.server().nodeId() == 1;
        });
        assertUnsupported("runs an older release");
        upgrade(nodes[2]);
        Changes changes = watchOnceSupported(MAP.withChanges(true));
        of(client.map("m").put(KEY, bytes("b")));
        assertEquals(asList("PUT+ k a>b"), changes.take(1));
    }

    private static void upgrade(Vxcd node) {
        node.stop();
        node.start(Project.programs());
    }
}
