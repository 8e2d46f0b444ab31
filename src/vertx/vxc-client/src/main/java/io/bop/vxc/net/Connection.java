package io.bop.vxc.net;

import io.bop.vxc.Limits;
import io.bop.vxc.VxcError;
import io.bop.vxc.VxcException;
import io.bop.vxc.core.Core;
import io.bop.vxc.core.Endpoint;
import io.bop.vxc.core.Probe;
import io.bop.vxc.core.Router;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ProtocolException;
import java.net.SocketAddress;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.ObjIntConsumer;

/**
 * A client's connection: it connects, reconnects, reads and writes. It is used by one thread and never blocks.
 *
 * @hidden
 */
public final class Connection {
    private final Core core;
    private final Router router;
    private final Resolver resolver;
    private final Executor executor; // of the thread that drives
    private final Probes probes;
    private final ParkedLinks parked;
    private final KeptLinks kept;
    private final PathCheck pathCheck;

    private Link link; // null while there is none
    private KeptLinks.Entry entry; // of that link
    private boolean resolving;
    private boolean delegated; // this attempt waits for the probe that has a connection to the same endpoint
    private long probeFromMs = Long.MAX_VALUE; // when the probes start unless a connection is ready by then
    private long probeUntilMs; // when they stop
    private boolean namesAreSilent; // the last one that was looked up had no answer in time
    private boolean connecting;
    private boolean greeting; // connected, and about to agree upon encryption
    private boolean reached;
    private final Map<String, CompletionStage<InetAddress[]>> lookups = new HashMap<>(); // not heard yet, by host
    private InetAddress[] addresses = {}; // of the place …
    private int left; // … and how many of them are still to be tried …
    private int next; // … beginning with this one
    private String failure; // why this attempt has failed already; null = it has not
    private int attempt; // tells a late answer of the resolver from that to this attempt
    private long dueMs; // next attempt, or the end of this one
    private Credentials credentials = Credentials.NONE;
    private long revision; // of the credentials in the current or last attempt
    private long pollMs; // when a denied client reads them again
    private String cause; // why the last connection or attempt ended, other than a failed detour; or null
    private VxcException denial; // the latest one, final or not
    private volatile SocketAddress localAddress; // of the last connection that stood

    public Connection(Core core, Router router, Transport transport, Resolver resolver, Executor executor) {
        this.core = core;
        this.router = router;
        this.resolver = resolver;
        this.executor = executor;
        kept = new KeptLinks(transport);
        pathCheck = new PathCheck(core, router, transport, resolver);
        probes = new Probes(core, router, kept, resolver, executor);
        parked = new ParkedLinks(core);
        core.setClusterCheck(router);
        core.reportReachability(router);
        updateCore();
    }

    /**
     * Sets the credentials; call it before the first {@link #turn}. The token is sent in each hello, but only over a
     * private link.
     */
    public void setCredentials(Credentials credentials) {
        this.credentials = credentials;
        probes.setCredentials(credentials);
    }

    // ---- a turn ----

    /** Runs one loop iteration: connects, reads if data may be available, handles deadlines and writes. */
    public void turn(long nowMs, boolean readable) {
        if (core.isDenied()) {
            reviewDenial(nowMs);
        }
        probe(nowMs);
        reviewServer(nowMs);
        if (link == null && !resolving && !delegated && left == 0 && nowMs >= dueMs) {
            beginAttempt(nowMs);
        }
        if (resolving) {
            finishResolve(nowMs);
        }
        if (link == null && left > 0) {
            beginConnect(nowMs);
        }
        if (connecting) {
            finishConnect(nowMs);
        }
        if (isOpen() && (readable || link.hasInput() || parked.isCloseCritical())) {
            read(Limits.READS_PER_TURN, parked.isCloseCritical(), nowMs);
        }
        if (core.takeDeniedRequest() && areCredentialsRenewed()) {
            core.credentialsRenewed(nowMs);
        }
        try {
            core.tick(nowMs);
        } catch (VxcException e) {
            drop(e, nowMs);
        }
        if (isOpen() && pathCheck.turn(entry.address, nowMs)) {
            drop(VxcError.ETIMEOUT, "the server has not responded, and accepts no new connection", nowMs);
        }
        if (core.isGreeted() || core.isDenied()) {
            kept.closeAll();
        }
        if (isOpen()) {
            write(nowMs);
        }
        parked.check(nowMs);
    }

