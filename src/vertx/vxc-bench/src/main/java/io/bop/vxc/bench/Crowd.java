package io.bop.vxc.bench;

import io.vertx.core.AbstractVerticle;
import io.vertx.core.Promise;
import io.vertx.core.json.JsonObject;

/** A verticle with many consumers, such as one per WebSocket. Its start completes when all registrations have. */
final class Crowd extends AbstractVerticle {
    private static final int REASON_LENGTH_MAX = 100;

    private final String address;
    private final int count;
    private final boolean shared;
    private final JsonObject failures = new JsonObject();
    private int completed;

    /** @param shared all consumers have this address; otherwise it is the prefix of one address per consumer */
    Crowd(String address, int count, boolean shared) {
        this.address = address;
        this.count = count;
        this.shared = shared;
    }

    @Override
    public void start(Promise<Void> started) {
        for (int i = 0; i < count; i++) {
            vertx.eventBus().consumer(shared ? address : address + '.' + i, message -> { })
                    .completionHandler(result -> completed(result.cause(), started));
        }
    }

    private synchronized void completed(Throwable failure, Promise<Void> started) {
        if (failure != null) {
            String text = failure.toString().replaceAll("[0-9]+", "N"); // so that equal reasons are counted together
            String reason = text.substring(0, Math.min(text.length(), REASON_LENGTH_MAX));
            failures.put(reason, failures.getInteger(reason, 0) + 1);
        }
        if (++completed == count) {
            started.complete();
        }
    }

    /** The number of failed registrations by reason. */
    synchronized JsonObject failures() {
        return failures.copy();
    }
}
