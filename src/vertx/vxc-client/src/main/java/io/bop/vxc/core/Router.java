package io.bop.vxc.core;

import io.bop.vxc.Limits;
import io.bop.vxc.VxcError;
import io.bop.vxc.VxcException;
import io.bop.vxc.impl.ExponentialBackoff;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;

/**
 * Decides where and when to connect, based on the configured endpoints, the learned members and the outcome of each
 * attempt. It does no I/O, reads no clock and is used by one thread. Its rules match C's {@code connection/router.h}:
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
 * cannot trap the client. Behind a load balancer, {@link Detours} limits the attempts at learned addresses.
 *
 * <p>The configured endpoints define which cluster the client belongs to. A learned address is used only if its node
 * has the cluster id that a configured endpoint last reported. When that id changes, all learned addresses are
 * discarded. A node whose epoch is lower than the highest seen in that cluster counts as a failed endpoint.
 */
public final class Router implements ClusterCheck {
    private static final long NEVER = -1;

    private static final class Place {
        final Endpoint endpoint;
        int failures; // in a row
        int timeouts; // among those failures
        int turn; // which of its addresses comes first: another one after each that did not do
        long dueMs; // not to be tried before
        boolean queued; // the TLS handshake of the last attempt still waits there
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
    final Reachability reachability = new Reachability();
    private final Detours detours = new Detours();
    private final ClusterMemory memory;
    private byte[] clusterId = new byte[16];
    private volatile AtomicLong epoch = new AtomicLong(); // the highest seen in that cluster
    private long verifiedEpoch = 1; // the highest that this client has seen itself; other clients share the above
    private String outdated = ""; // describes a node in a lower epoch, until one serves
    private boolean knowsMembers;
    private boolean proxied; // the latest member list came from a configured endpoint that is not in it
    private boolean proxiedToPrimary; // and that endpoint led to the primary
    private boolean spansSites;
    private long attemptCapMs = Long.MAX_VALUE;
    private Place at;
    private long searchBeganMs = NEVER;
    private boolean denied; // by a place, since one last admitted the client …
    private long deniedMs; // … first at this time; NEVER: by the primary

    /** @param fixed if true, no addresses are learned, and redirects are followed only to configured endpoints */
    public Router(List<Endpoint> given, boolean fixed, Random random) {
        this(given, fixed, random, new ClusterMemory());
    }

    /** Starts where a client that shares the memory last reached the cluster. */
    public Router(List<Endpoint> given, boolean fixed, Random random, ClusterMemory memory) {
        given.forEach(endpoint -> places.add(new Place(endpoint)));
        this.givenCount = given.size();
        this.fixed = fixed;
        this.random = random;
        this.memory = memory;
        this.at = places.get(0);
        ClusterMemory.Route route = memory.route;
        if (route != null) {
            clusterId = route.clusterId;
            epoch = memory.epochOf(clusterId);
            knowsMembers = true;
            spansSites = route.spansSites;
            route.members.forEach(this::findOrAdd);
            moveTo(route.server);
            proxied = !isLearned() && !route.members.contains(at.endpoint);
        }
    }

    // ---- where and when ----

    public Endpoint place() {
        return at.endpoint;
    }

    /** Returns the configured and the learned endpoints. */
    public List<Endpoint> endpoints() {
        return places.stream().map(place -> place.endpoint).collect(Collectors.toList());
    }

    public boolean isKnown(String address) {
        return find(Endpoint.parseOne(address)) != null;
    }

    /** Makes a known endpoint the current one. */
    public void moveTo(Endpoint endpoint) {
        Place place = find(endpoint);
        at = place == null ? at : place;
    }

    /** Returns the first configured endpoint, which a client with a staleness limit prefers. */
    public Endpoint local() {
        return places.get(0).endpoint;
    }

    /** Returns how long such a client stays at the current endpoint; {@code Long.MAX_VALUE} at the local one. */
    public long returnMs() {
        Place local = places.get(0);
        return at == local ? Long.MAX_VALUE : grownMs(Limits.LOCAL_RETURN_MS, local.failures);
    }

    private static long grownMs(long firstMs, int failures) {
        return ExponentialBackoff.delayMs(firstMs, Limits.TIMEOUT_GROWTH_MAX * firstMs, failures);
    }

    /** Returns the delay before a probe repeats its hello, in milliseconds. */
    public long probeDelayMs(long nowMs) {
        boolean eager = searchBeganMs == NEVER || nowMs - searchBeganMs < Limits.SEARCH_EAGER_MS;
        return ExponentialBackoff.jitterMs(Limits.PROBE_INTERVAL_MS, random) * (eager ? 1 : 2);
    }

    /** Returns when to connect to the current endpoint. */
    public long dueMs() {
        return at.dueMs;
    }

