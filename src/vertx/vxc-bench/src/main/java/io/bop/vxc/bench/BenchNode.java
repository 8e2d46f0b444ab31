package io.bop.vxc.bench;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.eventbus.EventBusOptions;
import io.vertx.core.eventbus.MessageConsumer;
import io.vertx.core.impl.ContextInternal;
import io.vertx.core.impl.VertxInternal;
import io.vertx.core.json.JsonObject;
import io.vertx.core.shareddata.AsyncMap;
import io.vertx.core.spi.cluster.ClusterManager;
import io.vertx.core.spi.cluster.RegistrationInfo;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.IntFunction;

/**
 * One clustered Vert.x node, driven by lines of JSON: each line of the standard input is a command, each has one line
 * of the standard output as its answer. The cluster manager is the one on the class path. Ends with its input.
 */
public final class BenchNode {
    private static final long POLL_MS = 1;
    private static final long SEND_INTERVAL_MS = 100;
    private static final long REGISTRATIONS_POLL_MS = 20; // each poll copies the whole list
    private static final long REGISTRATIONS_WAIT_MS = 60_000;
    private static final long LOCK_TIMEOUT_MS = 30_000;
    private static final int FILL_IN_FLIGHT = 32;
    private static final int UNREGISTER_IN_FLIGHT = 64;
    private static final int VERTICLES = 8; // that register consumers

    private final PrintStream answers;
    private final List<MessageConsumer<?>> consumers = new ArrayList<>(); // of the load "register"
    private final List<Context> verticles = new ArrayList<>();
    private int registered;
    private VertxInternal vertx;
    private ClusterManager manager;
    private ContextInternal context; // of the loads
    private DeathWatch watch;
    private Traffic traffic;
    private volatile String crowdDeployment;
    private volatile Service service;

    private BenchNode(PrintStream answers) {
        this.answers = answers;
    }

    /** Reads commands until there are no more. */
    public static void main(String[] arguments) throws IOException {
        BenchNode node = new BenchNode(System.out);
        System.setOut(System.err); // answers are alone there, whatever a library prints
        BufferedReader commands = new BufferedReader(new InputStreamReader(System.in, UTF_8));
        for (String line = commands.readLine(); line != null; line = commands.readLine()) {
            node.answer(new JsonObject(line));
        }
        System.exit(0);
    }

    private void answer(JsonObject command) {
        Future<JsonObject> done;
        try {
            done = run(command);
        } catch (RuntimeException e) {
            done = Future.failedFuture(e);
        }
        done.onComplete(result -> {
            if (result.failed()) {
                result.cause().printStackTrace();
            }
            JsonObject answer = result.succeeded() ? result.result()
                    : new JsonObject().put("error", String.valueOf(result.cause()));
            answers.println(answer.encode());
            answers.flush();
        });
    }

    private Future<JsonObject> run(JsonObject command) {
        switch (command.getString("command")) {
        case "start":
            return start(command.getString("host"), command.getInteger("nodes"), command.getInteger("eventLoops"));
        case "fill":
            return fill(command);
        case "load":
            return load(command);
        case "consume":
            return consume(command.getString("address"), command.getInteger("others"));
        case "unregister":
            return unregister();
        case "deployCrowd":
            return deployCrowd(new Crowd(command.getString("address"), command.getInteger("count"),
                    command.getBoolean("shared")));
        case "undeployCrowd":
            return vertx.undeploy(crowdDeployment).map(new JsonObject().put("failures", new JsonObject()));
        case "keepSending":
            return keepSending(command.getString("address"));
        case "registrations":
            return untilRegistrations(command.getString("address"), command.getInteger("count"));
        case "watch":
            watch = new DeathWatch(vertx.createEventLoopContext(), manager, command.getString("address"),
                    command.getString("node"));
            return Future.succeededFuture(new JsonObject());
        case "killed":
            return watch.untilGone(command.getLong("at"));
        case "serve":
            service = new Service(command.getString("host"), command.getInteger("valueSize"));
            return vertx.deployVerticle(service).map(deployment -> new JsonObject().put("port", service.port()));
        case "ready":
            return Readiness.await(vertx, command.getString("check"));
        case "messages":
            return messages(command);
        case "consumed":
            return Future.succeededFuture(new JsonObject().put("count", service.consumed()));
        case "startTraffic":
            traffic = new Traffic(context);
            return traffic.start();
        case "stopTraffic":
            return traffic.stop();
        case "arrivals":
            return Future.succeededFuture(service.takeArrivals());
        case "close":
            return vertx.close().map(closed -> new JsonObject());
        case "members":
            return untilMembers(command.getInteger("count"));
        case "heap":
            return Future.succeededFuture(new JsonObject().put("bytes", heapInUse()));
        default:
            throw new IllegalArgumentException("no such command: " + command.encode());
        }
    }

