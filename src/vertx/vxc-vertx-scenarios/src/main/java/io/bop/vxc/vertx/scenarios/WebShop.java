package io.bop.vxc.vertx.scenarios;

import io.bop.vxc.vertx.web.BopSessionStore;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.auth.User;
import io.vertx.ext.auth.authentication.AuthenticationProvider;
import io.vertx.ext.auth.authentication.Credentials;
import io.vertx.ext.auth.authorization.AuthorizationProvider;
import io.vertx.ext.auth.authorization.RoleBasedAuthorization;
import io.vertx.ext.auth.oauth2.OAuth2Auth;
import io.vertx.ext.auth.oauth2.OAuth2Options;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import io.vertx.ext.web.Session;
import io.vertx.ext.web.handler.AuthorizationHandler;
import io.vertx.ext.web.handler.BodyHandler;
import io.vertx.ext.web.handler.CSRFHandler;
import io.vertx.ext.web.handler.FormLoginHandler;
import io.vertx.ext.web.handler.OAuth2AuthHandler;
import io.vertx.ext.web.handler.RedirectAuthHandler;
import io.vertx.ext.web.handler.SessionHandler;
import io.vertx.ext.web.sstore.ClusteredSessionStore;
import io.vertx.ext.web.sstore.SessionStore;
import java.io.IOException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.HashMap;
import java.util.Map;

/**
 * The application of {@link WebSessionHistories}, in a JVM of its own. Each browser has its own instance, so that it
 * can delay and await the writes of its requests. A request with a "gate" stops after it has read its session, until
 * the browser opens that gate. Everything runs on one event loop.
 */
final class WebShop {
    static final String BROWSER_HEADER = "X-Browser";
    static final String STOCK = "stock";
    static final int ROLES = 3;

    private final Vertx vertx;
    private final Router router;
    private final Map<String, Promise<RoutingContext>> gates = new HashMap<>();
    private long putDelayMs;
    private int writes;
    private long openedNs = System.nanoTime();
    private long slowestMs;

    /** Takes the manager's configuration and the URL of the OAuth2 provider, and prints its port. */
    public static void main(String[] arguments) throws IOException {
        Vertx vertx = Node.joined(new JsonObject(arguments[0])).vertx;
        SessionStore ours = BopSessionStore.create(vertx);
        SessionStore stock = ClusteredSessionStore.create(vertx, STOCK);
        OAuth2Auth oauth = OAuth2Auth.create(vertx, new OAuth2Options().setClientId("shop").setClientSecret("secret")
                .setSite(arguments[1]).setAuthorizationPath("/authorize").setTokenPath("/token"));
        Map<String, WebShop> shops = new HashMap<>();
        int port = Node.of(vertx.createHttpServer().requestHandler(request -> shops
                .computeIfAbsent(request.getHeader(BROWSER_HEADER),
                        browser -> new WebShop(vertx, browser.startsWith(STOCK) ? stock : ours, oauth))
                .router.handle(request)).listen(0, "127.0.0.1")).actualPort();
        System.out.println(NodeProcess.ANSWER + port);
        System.in.read(); // until the test is gone
        Runtime.getRuntime().halt(0);
    }

    private WebShop(Vertx vertx, SessionStore store, OAuth2Auth oauth) {
        this.vertx = vertx;
        router = Router.router(vertx);
        router.route("/arrival").handler(request -> gate(request).future().onSuccess(stopped -> request.end()));
        router.route("/open").handler(request -> {
            putDelayMs = Long.parseLong(request.queryParams().get("delay"));
            openedNs = System.nanoTime();
            gate(request).future().result().next();
            request.end();
        });
        router.route("/writes").handler(
                request -> request.json(new JsonObject().put("pending", writes).put("slowestMs", slowestMs)));
        router.route("/exists").handler(request -> BopSessionStore.create(vertx, 0).get(request.queryParams().get("id"))
                .onSuccess(session -> request.end(String.valueOf(session != null))).onFailure(request::fail));

        SessionHandler sessions = SessionHandler.create(observed(store));
        router.route().handler(sessions);
        router.route().handler(BodyHandler.create(false));
        router.route().handler(request -> {
            if (request.queryParams().contains("gate")) {
                gate(request).complete(request);
            } else {
                openedNs = System.nanoTime();
                putDelayMs = 0;
                request.next();
            }
        });
        router.route("/csrf/*").handler(CSRFHandler.create(vertx, "a secret of the shop"));
        router.route("/private/*").handler(RedirectAuthHandler.create(new Accounts(), "/form"));
        for (int i = 0; i < ROLES; i++) {
            router.route("/private/" + i + "/*").handler(AuthorizationHandler
                    .create(RoleBasedAuthorization.create("role" + i)).addAuthorizationProvider(new Role("role" + i)));
        }
        router.route("/oauth/*").handler(OAuth2AuthHandler.create(vertx, oauth, "http://127.0.0.1/callback")
                .pkceVerifierLength(64).setupCallback(router.route("/callback")));
        for (String path : new String[] {"/form-login", "/csrf/form-login"}) {
            router.post(path).handler(FormLoginHandler.create(new Accounts()).setDirectLoggedInOKURL("/show"));
        }
        router.route().handler(request -> {
            JsonObject page = act(request);
            (request.queryParams().contains("flush") ? sessions.flush(request) : Future.succeededFuture())
                    .onSuccess(stored -> request.json(page)).onFailure(failure -> request.response()
                            .setStatusCode(BopSessionStore.isConflict(failure) ? 409 : 500).end(failure.toString()));
        });
    }

