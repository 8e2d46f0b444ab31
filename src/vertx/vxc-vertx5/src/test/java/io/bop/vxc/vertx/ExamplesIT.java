package io.bop.vxc.vertx;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import example.Clustered;
import example.Fenced;
import example.Health;
import example.JobRunner;
import example.Listeners;
import example.Records;
import example.Scheduler;
import example.Shared;
import example.Singleton;
import io.bop.vxc.VxcClient;
import io.bop.vxc.VxcOptions;
import io.bop.vxc.testing.SharedVxcd;
import io.bop.vxc.testing.Wait;
import io.bop.vxc.vertx.data.MapWatch;
import io.bop.vxc.vertx.node.Leader;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.internal.VertxInternal;
import io.vertx.core.json.JsonObject;
import io.vertx.core.shareddata.AsyncMap;
import io.vertx.ext.healthchecks.CheckResult;
import io.vertx.servicediscovery.Record;
import io.vertx.servicediscovery.ServiceDiscovery;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The programs that the Vert.x pages of the manual show. */
class ExamplesIT {
    @BeforeEach
    void tellTheEndpoint() {
        System.setProperty("vxc.endpoints", SharedVxcd.endpoint());
    }

    @AfterEach
    void forgetTheEndpoint() {
        System.clearProperty("vxc.endpoints");
    }

    private static <T> T of(Future<T> future) {
        return Wait.of(future.toCompletionStage());
    }

    private static <T> T with(Future<Vertx> started, Function<Vertx, T> body) {
        Vertx vertx = of(started);
        try {
            assertEquals(BopClusterManager.class, ((VertxInternal) vertx).clusterManager().getClass());
            return body.apply(vertx);
        } finally {
            of(vertx.close());
        }
    }

    @Test
    void theManagerIsFoundOnTheClassPath() {
        assertTrue(with(Clustered.found(), Vertx::isClustered));
    }

    @Test
    void whatIsSharedIsThereWhenAllNodesAreGone() {
        long number = with(Clustered.given(), vertx -> of(Shared.order(vertx)));
        try (VxcClient client = VxcClient.create(new VxcOptions(SharedVxcd.endpoint()).namespace("shop"))) {
            byte[] value = Wait.of(client.map("orders").get(("l:" + number).getBytes(StandardCharsets.UTF_8)));
            assertEquals("j:{\"item\":\"tea\",\"count\":2}", new String(value, StandardCharsets.UTF_8));
        }
    }

    @Test
    void aNodeRegistersAgainAfterItsSessionHasExpired() {
        with(Clustered.given(), vertx -> {
            BopClusterManager manager = (BopClusterManager) ((VertxInternal) vertx).clusterManager();
            AtomicBoolean jobsEnabled = new AtomicBoolean();
            CompletableFuture<Boolean> registered = new CompletableFuture<>();
            Scheduler.follow(manager, jobsEnabled, () -> registered.complete(jobsEnabled.get()));
            Wait.until("the jobs are enabled", jobsEnabled::get);
            expireSession(manager);
            assertTrue(Wait.of(registered));
            return null;
        });
    }

    @Test
    void fencedUpdatesAreNotLost() {
        Object stock = with(Clustered.given(), vertx -> of(Future.all(Fenced.restock(vertx), Fenced.restock(vertx))
                .compose(both -> vertx.sharedData().getAsyncMap("stock")).compose(map -> map.remove("tea"))));
        assertEquals(2, stock);
    }

    @Test
    void aMapIsStreamed() {
        int added = with(Clustered.given(), vertx -> {
            int before = of(Shared.itemsOrdered(vertx));
            of(Shared.order(vertx));
            return of(Shared.itemsOrdered(vertx)) - before;
        });
        assertEquals(2, added);
    }

    @Test
    void fencingTokensRise() {
        long first = with(Clustered.given(), vertx -> of(Shared.fenced(vertx)));
        long second = with(Clustered.given(), vertx -> of(Shared.fenced(vertx)));
        assertTrue(second > first, () -> second + " behind " + first);
    }

    @Test
    void changesOfAMapAreTold() {
        List<String> news = new CopyOnWriteArrayList<>();
        with(Clustered.given(), vertx -> {
            MapWatch watch = of(Shared.follow(vertx, news::add));
            Wait.until("both are told", () -> news.size() == 2);
            return of(watch.close());
        });
        assertEquals(Arrays.asList("PUT tea 3.20", "EXPIRED tea null"), news);
    }

