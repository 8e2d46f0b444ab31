package io.bop.vxc.vertx.scenarios;

import static java.util.Arrays.asList;
import static java.util.Collections.singleton;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.VxcClient;
import io.bop.vxc.testing.Project;
import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import io.bop.vxc.vertx.data.SharedCounter;
import io.bop.vxc.vertx.data.SharedMap;
import io.bop.vxc.vertx.data.SharedMultimap;
import io.bop.vxc.vertx.data.SharedSet;
import io.bop.vxc.vertx.data.SharedWatch;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

/** The data API beyond the SPI with the servers of each earlier release. */
public abstract class DataReleases extends NearCacheScenario {
    /** The first state format in which a watch can report old values. */
    private static final int FORMAT_OF_ENTRY_CHANGES = 5;

    @Test
    void onlyEntryChangesNeedANewerServer() throws IOException {
        for (Map.Entry<String, Integer> release : Project.releases().entrySet()) {
            Vxcd server = closing(Vxcd.cluster(Project.releasedPrograms(release.getKey()),
                    Files.createDirectory(folder.resolve(release.getKey())), 1)[0]);
            check(server, release.getValue());
        }
    }

    private void check(Vxcd server, int stateFormat) {
        VxcClient operator = client(server.endpoint());
        Node node = join(config(server).put("defaultTtlMs", new JsonObject().put("m", 1)));
        long ownWatches = node.session(operator).watches();
        SharedMap<Object, Object> map = map(node, "m");
        SharedSet<Object> set = node.manager.getSet("s");
        SharedMultimap<Object, Object> multimap = node.manager.getMultimap("mm");
        List<String> changes = new CopyOnWriteArrayList<>();
        if (stateFormat < FORMAT_OF_ENTRY_CHANGES) {
            failure(map.watchEntries(false, change -> { }), 0, "EUNSUPPORTED", "0.3.0");
        }
        List<SharedWatch> watches = asList(of(map.watch(change -> changes.add(change.type().name()))),
                of(set.watch(change -> changes.add(change.type() + " " + change.element()))),
                of(multimap.watch("k", change -> changes.add(change.type() + " " + change.value()))));
        assertTrue(of(set.add("e")) && of(multimap.put("k", 1)) && of(multimap.put("other", 2)));
        assertEquals(singleton("e"), of(set.elements()));
        assertEquals(singleton(1), of(multimap.get("k")));
        assertEquals(1, of(multimap.removeKey("k")));
        of(map.put("k", "v"));
        Wait.until("the entry expires", () -> changes.contains("EXPIRED"));
        assertEquals(asList("ADDED e", "ADDED 1", "KEY_REMOVED null", "PUT", "EXPIRED"), changes);
        of(node.adding("c"));
        assertTrue(of(SharedCounter.of(of(node.vertx.sharedData().getCounter("c"))).remove()));
        watches.forEach(watch -> of(watch.close()));
        assertEquals(ownWatches, node.session(operator).watches());
    }
}
