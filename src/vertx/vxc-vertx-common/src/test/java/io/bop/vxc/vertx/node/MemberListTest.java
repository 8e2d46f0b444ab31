package io.bop.vxc.vertx.node;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bop.vxc.testing.Settings;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

class MemberListTest {
    @Test
    void snapshotsThatAreReadLaterShowTheirOwnMoment() {
        Random random = new Random(Settings.seed());
        MemberList members = new MemberList();
        Set<String> model = new LinkedHashSet<>();
        List<List<String>> expected = new ArrayList<>();
        List<List<String>> snapshots = new ArrayList<>();
        for (int i = 0; i < 2000; i++) {
            String id = "node " + random.nextInt(50);
            if (random.nextBoolean()) {
                assertEquals(model.add(id), members.add(id));
            } else {
                assertEquals(model.remove(id), members.remove(id));
            }
            expected.add(new ArrayList<>(model));
            snapshots.add(members.snapshot());
        }
        assertEquals(expected, snapshots);
    }
}