    /** Returns the index of the endpoint's address to try first, modulo the number of its addresses. */
    public int turn() {
        return at.turn;
    }

    /** Caps the timeouts for resolving, connecting and, if there are other endpoints, the hello. */
    public void setAttemptCapMs(long ms) {
        attemptCapMs = ms;
    }

    /** Returns the connect timeout in milliseconds. It is shorter unless this is the endpoint's last address. */
    public long connectMs(boolean isLast) {
        return patienceMs(Limits.CONNECT_MS, Limits.DETOUR_MS_MIN, !isLast || hasOthers());
    }

    /** Returns the timeout for resolving the host name. {@code silent} means that the previous lookup timed out. */
    public long resolveMs(boolean silent) {
        return patienceMs(silent ? Limits.RESOLVE_MS_SILENT : Limits.RESOLVE_MS, Limits.DETOUR_MS_MIN, hasOthers());
    }

    /** Returns the timeout for the response to the hello. */
    public long helloMs(boolean isLast) {
        return isLast && !hasOthers() ? Long.MAX_VALUE : patienceMs(Limits.HELLO_MS, Limits.HELLO_MS, true);
    }

    /** Returns the timeout for the TLS handshake, which many clients may start with a node concurrently. */
    public long greetMs(boolean isLast) {
        return isLast && !hasOthers() ? Limits.GREET_MS_MAX
                : Math.min(timeoutMs(Limits.GREET_MS, Limits.GREET_MS), Limits.GREET_MS_MAX);
    }

    private long patienceMs(long firstMs, long detourMs, boolean others) {
        long maxMs = Math.min(Limits.CONNECT_MS_ALONE, attemptCapMs);
        return others ? Math.min(timeoutMs(firstMs, detourMs), maxMs) : maxMs;
    }

    /** Doubles with each failure. A detour starts at {@code detourMs}, or doubles once if the client needs it. */
    private long timeoutMs(long firstMs, long detourMs) {
        long ms = grownMs(firstMs, isProxy(at.endpoint) ? at.timeouts : at.failures);
        return isDetour() ? Math.min(ms, detours.timeoutMs(needsRedirect() ? 2 * firstMs : detourMs)) : ms;
    }

    /**
     * Whether this endpoint may lead to a different member on each connection. Its quick failures do not extend its
     * timeouts, or one connection to a hung member could outlast the session.
     */
    public boolean isProxy(Endpoint endpoint) {
        return proxied && places.indexOf(find(endpoint)) < givenCount;
    }

    /** Whether the current address bypasses the client's load balancer, and may never be reachable. */
    public boolean isDetour() {
        return proxied && isLearned() && !(reachability.direct && isRedirected());
    }

    /** Whether the current attempt follows a redirect that may be the only way to the primary. */
    private boolean needsRedirect() {
        return isRedirected() && !proxiedToPrimary;
    }

    private boolean isRedirected() {
        return redirect.followerOf(at.endpoint) != null;
    }

    public boolean hasOthers() {
        return places.size() > 1;
    }

    /**
     * Returns whether a connection to the current endpoint may be kept for the next attempt. Behind a load balancer,
     * only a new one can lead to another node. It is needed at once if there is a primary, and otherwise at growing
     * intervals, in case this node is partitioned.
     *
     * @param primary the address that the node has named, or ""
     */
    public boolean mayKeep(String primary, long openedMs, long nowMs) {
        long ageMs = nowMs - openedMs;
        long searchedMs = searchBeganMs == NEVER ? 0 : Math.max(openedMs - searchBeganMs, 0);
        return ageMs < Limits.KEPT_MS_MAX && (reachability.direct || namesOtherEndpoint(primary)
                || primary.isEmpty() && (givenCount > 1 || ageMs < Limits.KEPT_MS_MIN + 4 * searchedMs));
    }

    /** Like {@link #mayKeep}, for a connection whose TLS handshake is unanswered. */
    public boolean mayKeepHandshake(Endpoint endpoint, long openedMs, long nowMs) {
        return mayKeep("", openedMs, nowMs) && (!isProxy(endpoint) || nowMs - openedMs < Limits.GREET_MS_PROXY);
    }

    /** Whether this is the address of a configured endpoint other than the current one. */
    private boolean namesOtherEndpoint(String address) {
        Place named = find(Endpoint.parseOne(address));
        return named != null && named != at && places.indexOf(named) < givenCount;
    }

    /**
     * Returns another member, with which to compare the path to the primary, or {@code null}. Later endpoints are
     * preferred, because a configured one may be another name of the primary.
     */
    public Endpoint witness() {
        return places.stream().filter(place -> place != at && !reachability.isPrimary(place.endpoint))
                .reduce((best, place) -> place.failures <= best.failures ? place : best)
                .map(place -> place.endpoint).orElse(null);
    }