    /**
     * Done when this node sees that many members.
     *
     * @param eventLoops {@code null} for the default
     */
    private Future<JsonObject> start(String host, int nodes, Integer eventLoops) {
        return Vertx.builder().with(new VertxOptions()
                .setEventLoopPoolSize(eventLoops == null ? VertxOptions.DEFAULT_EVENT_LOOP_POOL_SIZE : eventLoops)
                .setEventBusOptions(new EventBusOptions().setHost(host))).buildClustered().compose(started -> {
                    vertx = (VertxInternal) started;
                    manager = vertx.getClusterManager();
                    context = vertx.createEventLoopContext();
                    for (int i = 0; i < VERTICLES; i++) {
                        verticles.add(vertx.createEventLoopContext());
                    }
                    return untilMembers(nodes);
                });
    }

    private Future<JsonObject> untilMembers(int count) {
        Promise<JsonObject> promise = Promise.promise();
        // On the context: a timer set by another thread may fire before it can be cancelled.
        context.runOnContext(nothing -> vertx.setPeriodic(POLL_MS, timer -> {
            if (manager.getNodes().size() == count && vertx.cancelTimer(timer)) {
                promise.complete(new JsonObject().put("node", manager.getNodeId()));
            }
        }));
        return promise.future();
    }

    private Future<JsonObject> fill(JsonObject command) {
        int from = command.getInteger("from");
        int to = command.getInteger("to");
        String value = "x".repeat(command.getInteger("valueSize"));
        int[] next = {from};
        return vertx.sharedData().<String, String>getClusterWideMap(command.getString("name"))
                .compose(map -> Load.ofCount(to - from, context, FILL_IN_FLIGHT,
                        worker -> map.put(key(next[0]++), value)));
    }

    private Future<JsonObject> load(JsonObject command) {
        int keys = command.getInteger("keys");
        String value = "x".repeat(command.getInteger("valueSize"));
        String name = command.getString("name");
        switch (command.getString("op")) {
        case "put":
            return onMap(command, map -> map.put(randomKey(keys), value));
        case "get":
            return onMap(command, map -> map.get(randomKey(keys)).map(BenchNode::expectValue));
        case "lock":
            // The same name for all workers of all nodes, or one for each worker of this node.
            return run(command, worker -> lockAndRelease(
                    command.getBoolean("contended") ? name : name + '-' + manager.getNodeId() + '-' + worker));
        case "counter":
            return vertx.sharedData().getCounter(name)
                    .compose(counter -> run(command, worker -> counter.incrementAndGet()));
        case "register":
            return run(command, this::register);
        default:
            throw new IllegalArgumentException("no such load: " + command.encode());
        }
    }

    private Future<JsonObject> messages(JsonObject command) {
        Delivery delivery = Delivery.of(command.getString("op"));
        String body = "x".repeat(command.getInteger("valueSize"));
        int batch = command.getInteger("batch");
        int nodes = manager.getNodes().size();
        return run(command, worker -> delivery.confirmed(vertx.eventBus(), body, batch, nodes));
    }

    private static String expectValue(String value) {
        if (value == null) {
            throw new IllegalStateException("a key of the map has no value");
        }
        return value;
    }