    /** Returns when {@link #turn} is next due, or {@code Long.MAX_VALUE} if it is not. */
    public long dueMs() {
        if (isOpen() && link.hasInput()) {
            return 0;
        }
        long nextMs = isOpen() ? core.dueMs() : Math.min(core.dueMs(), dueMs);
        nextMs = Math.min(nextMs, isProbing() ? Math.min(probes.dueMs(), probeUntilMs) : probeStartMs());
        nextMs = Math.min(nextMs, Math.min(parked.dueMs(), pathCheck.dueMs()));
        return core.isDenied() ? Math.min(nextMs, pollMs) : nextMs;
    }

    /** Passes the link of each probe and each parked or kept link, with the selection operations to wait for. */
    public void forEachOtherLink(ObjIntConsumer<Link> action) {
        probes.forEachLink(action);
        parked.forEachLink(action);
        kept.forEachLink(action);
    }

    /** Returns the link to wait on, or {@code null} while there is no connection. */
    public Link link() {
        return link;
    }

    /** Returns the selection operations to wait for. */
    public int interest() {
        return link.interest(core.hasOutput());
    }

    private boolean isOpen() {
        return link != null && !connecting;
    }

    private void updateCore() {
        router.setAttemptCapMs(core.attemptCapMs());
        core.setOthers(router.hasOthers());
        core.setCluster(router.epoch(), router.knowsMembers(), router.spansSites());
    }

    // ---- sites ----

    /** Leaves a node that is in an outdated epoch, or that serves stale reads in place of the local one. */
    private void reviewServer(long nowMs) {
        updateCore();
        if (!core.isGreeted()) {
            return;
        }
        try {
            router.verifyEpoch(router.place(), core.server().epoch());
        } catch (VxcException e) {
            drop(e, nowMs);
            return;
        }
        if (core.takeReturnToLocal(nowMs, router.returnMs())) {
            abandon("returning to the local node " + router.local(), router.local(), nowMs);
        }
    }

    /** Closes the connection or attempt, which has not failed, in favor of another endpoint. */
    private void abandon(String reason, Endpoint next, long nowMs) {
        endAttempt();
        core.disconnected(reason, nowMs);
        router.moveTo(next);
        dueMs = nowMs;
    }

    private boolean isProbing() {
        return probeUntilMs != 0;
    }

    private long probeStartMs() {
        if (!router.hasOthers() || core.isDenied()) {
            return Long.MAX_VALUE;
        }
        if (!core.isReady()) {
            return probeFromMs;
        }
        long sinceMs = router.spansSites() ? core.unansweredSinceMs() : Long.MAX_VALUE;
        return sinceMs == Long.MAX_VALUE ? sinceMs : sinceMs + Limits.PROBE_AFTER_MS;
    }

    /**
     * Runs the probes while they are needed. They outlast a connection to a follower for a moment, because it may
     * reject the next call. A connection that is past its hello is given up only for a higher epoch.
     */
    private void probe(long nowMs) {
        if (core.isReady()) {
            probeFromMs = Long.MAX_VALUE;
        }
        if (nowMs >= probeStartMs()) {
            probeUntilMs = nowMs + Limits.PROBE_AFTER_MS;
        } else if (isProbing() && (nowMs >= probeUntilMs || core.isReady() && core.server().isPrimary())) {
            probeUntilMs = 0;
            probes.stop();
            dueMs = delegated ? nowMs : dueMs;
            delegated = false;
        }
        if (!isProbing()) {
            return;
        }
        probes.turn(nowMs, link != null || resolving || left > 0 ? router.place() : null);
        reviewServer(nowMs);
        Probes.Target primary = probes.primary();
        if (primary != null && !core.isGreeted()) {
            adopt(primary, nowMs);
        } else if (delegated) {
            finishDelegated(probes.of(router.place()), nowMs);
        }
    }

