package io.bop.vxc.bench;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.eventbus.ReplyException;
import io.vertx.core.impl.ContextInternal;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;

/**
 * Sends, requests and publishes at a fixed rate, whatever the outcomes. A message is identified by its body: the
 * {@link System#nanoTime} at which it was sent, which on Linux is one clock for all processes.
 */
final class Traffic {
    private static final long INTERVAL_MS = 5;

    private final ContextInternal context; // all state is used there
    private final JsonArray sent = new JsonArray(); // each of these went to all three addresses
    private final JsonArray requests = new JsonArray();
    private final Promise<JsonObject> stopped = Promise.promise();
    private long timer;
    private boolean stopping;

    Traffic(ContextInternal context) {
        this.context = context;
    }

    Future<JsonObject> start() {
        Promise<JsonObject> started = Promise.promise();
        context.runOnContext(nothing -> {
            timer = context.owner().setPeriodic(INTERVAL_MS, fired -> deliver());
            started.complete(new JsonObject());
        });
        return started.future();
    }

    /**
     * Completes when all requests have, with "sent", the times of the messages, and "requests", which has the time,
     * the duration in nanoseconds and the failure or {@code null} of each request.
     */
    Future<JsonObject> stop() {
        context.runOnContext(nothing -> {
            context.owner().cancelTimer(timer);
            stopping = true;
            finishIfAnswered();
        });
        return stopped.future();
    }

    private void deliver() {
        long sentNs = System.nanoTime();
        sent.add(sentNs);
        Delivery.SEND.once(context.owner().eventBus(), sentNs);
        Delivery.PUBLISH.once(context.owner().eventBus(), sentNs);
        Delivery.REQUEST.once(context.owner().eventBus(), sentNs).onComplete(reply -> context.execute(() -> {
            requests.add(new JsonArray().add(sentNs).add(System.nanoTime() - sentNs).add(reason(reply.cause())));
            finishIfAnswered();
        }));
    }

    private static String reason(Throwable failure) {
        if (failure instanceof ReplyException) {
            return ((ReplyException) failure).failureType().name();
        }
        return failure == null ? null : failure.getClass().getSimpleName();
    }

    private void finishIfAnswered() {
        if (stopping && requests.size() == sent.size()) {
            stopped.complete(new JsonObject().put("sent", sent).put("requests", requests));
        }
    }
}
