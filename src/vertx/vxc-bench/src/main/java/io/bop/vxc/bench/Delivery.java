package io.bop.vxc.bench;

import io.vertx.core.Future;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.EventBus;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** The three ways to deliver a message. Each has an address, on which every {@link Service} has a consumer. */
enum Delivery {
    SEND, REQUEST, PUBLISH;

    private static final DeliveryOptions OPTIONS = new DeliveryOptions().setSendTimeout(5_000);

    /** Also its name in commands and results. */
    final String address = name().toLowerCase(Locale.ROOT);

    static Delivery of(String address) {
        return valueOf(address.toUpperCase(Locale.ROOT));
    }

    /** Delivers one message. The future completes with the reply, or immediately if there is none. */
    Future<?> once(EventBus bus, Object body) {
        if (this == REQUEST) {
            return bus.request(address, body, OPTIONS);
        } else if (this == SEND) {
            bus.send(address, body);
        } else {
            bus.publish(address, body);
        }
        return Future.succeededFuture();
    }

    /**
     * Delivers one request or a batch of other messages, and completes when they have been consumed. The event bus has
     * no flow control, so a batch is followed by as many requests as there are nodes: round robin sends one to each,
     * behind its messages.
     */
    Future<?> confirmed(EventBus bus, Object body, int batch, int nodes) {
        if (this == REQUEST) {
            return once(bus, body);
        }
        for (int i = 0; i < batch; i++) {
            once(bus, body);
        }
        List<Future<?>> confirmations = new ArrayList<>();
        for (int i = 0; i < nodes; i++) {
            confirmations.add(bus.request(address, null, OPTIONS));
        }
        return Future.all(confirmations);
    }
}