    private void finishDelegated(Probes.Target target, long nowMs) {
        if (target.failure != null && target.failure.error() == VxcError.EFOREIGN && !router.isLearned()) {
            delegated = false; // only the client's own connection may change the cluster
            dueMs = nowMs;
        } else if (target.failure != null) {
            drop(target.failure.error(), target.failure.text(), nowMs);
        } else if (target.answered && (target.probe.isDenied() || !core.needsPrimary() || !router.knowsMembers())) {
            adopt(target, nowMs);
        } else if (target.answered) {
            String primary = target.probe.primaryAddress();
            boolean keep = router.isLearned() || router.mayKeep(primary, target.entry.openedMs, nowMs);
            core.searchContinues();
            drop(VxcError.ENOTPRIMARY, "the node is not the primary", primary, nowMs);
            if (!keep || !primary.isEmpty() && !router.isKnown(primary)) { // the endpoint may be a load balancer
                close(target.release(nowMs), false);
            }
        } else if (nowMs >= dueMs) {
            drop(VxcError.ETIMEOUT, "the connection attempt timed out", nowMs);
        }
    }

    private void adopt(Probes.Target target, long nowMs) {
        abandon(router.place() + ": another member responded first", target.endpoint, nowMs);
        Probe probe = target.probe;
        revision = target.revision;
        entry = target.entry;
        link = target.release(nowMs);
        try {
            established(true, nowMs);
            core.adopt(probe, nowMs);
            core.setSentBytes(entry.sentBytes);
        } catch (VxcException e) {
            drop(e, nowMs);
        } catch (IOException e) {
            drop(VxcError.ECLOSED, reason(e), nowMs);
        }
    }

    // ---- denied access ----

    private static boolean isDenial(VxcError error) {
        return error == VxcError.EDENIED || error == VxcError.ELIMIT;
    }

    private boolean areCredentialsRenewed() {
        return credentials.revision() != revision;
    }

    /** A call fails only after a look at the files, so the first one after a renewal succeeds. */
    private void reviewDenial(long nowMs) {
        if (nowMs < pollMs && !core.hasCallers()) {
            return;
        }
        pollMs = nowMs + Limits.CREDENTIALS_POLL_MS;
        if (areCredentialsRenewed()) {
            retryRenewed(nowMs);
        } else {
            core.failDenied(nowMs);
        }
    }

    private void retryRenewed(long nowMs) {
        core.credentialsRenewed(nowMs);
        router.credentialsRenewed();
        if (link == null && !resolving && !delegated) {
            dueMs = nowMs;
        }
    }

    private void denied(long nowMs) {
        if (denial.error() == VxcError.EDENIED) {
            credentials.denied();
        }
        if (areCredentialsRenewed()) { // during the attempt
            retryRenewed(nowMs);
            return;
        }
        String problem = credentials.problem();
        VxcException reason = problem.isEmpty() ? denial
                : VxcException.failed(denial.error(), denial.text() + " (credentials not reloaded: " + problem + ")");
        dueMs = Math.max(dueMs, nowMs + core.denied(reason, nowMs));
        pollMs = nowMs + Limits.CREDENTIALS_POLL_MS;
    }

    // ---- beginning ----

    private void beginAttempt(long nowMs) {
        router.setQueued(false);
        if (router.spansSites()) {
            probeFromMs = Math.min(probeFromMs, nowMs + Limits.PROBE_AFTER_MS);
        }
        Probes.Target target = probes.of(router.place());
        delegated = target != null && target.link != null;
        if (delegated) {
            dueMs = nowMs + router.helloMs(true);
        } else {
            beginResolve(nowMs);
        }
    }

