package io.bop.vxc.vertx.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.vertx.core.spi.cluster.NodeListener;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

/** What listeners are told, and what they see meanwhile. The node is "b". */
class MembershipTest {
    private final Membership members = new Membership("b", () -> Runnable::run);

    /** Notes each change with the view at that time. */
    private final class Told implements NodeListener {
        final List<String> news = new ArrayList<>();

        @Override
        public void nodeAdded(String node) {
            news.add("+" + node + members.nodes());
        }

        @Override
        public void nodeLeft(String node) {
            news.add("-" + node + members.nodes());
        }

        List<String> take() {
            List<String> all = new ArrayList<>(news);
            news.clear();
            return all;
        }
    }

    private Told listen() {
        Told told = new Told();
        members.listener(told);
        return told;
    }

    @Test
    void anApplicationGetsEveryWithheldChangeIfTheSessionSurvives() {
        members.update(Arrays.asList("a", "b"));
        Told told = listen();
        members.cutOff();
        members.left("a");
        members.joined("a");
        assertEquals(Arrays.asList("a", "b"), members.nodes());
        assertEquals(Collections.emptyList(), told.take());
        members.back();
        assertEquals(Arrays.asList("-a[b]", "+a[b, a]"), told.take());
    }

    @Test
    void anApplicationGetsTheNetChangeAfterALostSession() {
        members.update(Arrays.asList("a", "b", "c"));
        Told told = listen();
        members.cutOff();
        members.left("a");
        members.sessionLost();
        members.update(Arrays.asList("b", "d"));
        members.joined("a");
        assertTrue(members.missesNodes());
        members.back();
        assertEquals(Arrays.asList("-c[b, d, a]", "+d[b, d, a]"), told.take());
    }

    @Test
    void allListenersHearAndEachOnce() {
        Told first = listen();
        Told second = listen();
        members.listener(first);
        members.update(Arrays.asList("a", "b"));
        assertEquals(Collections.singletonList("+a[a, b]"), first.take());
        assertEquals(Collections.singletonList("+a[a, b]"), second.take());
    }

    @Test
    void theListenerOfASubsetSeesItsViewThroughTheWhole() {
        members.update(Arrays.asList("a", "b", "c"));
        Membership subset = members.newSubset();
        subset.update(Arrays.asList("b", "c"));
        Told told = new Told();
        subset.listener(told);

        subset.cutOff();
        subset.runWithoutNodes(told, () -> told.news.add("first" + members.nodes()));
        subset.repeat(told, () -> told.news.add("while cut off"));
        subset.left("c");
        assertTrue(subset.back());
        subset.repeat(told, () -> told.news.add("last" + members.nodes()));
        assertEquals(Arrays.asList("first[]", "-c[b]", "last[b]"), told.take());
        assertEquals(Arrays.asList("a", "b", "c"), members.nodes());
    }
}