    private Promise<RoutingContext> gate(RoutingContext request) {
        return gates.computeIfAbsent(request.queryParams().get("gate"), name -> Promise.promise());
    }

    private static JsonObject act(RoutingContext request) {
        Session session = request.session();
        String key = request.queryParams().get("key");
        String value = request.queryParams().get("value");
        JsonObject page = new JsonObject();
        switch (request.normalizedPath().replaceAll(".*/", "")) {
            case "read":
                return page.put(key, session.<String>get(key));
            case "put":
                session.put(key, value);
                return page;
            case "append": // reads one key, and writes the same or another one
                session.put(key, session.get(request.queryParams().get("source")) + value);
                return page;
            case "own-login":
                session.regenerateId().put("account", "ada").remove("return_url");
                return page;
            case "rotate":
                session.regenerateId();
                return page;
            case "destroy":
                session.destroy();
                return page;
            case "clear-user":
                WebApplication.clearUser(request);
                return page;
            case "token":
                return page.put("token", request.<String>get(CSRFHandler.DEFAULT_HEADER_NAME));
            default:
                WebHistory.KEYS.forEach(each -> page.put(each, session.<String>get(each)));
                return page.put("loggedIn", request.user() != null || session.get("account") != null);
        }
    }

    /** Counts the writes in flight, and delays the puts. */
    private SessionStore observed(SessionStore store) {
        return (SessionStore) Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] {SessionStore.class},
                (proxy, method, arguments) -> isWrite(method) ? write(store, arguments[0])
                        : method.invoke(store, arguments));
    }

    private static boolean isWrite(Method method) {
        return method.getName().equals("put") || method.getName().equals("delete");
    }

    private Future<Void> write(SessionStore store, Object argument) {
        writes++;
        long beganNs = openedNs;
        Promise<Long> due = Promise.promise();
        if (argument instanceof Session && putDelayMs > 0) {
            vertx.setTimer(putDelayMs, due::complete);
        } else {
            due.complete();
        }
        return due.future()
                .compose(timer -> argument instanceof Session ? store.put((Session) argument)
                        : store.delete((String) argument))
                .andThen(outcome -> {
                    writes--;
                    slowestMs = Math.max(slowestMs, Scenario.millisSince(beganNs));
                });
    }

    /** Accepts every password. Vert.x 4 requires the method with a handler, and Vert.x 5 the other one. */
    private static final class Accounts implements AuthenticationProvider {
        @Override
        public Future<User> authenticate(Credentials credentials) {
            return Future.succeededFuture(User.fromName("ada"));
        }

        @Override
        @SuppressWarnings("deprecation")
        public void authenticate(JsonObject credentials, Handler<AsyncResult<User>> handler) {
            handler.handle(authenticate((Credentials) null));
        }
    }

    /** Grants one role to every user. */
    private static final class Role implements AuthorizationProvider {
        private final String name;

        Role(String name) {
            this.name = name;
        }

        @Override
        public String getId() {
            return name;
        }

        @Override
        public Future<Void> getAuthorizations(User user) {
            WebApplication.grant(user, name, name);
            return Future.succeededFuture();
        }

        @Override
        public void getAuthorizations(User user, Handler<AsyncResult<Void>> handler) {
            handler.handle(getAuthorizations(user));
        }
    }
}