    public void attempted(Endpoint endpoint, boolean accepted) {
        reachability.attempted(endpoint, accepted);
    }

    /** Whether a member list has been received. */
    public boolean knowsMembers() {
        return knowsMembers;
    }

    /** Whether the members are in more than one site. */
    public boolean spansSites() {
        return spansSites;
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

    /** The problem and its remedy if a node names a primary that this client cannot reach or use, otherwise "". */
    public String unreachablePrimary() {
        String unreachable = redirect.describe(fixed);
        return unreachable.isEmpty() ? outdated : unreachable;
    }

    // ---- cluster identity ----

    @Override
    public boolean isLearned() {
        return places.indexOf(at) >= givenCount;
    }

    @Override
    public void verify(byte[] reported, long reportedEpoch) {
        verify(at.endpoint, isLearned(), reported, reportedEpoch);
    }

    /** Returns the check for a probe. It runs beside the client's connection, so it cannot change the cluster. */
    public ClusterCheck checkOf(Endpoint endpoint) {
        boolean learned = places.indexOf(find(endpoint)) >= givenCount;
        return new ClusterCheck() {
            @Override
            public boolean isLearned() {
                return learned;
            }

            @Override
            public void verify(byte[] reported, long reportedEpoch) {
                if (!learned && changesCluster(reported) && ClusterCheck.isIdentified(clusterId)) {
                    throw VxcException.failed(VxcError.EFOREIGN, "the node belongs to a different cluster");
                }
                Router.this.verify(endpoint, learned, reported, reportedEpoch);
            }
        };
    }

    private boolean changesCluster(byte[] reported) {
        return ClusterCheck.isIdentified(reported) && !Arrays.equals(reported, clusterId);
    }

    private void verify(Endpoint endpoint, boolean learned, byte[] reported, long reportedEpoch) {
        if (learned && !Arrays.equals(reported, clusterId)) {
            boolean comparable = ClusterCheck.isIdentified(reported) && ClusterCheck.isIdentified(clusterId);
            throw VxcException.failed(VxcError.EFOREIGN, comparable
                    ? "this address was learned from the cluster, but leads to a different cluster"
                    : "this address was learned from the cluster, but its cluster id cannot be verified yet");
        }
        if (changesCluster(reported)) {
            places.subList(givenCount, places.size()).removeIf(place -> place != at);
            clusterId = reported;
            epoch = memory.epochOf(reported);
            verifiedEpoch = 1;
            redirect.clear();
            outdated = "";
            reachability.clusterChanged();
            knowsMembers = false;
            proxied = false;
            spansSites = false;
        }
        verifyEpoch(endpoint, reportedEpoch);
        reachability.direct |= learned;
        if (reportedEpoch > verifiedEpoch) { // the delays and the redirect describe the cluster before the failover
            verifiedEpoch = reportedEpoch;
            places.forEach(place -> place.dueMs = 0);
            searchBeganMs = NEVER;
            redirect.clear();
        }
        memory.raise(epoch, reportedEpoch);
    }

    /**
     * Checks a node's epoch.
     *
     * @throws VxcException EFOREIGN: a higher one has been seen
     */
    public void verifyEpoch(Endpoint endpoint, long nodeEpoch) {
        long highest = epoch();
        if (nodeEpoch < highest) {
            outdated = "no usable node in epoch " + highest + ": " + endpoint + " is in the older epoch " + nodeEpoch
                    + ", from before a site failover; make the active site reachable (see vxc site status)";
            throw VxcException.failed(VxcError.EFOREIGN,
                    "the node is in epoch " + nodeEpoch + ", but a site failover has started epoch " + highest);
        }
    }

    /** Returns the highest epoch seen in the cluster, or 0 before the first reply. Thread-safe. */
    public long epoch() {
        return epoch.get();
    }

    /** Whether a node was rejected for its epoch since one last served. */
    public boolean hasRejectedEpoch() {
        return !outdated.isEmpty();
    }

    // ---- what became of it ----

    /** Records that the current endpoint is serving requests. */
    public void found() {
        reachability.attempted(at.endpoint, true);
        at.failures = 0;
        at.timeouts = 0;
        at.dueMs = 0;
        detours.served();
        searchBeganMs = NEVER;
        denied = false;
        outdated = "";
        redirect.clear();
    }

    /**
     * Records whether the attempt's TLS handshake has timed out and is kept. If it is at the primary, the client only
     * confirms that with the node that named it, and returns.
     */
    public void setQueued(boolean queued) {
        at.queued = queued;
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
        if (proxied && !detours.isInOutage()) { // the lost primary's own address is the least promising one
            places.stream().filter(place -> reachability.isPrimary(place.endpoint))
                    .forEach(place -> place.dueMs = nowMs);
        }
        detours.ended(nowMs, at.dueMs, isDetour());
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
                    redirect.failed(at.endpoint, reason, nowMs);
                    failed(nowMs, false);
                } else {
                    refused(nowMs, primary);
                }
                break;
            default:
                redirect.failed(at.endpoint, reason, nowMs);
                failed(nowMs, why == VxcError.ETIMEOUT);
                break;
        }
    }

