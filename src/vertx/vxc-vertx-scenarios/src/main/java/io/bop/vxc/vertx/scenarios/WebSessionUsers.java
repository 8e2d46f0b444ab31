package io.bop.vxc.vertx.scenarios;

import static java.util.Arrays.asList;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.testing.Wait;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.auth.User;
import io.vertx.ext.auth.authorization.RoleBasedAuthorization;
import io.vertx.ext.web.RoutingContext;
import io.vertx.ext.web.Session;
import io.vertx.ext.web.handler.SimpleAuthenticationHandler;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Concurrent requests of a user who is logged in through Vert.x Web's handlers. */
public abstract class WebSessionUsers extends WebSessionScenario {
    private static final Consumer<RoutingContext> CART = request -> request.session().put("cart", 1);
    private static final Consumer<RoutingContext> ROTATE = request -> request.session().regenerateId();
    private static final Consumer<RoutingContext> RENAME = request -> request.user().principal().put("username", "b");

    private WebApplication web;
    private volatile CompletableFuture<RoutingContext> arrival;
    private String id;

    @BeforeEach
    void serve() {
        start(new JsonObject());
        web = new WebApplication(node.vertx);
        web.router.route("/login").handler(SimpleAuthenticationHandler.create()
                .authenticate(request -> Future.succeededFuture(User.fromName("a"))));
        web.route("/login", request -> { });
        web.router.route("/wait").handler(request -> arrival.complete(request));
        logIn();
    }

    private void logIn() {
        web.cookie = null;
        assertEquals(200, web.get("/login"));
        id = web.cookie;
    }

    /** Starts a request, which has read its session and never responds. */
    private RoutingContext begin(String sessionId) {
        arrival = new CompletableFuture<>();
        web.send("/wait", sessionId);
        return Wait.of(arrival);
    }

    private Future<Void> flush(RoutingContext request, Consumer<RoutingContext> action) {
        action.accept(request);
        return web.handler.flush(request);
    }

    /** Returns the result of the later action, whose request has read the session before the earlier one was stored. */
    private Future<Void> race(Consumer<RoutingContext> earlier, Consumer<RoutingContext> later) {
        RoutingContext request = begin(id);
        of(flush(begin(id), earlier));
        return flush(request, later);
    }

    private static Consumer<RoutingContext> cache(String role) {
        return request -> WebApplication.grant(request.user(), "provider of " + role, role);
    }

    private boolean hasRole(String role) {
        return RoleBasedAuthorization.create(role).match(begin(id).user());
    }

    private boolean hasUser(String sessionId) {
        return load(sessionId) != null && begin(sessionId).user() != null;
    }

    @Test
    void cachedAuthorizationsCauseNoConflict() {
        of(race(cache("a"), CART));
        of(race(request -> request.session().put("cart", 2), cache("b")));
        of(race(cache("c"), cache("d").andThen(request -> request.session().put("note", 3))));
        assertCost(3, 2, () -> of(race(cache("e"), cache("e"))));
        assertTrue(asList("a", "b", "c", "d", "e").stream().allMatch(this::hasRole));
        assertEquals(asList(2, 3), asList(value(id, "cart"), value(id, "note")));
        of(race(cache("f"), RENAME));
        of(race(request -> request.user().principal().put("username", "c"), cache("g")));
        assertEquals("c", begin(id).user().principal().getString("username"));
        of(race(request -> request.session().destroy(), cache("h")));
        assertNull(load(id));
    }

    @Test
    void aUserOfTheApplicationsOwnClassCachesAuthorizationsToo() {
        of(web.handler.setUser(begin(id), new WebMember()));
        of(race(cache("a"), cache("b").andThen(CART)));
        assertTrue(hasRole("a") && hasRole("b"));
        assertConflict(race(request -> ((WebMember) request.user()).level++, cache("c").andThen(
                request -> request.session().put("cart", 2))), "changed");
    }

