package io.bop.vxc.core;

import io.bop.vxc.Limits;
import io.bop.vxc.VxcError;
import io.bop.vxc.VxcException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;

/**
 * Decides where and when to connect, based on the configured endpoints, the learned members and the outcome of each
 * attempt. It does no I/O, reads no clock and is used by one thread. Its rules match {@code src/client/router.h}:
 *
 * <pre>
 *     attempt ── failed ──→ next endpoint; retry this one after a growing, jittered delay
 *         │
 *         ├── redirected ──→ the target immediately, unless it has just failed or rejected the client
 *         ├── not the primary ──→ next endpoint; retry this one in 10 to 100 ms, as an election may be in progress
 *         ├── denied by a follower ──→ its primary or the next endpoint, as it may not have a new token yet
 *         ├── denied by the primary ──→ this endpoint again; the caller decides when
 *         └── succeeded ──→ all failures are forgotten
 * </pre>
 *
 * <p>The next endpoint is the one that is due first, with ties broken by list order. As a result, every endpoint that
 * is due is tried without delay, no endpoint is retried in a busy loop, and two nodes that redirect to each other
 * cannot trap the client.
 *
 * <p>The configured endpoints define which cluster the client belongs to. A learned address is used only if its node
 * has the cluster id that a configured endpoint last reported. When that id changes, all learned addresses are
 * discarded.
 */
public final class Router implements ClusterCheck {
    private static final long NEVER = -1;

    private static final class Place {
        final Endpoint endpoint;
        int failures; // in a row
        int turn; // which of its addresses comes first: another one after each that did not do
        long dueMs; // not to be tried before
        boolean attempted; // in the round that the first denial began

        Place(Endpoint endpoint) {
            this.endpoint = endpoint;
        }
    }

    private final List<Place> places = new ArrayList<>(); // given ones first, then learned ones
    private final int givenCount;
    private final boolean fixed;
    private final Random random;
    private final Redirect redirect = new Redirect();
    private byte[] clusterId = new byte[16];
    private Place at;
    private long searchBeganMs = NEVER;
    private boolean denied; // by a place, since one last admitted the client …
    private long deniedMs; // … first at this time; NEVER: by the primary

    /** @param fixed if true, no addresses are learned, and redirects are followed only to configured endpoints */
    public Router(List<Endpoint> given, boolean fixed, Random random) {
        given.forEach(endpoint -> places.add(new Place(endpoint)));
        this.givenCount = given.size();
        this.fixed = fixed;
        this.random = random;
        this.at = places.get(0);
    }

    // ---- where and when ----

    public Endpoint place() {
        return at.endpoint;
    }

    /** Returns when to connect to the current endpoint. */
    public long dueMs() {
        return at.dueMs;
    }

    /** Returns the index of the endpoint's address to try first, modulo the number of its addresses. */
    public int turn() {
        return at.turn;
    }

    /** Returns the connect timeout in milliseconds. It is shorter unless this is the endpoint's last address. */
    public long connectMs(boolean isLast) {
        return patienceMs(Limits.CONNECT_MS, !isLast || hasOthers());
    }

    /** Returns the timeout for resolving the host name. {@code silent} means that the previous lookup timed out. */
    public long resolveMs(boolean silent) {
        return patienceMs(silent ? Limits.RESOLVE_MS_SILENT : Limits.RESOLVE_MS, hasOthers());
    }

    /** Returns the timeout for the response to the hello. */
    public long helloMs(boolean isLast) {
        return isLast && !hasOthers() ? Long.MAX_VALUE : patienceMs(Limits.HELLO_MS, true);
    }

    /** Returns the timeout for the TLS handshake, which many clients may start with a node concurrently. */
    public long greetMs(boolean isLast) {
        return isLast && !hasOthers() ? Limits.GREET_MS_MAX
                : Math.min((long) Limits.GREET_MS << Math.min(at.failures, 4), Limits.GREET_MS_MAX);
    }

    private long patienceMs(long limitMs, boolean others) {
        return others ? Math.min(limitMs << Math.min(at.failures, 4), Limits.CONNECT_MS_ALONE)
                : Limits.CONNECT_MS_ALONE;
    }

    public boolean hasOthers() {
        return places.size() > 1;
    }

    /**
     * Returns whether a denial is final: it came from the primary, or every endpoint has been tried since and none has
     * accepted the client. If so, the next denial starts a new round.
     *
     * @param graceMs how long denials by followers are retried first
     */
    public boolean takeFinalDenial(long nowMs, long graceMs) {
        boolean complete = denied && (deniedMs == NEVER
                || nowMs - deniedMs >= graceMs && places.stream().allMatch(place -> place.attempted));
        denied = denied && !complete;
        return complete;
    }

    /** The problem and its remedy if a node names a primary that this client cannot reach, otherwise "". */
    public String unreachablePrimary() {
        return redirect.describe(fixed);
    }

    // ---- cluster identity ----

    @Override
    public boolean isLearned() {
        return places.indexOf(at) >= givenCount;
    }

    @Override
    public void verify(byte[] reported) {
        if (Arrays.equals(reported, clusterId)) {
            return;
        }
        boolean identified = ClusterCheck.isIdentified(reported);
        if (isLearned()) {
            throw VxcException.failed(VxcError.EFOREIGN, identified && ClusterCheck.isIdentified(clusterId)
                    ? "this address was learned from the cluster, but leads to a different cluster"
                    : "this address was learned from the cluster, but its cluster id cannot be verified yet");
        }
        if (identified) {
            clusterId = reported;
            places.subList(givenCount, places.size()).clear();
            redirect.clear();
        }
    }

