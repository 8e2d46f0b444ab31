package io.bop.vxc.vertx.scenarios;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.Registration;
import io.bop.vxc.VxcClient;
import io.bop.vxc.VxcError;
import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import io.bop.vxc.wire.Kind;
import io.vertx.core.eventbus.MessageConsumer;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A node receives changes only for the addresses that it sends to, and follows them whatever the server allows. */
public abstract class AddressWatching extends Scenario {
    private static final int COUNT = 20;

    private Vxcd server;
    private VxcClient operator;
    private Relay relay;
    private Node sender; // behind the relay
    private Node receiver;

    @BeforeEach
    void begin() {
        server = hidden();
        relay = closing(new Relay(server));
        operator = client(server.endpoint());
        receiver = joinOnly(server.endpoint());
    }

    private Node joinOnly(String endpoint) {
        return join(config(endpoint).put("onlyGivenEndpoints", true).put("sessionTimeoutMs", Wait.HANG_MS));
    }

    private void joinSender() {
        sender = joinOnly(server.namedEndpoint());
    }

    /** Besides the watch of the members. */
    private void awaitWatches(int count) {
        Wait.until(count + " address watches", () -> sender.session(operator).watches() == count + 1);
    }

    private int events() {
        sender.listeners("barrier"); // earlier events precede the reply
        return relay.count(Kind.EVENT_REGISTRATIONS, Kind.EVENT_REGISTRATIONS_DELTA);
    }

    private MessageConsumer<String> use(String address) {
        MessageConsumer<String> consumer = receiver.consume(address);
        assertEquals(receiver.id(), sender.ask(address));
        return consumer;
    }

    /** The list never becomes empty, so the sender can learn of the move only through an update. */
    private void assertFollowsMove(String address, MessageConsumer<String> consumer) {
        Node third = joinOnly(server.endpoint());
        third.consume(address);
        of(consumer.unregister());
        Wait.until("the sender follows", () -> sender.isAnsweredBy(third, address));
    }

    @Test
    void onlyAddressesInUseAreWatched() {
        joinSender();
        List<MessageConsumer<String>> consumers = new ArrayList<>();
        for (int i = 0; i < COUNT; i++) {
            consumers.add(use("used " + i));
        }
        awaitWatches(COUNT);
        receiver.consume("unused");
        sender.consume("own");
        assertEquals(0, events());
        consumers.forEach(consumer -> of(consumer.unregister()));
        awaitWatches(0);
        assertEquals(COUNT, relay.count(Kind.EVENT_REGISTRATIONS_DELTA));
    }

    @Test
    void requestsRepliesAndUndeliverableMessagesWriteNothing() {
        joinSender();
        use("service");
        awaitWatches(1);
        Kind[] writes = {Kind.WATCH_ADD, Kind.WATCH_REMOVE, Kind.REGISTRATION_ADD, Kind.REGISTRATION_REMOVE};
        int before = relay.count(writes);
        for (int i = 0; i < COUNT; i++) {
            sender.ask("service");
            failure(sender.asking("nobody " + i), PROMPT_MS, "No handlers");
        }
        events();
        assertEquals(before, relay.count(writes));
    }

    @Test
    void watchesAreAddedAgainInANewSession() {
        joinSender();
        MessageConsumer<String> consumer = use("service");
        awaitWatches(1);
        Wait.of(operator.cluster().expireSession(sender.session(operator).session()));
        Wait.until("the sender rejoins", () -> receiver.heard("left", sender)
                && receiver.manager.getNodes().contains(sender.id()));
        awaitWatches(1);
        assertFollowsMove("service", consumer);
    }

    /** Another session owns the consumer, which keeps it listed as during the removal of a very large node. */
    @Test
    void sendsAvoidTheRemainingConsumersOfADepartedNode() {
        joinSender();
        use("service");
        Node departing = joinOnly(server.endpoint());
        Wait.of(operator.openSession(Wait.HANG_MS));
        Wait.of(operator.registrations().add("service", new Registration(departing.id(), 1, new byte[0])));
        departing.close();
        Wait.until("the sender sees it leave", () -> sender.heard("left", departing));
        for (int i = 0; i < COUNT; i++) {
            assertEquals(receiver.id(), sender.ask("service"));
        }
    }

    @Test
    void theWatchLimitSwitchesToASingleWatch() {
        joinSender();
        MessageConsumer<String> first = use("first");
        use("second");
        awaitWatches(2);
        relay.refusal = request -> request.kind == Kind.WATCH_ADD && request.bytes("name").length > 0
                ? VxcError.ELIMIT : null;
        MessageConsumer<String> last = use("last");
        assertFollowsMove("first", first);
        assertFollowsMove("last", last);
        awaitWatches(1);
    }

    @Test
    void aListIsPolledWhileItsWatchIsRefused() {
        joinSender();
        relay.refusal = request -> request.kind == Kind.WATCH_ADD ? VxcError.ENOSPC : null;
        assertFollowsMove("service", use("service"));
        awaitWatches(0);
        relay.refusal = request -> null;
        awaitWatches(1);
    }

    @Test
    void aRefusedRegistrationIsRetried() {
        joinSender();
        relay.refusal = request -> request.kind == Kind.REGISTRATION_ADD ? VxcError.ENOSPC : null;
        failure(sender.consuming("late"), PROMPT_MS, "ENOSPC");
        assertEquals(sender.id(), sender.ask("late"));
        assertTrue(receiver.listeners("late").isEmpty());
        relay.refusal = request -> null;
        Wait.until("it is registered", () -> receiver.isAnsweredBy(sender, "late"));
    }
}