    /** It could not be reached, broke, or (silent) gave no answer in time. */
    void failed(long nowMs, boolean silent) {
        long delayMs = ExponentialBackoff.delayMs(Limits.RECONNECT_MS_MIN, Limits.RECONNECT_MS_MAX, at.failures);
        boolean shortened = isDetour() && !needsRedirect();
        if (silent && hasOthers() && !shortened) { // the next attempt costs time again: the others come first
            delayMs = Limits.RECONNECT_MS_MAX;
        } else if (isProxy(at.endpoint)) {
            delayMs = Math.min(delayMs, detours.retryMsMax());
        }
        at.failures++;
        at.timeouts += silent ? 1 : 0;
        at.turn = nextTurn();
        at.dueMs = nowMs + ExponentialBackoff.jitterMs(delayMs, random);
        Endpoint follower = at.queued ? redirect.followerOf(at.endpoint) : null;
        choose(nowMs);
        moveTo(follower);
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
        at.timeouts = 0;
        at.turn = nextTurn(); // behind its name there may be another node
        at.dueMs = nowMs + chance((long) times * Limits.SEARCH_MS_MIN, (long) times * Limits.SEARCH_MS_MAX);
    }

    private int nextTurn() {
        return (at.turn + 1) & Integer.MAX_VALUE;
    }

    /** The node there is not the primary. */
    void refused(long nowMs, String primary) {
        reachability.direct |= namesOtherEndpoint(primary);
        postponed(nowMs);
        Endpoint named = Endpoint.parseOne(primary);
        Place place = named == null ? null : findOrAdd(named);
        redirect.refused(at.endpoint, named, nowMs);
        if (named != null && place == null) {
            redirect.failed(named, "it is not a configured endpoint", nowMs);
        }
        if (place != null && place != at && (place.dueMs <= nowMs || place.queued)) {
            at = place;
            at.dueMs = Math.min(at.dueMs, nowMs);
        } else {
            choose(nowMs);
        }
    }

    /**
     * Takes a complete list of members.
     *
     * @param fromPrimary if false, the list may be outdated, so addresses are dropped only to make space
     */
    public void learn(List<String> addresses, boolean inSeveralSites, boolean fromPrimary) {
        Set<Endpoint> members = new LinkedHashSet<>();
        for (String address : addresses) {
            Endpoint endpoint = Endpoint.parseOne(address);
            if (endpoint != null) {
                members.add(endpoint);
            }
        }
        reachability.direct |= members.contains(at.endpoint);
        proxied = !isLearned() && !members.contains(at.endpoint);
        proxiedToPrimary = proxied && fromPrimary;
        long added = members.stream().filter(member -> find(member) == null).count();
        for (int i = places.size() - 1; i >= givenCount; i--) {
            boolean replace = fromPrimary || places.size() - givenCount + added > Limits.LEARNED_MAX;
            if (replace && places.get(i) != at && !members.contains(places.get(i).endpoint)) { // where we are is kept
                places.remove(i);
            }
        }
        members.forEach(this::findOrAdd);
        knowsMembers = true;
        spansSites = inSeveralSites || spansSites && !fromPrimary;
        if (ClusterCheck.isIdentified(clusterId)) {
            memory.route = new ClusterMemory.Route(clusterId, new ArrayList<>(members), spansSites, at.endpoint);
        }
    }

    // ---- the list ----

    private Place find(Endpoint endpoint) {
        for (Place place : places) {
            if (place.endpoint.equals(endpoint)) {
                return place;
            }
        }
        return null;
    }

    /** {@code null} when it is not there and there is no room for it. */
    private Place findOrAdd(Endpoint endpoint) {
        Place known = find(endpoint);
        if (known != null) {
            return known;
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

    /** Chooses the endpoint that is due first. Behind a load balancer, ties go to the one that has waited longest. */
    private void choose(long nowMs) {
        int here = places.indexOf(at);
        long bestMs = Long.MAX_VALUE;
        for (int i = 1; i <= places.size(); i++) {
            int index = (here + i) % places.size();
            Place place = places.get(index);
            long fromMs = Math.max(Math.max(place.dueMs, nowMs), index < givenCount ? 0 : detours.nextMs());
            if (fromMs < bestMs || proxied && fromMs == bestMs && place.dueMs < at.dueMs) {
                bestMs = fromMs;
                at = place;
            }
        }
        if (bestMs > nowMs) {
            at.dueMs = bestMs;
        }
    }
}
