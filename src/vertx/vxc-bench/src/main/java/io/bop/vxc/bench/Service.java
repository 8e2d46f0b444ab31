package io.bop.vxc.bench;

import io.vertx.core.AbstractVerticle;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.eventbus.Message;
import io.vertx.core.http.HttpServer;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import io.vertx.ext.web.Session;
import io.vertx.ext.web.handler.SessionHandler;
import io.vertx.ext.web.sstore.ClusteredSessionStore;
import io.vertx.ext.web.sstore.SessionStore;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/** A typical application: some event bus consumers, and an HTTP server that counts requests in a web session. */
final class Service extends AbstractVerticle {
    private static final int IDLE_CONSUMERS = 17; // 20 with those that receive messages

    private final String host;
    private final String profile; // the rest of a session's data
    private final AtomicLong consumed = new AtomicLong();
    private JsonObject arrivals = noArrivals(); // guarded by this
    private volatile int port;

    Service(String host, int profileSize) {
        this.host = host;
        profile = "x".repeat(profileSize);
    }

    @Override
    public void start(Promise<Void> started) throws ReflectiveOperationException {
        List<Future<?>> parts = new ArrayList<>();
        for (Delivery delivery : Delivery.values()) {
            parts.add(consume(delivery.address));
        }
        for (int i = 0; i < IDLE_CONSUMERS; i++) {
            parts.add(consume("idle." + i));
        }
        parts.add(listen().onSuccess(server -> port = server.actualPort()));
        Future.all(parts).<Void>mapEmpty().onComplete(started);
    }

    int port() {
        return port;
    }

    // ---- the event bus ----

    private Future<Void> consume(String address) {
        Promise<Void> registered = Promise.promise();
        vertx.eventBus().consumer(address, this::receive).completionHandler(registered);
        return registered.future();
    }

    private void receive(Message<Object> message) {
        Object body = message.body();
        if (body instanceof Long) {
            arrived(message.address(), (Long) body);
        } else if (body != null) {
            consumed.incrementAndGet();
        }
        if (message.replyAddress() != null) {
            message.reply(body);
        }
    }

    /** Returns the number of messages that closed loops have delivered here. */
    long consumed() {
        return consumed.get();
    }

    private synchronized void arrived(String address, long sentNs) {
        arrivals.getJsonArray(address).add(sentNs);
    }

    /** Returns the messages of {@link Traffic} that have arrived since the last call, by address. */
    synchronized JsonObject takeArrivals() {
        JsonObject taken = arrivals;
        arrivals = noArrivals();
        return taken;
    }

    private static JsonObject noArrivals() {
        JsonObject none = new JsonObject();
        for (Delivery delivery : Delivery.values()) {
            none.put(delivery.address, new JsonArray());
        }
        return none;
    }

    // ---- web sessions ----

    /** The class is named by a property, because this module depends on no cluster manager. */
    private SessionStore store() throws ReflectiveOperationException {
        String type = System.getProperty("bench.sessionStore");
        return type == null ? ClusteredSessionStore.create(vertx)
                : ((SessionStore) Class.forName(type).getConstructor().newInstance()).init(vertx, new JsonObject());
    }

    private Future<HttpServer> listen() throws ReflectiveOperationException {
        SessionHandler sessions = SessionHandler.create(store());
        Router router = Router.router(vertx);
        router.route().handler(sessions).handler(request -> count(request, sessions))
                .failureHandler(request -> request.response().setStatusCode(500).end("" + request.failure()));
        return vertx.createHttpServer().requestHandler(router).listen(0, host);
    }

    /**
     * By default, the handler stores the session while the response is sent. It is stored first here, because the
     * user's next request goes to another node and must see it. That includes /read, which changes nothing: a late
     * write of the stock store could undo the next change.
     */
    private void count(RoutingContext request, SessionHandler sessions) {
        Session session = request.session();
        Integer before = session.get("count");
        int count = (before == null ? 0 : before) + (request.request().path().equals("/read") ? 0 : 1);
        session.put("count", count).put("profile", profile);
        sessions.flush(request).onFailure(request::fail).onSuccess(stored -> request.end(Integer.toString(count)));
    }
}
