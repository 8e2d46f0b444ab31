package io.bop.vxc.vertx.scenarios;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.VxcClient;
import io.bop.vxc.VxcError;
import io.bop.vxc.testing.Proxy;
import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import io.bop.vxc.vertx.node.Candidate;
import io.bop.vxc.wire.Kind;
import io.vertx.core.AbstractVerticle;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.ThreadingModel;
import io.vertx.core.Verticle;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.Message;
import io.vertx.core.json.JsonObject;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Other nodes stop sending to a closing node while its consumers still run. */
public abstract class Draining extends Scenario {
    private static final String ADDRESS = "work";
    private static final String UNDRAINED = "closing without draining";
    private static final long DRAIN_MS = 300;
    /** Longer than the time without messages that ends a drain. */
    private static final long BUSY_MS = 800;

    private final CompletableFuture<Long> stoppingNs = new CompletableFuture<>();
    private final CompletableFuture<Void> mayStop = new CompletableFuture<>();
    private Vxcd server;
    private Relay relay;
    private VxcClient operator;
    private Said said;
    private Node other;

    @BeforeEach
    void begin() {
        server = hidden();
        relay = closing(new Relay(server));
        operator = client(server.endpoint());
        other = join(config(server));
        said = closing(new Said());
    }

    private JsonObject draining(long drainMs) {
        return config("127.0.0.1:" + server.port).put("drainMs", drainMs);
    }

    private JsonObject byDefault() {
        JsonObject config = draining(0);
        config.remove("drainMs");
        return config;
    }

    /** Its verticle has a consumer, which Vert.x keeps until the test lets the verticle stop. */
    private Node serving(JsonObject config) {
        Node node = join(config);
        closing(() -> mayStop.complete(null));
        of(node.vertx.deployVerticle(() -> new AbstractVerticle() {
            @Override
            public void start(Promise<Void> started) {
                node.consuming(ADDRESS).onSuccess(done -> started.complete()).onFailure(started::fail);
            }

            @Override
            public void stop(Promise<Void> stopped) {
                stoppingNs.complete(System.nanoTime());
                mayStop.thenRun(stopped::complete);
            }
        }, new DeploymentOptions()));
        return node;
    }

    private boolean isRegistered(Node node, String address) {
        return Wait.of(operator.registrations().get(address)).stream().anyMatch(row -> row.nodeId().equals(node.id()));
    }

    private Future<Void> closeUntilWithdrawn(Node node) {
        other.consume(ADDRESS);
        Future<Void> closed = node.vertx.close();
        Wait.until("the registration is withdrawn", () -> !isRegistered(node, ADDRESS));
        return closed;
    }

    private void finish(Future<Void> closed) {
        mayStop.complete(null);
        of(closed);
    }

    @Test
    void byDefaultTheLastMessagesOfASenderAreHandled() {
        Proxy network = closing(new Proxy(server::endpoint));
        Node sender = join(config(network.endpoint()).put("onlyGivenEndpoints", true).put("closeGraceMs", 0));
        Node node = join(byDefault());
        AtomicInteger handled = new AtomicInteger();
        of(node.vertx.deployVerticle(() -> consuming(node, handled::incrementAndGet), new DeploymentOptions()));
        sender.vertx.eventBus().send(ADDRESS, "first");
        Wait.until("the sender knows the consumer", () -> handled.get() == 1);

        network.cutSilently(); // the sender does not learn of the withdrawal
        AtomicInteger sent = new AtomicInteger(1);
        long timer = sender.vertx.setPeriodic(5, id -> sender.vertx.eventBus().send(ADDRESS, sent.incrementAndGet()));
        Future<Void> closed = closeUntilWithdrawn(node);
        pause(BUSY_MS);
        sender.vertx.cancelTimer(timer);
        of(closed);
        network.heal();
        assertTrue(sent.get() == handled.get() || said.count(UNDRAINED) > 0, () -> handled + " of " + sent);
    }

    private static Verticle consuming(Node node, Runnable handler) {
        return new AbstractVerticle() {
            @Override
            public void start(Promise<Void> started) {
                node.registered(vertx.eventBus().consumer(ADDRESS, message -> handler.run()))
                        .onSuccess(done -> started.complete()).onFailure(started::fail);
            }
        };
    }

    @Test
    void whatANodeSendsJustBeforeItClosesArrives() {
        CompletableFuture<Message<String>> arrived = new CompletableFuture<>();
        other.<String>consume(ADDRESS, arrived::complete);
        Node node = join(byDefault());
        node.vertx.eventBus().send(ADDRESS, "last");
        node.close();
        assertEquals("last", Wait.of(arrived).body());
    }

    @Test
    void aBusyConsumerIsNotQuiet() {
        Node node = join(draining(Wait.NEVER_MS));
        CompletableFuture<Void> handling = new CompletableFuture<>();
        of(node.vertx.deployVerticle(() -> consuming(node, () -> {
            handling.complete(null);
            mayStop.join();
        }), new DeploymentOptions().setThreadingModel(ThreadingModel.WORKER)));
        of(node.vertx.deployVerticle(() -> new AbstractVerticle() {
            @Override
            public void stop() {
                stoppingNs.complete(System.nanoTime());
            }
        }, new DeploymentOptions()));
        closing(() -> mayStop.complete(null));
        other.vertx.eventBus().send(ADDRESS, "slow");
        Wait.of(handling);

        Future<Void> closed = closeUntilWithdrawn(node);
        pause(BUSY_MS);
        assertTrue(!stoppingNs.isDone() || said.count(UNDRAINED) > 0, "a verticle that it may depend on has stopped");
        finish(closed);
    }