    private void beginResolve(long nowMs) {
        int id = ++attempt;
        failure = null;
        Endpoint place = router.place();
        resolving = true;
        dueMs = nowMs + router.resolveMs(namesAreSilent);
        // A look-up that took longer than our patience goes on; its answer is heard when we come back.
        lookups.computeIfAbsent(place.host, resolver::resolve).whenComplete((found, problem) -> executor.execute(() -> {
            if (id == attempt) {
                lookups.remove(place.host);
                resolved(place, found, problem);
            }
        }));
    }

    private void resolved(Endpoint place, InetAddress[] found, Throwable problem) {
        if (problem != null || found.length == 0) {
            failure = "cannot resolve the host name " + place.host;
            return;
        }
        resolving = false;
        namesAreSilent &= SystemResolver.isNumeric(place.host);
        addresses = found;
        left = found.length;
        next = router.turn() % found.length;
    }

    private void finishResolve(long nowMs) {
        if (failure != null) {
            router.attempted(router.place(), false);
            drop(VxcError.ECLOSED, failure, nowMs);
        } else if (nowMs >= dueMs) {
            namesAreSilent = true;
            drop(VxcError.ECLOSED, "timed out resolving the host name", nowMs);
        }
    }

    /** To the next address of the place. */
    private void beginConnect(long nowMs) {
        Endpoint place = router.place();
        InetAddress address = addresses[next];
        next = (next + 1) % addresses.length;
        left--;
        long previous = revision;
        revision = credentials.revision();
        if (revision != previous) {
            retryRenewed(nowMs);
        }
        dueMs = nowMs + router.connectMs(left == 0);
        try {
            entry = kept.open(place, new InetSocketAddress(address, place.port), revision, nowMs);
            link = entry.link;
            connecting = true;
            greeting = entry.encrypted;
            dueMs = greeting ? nowMs + Math.min(router.greetMs(left == 0), Limits.GREET_QUEUE_MS) : dueMs;
        } catch (IOException | RuntimeException | OutOfMemoryError e) {
            leaveAddress(VxcError.ECLOSED, reason(e), nowMs);
        }
    }

    private void finishConnect(long nowMs) {
        try {
            if (entry.finishConnect()) {
                established(addresses.length == 1, nowMs);
                sayHello(nowMs);
            } else if (!greeting && link.isGreeting()) {
                greeting = true;
                core.accepted();
                dueMs = nowMs + router.greetMs(left == 0);
            } else if (nowMs >= dueMs) {
                leaveAddress(VxcError.ETIMEOUT, greeting ? "the TLS handshake timed out"
                        : "the connection attempt timed out", nowMs);
            }
        } catch (IOException | RuntimeException | OutOfMemoryError e) {
            leaveAddress(e instanceof ProtocolException ? VxcError.EPROTO : VxcError.ECLOSED, reason(e), nowMs);
        }
    }

    private void established(boolean onlyAddress, long nowMs) throws IOException {
        connecting = false;
        reached = true;
        core.accepted();
        left = 0;
        lookups.clear(); // too old by the time they are of use again
        localAddress = link.localAddress();
        router.attempted(router.place(), true);
        // The node has yet to finish its side of a TLS handshake. A slow one is worth a longer wait.
        long tookMs = entry.sentBytes == 0 ? nowMs - entry.openedMs : 0;
        long tlsMs = Math.max(router.greetMs(onlyAddress), Limits.GREET_QUEUE_MS) + 2 * tookMs;
        tlsMs = entry.encrypted ? Math.min(tlsMs, Limits.GREET_MS_MAX) : 0;
        core.setHelloMs(Math.max(router.helloMs(onlyAddress), tlsMs));
    }