    // ---- what became of it ----

    /** Records that the current endpoint is serving requests. */
    public void found() {
        at.failures = 0;
        at.dueMs = 0;
        searchBeganMs = NEVER;
        denied = false;
        redirect.clear();
    }

    /** Discards earlier denials because the credentials have changed. Every endpoint may be tried immediately. */
    public void credentialsRenewed() {
        denied = false;
        places.forEach(place -> place.dueMs = 0);
    }

    /** Records that the current endpoint is the primary and has denied the client. */
    public void deniedByPrimary() {
        found();
        denied = true;
        deniedMs = NEVER;
    }

    /** Records why the connection closed. {@code primary} is the address that the node redirected to, or "". */
    public void ended(long nowMs, VxcError why, String primary) {
        ended(nowMs, why, why.text, primary);
    }

    /** Records why the connection closed, with the reason that {@link #unreachablePrimary} reports. */
    public void ended(long nowMs, VxcError why, String reason, String primary) {
        if (why == VxcError.EDENIED && !denied) {
            denied = true;
            deniedMs = nowMs;
            places.forEach(place -> place.attempted = false);
        }
        at.attempted = true;
        switch (why) {
            case ENOTPRIMARY:
                denied = false; // it let us in
                refused(nowMs, primary);
                break;
            case EBUSY:
            case ENOQUORUM:
            case EUNKNOWN:
            case ENOSPC:
            case ENOMEM:
                redirect.clear(); // the primary answered
                denied = false;
                postponed(nowMs);
                break;
            case EDENIED:
                if (primary.isEmpty()) {
                    redirect.failed(at.endpoint, reason);
                    failed(nowMs, false);
                } else {
                    refused(nowMs, primary);
                }
                break;
            default:
                redirect.failed(at.endpoint, reason);
                failed(nowMs, why == VxcError.ETIMEOUT);
                break;
        }
    }

    /** It could not be reached, broke, or (silent) gave no answer in time. */
    void failed(long nowMs, boolean silent) {
        long delayMs = Math.min((long) Limits.RECONNECT_MS_MIN << Math.min(at.failures, 6), Limits.RECONNECT_MS_MAX);
        if (silent && hasOthers()) { // the next attempt costs time again: the others come first
            delayMs = Limits.RECONNECT_MS_MAX;
        }
        at.failures++;
        at.turn = nextTurn();
        at.dueMs = nowMs + chance(delayMs / 2, delayMs);
        choose(nowMs);
    }

    /** It will serve soon, and is asked again. */
    void postponed(long nowMs) {
        int times = 1;
        if (searchBeganMs == NEVER) {
            searchBeganMs = nowMs;
        } else if (nowMs - searchBeganMs >= Limits.SEARCH_EAGER_MS) {
            times = Limits.SEARCH_LAZY_TIMES;
        }
        at.failures = 0;
        at.turn = nextTurn(); // behind its name there may be another node
        at.dueMs = nowMs + chance((long) times * Limits.SEARCH_MS_MIN, (long) times * Limits.SEARCH_MS_MAX);
    }

    private int nextTurn() {
        return (at.turn + 1) & Integer.MAX_VALUE;
    }

    /** The node there is not the primary. */
    void refused(long nowMs, String primary) {
        postponed(nowMs);
        Endpoint named = Endpoint.parseOne(primary);
        Place place = named == null ? null : findOrAdd(named);
        redirect.refused(at.endpoint, named);
        if (named != null && place == null) {
            redirect.failed(named, "it is not a configured endpoint");
        }
        if (place != null && place != at && place.dueMs <= nowMs) {
            at = place;
        } else {
            choose(nowMs);
        }
    }

    /** Replaces the learned addresses with this complete list of members. */
    public void learn(List<String> addresses) {
        if (fixed) {
            return;
        }
        Set<Endpoint> members = new HashSet<>();
        for (String address : addresses) {
            Endpoint endpoint = Endpoint.parseOne(address);
            if (endpoint != null) {
                members.add(endpoint);
            }
        }
        for (int i = places.size() - 1; i >= givenCount; i--) {
            if (places.get(i) != at && !members.contains(places.get(i).endpoint)) { // where we are is kept
                places.remove(i);
            }
        }
        members.forEach(this::findOrAdd);
    }

    // ---- the list ----

    /** {@code null} when it is not there and there is no room for it. */
    private Place findOrAdd(Endpoint endpoint) {
        for (Place place : places) {
            if (place.endpoint.equals(endpoint)) {
                return place;
            }
        }
        if (fixed || places.size() - givenCount >= Limits.LEARNED_MAX) {
            return null;
        }
        Place place = new Place(endpoint);
        places.add(place);
        return place;
    }

    /** From min to max. Spreads the clients of a node that has ended, guards nothing. */
    private long chance(long min, long max) {
        return min + random.nextInt((int) (max - min) + 1);
    }

    /** The place whose time comes first, beginning behind the present one. */
    private void choose(long nowMs) {
        int here = places.indexOf(at);
        long bestMs = Long.MAX_VALUE;
        for (int i = 1; i <= places.size(); i++) {
            Place place = places.get((here + i) % places.size());
            long fromMs = Math.max(place.dueMs, nowMs);
            if (fromMs < bestMs) {
                bestMs = fromMs;
                at = place;
            }
        }
    }
}