    @Test
    void theLimitEndsADrainThatIsNeverQuiet() {
        Node node = serving(draining(DRAIN_MS));
        node.vertx.setPeriodic(10, timer -> node.vertx.eventBus().send(ADDRESS, "again"));
        finish(node.vertx.close());
    }

    @Test
    void aNodeThatIsAloneDoesNotWait() {
        other.close();
        Wait.until("the other node has left", () -> Wait.of(operator.nodes().list()).isEmpty());
        Node node = join(draining(Wait.NEVER_MS));
        CompletableFuture<Message<String>> neverAnswered = new CompletableFuture<>();
        node.<String>consume(ADDRESS, neverAnswered::complete);
        node.asking(ADDRESS);
        Wait.of(neverAnswered);
        node.close();
    }

    @Test
    void consumersAreWithdrawnAndKeepRunning() {
        Node node = serving(draining(DRAIN_MS));
        long beganNs = System.nanoTime();
        Future<Void> closed = closeUntilWithdrawn(node);
        long drainedMs = (Wait.of(stoppingNs) - beganNs) / 1_000_000;
        assertTrue(drainedMs >= DRAIN_MS || said.count(UNDRAINED) > 0, () -> drainedMs + " ms");
        DeliveryOptions here = new DeliveryOptions().setLocalOnly(true);
        assertEquals(node.id(), of(node.vertx.eventBus().request(ADDRESS, "who?", here)).body());
        finish(closed);
    }

    @Test
    void theOnlyConsumerOfAnAddressIsReachableUntilItsVerticleHasStopped() {
        Node node = serving(byDefault());
        Future<Void> closed = node.vertx.close();
        Wait.of(stoppingNs);
        assertEquals(node.id(), other.ask(ADDRESS));
        finish(closed);
    }

    @Test
    void theOnlyConsumerOfAnAddressIsWithdrawnIfItStaysBusy() {
        Node node = serving(draining(Wait.NEVER_MS));
        other.vertx.setPeriodic(10, timer -> other.asking(ADDRESS));
        finish(node.vertx.close());
    }

    @Test
    void aNewSessionRestoresOnlyTheConsumersThatWereAddedSince() {
        Node node = serving(draining(1));
        Future<Void> closed = closeUntilWithdrawn(node);
        node.consuming("late");
        Wait.until("it is registered", () -> isRegistered(node, "late"));
        Wait.of(operator.cluster().expireSession(node.session(operator).session()));
        Wait.until("the node has rejoined", () -> said.count(node.id(), "has rejoined") > 0);
        assertTrue(isRegistered(node, "late"));
        assertFalse(isRegistered(node, ADDRESS));
        finish(closed);
    }

    @Test
    void aSingletonAnswersItsRequestsAndHandsOverBeforeTheDrainEnds() {
        Node node = join(draining(Wait.NEVER_MS));
        Solo.Group job = new Solo.Group("job");
        Solo.Group waiting = new Solo.Group("waiting");
        of(job.deploy(node.vertx));
        of(job.deploy(other.vertx));
        Candidate rival = of(waiting.deploy(other.vertx));
        of(waiting.deploy(node.vertx));
        CompletableFuture<Message<String>> accepted = new CompletableFuture<>();
        node.<String>consume(ADDRESS, accepted::complete);
        node.consume("ticks");
        long ticks = node.vertx.setPeriodic(10, timer -> node.vertx.eventBus().send("ticks", "keeps it draining"));
        Future<String> answer = other.asking(ADDRESS);
        Wait.of(accepted);

        Future<Void> closed = closeUntilWithdrawn(node);
        of(rival.close());
        pause(1000);
        assertTrue(job.awaitStart(0).leadership.isHeld() || said.count(UNDRAINED) > 0);
        accepted.join().reply("done");

        assertTrue(job.awaitStart(1).isOn(other));
        assertTrue(said.count(UNDRAINED) > 0 || !closed.isComplete() && of(answer).equals("done"));
        node.vertx.cancelTimer(ticks);
        of(closed);
        assertEquals(1, waiting.started.size(), "a closing node is not elected");
    }

    @Test
    void aNodeWithoutConsumersDoesNotWait() {
        Node node = join(draining(Wait.NEVER_MS));
        of(node.registered(node.vertx.eventBus().localConsumer(ADDRESS, message -> { })));
        node.close();
    }

    @Test
    void aRejectedWithdrawalIsReportedAndDoesNotDelayClosing() {
        Node node = serving(draining(Wait.NEVER_MS));
        other.consume(ADDRESS);
        relay.refusal = request -> request.kind == Kind.REGISTRATION_REMOVE ? VxcError.ENOSPC : null;
        finish(node.vertx.close());
        assertEquals(1, said.count(UNDRAINED), said::toString);
        assertFalse(node.manager.isActive());
    }

    @Test
    void acceptedRequestsAreFinishedDuringAnOutage() {
        Node node = join(draining(Wait.NEVER_MS));
        CompletableFuture<Message<String>> accepted = new CompletableFuture<>();
        node.<String>consume(ADDRESS, accepted::complete);
        Future<String> answer = other.asking(ADDRESS);
        Wait.of(accepted);
        server.kill();

        Future<Void> closed = node.vertx.close();
        Wait.until("the withdrawal is abandoned", () -> said.count(UNDRAINED) > 0);
        pause(1000);
        assertFalse(closed.isComplete());
        accepted.join().reply("done");

        assertEquals("done", of(answer));
        of(closed);
    }

    @Test
    void anOutageIsReportedAndDoesNotDelayClosing() {
        Node node = serving(draining(Wait.NEVER_MS));
        server.kill();
        finish(node.vertx.close());
        assertEquals(1, said.count(UNDRAINED, "does not respond"), said::toString);
    }
}
