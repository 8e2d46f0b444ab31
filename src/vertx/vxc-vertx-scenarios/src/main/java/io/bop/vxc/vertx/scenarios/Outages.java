package io.bop.vxc.vertx.scenarios;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bop.vxc.VxcClient;
import io.bop.vxc.testing.Proxy;
import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import io.vertx.core.Future;
import io.vertx.core.eventbus.MessageConsumer;
import io.vertx.core.json.JsonObject;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The event bus of a node that cannot reach the cluster but keeps its session. */
public abstract class Outages extends Scenario {
    private static final long TIMEOUT_MS = 3000;

    private Vxcd server;
    private Proxy network;
    private Node near;

    @BeforeEach
    void begin() {
        server = hidden();
        network = closing(server.proxy());
        near = join(config(server.endpoint()).put("onlyGivenEndpoints", true).put("sessionTimeoutMs", Wait.NEVER_MS));
    }

    private JsonObject farConfig() {
        return config(network.endpoint()).put("sessionTimeoutMs", Wait.NEVER_MS).put("closeGraceMs", 0);
    }

    @Test
    void consumersThatChangeDuringAnOutageConverge() {
        Node far = join(farConfig().put("timeoutMs", TIMEOUT_MS));
        MessageConsumer<String> removed = far.consumer("removed");
        Wait.until("it is registered", () -> !near.listeners("removed").isEmpty());
        network.cutSilently();
        MessageConsumer<String> brief = far.consumer("brief");
        Future<Void> added = far.consuming("added");
        Future<String> local = far.asking("added");
        failure(Future.join(added, removed.unregister(), brief.unregister()), TIMEOUT_MS, "timed out waiting for a"
                + " response");
        assertEquals(far.id(), of(local));
        network.heal();
        VxcClient operator = client(server.endpoint());
        Wait.until("the server agrees",
                () -> Wait.of(operator.registrations().addresses()).equals(Collections.singletonList("added")));
        assertEquals(far.id(), near.ask("added"));
    }

    /** A reply needs the sender's address, which no registration has revealed to the receiver. */
    @Test
    void aNodeRepliesToAnOlderMemberThatItHasNeverContacted() {
        Node far = join(farConfig());
        far.consume("work");
        network.cutSilently();
        assertEquals(far.id(), near.ask("work"));
        network.heal();
    }

    @Test
    void messagesThatNeedNothingFromTheServerAreDelivered() {
        Node far = join(farConfig());
        List<String> received = new CopyOnWriteArrayList<>();
        near.consume("shared", message -> received.add("near"));
        far.consume("shared", message -> received.add("far"));
        far.vertx.eventBus().localConsumer("local", message -> message.reply(far.id()));
        near.consume("remote");
        Node later = join(config(server.endpoint()));
        far.listeners("barrier"); // it has received the info of the later node
        network.cutLoudly();

        assertEquals(far.id(), far.ask("local"));
        far.vertx.eventBus().publish("shared", "news");
        Wait.until("its own consumer receives it", () -> received.contains("far"));
        assertEquals(later.manager.getNodeInfo(), Wait.of(far.manager.node().infoOf(later.id())));
        Future<String> unknown = far.asking("remote");

        network.heal();
        assertEquals(near.id(), of(unknown));
        Wait.until("the partial list is completed", () -> {
            far.vertx.eventBus().publish("shared", "news");
            return received.contains("near");
        });
    }
}
