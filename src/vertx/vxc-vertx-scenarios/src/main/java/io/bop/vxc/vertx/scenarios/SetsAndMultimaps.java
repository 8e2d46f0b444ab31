package io.bop.vxc.vertx.scenarios;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Arrays.asList;
import static java.util.Collections.emptySet;
import static java.util.Collections.singleton;
import static java.util.stream.Collectors.toList;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.Limits;
import io.bop.vxc.VxcClient;
import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import io.bop.vxc.vertx.data.SetChange;
import io.bop.vxc.vertx.data.SharedCounter;
import io.bop.vxc.vertx.data.SharedMultimap;
import io.bop.vxc.vertx.data.SharedSet;
import io.bop.vxc.vertx.data.ValueException;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import io.vertx.core.shareddata.Counter;
import io.vertx.core.streams.ReadStream;
import java.io.File;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Typed sets and multimaps, and the removal of counters. */
public abstract class SetsAndMultimaps extends Scenario {
    private final List<String> changes = new CopyOnWriteArrayList<>();
    private Vxcd server;
    private VxcClient operator;
    private Node node;
    private SharedSet<Object> set;
    private SharedMultimap<Object, Object> multimap;

    @BeforeEach
    void begin() {
        server = alone();
        operator = client(server.endpoint());
        node = join(config(server));
        set = node.manager.getSet("s");
        multimap = node.manager.getMultimap("m");
    }

    private static <T> Future<List<T>> collect(ReadStream<T> stream) {
        Promise<List<T>> all = Promise.promise();
        List<T> items = new ArrayList<>();
        stream.endHandler(none -> all.complete(items)).exceptionHandler(all::fail).handler(items::add);
        return all.future();
    }

    private void awaitChanges(String... expected) {
        Wait.until("the changes arrive", () -> changes.size() >= expected.length);
        assertEquals(asList(expected), changes);
        changes.clear();
    }

    @Test
    void aSetIsSharedAndReportsItsChanges() {
        SharedSet<Object> theirs = join(config(server)).manager.getSet("s");
        of(set.watch(change -> changes.add(change.type() + " " + change.element())));
        assertEquals(emptySet(), of(set.elements()));
        assertTrue(of(set.add("a")));
        assertFalse(of(theirs.add("a")));
        assertTrue(of(theirs.add(1)));
        assertTrue(of(set.contains(1)));
        assertFalse(of(set.contains(1L)));
        assertEquals(2, of(set.size()));
        assertEquals(new HashSet<>(asList("a", 1)), of(theirs.elements()));
        assertTrue(Wait.of(operator.set("s").contains("s:a".getBytes(UTF_8))));
        assertTrue(of(theirs.remove("a")));
        assertFalse(of(set.remove("a")));
        of(set.clear());
        assertEquals(0, of(theirs.size()));
        Wait.of(operator.set("s").destroy());
        awaitChanges("ADDED a", "ADDED 1", "REMOVED a", "CLEARED null", "CLEARED null");
    }

    @Test
    void aMultimapIsSharedAndReportsItsChanges() {
        SharedMultimap<Object, Object> theirs = join(config(server)).manager.getMultimap("m");
        of(multimap.watch(change -> changes.add(change.type() + " " + change.key() + " " + change.value())));
        assertEquals(emptySet(), of(multimap.get("a")));
        assertTrue(of(multimap.put("a", 1)));
        assertFalse(of(theirs.put("a", 1)));
        assertTrue(of(theirs.put("a", 2)));
        assertTrue(of(theirs.put("b", 1)));
        assertEquals(new HashSet<>(asList(1, 2)), of(multimap.get("a")));
        assertEquals(new HashSet<>(asList("a", "b")), of(multimap.keys()));
        assertEquals("[a=1, a=2, b=1]", of(multimap.entries()).toString());
        assertEquals(asList(3, 2, 0), asList(of(multimap.size()), of(multimap.size("a")), of(multimap.size("c"))));
        assertTrue(of(multimap.containsKey("b")) && of(multimap.containsEntry("a", 2)));
        assertFalse(of(multimap.containsEntry("b", 2)) || of(multimap.remove("b", 2)));
        assertTrue(of(theirs.remove("b", 1)));
        assertFalse(of(multimap.containsKey("b")));
        assertEquals(2, of(multimap.removeKey("a")));
        assertEquals(0, of(multimap.removeKey("a")));
        of(multimap.put("c", ""));
        of(multimap.clear());
        assertEquals(0, of(theirs.size()));
        awaitChanges("ADDED a 1", "ADDED a 2", "ADDED b 1", "REMOVED b 1", "KEY_REMOVED a null", "ADDED c ",
                "CLEARED null null");
    }

    @Test
    void oneKeyOfAMultimapIsWatched() {
        of(multimap.watch("a", change -> changes.add(change.type() + " " + change.value())));
        of(Future.all(multimap.put("b", 0), multimap.put("a", 1), multimap.removeKey("b"), multimap.removeKey("a")));
        of(multimap.put("b", 2).compose(added -> multimap.clear()));
        awaitChanges("ADDED 1", "KEY_REMOVED null", "CLEARED null");
    }

