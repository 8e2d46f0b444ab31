package io.bop.vxc.vertx.scenarios;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.bop.vxc.VxcClient;
import io.bop.vxc.testing.Proxy;
import io.bop.vxc.testing.Settings;
import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import io.bop.vxc.vertx.data.FencedLock;
import io.vertx.core.AbstractVerticle;
import io.vertx.core.Context;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.eventbus.MessageConsumer;
import io.vertx.core.json.JsonObject;
import io.vertx.core.spi.cluster.RegistrationInfo;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Much at once. */
public abstract class Load extends Scenario {
    private static final int ADDRESSES = 10_000;
    private static final int CONSUMERS = Settings.number("VXC_JAVA_CONSUMERS", 5_000);
    private static final int NODES = Settings.number("VXC_JAVA_NODES", 50);
    private static final long HANG_MS_PER_CONSUMER = 15;
    private static final int PUBLISH_PAUSE_MS = 250;
    private static final int SAMPLES = 100;
    private static final int WRITES = 20_000;
    private static final int LOCKS = 5_000;
    private static final int WIDTH = 256;

    /** So many calls, so many at a time. Returns the milliseconds that they took. */
    private static long calls(int count, int width, IntFunction<Future<?>> call) {
        AtomicInteger next = new AtomicInteger();
        AtomicInteger done = new AtomicInteger();
        AtomicReference<Throwable> failure = new AtomicReference<>();
        long beganNs = System.nanoTime();
        for (int i = 0; i < width; i++) {
            step(count, next, done, failure, call);
        }
        Wait.until("the calls end", () -> done.get() == count || failure.get() != null);
        if (failure.get() != null) {
            throw new AssertionError("after " + done + " of " + count, failure.get());
        }
        return millisSince(beganNs);
    }

    private static void step(int count, AtomicInteger next, AtomicInteger done, AtomicReference<Throwable> failure,
            IntFunction<Future<?>> call) {
        int mine = next.getAndIncrement();
        if (mine >= count) {
            return;
        }
        call.apply(mine).onComplete(outcome -> {
            if (outcome.failed()) {
                failure.compareAndSet(null, outcome.cause());
            } else {
                done.incrementAndGet();
                step(count, next, done, failure, call);
            }
        });
    }

    @Test
    void tenThousandAddressesPerNode() {
        Vxcd server = hidden();
        Proxy network = closing(server.proxy());
        Node one = join(config(server.endpoint()));
        Node two = join(config(network.endpoint()).put("sessionTimeoutMs", SHORT_LEASE_MS));
        List<MessageConsumer<?>> consumers = Collections.synchronizedList(new ArrayList<>());
        for (Node node : Arrays.asList(one, two)) {
            // all at once, as a start-up does
            long tookMs = calls(ADDRESSES, ADDRESSES, i -> {
                MessageConsumer<String> consumer = node.consumer(node.id() + "/" + i);
                consumers.add(consumer);
                return node.registered(consumer);
            });
            print("%d addresses registered in %d ms: %d/s", ADDRESSES, tookMs, ADDRESSES * 1000L / tookMs);
        }
        assertVisibleAtOnce(one, two);
        long[] visibleNs = new long[SAMPLES];
        for (int i = 0; i < SAMPLES; i++) {
            visibleNs[i] = timeToVisible(one, two, "visible-" + i);
        }
        Arrays.sort(visibleNs);
        print("from the wish to register until the other node sends there: median %d us, longest %d us",
                TimeUnit.NANOSECONDS.toMicros(visibleNs[SAMPLES / 2]),
                TimeUnit.NANOSECONDS.toMicros(visibleNs[SAMPLES - 1]));

        network.cutSilently();
        Wait.until("the node is taken for dead", () -> one.heard("left", two));
        long healedNs = System.nanoTime();
        network.heal();
        Wait.until("all are back", () -> one.listeners(two.id() + "/" + (ADDRESSES - 1)).size() == 1
                && one.listeners("visible-" + (SAMPLES - 1)).size() == 1);
        print("a node with %d addresses is back %d ms after its network", ADDRESSES, millisSince(healedNs));
        assertVisibleAtOnce(one, two);

        network.cutSilently();
        Wait.until("the node is taken for dead again", () -> one.news.lastIndexOf("left " + two.id()) > one.news
                .lastIndexOf("added " + two.id()));
        network.heal();
        Wait.until("it begins to register again", () -> one.news.lastIndexOf("added " + two.id()) > one.news
                .lastIndexOf("left " + two.id()));
        long tookMs = calls(consumers.size(), consumers.size(),
                i -> consumers.get(consumers.size() - 1 - i).unregister());
        print("%d addresses removed in %d ms: %d/s", consumers.size(), tookMs, consumers.size() * 1000L / tookMs);
        Wait.until("it has registered the others again",
                () -> one.listeners("visible-" + (SAMPLES - 1)).size() == 1);
        VxcClient client = client(server.endpoint());
        Wait.until("none but the others is left",
                () -> Wait.of(client.registrations().addresses()).size() == SAMPLES);
    }

