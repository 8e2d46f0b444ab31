package io.bop.vxc.vertx.scenarios;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.testing.TwoSites;
import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import io.bop.vxc.vertx.data.FencedLock;
import io.bop.vxc.vertx.data.MapChange;
import io.bop.vxc.vertx.data.SharedMap;
import io.vertx.core.VertxOptions;
import io.vertx.core.eventbus.MessageConsumer;
import io.vertx.core.json.JsonObject;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A Vert.x cluster that is configured with the addresses of site a follows the servers to site b. */
public abstract class Sites extends Scenario {
    private final List<MapChange.Type> changes = new CopyOnWriteArrayList<>();
    private TwoSites sites;

    @BeforeEach
    void begin() {
        sites = closing(new TwoSites(folder, 3, 3));
        sites.addB();
        Worker.reset();
    }

    /** The session settings are the defaults. */
    private JsonObject inA() {
        return new JsonObject().put("endpoints", Vxcd.endpoints(sites.a)).put("namespace", "shop")
                .put("timeoutMs", Wait.HANG_MS).put("joinTimeoutMs", Wait.HANG_MS);
    }

    private Node joinHa(JsonObject config) {
        return closing(of(Node.joining(config, new VertxOptions().setHAEnabled(true))));
    }

    private void watch(Node node) {
        of(node.vertx.sharedData().getClusterWideMap("m")
                .compose(map -> SharedMap.of(map).watch(change -> changes.add(change.type()))));
    }

    private static void awaitMembers(Node... nodes) {
        HashSet<String> ids = new HashSet<>();
        Arrays.stream(nodes).forEach(node -> ids.add(node.id()));
        for (Node node : nodes) {
            Wait.until("it sees all nodes",
                    () -> node.isConnected() && new HashSet<>(node.manager.getNodes()).equals(ids));
        }
    }

    @Test
    void aSwitchoverIsInvisible() {
        Node first = join(inA());
        Node second = join(inA());
        Wait.until("the first sees the second", () -> first.heard("added", second));
        List<String> nodes = first.manager.getNodes();
        second.consume("before");
        FencedLock lock = of(first.locking("l", Wait.HANG_MS));
        watch(second);
        long count = 0;
        for (String site : Arrays.asList("b", "a")) {
            CompletableFuture<Void> switchover = CompletableFuture.runAsync(() -> sites.switchover(site));
            while (!switchover.isDone()) {
                assertEquals(++count, of(first.adding("c")));
                assertEquals(second.id(), first.ask("before"));
            }
            Wait.of(switchover);
            second.consume(site);
            assertEquals(second.id(), first.ask(site));
            failure(second.locking("l", 1), 0, "Timed out waiting to get lock");
            first.put("m", "k", site);
        }
        Wait.until("both changes arrive", () -> changes.size() >= 2);
        assertEquals(Arrays.asList(MapChange.Type.PUT, MapChange.Type.PUT), changes);
        assertTrue(lock.isHeld());
        assertEquals(nodes, second.manager.getNodes());
        assertEquals(Collections.singletonList("added " + second.id()), first.news);
        assertEquals(Collections.emptyList(), second.news);
    }

    @Test
    void afterAFailoverTheNodesRejoinAndNeverReturn() {
        Node first = join(inA());
        Node second = join(inA());
        MessageConsumer<String> moved = first.consume("moved");
        second.consume("kept");
        FencedLock lock = of(first.locking("l", Wait.HANG_MS));
        watch(second);
        sites.awaitReplication();

        // These changes are lost, so the log index and the membership epoch go backward.
        TwoSites.kill(sites.b);
        Node third = join(inA());
        of(moved.unregister());
        third.consume("moved");
        assertEquals(third.id(), second.ask("moved"));
        assertEquals(second.id(), first.ask("kept"));
        first.put("m", "k", "lost");
        TwoSites.signal(sites.a, "STOP");
        Arrays.stream(sites.b).forEach(Vxcd::start);
        sites.failoverToB();

        Wait.until("the watch reports the gap", () -> changes.contains(MapChange.Type.MISSED));
        of(lock.lost());
        assertFalse(lock.isHeld());
        awaitMembers(first, second, third);
        assertEquals(null, of(second.getting("m", "k")));
        Wait.until("consumers work again", () -> first.isAnsweredBy(second, "kept")
                && second.isAnsweredBy(third, "moved") && third.isAnsweredBy(second, "kept"));
        Wait.until("only the current consumer is registered",
                () -> second.listeners("moved").equals(Collections.singletonList(third.id())));
        first.consume("kept");
        Wait.until("cached lists get updates", () -> third.isAnsweredBy(first, "kept"));
        assertTrue(of(second.locking("l", Wait.HANG_MS)).fencingToken() > lock.fencingToken());
        first.put("m", "k", "new");

        // Site a returns while site b is down, so nothing fences it.
        TwoSites.kill(sites.a);
        TwoSites.kill(sites.b);
        Arrays.stream(sites.a).forEach(Vxcd::start);
        Node inOldEpoch = Node.joined(inA());
        assertEquals("lost", of(inOldEpoch.getting("m", "k")));
        failure(third.locking("first lock of this node", 1).timeout(PROMPT_MS, TimeUnit.MILLISECONDS), PROMPT_MS);
        inOldEpoch.close();
        Arrays.stream(sites.b).forEach(Vxcd::start);
        for (Node node : Arrays.asList(first, second, third)) {
            assertEquals("new", of(node.getting("m", "k")));
        }
    }

    @Test
    void anOutageBeyondTheSessionTimeoutRestoresEveryHaVerticleOnce() {
        Node first = joinHa(inA().put("sessionTimeoutMs", SHORT_LEASE_MS));
        Node second = joinHa(inA().put("sessionTimeoutMs", SHORT_LEASE_MS));
        Node lostWithItsSite = joinHa(inA().put("onlyGivenEndpoints", true).put("sessionTimeoutMs", SHORT_LEASE_MS));
        of(Worker.deploy(first, "own"));
        of(Worker.deploy(lostWithItsSite, "orphan"));
        second.consume("plain");
        Wait.until("both are listed", () -> second.haEntries().values().stream().mapToInt(n -> n).sum() == 2);
        sites.awaitReplication();

        TwoSites.kill(sites.a);
        long beganNs = System.nanoTime();
        Wait.until("the sessions have timed out", () -> Worker.RUNNING.isEmpty()
                && millisSince(beganNs) > SHORT_LEASE_MS);
        sites.failoverToB();

        awaitMembers(first, second);
        Wait.until("each verticle runs once", () -> Worker.RUNNING.size() == 2
                && Worker.RUNNING.stream().map(Worker::kind).distinct().count() == 2
                && !second.haEntries().containsKey(lostWithItsSite.id()));
        assertEquals(Collections.emptyList(), Worker.on(lostWithItsSite));
        Wait.until("consumers work again", () -> first.isAnsweredBy(second, "plain"));
    }
}