    @Test
    void severalPagesAreReadAndStreamed() {
        String padding = String.join("", Collections.nCopies(4096, "x")); // a page holds 256 KiB
        List<Object> all = IntStream.range(0, 200).mapToObj(i -> i + padding).collect(toList());
        of(Future.all(all.stream().map(each -> Future.all(set.add(each), multimap.put("k", each))).collect(toList())));
        assertEquals(new HashSet<>(all), of(set.elements()));
        assertEquals(new HashSet<>(all), of(multimap.get("k")));
        List<Object> streamed = of(collect(set.elementStream()));
        assertTrue(streamed.size() == all.size() && streamed.containsAll(all));
        assertEquals(all.size(), of(multimap.entries()).size());
        assertEquals(of(multimap.entries()), of(collect(multimap.entryStream())));
    }

    @Test
    void resultsAndChangesArriveOnTheCallersContext() {
        Context context = node.vertx.getOrCreateContext();
        List<Context> seen = new CopyOnWriteArrayList<>();
        Runnable record = () -> seen.add(Vertx.currentContext());
        context.runOnContext(none -> set.watch(change -> record.run())
                .compose(watch -> multimap.watch(change -> record.run()))
                .compose(watch -> set.add("a").onComplete(done -> record.run()))
                .compose(added -> multimap.put("a", null).onComplete(failed -> record.run()))
                .recover(failure -> multimap.put("a", 1).onComplete(done -> record.run())));
        Wait.until("all have run", () -> seen.size() == 5);
        seen.forEach(each -> assertSame(context, each));
    }

    @Test
    void watchesSurviveARejoin() {
        of(set.watch(change -> changes.add(change.toString())));
        of(multimap.watch(change -> changes.add(change.toString())));
        Wait.of(operator.cluster().expireSession(node.session(operator).session()));
        awaitChanges("MISSED", "MISSED");
        of(set.add("a"));
        of(multimap.put("b", 1));
        awaitChanges("ADDED \"s:a\"", "ADDED \"s:b\"");
    }

    @Test
    void equalValuesWithDifferentEncodingsAreOneElement() {
        JsonObject json = new JsonObject("{\"b\":[{\"y\":1,\"x\":null}],\"a\":2}");
        JsonObject reordered = new JsonObject("{\"a\":2,\"b\":[{\"x\":null,\"y\":1}]}");
        Map<String, Integer> small = new HashMap<>(Collections.singletonMap("k", 1));
        Map<String, Integer> large = new HashMap<>(1000);
        large.putAll(small);
        assertTrue(of(set.add(json)) && of(set.add(large)));
        assertFalse(of(set.add(reordered)) || of(set.add(small)));
        assertEquals(new HashSet<>(asList(json, small)), of(set.elements()));
        of(set.elements()).forEach(element -> assertTrue(of(set.remove(element))));
        of(multimap.put(json, large));
        assertTrue(of(multimap.remove(reordered, small)));
    }

    @Test
    void invalidArgumentsFailTheFutureAndChangeNothing() {
        failure(set.add(null), 0, "does not allow null");
        failure(set.add(new Object()), 0, "neither Serializable");
        failure(multimap.put("k", new File("f")), 0, "serialization.allow");
        failure(set.add(new byte[Limits.KEY_SIZE_MAX]), 0, "the limit is " + Limits.KEY_SIZE_MAX);
        failure(multimap.put("k", new byte[Limits.KEY_SIZE_MAX]), 0, "the limit is " + Limits.KEY_SIZE_MAX);
        assertEquals(0, of(set.size()) + of(multimap.size()));
        assertTrue(of(set.add(new byte[Limits.KEY_SIZE_MAX - 2])));
    }

    @Test
    void anUndecodableElementIsNamedAndDoesNotStopAWatch() {
        byte[] bare = "bare".getBytes(UTF_8);
        List<SetChange<Object>> seen = new CopyOnWriteArrayList<>();
        of(set.watch(seen::add));
        Wait.of(operator.set("s").add(bare));
        Wait.of(operator.multimap("m").put("s:bad".getBytes(UTF_8), bare));
        of(set.add("good"));
        of(multimap.put("good", 1));
        failure(set.elements(), 0, "the set \"s\", element \"bare\"", "no type tag");
        failure(collect(set.elementStream()), 0, "element \"bare\"");
        failure(multimap.get("bad"), 0, "the multimap \"m\", key \"s:bad\", value \"bare\"");
        assertEquals(singleton(1), of(multimap.get("good")));
        assertEquals(1, of(multimap.removeKey("bad")));
        Wait.until("both changes arrive", () -> seen.size() == 2);
        assertThrows(ValueException.class, seen.get(0)::element);
        assertEquals("good", seen.get(1).element());
    }

    @Test
    void aCounterIsRemoved() {
        SharedCounter counter = of(node.vertx.sharedData().getCounter("c").map(SharedCounter::of));
        assertFalse(of(counter.remove()));
        of(counter.addAndGet(5));
        assertTrue(of(counter.remove()));
        assertFalse(Wait.of(operator.counter("c").destroy()));
        assertEquals(0, of(counter.get()));
        assertEquals(1, of(counter.incrementAndGet()));
        Counter local = of(node.vertx.sharedData().getLocalCounter("c"));
        assertTrue(assertThrows(IllegalArgumentException.class, () -> SharedCounter.of(local)).getMessage()
                .contains("BopClusterManager"));
    }
}
