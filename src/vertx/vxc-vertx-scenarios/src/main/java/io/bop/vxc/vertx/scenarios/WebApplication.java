package io.bop.vxc.vertx.scenarios;

import io.bop.vxc.testing.Wait;
import io.bop.vxc.vertx.web.BopSessionStore;
import io.vertx.core.Vertx;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import io.vertx.ext.web.handler.SessionHandler;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.util.function.Consumer;

/** The web application of docs/developers/web-sessions.md, and a browser with one cookie. */
final class WebApplication {
    final SessionHandler handler;
    final Router router;
    String cookie;
    private final int port;

    WebApplication(Vertx vertx) {
        router = Router.router(vertx);
        SessionHandler sessions = SessionHandler.create(BopSessionStore.create(vertx));
        router.route().handler(sessions);
        router.route("/visit").handler(request -> {
            Integer visits = request.session().get("visits");
            request.session().put("visits", visits == null ? 1 : visits + 1);
            sessions.flush(request)
                    .onSuccess(stored -> request.end())
                    .onFailure(failure -> request.fail(BopSessionStore.isConflict(failure) ? 409 : 500, failure));
        });
        handler = sessions;
        port = Node.of(vertx.createHttpServer().requestHandler(router).listen(0, "127.0.0.1")).actualPort();
    }

    /** Adds a route that performs the action, flushes the session and responds. */
    void route(String path, Consumer<RoutingContext> action) {
        router.route(path).handler(request -> {
            action.accept(request);
            handler.flush(request).onSuccess(stored -> request.end()).onFailure(request::fail);
        });
    }

    /** Returns the status of the response. */
    int get(String path) {
        try {
            HttpURLConnection http = (HttpURLConnection) URI.create("http://127.0.0.1:" + port + path).toURL()
                    .openConnection();
            http.setReadTimeout(Wait.HANG_MS);
            if (cookie != null) {
                http.setRequestProperty("Cookie", SessionHandler.DEFAULT_SESSION_COOKIE_NAME + "=" + cookie);
            }
            int status = http.getResponseCode();
            String header = http.getHeaderField("Set-Cookie");
            if (header != null) {
                cookie = header.split("[=;]")[1];
            }
            http.disconnect();
            return status;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
