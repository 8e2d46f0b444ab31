package io.bop.vxc.junit5;

import io.vertx.core.eventbus.DeliveryContext;
import io.vertx.core.eventbus.EventBus;
import io.vertx.core.eventbus.Message;
import io.vertx.core.eventbus.ReplyException;

/**
 * Silences the event bus of a killed node. Closing Vert.x runs the stop methods of its verticles, which a crash does
 * not, so nothing that they send may arrive.
 */
final class EventBusCutoff {
    private static final String KILLED = "the test has killed this node";

    private EventBusCutoff() {
    }

    static void apply(EventBus bus) {
        bus.addOutboundInterceptor(EventBusCutoff::outbound);
        bus.addInboundInterceptor(EventBusCutoff::inbound);
    }

    /** A request fails at once, because a stop method that waits for its reply would delay the kill. */
    private static void outbound(DeliveryContext<Object> delivery) {
        Message<Object> message = delivery.message();
        if (isOwnFailure(delivery)) {
            delivery.next();
        } else if (message.replyAddress() != null) {
            message.fail(-1, KILLED);
        }
    }

    private static void inbound(DeliveryContext<Object> delivery) {
        if (isOwnFailure(delivery)) {
            delivery.next();
        }
    }

    private static boolean isOwnFailure(DeliveryContext<Object> delivery) {
        Object body = delivery.body();
        return body instanceof ReplyException && KILLED.equals(((ReplyException) body).getMessage());
    }
}
