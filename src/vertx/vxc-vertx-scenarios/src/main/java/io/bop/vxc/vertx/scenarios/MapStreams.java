package io.bop.vxc.vertx.scenarios;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Collections.nCopies;
import static java.util.Collections.singletonList;
import static java.util.stream.Collectors.mapping;
import static java.util.stream.Collectors.toList;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.testing.Settings;
import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import io.bop.vxc.vertx.data.SharedMap;
import io.bop.vxc.vertx.data.ValueException;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.streams.ReadStream;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Streams and iterators over a map of several pages. */
public abstract class MapStreams extends Scenario {
    /** With values of this size the server's default page of 256 KiB holds about 60 entries. */
    private static final int VALUE_SIZE = 4096;
    private static final int ENTRIES = Settings.number("VXC_JAVA_STREAM_ENTRIES", 300);

    private final List<Object> events = new CopyOnWriteArrayList<>();
    private Vxcd server;
    private Node node;
    private SharedMap<String, Buffer> map;

    @BeforeEach
    void begin() {
        server = alone();
        node = join(config(server));
        map = SharedMap.of(of(node.vertx.sharedData().getClusterWideMap("map")));
        of(Future.all(IntStream.range(0, ENTRIES)
                .mapToObj(i -> map.put(key(i), Buffer.buffer(new byte[VALUE_SIZE]).setInt(0, i))).collect(toList())));
    }

    private static String key(int number) {
        return String.format(Locale.ROOT, "%08d", number);
    }

    private static List<String> keys(int count) {
        return IntStream.range(0, count).mapToObj(MapStreams::key).collect(toList());
    }

    private <T> ReadStream<T> record(ReadStream<T> stream) {
        return stream.endHandler(none -> events.add("end")).exceptionHandler(events::add).handler(events::add);
    }

    /** Returns after the stream's context has handled the replies to all earlier requests. */
    private void settle() {
        of(map.size());
        of(map.size());
    }

    @Test
    void everyEntryIsDeliveredOnce() {
        assertEquals(keys(ENTRIES), of(map.keyStream().collect(toList())));
        assertEquals(keys(ENTRIES), of(map.valueStream().collect(mapping(value -> key(value.getInt(0)), toList()))));
        assertEquals(nCopies(ENTRIES, true), of(map.entryStream()
                .collect(mapping(entry -> entry.getKey().equals(key(entry.getValue().getInt(0))), toList()))));
        Map<String, Buffer> blocking = node.manager.getSyncMap("map");
        assertEquals(keys(ENTRIES), blocking.values().stream().map(value -> key(value.getInt(0))).collect(toList()));
        assertTrue(blocking.entrySet().removeIf(entry -> entry.getValue().getInt(0) > 0));
        assertEquals(keys(1), of(map.keyStream().collect(toList())));
        of(map.clear());
        assertEquals(keys(0), of(map.keyStream().collect(toList())));
    }

    @Test
    void aPausedStreamDoesNotReadAhead() {
        ReadStream<Buffer> stream = record(map.valueStream().pause());
        assertThrows(IllegalArgumentException.class, () -> stream.fetch(-1));
        stream.fetch(2).fetch(1);
        Wait.until("three values arrive", () -> events.size() >= 3);
        settle();
        assertEquals(3, events.size());
        of(map.clear());
        stream.resume();
        Wait.until("the stream ends", () -> events.contains("end"));
        assertTrue(events.size() <= (256 << 10) / VALUE_SIZE + 2, () -> events.size() + " is more than one page");
    }

    @Test
    void handlersRunOnTheCallersContextUntilTheStreamIsClosed() {
        Context context = node.vertx.getOrCreateContext();
        context.runOnContext(start -> {
            ReadStream<String> stream = map.keyStream().endHandler(none -> events.add("end"));
            stream.handler(key -> {
                events.add(Vertx.currentContext());
                stream.handler(null);
            });
        });
        Wait.until("a key arrives", () -> !events.isEmpty());
        settle();
        assertEquals(singletonList(context), events);
    }

    @Test
    void aStreamContinuesAfterAServerRestart() {
        ReadStream<Buffer> stream = record(map.valueStream().pause()).fetch(1);
        Wait.until("a value arrives", () -> !events.isEmpty());
        server.kill();
        stream.resume();
        server.start();
        Wait.until("the stream ends", () -> events.contains("end"));
        assertEquals(keys(ENTRIES), events.subList(0, events.size() - 1).stream()
                .map(value -> key(((Buffer) value).getInt(0))).collect(toList()));
    }

    @Test
    void aFailureClosesTheStream() {
        Wait.of(client(server.endpoint()).map("map").put(("s:" + key(1)).getBytes(UTF_8), "bare".getBytes(UTF_8)));
        record(map.valueStream());
        Wait.until("the stream fails", () -> events.size() >= 2);
        settle();
        assertEquals(2, events.size());
        String message = ((ValueException) events.get(1)).getMessage();
        assertTrue(message.contains("key \"s:" + key(1)), message);
        Wait.of(node.manager.node().leave());
        failure(map.keyStream().collect(toList()), PROMPT_MS, "this node has left the cluster");
    }
}
