package io.bop.vxc.vertx.scenarios;

import static java.util.Arrays.asList;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;

/**
 * What one user does in {@link WebShop}, as rounds of overlapping requests: a first visit, some work, a login, more
 * work, and a logout. A model computes which changes have no real conflict. It does no I/O.
 */
final class WebHistory {
    static final List<String> KEYS = asList("a", "b", "c", "d");
    /** Well above the 250 ms that a request waits for an expired session, and far below the 5 s for a slow write. */
    private static final int SLOW_PUT_MS = 600;
    /** The model's name for the CSRF token, which every POST reads and replaces. */
    private static final String TOKEN = "token";
    /** The model's name for the URL that a private page stores before the login, and that the login removes. */
    private static final String RETURN_URL = "url";

    enum Effect { NONE, FIRST_VISIT, NEW_ID, LOGOUT }

    static final class Request {
        final String path;
        final Effect effect;
        String key;
        String source;
        String value;
        int jvm;
        boolean flush;
        int putDelayMs;
        /** The browser ignores the response, as after a second click. */
        boolean abandoned;
        boolean conflicts;
        private Map<String, String> snapshot;

        Request(String path, Effect effect) {
            this.path = path;
            this.effect = effect;
        }

        String query() {
            return (key == null ? "" : "&key=" + key) + (source == null ? "" : "&source=" + source)
                    + (value == null ? "" : "&value=" + value) + (flush ? "&flush" : "");
        }

        @Override
        public String toString() {
            return path + query() + " on " + jvm + (putDelayMs > 0 ? " slow" : "") + (abandoned ? " abandoned" : "");
        }
    }

    static final class Round {
        /** A request appears twice: when it reads its session, and when it continues and responds. */
        final List<Request> events = new ArrayList<>();
        /** Whether all requests continue at the same time. */
        boolean simultaneous;
        Effect effect = Effect.NONE;
        /** What the session must contain afterwards. */
        Map<String, String> values;
        boolean loggedIn;

        @Override
        public String toString() {
            return (simultaneous ? "simultaneous " : "") + events;
        }
    }

    final List<Round> rounds = new ArrayList<>();
    private final Random random;
    private final Map<String, String> values = new HashMap<>();
    private boolean loggedIn;
    /** Whether Vert.x knows the user, which it does not after the application's own login. */
    private boolean hasUser;
    private int serial;

    WebHistory(long seed) {
        random = new Random(seed);
        add(asList(put("/put", Effect.FIRST_VISIT, pick(KEYS))), false);
        work();
        logIn();
        work();
        List<Request> last = ordinary(random.nextInt(3));
        last.addAll(repeat("/rotate", random.nextInt(3)));
        last.add(new Request(hasUser && random.nextBoolean() ? "/clear-user" : "/destroy", Effect.LOGOUT));
        loggedIn = false;
        add(last, random.nextInt(3) == 0);
    }

    private void work() {
        for (int i = random.nextInt(3); i >= 0; i--) {
            List<Request> requests = new ArrayList<>();
            boolean simultaneous = random.nextInt(4) == 0;
            if (simultaneous) {
                KEYS.forEach(key -> requests.add(put(prefix() + "/put", Effect.NONE, key)));
            } else {
                requests.addAll(ordinary(2 + random.nextInt(3)));
                requests.addAll(repeat("/rotate", Math.max(0, random.nextInt(8) - 5)));
            }
            add(requests, simultaneous);
        }
    }

    private void logIn() {
        String path = pick(asList("/form-login", "/csrf/form-login", "/own-login", "/csrf/own-login", "/callback"));
        List<Request> requests = repeat(path, 1 + random.nextInt(3));
        boolean simultaneous = random.nextInt(3) == 0;
        requests.addAll(ordinary(simultaneous ? 0 : random.nextInt(4)));
        loggedIn = true;
        hasUser = !path.endsWith("own-login");
        add(requests, simultaneous);
    }

