package io.bop.vxc.vertx.scenarios;

import static java.util.Arrays.asList;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.bop.vxc.testing.Wait;
import io.bop.vxc.vertx.web.BopSessionStore;
import io.bop.vxc.wire.Kind;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.auth.User;
import io.vertx.ext.web.RoutingContext;
import io.vertx.ext.web.Session;
import io.vertx.ext.web.handler.SimpleAuthenticationHandler;
import io.vertx.ext.web.sstore.SessionStore;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** BopSessionStore behind Vert.x Web's SessionHandler. */
public abstract class WebSessionRequests extends WebSessionScenario {
    private WebApplication web;
    private volatile Object seen;

    @BeforeEach
    void serve() {
        start(new JsonObject());
        web = new WebApplication(node.vertx);
        web.router.route("/login*").handler(SimpleAuthenticationHandler.create()
                .authenticate(request -> Future.succeededFuture(User.fromName("first"))));
        web.route("/login", request -> { });
        web.route("/user", request -> seen = request.user() == null ? null
                : request.user().principal().getString("username"));
    }

    private void get(String path) {
        assertEquals(200, web.get(path));
    }

    private void assertUser(String name) {
        assertCost(1, 0, () -> get("/user"));
        assertEquals(name, seen);
    }

    @Test
    void aRequestCostsOneReadAndAChangeOneWrite() {
        assertCost(0, 1, () -> get("/visit"));
        assertCost(1, 1, () -> get("/visit"));
        assertUser(null);
        String anonymous = web.cookie;
        assertCost(1, 3, () -> get("/login"));
        assertUser("first");
        assertEquals(2, value(web.cookie, "visits"));
        web.cookie = anonymous;
        assertCost(24, 1, () -> get("/visit")); // the long wait, in which a browser cancels the old page's requests
        assertEquals(1, value(web.cookie, "visits"));
        of(store.delete(web.cookie));
        for (String gone : asList(web.cookie, stock.createSession(TIMEOUT_MS).id(), store.createSession(1).id())) {
            web.cookie = gone;
            assertCost(6, 1, () -> get("/visit"));
        }
    }

    @Test
    void aRequestWaitsForASessionThatAnotherNodeIsStillStoring() {
        SessionStore other = BopSessionStore.create(join(config(server)).vertx);
        Session late = other.createSession(TIMEOUT_MS).put("visits", 7);
        AtomicInteger reads = new AtomicInteger();
        relay.refusal = request -> {
            if (request.kind == Kind.MAP_GET && reads.incrementAndGet() == 20) {
                of(other.put(late));
            }
            return null;
        };
        web.cookie = late.id();
        get("/visit");
        assertEquals(8, value(late.id(), "visits"));
    }

    @Test
    void theWaitForAForgedIdIsBounded() {
        SessionStore waiting = BopSessionStore.create(node.vertx);
        String random = "0123456789abcdefghijklm-";
        assertCost(12, 0, () -> assertNull(of(waiting.get(random + "ffffffff"))));
        assertCost(3, 0, () -> assertNull(of(waiting.get(random + "nonsense"))));
    }

    @Test
    void theExampleReportsAConflict() {
        get("/visit");
        String id = web.cookie;
        relay.refusal = request -> {
            if (request.kind == Kind.MAP_REPLACE_IF) {
                Wait.of(entries.delete(key(id)));
            }
            return null;
        };
        assertEquals(409, web.get("/visit"));
        assertEquals(0, of(store.size()));
    }

    @Test
    void aChangedUserIsStoredAndSurvivesASecondFlush() {
        web.route("/rename", request -> request.user().principal().put("username", "renamed"));
        web.route("/switch", request -> web.handler.setUser(request, User.fromName("second")));
        web.route("/clear", request -> web.handler.setUser(request, null));
        get("/login");
        String id = web.cookie;
        for (String[] step : new String[][] {{"/rename", "renamed"}, {"/switch", "second"}, {"/clear", null}}) {
            get(step[0]);
            web.cookie = id;
            assertUser(step[1]);
        }
    }

    @Test
    void aLoginSucceedsAfterAConcurrentLoginHasDeletedTheOldId() {
        web.route("/login/second", request -> store.delete(new String(request.session().oldId())));
        get("/visit");
        get("/login/second");
        assertUser("first");
    }

    @Test
    void destroyDeletesTheSessionAndLaterValuesStartANewOne() {
        web.route("/logout", request -> request.session().destroy());
        web.route("/reset", request -> {
            request.session().destroy();
            request.session().put("notice", "logged out");
        });
        get("/login");
        String old = web.cookie;
        get("/reset");
        assertNull(load(old));
        assertUser(null);
        assertEquals("logged out", value(web.cookie, "notice"));
        get("/logout");
        assertEquals(0, of(store.size()));
    }

    @Test
    void lazyAndCookielessSessionsWork() {
        web.handler.setLazySession(true).setCookieless(true);
        web.router.route("/static/*").handler(RoutingContext::end);
        web.route("/page/*", request -> request.session().put("n", 1));
        assertCost(0, 0, () -> get("/static/"));
        String id = create(store);
        age(id, 10);
        assertCost(1, 0, () -> get("/static/(" + id + ")"));
        assertCost(1, 1, () -> get("/page/(" + id + ")"));
        assertEquals(1, value(id, "n"));
        assertNull(web.cookie);
    }
}
