package io.bop.vxc.vertx.scenarios;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.testing.Wait;
import io.vertx.core.Future;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.MessageConsumer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/** Paced traffic of every kind from each of some nodes. No call may fail, and no acknowledged one may be lost. */
final class Workload implements AutoCloseable {
    /** The addresses whose consumers come and go. */
    private static final List<String> ADDRESSES = Arrays.asList("a", "b", "c");
    /** Consumers per node. Not a multiple of the addresses, so that each change alters the lists. */
    private static final int CONSUMERS = 7;
    /** Milliseconds between the calls of one kind: bounds the CPU cost. */
    private static final long PAUSE_MS = 25;
    /** Calls of each kind that count as progress. */
    private static final int PROGRESS = 4;

    private final List<Node> nodes;
    private final List<Traffic> traffic = new ArrayList<>();
    private final List<Traffic> churn = new ArrayList<>();
    private final Map<Node, Deque<MessageConsumer<String>>> consumers = new ConcurrentHashMap<>();
    private final Map<Node, Set<Long>> publications = new HashMap<>();
    private final Map<String, AtomicInteger> probes = new ConcurrentHashMap<>();
    private final Set<Long> counted = ConcurrentHashMap.newKeySet();
    private final AtomicLong published = new AtomicLong();
    private final AtomicLong token = new AtomicLong();

    Workload(List<Node> nodes) {
        this.nodes = nodes;
        for (Node node : nodes) {
            Set<Long> received = ConcurrentHashMap.newKeySet();
            publications.put(node, received);
            node.<Long>consume("news", message -> received.add(message.body()));
            node.consume("work");
            consumeEverywhere(node);
        }
        DeliveryOptions patient = new DeliveryOptions().setSendTimeout(Wait.NEVER_MS);
        for (Node node : nodes) {
            traffic.add(paced(node, () -> node.vertx.eventBus().request("work", "request", patient)));
            traffic.add(paced(node, () -> node.vertx.eventBus().publisher("news").write(published.incrementAndGet())));
            traffic.add(paced(node, () -> node.adding("counter").map(this::count)));
            traffic.add(paced(node, () -> lock(node)));
        }
        startChurn();
    }

    private static Traffic paced(Node node, Supplier<Future<?>> call) {
        return Traffic.of(1, () -> node.vertx.timer(PAUSE_MS).compose(elapsed -> call.get()));
    }

    private long count(long value) {
        assertTrue(counted.add(value), () -> "the counter returned " + value + " twice");
        return value;
    }

    private Future<?> lock(Node node) {
        return node.locking("contended", Wait.NEVER_MS).map(lock -> {
            long previous = token.getAndSet(lock.fencingToken());
            lock.release();
            assertTrue(previous < lock.fencingToken(), "fencing tokens rise");
            return lock;
        });
    }

    /** Gives a node one consumer at each address. */
    void consumeEverywhere(Node node) {
        consumers.put(node, new ConcurrentLinkedDeque<>());
        ADDRESSES.forEach(address -> Node.of(addConsumer(node, address)));
    }

    /** The node is about to leave. */
    void forget(Node node) {
        consumers.remove(node);
    }

    private Future<Void> addConsumer(Node node, String address) {
        MessageConsumer<String> consumer = node.vertx.eventBus().consumer(address,
                message -> probes.get(message.body()).incrementAndGet());
        consumers.get(node).add(consumer);
        return node.registered(consumer);
    }

    private void startChurn() {
        for (Node node : nodes) {
            Deque<MessageConsumer<String>> own = consumers.get(node);
            churn.add(paced(node, () -> own.size() >= CONSUMERS ? own.remove().unregister()
                    : addConsumer(node, ADDRESSES.get((ADDRESSES.indexOf(own.getLast().address()) + 1)
                            % ADDRESSES.size()))));
        }
    }

    private void stopChurn() {
        churn.forEach(Traffic::stop);
        churn.clear();
    }

    void awaitProgress() {
        churn.forEach(each -> each.awaitMore(PROGRESS));
        traffic.forEach(each -> each.awaitMore(1));
    }

    /**
     * Each observer lists the live consumers, and its publications reach them. From the first call on, the observer
     * watches these addresses, so its lists result from events.
     */
    void assertRegistrations(List<Node> observers) {
        stopChurn();
        for (String address : ADDRESSES) {
            List<String> live = new ArrayList<>();
            consumers.forEach((node, own) -> own.stream().filter(each -> each.address().equals(address))
                    .forEach(each -> live.add(node.id())));
            Collections.sort(live);
            for (Node observer : observers) {
                Wait.until("the consumers at " + address + " are " + live, () -> {
                    List<String> listed = observer.listeners(address);
                    Collections.sort(listed);
                    return listed.equals(live);
                });
                String probe = "probe " + probes.size();
                probes.put(probe, new AtomicInteger());
                observer.vertx.eventBus().publish(address, probe);
                Wait.until("a publication reaches " + live, () -> probes.get(probe).get() == live.size());
            }
        }
        startChurn();
    }

    void stopAndVerify() {
        close();
        for (Node node : nodes) {
            Wait.until("all publications arrive", () -> publications.get(node).size() == published.get());
        }
        assertEquals(counted.size() + 1, Node.of(nodes.get(0).adding("counter")));
    }

    @Override
    public void close() {
        stopChurn();
        traffic.forEach(Traffic::stop);
    }
}
