package io.bop.vxc.vertx.scenarios;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bop.vxc.testing.Wait;
import io.bop.vxc.vertx.scenarios.WebHistory.Effect;
import io.bop.vxc.vertx.scenarios.WebHistory.Request;
import io.bop.vxc.vertx.scenarios.WebHistory.Round;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.handler.CSRFHandler;
import io.vertx.ext.web.handler.SessionHandler;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Scanner;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/** Plays the rounds of a {@link WebHistory} against two JVMs of {@link WebShop}. Not thread-safe. */
final class WebBrowser {
    private static final String COOKIE = SessionHandler.DEFAULT_SESSION_COOKIE_NAME;

    /** The status of each request that has been played. */
    final Map<Request, Integer> statuses = new HashMap<>();
    /** Every session id that the browser has had or was offered in the last round, in order. */
    final Set<String> ids = new LinkedHashSet<>();
    /** The longest time from the start of a request's work to the end of its write. */
    long slowestWriteMs;
    String id;

    private final String name;
    private final List<String> shops;
    private final Executor threads;
    private final Map<Request, Exchange> running = new HashMap<>();
    private int gates;

    private static final class Exchange {
        int gate;
        CompletableFuture<Page> response;
    }

    private static final class Page {
        int status;
        String location;
        String body;
        /** The new session id, an empty string for a removed cookie, or null. */
        String id;
    }

    WebBrowser(String name, List<String> shops, Executor threads) {
        this.name = name;
        this.shops = shops;
        this.threads = threads;
    }

    /** Returns after all writes of the round have completed. */
    void play(Round round) {
        ids.clear();
        if (id != null) {
            ids.add(id);
        }
        List<Request> opened = new ArrayList<>();
        for (Request request : round.events) {
            if (!running.containsKey(request)) {
                start(request);
                continue;
            }
            control(request.jvm, "/open?delay=" + request.putDelayMs + "&gate=" + running.get(request).gate);
            opened.add(request);
            if (!round.simultaneous || opened.size() == running.size()) {
                opened.forEach(each -> finish(each, round));
                opened.clear();
                awaitWrites();
            }
        }
    }

    /** Returns the values of a session, and "loggedIn". It does not change the browser's cookie. */
    JsonObject show(String sessionId) {
        return new JsonObject(send(shops.get(0) + "/show?flush", sessionId, null, false).body);
    }

    /** Returns whether BopSessionStore has the session, without waiting for it. */
    boolean exists(String sessionId) {
        return Boolean.parseBoolean(control(0, "/exists?id=" + sessionId));
    }

    private void start(Request request) {
        String shop = shops.get(request.jvm);
        String token = request.path.startsWith("/csrf")
                ? new JsonObject(navigate(shop + "/csrf/token?flush").body).getString("token") : null;
        String target = request.path + "?";
        if (request.path.equals("/callback")) {
            String provider = navigate(shops.get(1 - request.jvm) + "/oauth/show").location;
            awaitWrites();
            target += URI.create(send(provider, null, null, false).location).getRawQuery() + "&";
        }
        Exchange exchange = new Exchange();
        exchange.gate = gates++;
        String url = shop + target + "gate=" + exchange.gate + request.query();
        boolean post = token != null || request.path.endsWith("login");
        String cookie = id;
        exchange.response = CompletableFuture.supplyAsync(() -> send(url, cookie, token, post), threads);
        running.put(request, exchange);
        control(request.jvm, "/arrival?gate=" + exchange.gate);
    }

    /** A response with a new id redirects to the other JVM, which does not wait for the write. */
    private void finish(Request request, Round round) {
        Page page = Wait.of(running.remove(request).response);
        statuses.put(request, page.status);
        if (page.id != null && !page.id.isEmpty()) {
            ids.add(page.id);
        }
        if (!request.abandoned) {
            accept(page);
            if (request.effect != Effect.NONE && round.effect != Effect.LOGOUT) {
                navigate(shops.get(1 - request.jvm) + "/show");
            }
        }
    }

    private Page navigate(String url) {
        return accept(send(url, id, null, false));
    }

    private Page accept(Page page) {
        if (page.id != null) {
            id = page.id.isEmpty() ? null : page.id;
        }
        return page;
    }

    private void awaitWrites() {
        for (int jvm = 0; jvm < shops.size(); jvm++) {
            int each = jvm;
            Wait.until("the writes complete", () -> {
                JsonObject writes = new JsonObject(control(each, "/writes"));
                slowestWriteMs = Math.max(slowestWriteMs, writes.getLong("slowestMs"));
                return writes.getInteger("pending") == 0;
            });
        }
    }

    private String control(int jvm, String path) {
        return send(shops.get(jvm) + path, null, null, false).body;
    }

    private Page send(String url, String sessionId, String token, boolean post) {
        try {
            HttpURLConnection http = (HttpURLConnection) URI.create(url).toURL().openConnection();
            http.setReadTimeout(Wait.HANG_MS);
            http.setInstanceFollowRedirects(false);
            http.setRequestProperty(WebShop.BROWSER_HEADER, name);
            if (sessionId != null) {
                http.setRequestProperty("Cookie", COOKIE + "=" + sessionId
                        + (token == null ? "" : "; " + CSRFHandler.DEFAULT_COOKIE_NAME + "=" + token));
            }
            if (token != null) {
                http.setRequestProperty(CSRFHandler.DEFAULT_HEADER_NAME, token);
            }
            if (post) {
                http.setDoOutput(true);
                http.getOutputStream().write("username=ada&password=tea".getBytes(UTF_8));
            }
            return read(http);
        } catch (IOException e) {
            throw new UncheckedIOException(url, e);
        }
    }

    private static Page read(HttpURLConnection http) throws IOException {
        Page page = new Page();
        page.status = http.getResponseCode();
        page.location = http.getHeaderField("Location");
        for (int i = 1; http.getHeaderField(i) != null; i++) {
            String header = http.getHeaderField(i);
            if (header.startsWith(COOKIE + "=")) {
                page.id = header.contains("Max-Age=0") ? "" : header.split("[=;]")[1];
            }
        }
        try (InputStream in = page.status < 400 ? http.getInputStream() : http.getErrorStream()) {
            Scanner body = in == null ? new Scanner("") : new Scanner(in, UTF_8.name()).useDelimiter("\\A");
            page.body = body.hasNext() ? body.next() : "";
        }
        return page;
    }
}
