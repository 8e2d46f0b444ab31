package io.bop.vxc;

import static io.bop.vxc.testing.Wait.of;
import static java.util.Arrays.asList;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.bop.vxc.testing.Vxcd;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

class MapChangesIT extends MapChanges {
    @Test
    void eachWatchGetsTheDetailThatItAskedFor() {
        connect(Vxcd.alone(directory.resolve("1")));
        Changes plain = watch(MAP);
        Changes existed = watch(MAP.withChanges(false));
        Changes old = watch(WatchTarget.map("m", KEY).withChanges(true));
        VxcMap map = client.map("m");
        of(map.put(KEY, bytes("")));
        of(map.put(KEY, bytes("b")));
        of(map.delete(KEY));
        of(map.put(KEY, bytes("c"), 1));
        assertEquals(asList("PUT k ->", "PUT+ k >b", "REMOVED k b>-", "PUT k ->c", "EXPIRED k c>-"), old.take(5));
        of(map.put(bytes("other"), bytes("d")));
        of(map.clear());
        assertEquals(asList("CLEARED - ->-"), old.take(1));
        assertEquals(asList("PUT k ->", "PUT+ k ->b", "REMOVED k ->-", "PUT k ->c", "EXPIRED k ->-", "PUT other ->d",
                "CLEARED - ->-"), existed.take(7));
        assertEquals(asList("PUT k ->", "PUT k ->b", "REMOVED k ->-", "PUT k ->c", "EXPIRED k ->-", "PUT other ->d",
                "CLEARED - ->-"), plain.take(7));
    }

    @Test
    void onlyMapsHaveChanges() {
        assertThrows(IllegalStateException.class, () -> WatchTarget.set("s").withChanges(false));
    }

    @Test
    void oldValuesHaveNoGapAcrossAFailover() {
        connect(Vxcd.cluster(directory, 3));
        Changes changes = watch(MAP.withChanges(true));
        Vxcd primary = nodes[(int) client.server().nodeId() - 1];
        List<String> expected = new ArrayList<>();
        List<CompletionStage<Void>> puts = new ArrayList<>();
        for (int i = 0; i < 400; i++) {
            puts.add(client.map("m").put(KEY, bytes("v" + i)));
            expected.add((i == 0 ? "PUT k -" : "PUT+ k v" + (i - 1)) + ">v" + i);
            if (i == 200) {
                of(puts.get(0));
                primary.kill();
            }
        }
        puts.forEach(put -> of(put));
        assertEquals(expected, changes.take(expected.size()));
    }
}