    private void sayHello(long nowMs) {
        try {
            core.connected(nowMs, token(credentials, link));
            core.setSentBytes(entry.sentBytes);
        } catch (VxcException e) {
            drop(e, nowMs);
        }
    }

    /**
     * Returns the token for a hello, which is empty if there is none.
     *
     * @throws VxcException EDENIED: the link must not carry it
     */
    static byte[] token(Credentials credentials, Link link) {
        byte[] own = credentials.token();
        byte[] token = own != null ? own : link.localToken();
        if (token != null && !link.isPrivate()) {
            throw VxcException.failed(VxcError.EDENIED,
                    "cannot send a token in plaintext to a remote host: set the tls option");
        }
        return token == null ? new byte[0] : token;
    }

    /** It did not do: the next one is tried in the next turn, or the next place when it is its time. */
    private void leaveAddress(VxcError why, String text, long nowMs) {
        router.attempted(router.place(), link != null && entry.isAccepted());
        if (why == VxcError.ETIMEOUT && greeting) {
            keepLinkIf(router.mayKeepHandshake(router.place(), entry.openedMs, nowMs));
            router.setQueued(link == null);
        }
        if (left == 0) {
            drop(why, text, nowMs);
        } else {
            closeLink(why == VxcError.ETIMEOUT);
            dueMs = nowMs;
        }
    }

    // ---- bytes ----

    /** @param toEnd whether to continue after a short read, which a close may follow */
    private void read(int readsMax, boolean toEnd, long nowMs) {
        for (int i = 0; i < readsMax; i++) {
            ByteBuffer space;
            try {
                space = core.space();
            } catch (VxcException e) {
                drop(e, nowMs);
                return;
            }
            int room = space.remaining();
            int got;
            try {
                got = link.read(space);
            } catch (IOException | RuntimeException | OutOfMemoryError e) {
                drop(VxcError.ECLOSED, reason(e), nowMs);
                return;
            }
            if (got < 0) {
                drop(VxcError.ECLOSED, "the server closed the connection", nowMs);
                return;
            }
            if (got == 0) {
                return;
            }
            try {
                core.received(nowMs);
            } catch (VxcException e) {
                drop(e, nowMs);
                return;
            }
            if (core.isReady() && !core.isSearching()) {
                router.found();
            }
            if (got < room && !toEnd) {
                return;
            }
        }
    }

    private void write(long nowMs) {
        try {
            while (core.hasOutput()) {
                long sent = link.write(core.output());
                if (sent <= 0) {
                    break;
                }
                entry.sentBytes += sent;
                core.sent(sent, nowMs);
            }
            link.flush();
        } catch (IOException e) {
            read(Integer.MAX_VALUE, true, nowMs); // the server may have announced this close
            if (isOpen()) {
                drop(VxcError.ECLOSED, reason(e), nowMs);
            }
        } catch (RuntimeException | OutOfMemoryError e) {
            drop(VxcError.ECLOSED, reason(e), nowMs);
        }
    }

    // ---- ending ----

    /** Drops the connection, or what was to become one; where the next one goes follows from why. */
    private void drop(VxcError why, String text, long nowMs) {
        drop(why, text, core.isDown() ? "" : core.primaryAddress(), nowMs);
    }

