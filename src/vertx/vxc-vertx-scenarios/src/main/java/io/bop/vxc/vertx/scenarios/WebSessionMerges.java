package io.bop.vxc.vertx.scenarios;

import static java.util.Arrays.asList;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.Session;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Which concurrent changes BopSessionStore merges, and which conflict. */
public abstract class WebSessionMerges extends WebSessionScenario {
    @BeforeEach
    void startTheStore() {
        start(new JsonObject());
    }

    /** Every way to depend on the value of one key. */
    private static List<Consumer<Session>> usesOf(String key) {
        return asList(session -> session.get(key), session -> session.put(key, 0), session -> session.remove(key),
                session -> session.put(key, null), session -> session.putIfAbsent(key, 0),
                session -> session.computeIfAbsent(key, absent -> 0), session -> session.data().get(key),
                session -> session.data().containsKey(key), session -> session.data().getOrDefault(key, 0),
                session -> session.data().remove(key, 7), session -> session.data().replace(key, 0),
                session -> session.data().replace(key, 7, 8), session -> session.data().merge(key, 0, (a, b) -> a),
                session -> session.data().keySet().contains(key));
    }

    /** Returns the result of a request that also sets "own", after another request has set the key to 1. */
    private Future<Void> race(String id, Consumer<Session> use, String key) {
        Session session = load(id);
        use.accept(session);
        save(load(id).put(key, 1));
        return store.put(session.put("own", 2));
    }

    private String createEmpty() {
        Session session = store.createSession(TIMEOUT_MS);
        save(session);
        return session.id();
    }

    @Test
    void aChangeOfAnUnusedValueIsMerged() {
        for (Consumer<Session> use : usesOf("n")) {
            String id = create(store);
            of(race(id, use.andThen(Session::isEmpty), "other"));
            assertEquals(asList(1, 2), asList(value(id, "other"), value(id, "own")));
        }
    }

    @Test
    void aChangeOfAUsedValueConflicts() {
        List<Consumer<Session>> uses = new ArrayList<>(usesOf("n"));
        uses.addAll(asList(session -> session.data().size(), session -> session.data().forEach((key, value) -> { }),
                session -> session.data().containsValue(1), session -> session.data().toString(),
                session -> session.data().clear(), session -> session.data().keySet().removeIf("x"::equals)));
        for (Consumer<Session> use : uses) {
            for (String id : asList(create(store), createEmpty())) {
                assertConflict(race(id, use, "n"), "changed");
                assertEquals(asList(1, null), asList(value(id, "n"), value(id, "own")));
            }
        }
        assertConflict(race(createEmpty(), Session::isEmpty, "n"), "changed");
    }

    @Test
    void laterPutsOfARequestKeepWhatWasMerged() {
        String id = create(store);
        Session session = load(id);
        save(load(id).put("n", 1));
        save(session.put("own", 1));
        assertCost(0, 0, () -> save(session));
        assertCost(0, 1, () -> save(session.put("own", 2)));
        assertEquals(asList(1, 2), asList(value(id, "n"), value(id, "own")));
        assertConflict(store.put(session.put("own", session.get("n"))), "changed"); // its copy of n is outdated
    }

    @Test
    void simultaneousChangesOfDifferentKeysAreAllStored() {
        String id = create(stock);
        List<Session> sessions = new ArrayList<>();
        for (int i = 0; i < 20; i++) {
            sessions.add(load(id).put("key" + i, i));
        }
        List<Future<Void>> puts = new ArrayList<>();
        sessions.forEach(session -> puts.add(store.put(session)));
        of(Future.all(puts));
        assertEquals(21, of(stock.get(id)).data().size());
    }

    @Test
    void aLoginSurvivesAConflictAndOverwritesNothing() {
        String id = create(store);
        Session login = load(id);
        save(load(id).put("n", 1).put("cart", 1));
        login.put("account", "ada").remove("n");
        assertConflict(regenerate(login), "changed");
        assertEquals(new JsonObject().put("account", "ada").put("cart", 1).put("n", 1).getMap(),
                load(login.id()).data());
    }
}