    /** As where each WebSocket has a consumer of its own. Both nodes publish to the address meanwhile. */
    @Test
    void thousandsOfConsumersOfOneAddress() {
        Vxcd server = alone();
        JsonObject config = config(server).put("sessionTimeoutMs", Wait.HANG_MS);
        Node one = join(config);
        Node two = join(config);
        Said said = closing(new Said());
        two.consume("news", message -> { });
        AtomicReference<Context> crowd = new AtomicReference<>(one.vertx.getOrCreateContext());
        List<Traffic> publishers = new ArrayList<>();
        for (Node node : Arrays.asList(one, two)) {
            publishers.add(Traffic.of(1, () -> node.vertx.timer(PUBLISH_PAUSE_MS)
                    .compose(fired -> drained(crowd.get())) // or undelivered copies would fill the heap
                    .compose(done -> node.vertx.eventBus().publisher("news").write("news"))
                    .otherwiseEmpty())); // the last consumer of a node may just have gone
        }
        publishers.forEach(each -> each.awaitMore(1));
        long beganNs = System.nanoTime();
        String deployment = slowly(one.vertx.deployVerticle(() -> new AbstractVerticle() {
            @Override
            public void start(Promise<Void> started) {
                crowd.set(context);
                List<Future<Void>> all = new ArrayList<>();
                for (int i = 0; i < CONSUMERS; i++) {
                    all.add(one.registered(vertx.eventBus().consumer("news", message -> { })));
                }
                // Compiled against Vert.x 4: in 5, a Promise is not a Handler.
                Future.all(all).onSuccess(done -> started.complete()).onFailure(started::fail);
            }
        }, new DeploymentOptions()));
        long registeredMs = millisSince(beganNs);
        assertEquals(CONSUMERS + 1, two.listeners("news").size());
        beganNs = System.nanoTime();
        slowly(one.vertx.undeploy(deployment));
        print("%d consumers of one address: registered in %d ms, undeployed in %d ms", CONSUMERS, registeredMs,
                millisSince(beganNs));
        assertEquals(Collections.singletonList(two.id()), two.listeners("news"));
        publishers.forEach(Traffic::stop);
        assertEquals(0, said.count("lost the connection to the cluster"), "a node had more to read than it could");
    }

    /** Overlapping changes of a long list wait to be sent in batches. */
    @Test
    void leavingDuringABurstCompletesEveryRegistration() {
        Vxcd server = alone();
        Node one = join(config(server));
        Node two = join(config(server));
        register(one, 0, 2 * WIDTH).forEach(Wait::of);
        assertEquals(2 * WIDTH, two.listeners("news").size());
        List<CompletionStage<Void>> burst = register(one, 2 * WIDTH, WIDTH);
        Wait.of(one.manager.node().leave());
        burst.forEach(each -> Wait.of(each.exceptionally(failure -> null)));
        Wait.until("its registrations are removed", () -> two.listeners("news").isEmpty());
    }

