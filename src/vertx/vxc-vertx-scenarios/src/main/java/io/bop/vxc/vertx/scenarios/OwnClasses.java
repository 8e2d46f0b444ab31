package io.bop.vxc.vertx.scenarios;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;

import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import io.bop.vxc.vertx.data.MapChange;
import io.bop.vxc.vertx.data.SharedMap;
import io.bop.vxc.vertx.data.SharedMultimap;
import io.bop.vxc.vertx.data.SharedSet;
import io.bop.vxc.vertx.node.Stages;
import io.vertx.core.AbstractVerticle;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.core.shareddata.AsyncMap;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Values of classes that only the loader of an application knows: they come back as that application's. */
public abstract class OwnClasses extends Scenario {
    private static final OwnLoader OWN = new OwnLoader();

    private Node node;
    private Object tea;
    private Object cup;

    @BeforeEach
    void begin() {
        Vxcd server = alone();
        node = join(config(server).put("serialization", new JsonObject()
                .put("allow", new JsonArray().add(OwnClasses.class.getPackage().getName() + ".**"))));
        tea = OWN.make("Tea");
        cup = OWN.make("Cup");
    }

    /** The work of a verticle that was deployed with that loader. */
    private <T> T inVerticle(Supplier<Future<T>> work) {
        CompletableFuture<T> result = new CompletableFuture<>();
        AbstractVerticle verticle = new AbstractVerticle() {
            @Override
            public void start() {
                work.get().onComplete(outcome -> Stages.complete(result, outcome.result(), outcome.cause()));
            }
        };
        // by a supplier: Vert.x 5 has another type for verticles
        of(node.vertx.deployVerticle(() -> verticle, new DeploymentOptions().setClassLoader(OWN)));
        return Wait.of(result);
    }

    private Future<AsyncMap<Object, Object>> map() {
        return node.vertx.sharedData().getClusterWideMap("own");
    }

    private static void assertOwn(Object... values) {
        for (Object value : values) {
            assertSame(OWN, value.getClass().getClassLoader(), () -> value + " is somebody else's");
        }
    }

    private static void assertOwn(Collection<?> values) {
        assertOwn(values.toArray());
    }

    @Test
    void everyWayToReadAMapTakesTheClassesOfItsCaller() {
        for (Object value : new Object[] {tea, cup}) {
            inVerticle(() -> map().compose(map -> map.put(value, value)
                    .compose(done -> map.get(value)).map(this::own)
                    .compose(got -> map.putIfAbsent(value, value)).map(this::own)
                    .compose(got -> map.replace(value, value)).map(this::own)
                    .compose(got -> map.keys()).map(keys -> own(keys.iterator().next()))
                    .compose(got -> map.values()).map(all -> own(all.get(0)))
                    .compose(got -> map.entries()).map(Map::entrySet).map(all -> own(all.iterator().next().getKey()))
                    .compose(got -> map.remove(value)).map(this::own)));
        }
    }

    @Test
    void setsAndMultimapsTakeThemToo() {
        List<Object> found = new CopyOnWriteArrayList<>();
        inVerticle(() -> {
            SharedSet<Object> set = node.manager.getSet("own");
            SharedMultimap<Object, Object> multimap = node.manager.getMultimap("own");
            return set.watch(change -> found.add(change.element()))
                    .compose(watch -> multimap.watch(change -> found.add(change.value())))
                    .compose(watch -> Future.all(set.add(tea), set.add(cup), multimap.put(tea, cup)))
                    .compose(done -> set.elements()).map(found::addAll)
                    .compose(done -> multimap.keys()).map(found::addAll)
                    .compose(done -> multimap.get(tea)).map(found::addAll);
        });
        assertEquals(7, found.size());
        assertOwn(found);
    }

    private Object own(Object value) {
        assertOwn(value);
        return value;
    }

    /** Threads of a pool know the program's classes at best. */
    @Test
    void whoeverGotTheMapInTheApplicationFindsItsClassesFromAnyThread() {
        AsyncMap<Object, Object> map = inVerticle(() -> map().compose(found -> found.put("tea", tea).map(found)));
        for (ClassLoader poor : new ClassLoader[] {null, ClassLoader.getSystemClassLoader().getParent()}) {
            CompletableFuture<Object> got = new CompletableFuture<>();
            Thread thread = new Thread(() -> map.get("tea")
                    .onComplete(outcome -> Stages.complete(got, outcome.result(), outcome.cause())));
            thread.setContextClassLoader(poor);
            thread.start();
            assertOwn(Wait.of(got));
        }
    }

    @Test
    void blockingMapsTakeThemToo() {
        Thread thread = Thread.currentThread();
        ClassLoader before = thread.getContextClassLoader();
        thread.setContextClassLoader(OWN);
        try {
            Map<Object, Object> map = node.manager.getSyncMap("blocking");
            map.put("tea", tea);
            map.put("cup", cup);
            assertOwn(map.get("tea"), map.get("cup"));
            assertOwn(map.values());
            assertOwn(map.remove("cup"));
        } finally {
            thread.setContextClassLoader(before);
        }
    }

    @Test
    void changesAreToldWithThem() {
        List<Object> told = new CopyOnWriteArrayList<>();
        AsyncMap<Object, Object> map = inVerticle(() -> map().compose(found -> SharedMap.of(found)
                .watch((MapChange<Object, Object> change) -> {
                    told.add(change.key());
                    told.add(change.value());
                }).map(found)));
        of(map.put(tea, cup));
        Wait.until("the change is told", () -> told.size() == 2);
        assertOwn(told);
        assertEquals("green tea", told.get(0).toString());
    }
}