    @Test
    void listenersSetsAndMultimapsWork() {
        List<String> log = new CopyOnWriteArrayList<>();
        with(Clustered.given(), vertx -> {
            of(Listeners.followStock(vertx, log::add));
            of(vertx.sharedData().getAsyncMap("stock").compose(stock ->
                    Future.all(stock.put("tea", 1), stock.put("tea", 2), stock.remove("tea"))));
            assertEquals("[ada]", of(Listeners.enterRoom(vertx, log::add)).toString());
            of(vertx.sharedData().getCounter("visits").compose(visits -> visits.incrementAndGet()));
            assertTrue(of(Listeners.forgetVisits(vertx)));
            return null;
        });
        assertEquals(Arrays.asList("added tea: 1", "updated tea: 1 to 2", "removed tea: 2", "ADDED ada"), log);
    }

    @Test
    void aSingletonAnswersWithItsToken() {
        List<String> log = new CopyOnWriteArrayList<>();
        MeterRegistry registry = new SimpleMeterRegistry();
        with(Clustered.given(), vertx -> {
            Singleton.measure(vertx, registry);
            of(Singleton.observe(vertx, log::add));
            assertTrue(of(Singleton.deploy(vertx)).isLeader());
            Leader leader = of(BopClusterManager.of(vertx).election("billing").leader());
            assertEquals(leader.fencingToken(), of(vertx.eventBus().request("billing", "")).body());
            Wait.until("the leader is reported", () -> log.equals(Arrays.asList("no leader", leader.nodeId())));
            of(of(Singleton.campaign(vertx, log::add)).close());
            Wait.until("the end is reported", () -> log.contains("no longer the leader: the candidate was closed"));
            assertEquals(1, registry.get("vxc.client.members").gauge().value());
            return null;
        });
    }

    @Test
    void theNextLeaderRunsTheJobsThatAFailedOneLeft() {
        List<String> handled = new CopyOnWriteArrayList<>();
        with(Clustered.given(), survivor -> {
            AsyncMap<String, String> jobs = of(survivor.sharedData().getAsyncMap("jobs"));
            with(Clustered.given(), failing -> {
                CompletableFuture<String> started = new CompletableFuture<>();
                of(manager(failing).deploySingleton("jobs", leadership -> new JobRunner(leadership, job -> {
                    started.complete(job);
                    return Promise.<Void>promise().future();
                })));
                of(jobs.put("1", "interrupted"));
                Wait.of(started);
                expireSession(manager(failing));
                return null;
            });
            of(jobs.put("2", "between leaders"));
            of(manager(survivor).deploySingleton("jobs", leadership -> new JobRunner(leadership, job -> {
                handled.add(job);
                return Future.succeededFuture();
            })));
            Wait.until("the stored jobs are removed", () -> of(jobs.size()) == 0);
            of(jobs.put("3", "watched"));
            Wait.until("the new job is removed", () -> of(jobs.size()) == 0);
            return null;
        });
        assertEquals(Set.of("interrupted", "between leaders", "watched"), Set.copyOf(handled));
    }

    @Test
    void aSystemPropertyEnablesTheNearCache() {
        System.setProperty("vxc.nearCache", "prices,catalog.*");
        try {
            with(Clustered.given(), vertx -> {
                Wait.until("a get is a hit", () -> of(Shared.cached(vertx)).hits() > 0);
                return null;
            });
        } finally {
            System.clearProperty("vxc.nearCache");
        }
    }

    @Test
    void theHealthOfTheClusterIsTold() {
        CheckResult result = with(Clustered.given(), vertx -> of(Health.check(vertx)));
        assertTrue(result.getUp());
        JsonObject data = result.getChecks().get(0).getData();
        assertEquals(1, data.getInteger("nodes"), data::encode);
    }

    @Test
    void recordsOfServicesEndWithTheirNode() {
        with(Clustered.given(), first -> {
            ServiceDiscovery mine = ServiceDiscovery.create(first);
            of(Records.publish(mine, manager(first), new Record().setName("stays")));
            with(Clustered.given(), second ->
                    of(Records.publish(ServiceDiscovery.create(second), manager(second),
                            new Record().setName("goes"))));
            assertEquals(2, of(mine.getRecords(record -> true)).size(), "they outlive their node");
            of(Records.clean(mine, manager(first)));
            assertEquals("stays", of(mine.getRecord(record -> true)).getName());
            return of(mine.unpublish(of(mine.getRecord(record -> true)).getRegistration()));
        });
    }

    private static void expireSession(BopClusterManager manager) {
        try (VxcClient operator = VxcClient.create(new VxcOptions(SharedVxcd.endpoint()))) {
            Wait.of(operator.cluster().sessions()).stream()
                    .filter(each -> each.nodeId().equals(manager.getNodeId()))
                    .forEach(each -> Wait.of(operator.cluster().expireSession(each.session())));
        }
    }

    private static BopClusterManager manager(Vertx vertx) {
        return (BopClusterManager) ((VertxInternal) vertx).clusterManager();
    }
}