    private interface OnMap {
        Future<?> apply(AsyncMap<String, String> map);
    }

    private Future<JsonObject> onMap(JsonObject command, OnMap operation) {
        return vertx.sharedData().<String, String>getClusterWideMap(command.getString("name"))
                .compose(map -> run(command, worker -> operation.apply(map)));
    }

    private Future<JsonObject> run(JsonObject command, IntFunction<Future<?>> operation) {
        return Load.forSeconds(command.getDouble("seconds"), context, command.getInteger("inFlight"), operation);
    }

    private Future<?> lockAndRelease(String name) {
        return vertx.sharedData().getLockWithTimeout(name, LOCK_TIMEOUT_MS).map(lock -> {
            lock.release();
            return null;
        });
    }

    /** A consumer of an address of its own, in one of the verticles: managers may keep an order within each. */
    private Future<?> register(int worker) {
        String address = "bench." + manager.getNodeId() + '.' + registered++;
        Promise<MessageConsumer<?>> promise = context.promise();
        verticles.get(worker % VERTICLES).runOnContext(nothing -> {
            MessageConsumer<?> consumer = vertx.eventBus().consumer(address, message -> message.reply(""));
            completion(consumer).<MessageConsumer<?>>map(consumer).onComplete(promise);
        });
        return promise.future().onSuccess(consumers::add);
    }

    private static Future<Void> completion(MessageConsumer<?> consumer) {
        Promise<Void> promise = Promise.promise();
        consumer.completionHandler(promise);
        return promise.future();
    }

    private Future<JsonObject> unregister() {
        int[] next = {0};
        return Load.ofCount(consumers.size(), context, UNREGISTER_IN_FLIGHT,
                worker -> consumers.get(next[0]++).unregister()).onComplete(done -> consumers.clear());
    }

    /** Answers requests to the address; has many other consumers besides, as nodes have. */
    private Future<JsonObject> consume(String address, int others) {
        return completion(vertx.eventBus().consumer(address, message -> message.reply("")))
                .compose(done -> Load.ofCount(others, context, FILL_IN_FLIGHT, this::register));
    }

    private Future<JsonObject> deployCrowd(Crowd crowd) {
        return vertx.deployVerticle(crowd).map(deployment -> {
            crowdDeployment = deployment;
            return new JsonObject().put("failures", crowd.failures());
        });
    }

    /** Keeps the address in use, so that this node has to follow its registrations. */
    private Future<JsonObject> keepSending(String address) {
        context.runOnContext(nothing ->
                vertx.setPeriodic(SEND_INTERVAL_MS, timer -> vertx.eventBus().send(address, "")));
        return untilRegistrations(address, 1);
    }

    /** Answers with the number of registrations when it is the expected one, or when the wait has timed out. */
    private Future<JsonObject> untilRegistrations(String address, int expected) {
        Promise<JsonObject> seen = Promise.promise();
        pollRegistrations(address, expected, System.nanoTime() + MILLISECONDS.toNanos(REGISTRATIONS_WAIT_MS), seen);
        return seen.future();
    }

    private void pollRegistrations(String address, int expected, long deadlineNs, Promise<JsonObject> seen) {
        Promise<List<RegistrationInfo>> lookup = context.promise();
        context.runOnContext(nothing -> manager.getRegistrations(address, lookup));
        lookup.future().onFailure(seen::fail).onSuccess(found -> {
            int count = found == null ? 0 : found.size();
            if (count == expected || System.nanoTime() - deadlineNs > 0) {
                seen.complete(new JsonObject().put("count", count));
            } else {
                vertx.setTimer(REGISTRATIONS_POLL_MS, timer -> pollRegistrations(address, expected, deadlineNs, seen));
            }
        });
    }

    /** Twice: what the first collection finalizes, the second one frees. */
    private static long heapInUse() {
        System.gc();
        System.gc();
        return Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
    }

    private static String key(int number) {
        return "key-" + number;
    }

    private static String randomKey(int keys) {
        return key(ThreadLocalRandom.current().nextInt(keys));
    }
}
