package io.bop.vxc.vertx.scenarios;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Arrays.asList;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.VxcError;
import io.bop.vxc.testing.Wait;
import io.bop.vxc.wire.Kind;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.Session;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The ids of BopSessionStore, and requests that race with their regeneration. */
public abstract class WebSessionLogins extends WebSessionScenario {
    private String id;

    @BeforeEach
    void startWithASession() {
        start(new JsonObject());
        id = create(store);
    }

    private Future<Void> logIn(Session session) {
        return regenerate(session.put("account", "ada"));
    }

    private Future<Void> logOut(Session session) {
        session.destroy();
        return store.delete(session.id());
    }

    @Test
    void aDoubleClickKeepsTheUserAndEarlierChanges() {
        Session first = load(id);
        Session second = load(id);
        save(load(id).put("cart", 1));
        of(logIn(first));
        of(logIn(second));
        for (Session each : asList(first, second)) {
            assertEquals(new JsonObject().put("n", 0).put("cart", 1).put("account", "ada").getMap(),
                    load(each.id()).data());
        }
        assertNull(load(id));
    }

    @Test
    void simultaneousLoginsAllSucceed() {
        List<Session> clicks = asList(load(id), load(id), load(id), load(id));
        save(load(id).put("cart", 1));
        List<Future<Void>> logins = new ArrayList<>();
        clicks.forEach(click -> logins.add(logIn(click)));
        of(Future.all(logins));
        clicks.forEach(click -> assertEquals(1, value(click.id(), "cart")));
    }

    @Test
    void aSecondFlushAfterALoginKeepsALaterChange() {
        Session login = load(id);
        of(logIn(login));
        save(load(login.id()).put("n", 1));
        of(store.delete(login.oldId()));
        save(login);
        assertEquals(1, value(login.id(), "n"));
    }

    @Test
    void anOldIdGivesNoAccessToTheNewSession() {
        Session reader = load(id);
        Session writer = load(id);
        Session victim = load(id);
        of(regenerate(victim.put("account", "ada").put("n", 1)));
        of(regenerate(reader.put("planted", 1)));
        assertEquals(new JsonObject().put("n", 0).put("planted", 1).getMap(), load(reader.id()).data());
        assertConflict(store.put(writer.put("planted", 2)), "new id");
        assertNull(value(victim.id(), "planted"));
        of(store.delete(id));
        assertNotNull(load(victim.id()));
    }

    @Test
    void aSecondRegenerationDoesNotUndoALogout() {
        List<Consumer<String>> logouts = asList(each -> of(logOut(load(each))), each -> of(stock.delete(each)),
                each -> save(load(each).put("account", null)));
        for (Consumer<String> logout : logouts) {
            Session first = load(create(store));
            save(first.put("account", "ada"));
            Session second = load(first.id());
            of(regenerate(first));
            logout.accept(first.id());
            assertStoredOrConflict(regenerate(second));
            assertTrue(load(second.id()) == null || value(second.id(), "account") == null);
        }
    }

    @Test
    void aLogoutReachesIdsThatAreStillBeingStored() {
        Session leaving = load(id);
        Session rotating = load(id);
        of(regenerate(rotating));
        Session again = load(rotating.id());
        of(store.delete(again.regenerateId().oldId()));
        int reads = relay.count(Kind.MAP_GET);
        Future<Void> logout = logOut(leaving);
        Wait.until("the logout searches", () -> relay.count(Kind.MAP_GET) >= reads + 5 || logout.isComplete());
        save(again);
        of(logout);
        assertEquals(0, of(store.size()));
    }

    @Test
    void aLoginAndALogoutNeedNoRecordOfTheirIds() {
        Said log = closing(new Said());
        relay.refusal = request -> request.kind == Kind.MAP_PUT_IF_ABSENT
                && new String(request.bytes("map"), UTF_8).endsWith(".former") ? VxcError.ENOSPC : null;
        Session session = load(id);
        of(logIn(session));
        of(logOut(load(session.id())));
        assertEquals(0, of(store.size()));
        assertEquals(1, log.count(MAP + ".former", "ENOSPC"), log::toString);
    }

    @Test
    void idsKeepTheirLengthAndEntropy() {
        for (int bytes : new int[] {1, 13, 14, 16, 100}) {
            Session session = store.createSession(TIMEOUT_MS, bytes);
            Set<Character> alphabet = new HashSet<>();
            int randomLength = session.id().lastIndexOf('-');
            for (int i = 0; i < 1000; i++) {
                assertEquals(Math.max(2 * bytes, 28), session.regenerateId().id().length());
                session.id().substring(0, randomLength).chars().forEach(each -> alphabet.add((char) each));
            }
            assertEquals(64, alphabet.size());
            assertTrue(6 * randomLength >= 8 * bytes);
        }
        Session theirs = of(stock.get(id));
        of(stock.put(theirs.regenerateId()));
        assertEquals(id.length(), load(theirs.id()).regenerateId().id().length());
    }
}