    private void drop(VxcError why, String text, String primary, long nowMs) {
        String reason = router.place() + ": " + text;
        boolean incidental = cause != null && router.isDetour() && !core.isGreeted() && !isDenial(why)
                && why != VxcError.ENOTPRIMARY;
        cause = incidental ? cause : reason;
        VxcError ended = core.isLeaving() ? VxcError.ENOTPRIMARY : why; // however it ended, it had said so
        boolean slotFreed = why == VxcError.ELIMIT && parked.closeAll(); // they count against the connection limit
        if (slotFreed) {
            ended = VxcError.EBUSY;
        } else if (isDenial(why)) {
            denial = VxcException.failed(why, reason);
            ended = VxcError.EDENIED;
        }
        // A node that accepts the connection may be overloaded, and probes would add to the cluster's load.
        boolean unreachable = why == VxcError.ETIMEOUT && connecting && !greeting;
        if (core.mayKeep()) {
            keepLinkIf(router.mayKeep(primary, entry.openedMs, nowMs));
        }
        closeLink(why == VxcError.ETIMEOUT);
        endAttempt();
        if (core.isDeniedByPrimary() && !slotFreed) {
            router.deniedByPrimary();
        } else if (!core.isRenewing()) {
            router.ended(nowMs, ended, text, primary);
            if (router.spansSites() && core.needsPrimary() || unreachable && !router.knowsMembers()) {
                probeFromMs = Math.min(probeFromMs, nowMs);
            }
        }
        if (router.hasRejectedEpoch()) {
            core.searchContinues();
        }
        core.setUnreachablePrimary(router.unreachablePrimary());
        dueMs = router.dueMs();
        updateCore();
        if (!incidental && (why == VxcError.EPROTO || why == VxcError.EUNSUPPORTED || why == VxcError.EVERSION)) {
            core.refused(reason);
        }
        core.disconnected(cause, nowMs);
        if (router.takeFinalDenial(nowMs, core.isDenied() ? 0 : Limits.FOLLOWER_DENIAL_MS)) {
            denied(nowMs);
        }
    }

    private void drop(VxcException why, long nowMs) {
        // Each call states the code of a denial by itself.
        drop(why.error(), isDenial(why.error()) ? why.text() : why.getMessage(), nowMs);
    }

    private void keepLinkIf(boolean allowed) {
        if (allowed && kept.add(entry)) {
            link = null;
        }
    }

    /** Closes the connection permanently. */
    public void close() {
        close(link, false);
        link = null;
        endAttempt();
        probes.stop();
        parked.closeAll();
        kept.closeAll();
    }

    private void endAttempt() {
        delegated = false;
        resolving = false;
        left = 0;
        attempt++;
        closeLink(false);
    }

    private void closeLink(boolean silent) {
        Link open = link;
        pathCheck.stop();
        link = null;
        entry = null;
        connecting = false;
        if (open != null && core.mustPark()) {
            parked.add(open);
        } else {
            close(open, silent);
        }
    }

    /** @param open may be {@code null} */
    static void close(Link open, boolean silent) {
        if (open != null) {
            try {
                if (silent) {
                    open.abort();
                } else {
                    open.close();
                }
            } catch (IOException e) {
                // nothing more is expected from it
            }
        }
    }

    static String reason(Throwable e) {
        String text = e.getMessage() == null ? e.getClass().getSimpleName() : e.getMessage();
        return e instanceof ConnectException && text.isEmpty() ? "connection refused" : text;
    }

    // ---- what else is known ----

    /** Passes the addresses of the members to the router. */
    public void learn(List<String> addresses, boolean spanSites) {
        router.learn(addresses, spanSites, core.server().isPrimary());
        updateCore();
    }

    /** Returns whether any server has accepted a connection. */
    public boolean wasReached() {
        return reached;
    }

    /** Returns the local address of the most recent connection, or {@code null} before the first. Thread-safe. */
    public SocketAddress localAddress() {
        return localAddress;
    }

    /**
     * Returns whether the application may rely on the lock with this fencing token. Thread-safe. After a process pause
     * it waits briefly, until the I/O thread has checked whether the connection was closed meanwhile.
     */
    public boolean holds(long token, long nowMs) {
        if (core.locksIgnoreClose() || !parked.isCheckOverdue(nowMs)) {
            return core.holds(token, nowMs);
        }
        long beforeMs = Loop.nowMs();
        return core.holds(token, nowMs) && parked.awaitCheck(nowMs) && holds(token, nowMs + Loop.nowMs() - beforeMs);
    }
}
