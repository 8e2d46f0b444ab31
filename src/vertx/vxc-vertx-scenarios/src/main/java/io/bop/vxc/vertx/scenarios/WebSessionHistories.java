package io.bop.vxc.vertx.scenarios;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.testing.Settings;
import io.bop.vxc.testing.Wait;
import io.bop.vxc.vertx.scenarios.WebHistory.Effect;
import io.bop.vxc.vertx.scenarios.WebHistory.Request;
import io.bop.vxc.vertx.scenarios.WebHistory.Round;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.Router;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/**
 * Plays generated browser histories on two JVMs, with the stock ClusteredSessionStore and with BopSessionStore. Ours
 * must keep every login, which includes those that the stock store keeps, every logout, and exactly the changes without
 * a real conflict. {@code VXC_TEST_SEED} fixes the histories, and {@code VXC_JAVA_WEB_HISTORIES} sets their number.
 */
public abstract class WebSessionHistories extends Scenario {
    /** Histories that run at the same time. They mostly wait. */
    private static final int BROWSERS = 8;
    /** Both stores give up on a write after 5 s. A history that fails after a slower one than this is repeated. */
    private static final long STALL_MS = 4000;
    private static final int PLAYS_MAX = 3;

    private final Map<String, Integer> counts = new ConcurrentSkipListMap<>();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private List<String> shops;

    @Test
    void oursKeepsEveryLoginAndEveryChangeWithoutAConflict() {
        Random seeds = new Random(Settings.seed());
        ExecutorService browsers = Executors.newFixedThreadPool(BROWSERS);
        closing(threads::shutdownNow);
        closing(browsers::shutdownNow);
        startShops();
        List<CompletableFuture<Void>> plays = new ArrayList<>();
        for (int i = Settings.number("VXC_JAVA_WEB_HISTORIES", 32); i > 0; i--) {
            long seed = seeds.nextLong();
            plays.add(CompletableFuture.runAsync(() -> check(seed, 1), browsers));
        }
        plays.forEach(Wait::of);
        print("%s", counts);
        assertTrue(counts.containsKey("stock: logins kept"), counts::toString);
    }

    private void startShops() {
        JsonObject config = config(alone()).put("sessionTimeoutMs", Wait.NEVER_MS);
        String provider = startProvider();
        List<NodeProcess> jvms = new ArrayList<>();
        for (String log : new String[] {"first.log", "second.log"}) {
            jvms.add(closing(new NodeProcess(config, 0, folder.resolve(log), builder -> {
                List<String> command = builder.command();
                command.set(command.indexOf(NodeMain.class.getName()), WebShop.class.getName());
                command.set(command.size() - 1, provider);
            })));
        }
        shops = jvms.stream().map(jvm -> "http://127.0.0.1:" + jvm.answer()).collect(Collectors.toList());
    }

    /** Starts an OAuth2 provider that approves every request, and returns its URL. */
    private String startProvider() {
        Vertx vertx = Vertx.vertx();
        closing(() -> of(vertx.close()));
        Router router = Router.router(vertx);
        router.get("/authorize").handler(request -> request.redirect(
                "/callback?code=granted&" + request.request().query().replaceAll(".*\\b(state=[^&]*).*", "$1")));
        router.post("/token").handler(request -> request.json(
                new JsonObject().put("access_token", "opaque").put("token_type", "bearer").put("expires_in", 3600)));
        return "http://127.0.0.1:" + of(vertx.createHttpServer().requestHandler(router).listen(0, "127.0.0.1"))
                .actualPort();
    }

    private void check(long seed, int play) {
        WebBrowser stock = new WebBrowser(WebShop.STOCK + seed + "/" + play, shops, threads);
        WebBrowser ours = new WebBrowser("ours" + seed + "/" + play, shops, threads);
        StringBuilder played = new StringBuilder("history " + seed);
        try {
            for (Round round : new WebHistory(seed).rounds) {
                played.append("\n").append(round);
                stock.play(round);
                played.append("\n  stock store: ").append(tally("stock", stock, round));
                ours.play(round);
                verify(ours, round, tally("ours", ours, round));
            }
        } catch (AssertionError | RuntimeException e) {
            if (play == PLAYS_MAX || Math.max(stock.slowestWriteMs, ours.slowestWriteMs) < STALL_MS) {
                throw new AssertionError(e.getMessage() + " in " + played, e);
            }
            check(seed, play + 1);
        }
    }

    /** Returns what the browser sees after the round. */
    private JsonObject tally(String store, WebBrowser browser, Round round) {
        JsonObject page = browser.show(browser.id);
        boolean agrees = page.getBoolean("loggedIn") == round.loggedIn;
        if (round.effect == Effect.LOGOUT) {
            count(store + ": logouts", agrees);
        } else {
            if (round.loggedIn && round.effect == Effect.NEW_ID) {
                count(store + ": logins", agrees);
            }
            round.events.stream().distinct().filter(request -> request.value != null && !request.conflicts).forEach(
                    request -> count(store + ": changes",
                            Objects.equals(round.values.get(request.key), page.getString(request.key))));
        }
        return page;
    }

    private void count(String what, boolean kept) {
        counts.merge(what + (kept ? " kept" : " lost"), 1, Integer::sum);
    }

    private static void verify(WebBrowser browser, Round round, JsonObject page) {
        assertEquals(round.loggedIn, page.getBoolean("loggedIn"), "logged in");
        for (Request request : round.events) {
            int status = browser.statuses.get(request);
            if (round.effect == Effect.LOGOUT && request.effect != Effect.LOGOUT) {
                assertTrue(status < 400 || status == 409, request + " returns " + status);
            } else {
                assertEquals(request.conflicts && request.flush ? 409 : 200, status == 302 ? 200 : status,
                        request + " returns");
            }
        }
        if (round.effect == Effect.LOGOUT) {
            browser.ids.stream().filter(browser::exists)
                    .forEach(id -> assertFalse(browser.show(id).getBoolean("loggedIn"), "an id is logged in"));
            return;
        }
        WebHistory.KEYS.forEach(key -> assertEquals(round.values.get(key), page.getString(key), key));
        if (round.effect == Effect.NEW_ID) {
            assertFalse(browser.exists(browser.ids.iterator().next()), "the old id is valid");
        }
    }
}