    private static List<Request> repeat(String path, int count) {
        List<Request> requests = new ArrayList<>();
        while (requests.size() < count) {
            requests.add(new Request(path, Effect.NEW_ID));
        }
        return requests;
    }

    private List<Request> ordinary(int count) {
        List<Request> requests = new ArrayList<>();
        while (requests.size() < count) {
            int kind = random.nextInt(7);
            Request request;
            if (kind < 2) { // without a user, this stores the URL to which a login returns
                request = new Request("/private/" + random.nextInt(WebShop.ROLES) + "/read", Effect.NONE);
                request.key = pick(KEYS);
            } else {
                String prefix = random.nextInt(3) == 0 ? "/csrf" : prefix();
                request = put(prefix + (kind > 3 ? "/append" : "/put"), Effect.NONE, pick(KEYS));
                request.source = kind > 3 ? pick(KEYS) : null;
            }
            requests.add(request);
        }
        return requests;
    }

    private String prefix() {
        return hasUser && random.nextBoolean() ? "/private/" + random.nextInt(WebShop.ROLES) : "";
    }

    private Request put(String path, Effect effect, String key) {
        Request request = new Request(path, effect);
        request.key = key;
        request.value = "v" + serial++;
        return request;
    }

    /** Interleaves the requests. None starts after the browser may have lost the cookie that the others have. */
    private void add(List<Request> requests, boolean simultaneous) {
        Round round = new Round();
        round.simultaneous = simultaneous;
        List<Request> waiting = new ArrayList<>(requests);
        Collections.shuffle(waiting, random);
        List<Request> running = new ArrayList<>();
        while (!waiting.isEmpty() || !running.isEmpty()) {
            Request request = running.isEmpty() ? null : pick(running);
            if (!waiting.isEmpty()
                    && (request == null || request.effect != Effect.NONE || simultaneous || random.nextBoolean())) {
                request = waiting.remove(0);
                running.add(request);
                start(request);
            } else {
                running.remove(request);
                finish(request, round, running);
            }
            round.events.add(request);
        }
        round.values = new HashMap<>(values);
        round.loggedIn = loggedIn;
        rounds.add(round);
    }

    private void start(Request request) {
        request.jvm = random.nextInt(2);
        request.flush = random.nextBoolean();
        request.putDelayMs = request.effect != Effect.NONE && random.nextInt(3) == 0 ? SLOW_PUT_MS : 0;
        request.snapshot = new HashMap<>(values);
    }

    /** A change has a real conflict if a value that it used has changed, or if its id is no longer valid. */
    private void finish(Request request, Round round, List<Request> running) {
        request.abandoned = request.effect == Effect.NEW_ID && random.nextBoolean()
                && running.stream().anyMatch(other -> other.effect == Effect.NEW_ID);
        if (request.value != null) {
            boolean post = request.path.startsWith("/csrf");
            Set<String> used = new HashSet<>(asList(request.key, request.source, post ? TOKEN : null));
            request.conflicts = round.effect != Effect.NONE
                    || used.stream().anyMatch(key -> !Objects.equals(request.snapshot.get(key), values.get(key)));
            if (!request.conflicts) {
                values.put(request.key, (request.source == null ? "" : values.get(request.source)) + request.value);
                values.compute(TOKEN, (key, old) -> post ? request.value : old);
            }
        }
        trackReturnUrl(request, round);
        if (request.effect.compareTo(round.effect) > 0) {
            round.effect = request.effect;
        }
    }

    /** Only the application's own login reports the conflict; the handlers respond without a flush. */
    private void trackReturnUrl(Request request, Round round) {
        String seen = request.snapshot.get(RETURN_URL);
        String stored = values.get(RETURN_URL);
        if (request.path.endsWith("/read") && round.effect == Effect.NONE && Objects.equals(seen, stored)) {
            values.put(RETURN_URL, "u" + serial++);
        } else if (request.path.endsWith("own-login") && seen != null) {
            request.conflicts = stored != null && !seen.equals(stored);
            values.put(RETURN_URL, request.conflicts ? stored : null);
        }
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
