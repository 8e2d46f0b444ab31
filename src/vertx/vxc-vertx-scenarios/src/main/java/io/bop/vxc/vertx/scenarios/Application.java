package io.bop.vxc.vertx.scenarios;

import io.bop.vxc.testing.Vxcd;
import io.vertx.core.Future;
import io.vertx.core.VertxOptions;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.MessageConsumer;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** An HA node with short timeouts, consumers, a {@link NodeRegistry}, and its own network to each server. */
final class Application implements AutoCloseable {
    private static final long SESSION_TIMEOUT_MS = 3000;
    private static final long CALL_TIMEOUT_MS = 2000;
    /** More than the consumers of one address, so that the round robin reaches every node in the list. */
    private static final int REQUESTS = 100;

    final Node node;
    final NodeRegistry registry;
    final DataMirrors mirrors;
    final Campaigner campaigner;
    final List<MessageConsumer<String>> consumers = new ArrayList<>();
    final Set<String> received = ConcurrentHashMap.newKeySet();
    private final Links links;
    private boolean closed;

    Application(Vxcd[] servers, int quorum, Solo.Group singleton) {
        links = new Links(servers);
        JsonObject config = links.config().put("sessionTimeoutMs", SESSION_TIMEOUT_MS)
                .put("timeoutMs", CALL_TIMEOUT_MS).put("ephemeral", "run.*")
                .put("defaultTtlMs", DataMirrors.DEFAULT_TTLS);
        node = Node.of(Node.joining(config, new VertxOptions().setHAEnabled(true).setQuorumSize(quorum)));
        registry = new NodeRegistry(node);
        mirrors = new DataMirrors(node);
        campaigner = new Campaigner(node, singleton);
    }

    /** Ignores the outcome of the registration, as most applications do. */
    void addConsumer(String address) {
        consumers.add(node.vertx.eventBus().consumer(address, message -> {
            received.add(message.body());
            message.reply(node.id());
        }));
    }

    void removeConsumer(int choice) {
        if (!consumers.isEmpty()) {
            consumers.remove(choice % consumers.size()).unregister();
        }
    }

    boolean isAlwaysAnswered(String address) {
        List<Future<?>> requests = new ArrayList<>();
        for (int i = 0; i < REQUESTS; i++) {
            requests.add(node.vertx.eventBus().request(address, "request",
                    new DeliveryOptions().setSendTimeout(Scenario.SHORT_LEASE_MS)));
        }
        return Node.of(Future.all(requests).map(true).otherwise(false));
    }

    void partition(boolean silent) {
        links.partition(silent);
    }

    void heal() {
        links.heal();
    }

    @Override
    public void close() {
        if (!closed) {
            closed = true;
            node.close();
            links.close();
        }
    }
}