    @Test
    void revokedAuthorizationsAreARealChange() {
        Consumer<RoutingContext> revoke = request -> request.user().authorizations().clear();
        of(flush(begin(id), cache("admin")));
        of(race(revoke, cache("other")));
        assertFalse(hasRole("admin"));
        of(flush(begin(id), cache("admin")));
        of(race(cache("other"), revoke));
        assertFalse(hasRole("admin"));
        of(flush(begin(id), cache("admin")));
        assertConflict(race(revoke, CART), "changed");
        assertConflict(race(RENAME, CART), "changed");
    }

    @Test
    void theUnusedIdOfADoubleClickDoesNotCostTheNextDoubleClickAValue() {
        Session used = load(id);
        Session unused = load(id);
        of(regenerate(used));
        of(regenerate(unused));
        save(load(used.id()).put("cart", 1));
        Session first = load(used.id());
        Session second = load(used.id());
        of(regenerate(first));
        of(regenerate(second));
        assertEquals(asList(1, 1), asList(value(first.id(), "cart"), value(second.id(), "cart")));
    }

    @Test
    void aLogoutWinsInEitherOrder() {
        Consumer<RoutingContext> cleared = request -> web.handler.setUser(request, null);
        for (Consumer<RoutingContext> logout : asList(WebApplication::clearUser, cleared)) {
            for (Consumer<RoutingContext> other : asList(CART, RENAME, cache("a"), logout)) {
                logIn();
                of(race(other, CART.andThen(logout)));
                assertNull(begin(id).user());
                logIn();
                assertStoredOrConflict(race(logout, other));
                assertNull(begin(id).user());
            }
        }
    }

    @Test
    void aLogoutWinsOverARegeneration() {
        Consumer<RoutingContext> cleared = request -> web.handler.setUser(request, null);
        for (Consumer<RoutingContext> logout : asList(WebApplication::clearUser, cleared, ROTATE.andThen(cleared))) {
            // Of two regenerations, this many precede the logout. It has the old id, or that of the first of them.
            for (int earlier = 0; earlier <= 2; earlier++) {
                for (boolean withNewId : earlier == 0 ? asList(false) : asList(false, true)) {
                    logIn();
                    List<RoutingContext> rotations = asList(begin(id), begin(id));
                    RoutingContext leaving = begin(id);
                    rotations.subList(0, earlier).forEach(request -> of(flush(request, ROTATE)));
                    of(flush(withNewId ? begin(rotations.get(0).session().id()) : leaving, logout));
                    rotations.subList(earlier, 2).forEach(request -> assertStoredOrConflict(flush(request, ROTATE)));
                    rotations.forEach(request -> assertFalse(hasUser(request.session().id())));
                }
            }
        }
    }

    @Test
    void aLoginKeepsItsUserIfBothRequestsChangedAKey() {
        id = create(store);
        RoutingContext login = begin(id);
        save(load(id).put("n", 1).put("cart", 1));
        login.session().regenerateId().remove("n");
        assertConflict(web.handler.setUser(login, User.fromName("a")), "changed");
        assertTrue(hasUser(login.session().id()));
        assertEquals(1, value(login.session().id(), "n"));
    }

    @Test
    void anAnonymousRequestDoesNotRemoveAConcurrentLogin() {
        id = create(store);
        Consumer<RoutingContext> login = request -> of(web.handler.setUser(request, User.fromName("a")));
        assertConflict(race(login, CART), "changed");
        assertTrue(hasUser(id));
    }

    @Test
    void aRevocationByIdWinsOverRunningRequests() {
        for (Consumer<RoutingContext> action : asList(cache("a"), CART, CART.andThen(ROTATE))) {
            logIn();
            RoutingContext running = begin(id);
            of(store.delete(id));
            assertStoredOrConflict(flush(running, action));
            assertFalse(hasUser(id) || hasUser(running.session().id()));
        }
    }
}
