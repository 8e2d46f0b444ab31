package io.bop.vxc.vertx.scenarios;

import io.bop.vxc.testing.Wait;
import io.bop.vxc.vertx.web.BopSessionStore;
import io.vertx.core.Vertx;
import io.vertx.core.net.NetClient;
import io.vertx.ext.auth.User;
import io.vertx.ext.auth.authorization.Authorization;
import io.vertx.ext.auth.authorization.Authorizations;
import io.vertx.ext.auth.authorization.RoleBasedAuthorization;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import io.vertx.ext.web.handler.SessionHandler;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Method;
import java.net.HttpURLConnection;
import java.net.URI;
import java.util.Collections;
import java.util.Set;
import java.util.function.Consumer;

/** The web application of docs/developers/web-sessions.md, and a browser with one cookie. */
final class WebApplication {
    final SessionHandler handler;
    final Router router;
    String cookie;
    private final int port;
    private final NetClient client;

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
        client = vertx.createNetClient();
        port = Node.of(vertx.createHttpServer().requestHandler(router).listen(0, "127.0.0.1")).actualPort();
    }

    /** Adds a route that performs the action, flushes the session and responds. */
    void route(String path, Consumer<RoutingContext> action) {
        router.route(path).handler(request -> {
            action.accept(request);
            handler.flush(request).onSuccess(stored -> request.end()).onFailure(request::fail);
        });
    }

    /** Logs out as the present generation of Vert.x does: Vert.x 4 keeps the session, and Vert.x 5 destroys it. */
    static void clearUser(RoutingContext request) {
        try {
            try {
                RoutingContext.class.getMethod("clearUser").invoke(request);
            } catch (NoSuchMethodException onVertx5) {
                Method context = RoutingContext.class.getMethod("userContext");
                context.getReturnType().getMethod("clear").invoke(context.invoke(request));
            }
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Does what an authorization provider does. The method has different names in Vert.x 4 and 5. */
    static void grant(User user, String provider, String role) {
        Set<Authorization> roles = Collections.singleton(RoleBasedAuthorization.create(role));
        try {
            Authorizations.class.getMethod("put", String.class, Set.class)
                    .invoke(user.authorizations(), provider, roles);
        } catch (NoSuchMethodException onVertx4) {
            user.authorizations().add(provider, roles);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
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

    /** Sends a request on a connection of its own, without waiting for the response. */
    void send(String path, String sessionId) {
        client.connect(port, "127.0.0.1").onSuccess(socket -> socket.write("GET " + path + " HTTP/1.1\r\n"
                + "Host: 127.0.0.1\r\nCookie: " + SessionHandler.DEFAULT_SESSION_COOKIE_NAME + "=" + sessionId
                + "\r\n\r\n"));
    }
}