    private static List<CompletionStage<Void>> register(Node node, int firstSeq, int count) {
        return IntStream.range(firstSeq, firstSeq + count)
                .mapToObj(seq -> new RegistrationInfo(node.id(), seq, false))
                .map(info -> node.manager.node().addRegistration("news", info))
                .collect(Collectors.toList());
    }

    /** Vert.x copies its own handlers for each change, which takes minutes at the largest size on a busy machine. */
    private static <T> T slowly(Future<T> future) {
        Wait.until("Vert.x finishes", Wait.HANG_MS + CONSUMERS * HANG_MS_PER_CONSUMER, future::isComplete);
        return of(future);
    }

    private static Future<Void> drained(Context context) {
        return Future.future(promise -> context.runOnContext(promise::complete));
    }

    /** Sessions of other programs stand in for the nodes, so that one JVM can hold thousands. */
    @Test
    void manyNodesJoinAndLeaveTogether() {
        Vxcd server = alone();
        JsonObject config = config(server).put("sessionTimeoutMs", Wait.HANG_MS);
        Node one = join(config);
        Node two = join(config);
        List<VxcClient> clients = new ArrayList<>();
        for (int i = 0; i < NODES; i++) {
            clients.add(client(server.endpoint()));
        }
        forAll(clients, client -> client.openSession(Wait.NEVER_MS)
                .thenCompose(session -> client.nodes().join("node " + session, new byte[0])));
        List<String> view = Wait.of(clients.get(0).nodes().view()).nodeIds();
        Wait.until("both see all", () -> one.manager.getNodes().equals(view) && two.manager.getNodes().equals(view));
        forAll(clients, VxcClient::shutdown);
        Wait.until("both are notified", () -> one.news.size() == 2 * NODES + 1 && two.news.size() == 2 * NODES);
        assertEquals(new ArrayList<>(one.news).subList(1, 2 * NODES + 1), two.news);
        assertEquals(Arrays.asList(one.id(), two.id()), two.manager.getNodes());
    }

    private static void forAll(List<VxcClient> clients, Function<VxcClient, CompletionStage<?>> call) {
        clients.stream().map(call).collect(Collectors.toList()).forEach(Wait::of);
    }

    private static void assertVisibleAtOnce(Node one, Node two) {
        for (int i = 0; i < ADDRESSES; i += ADDRESSES / SAMPLES) {
            assertEquals(two.id(), one.ask(two.id() + "/" + i));
            assertEquals(one.id(), two.ask(one.id() + "/" + i));
        }
    }

    private static long timeToVisible(Node from, Node at, String address) {
        long beganNs = System.nanoTime();
        assertEquals(at.id(), of(at.consuming(address).compose(done -> from.asking(address))));
        return System.nanoTime() - beganNs;
    }

    @Test
    void aLockThatIsWaitedForStopsNobody() {
        Vxcd server = alone();
        Node holder = join(config(server));
        Node node = join(config(server));
        FencedLock held = of(holder.locking("leader", 1000));
        Future<FencedLock> waiting = node.locking("leader", Wait.NEVER_MS);
        long writesMs = calls(WRITES, WIDTH, i -> node.putting("map", i % 1000, i));
        long locksMs = calls(LOCKS, WIDTH, i -> node.locking("lock-" + i % WIDTH, Wait.HANG_MS).map(lock -> {
            lock.release();
            return null;
        }));
        print("behind a lock that is waited for: %d writes in %d ms, %d locks acquired and released in %d ms",
                WRITES, writesMs, LOCKS, locksMs);
        assertFalse(waiting.isComplete());
        held.release();
        FencedLock lock = of(waiting);
        lock.release();
        of(holder.locking("leader", Wait.HANG_MS));
    }
}
