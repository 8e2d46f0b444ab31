package io.bop.vxc.net;

import io.bop.vxc.Limits;
import io.bop.vxc.VxcError;
import io.bop.vxc.VxcException;
import io.bop.vxc.core.Core;
import io.bop.vxc.core.Endpoint;
import io.bop.vxc.core.Probe;
import io.bop.vxc.core.Router;
import io.bop.vxc.impl.ExponentialBackoff;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.ObjIntConsumer;

/**
 * Searches all known addresses in parallel. Trying them in turn would cost a timeout for each member of a site that
 * drops packets, and several round trips for each wrong guess in a distant one.
 *
 * <p>Each address gets one connection that repeats the hello. {@link Connection} adopts the one that reaches the
 * primary, and never opens a second connection to a node, which would count against the user's connection limit. Used
 * by one thread.
 */
final class Probes {
    /** The probe of one address, across its connections. */
    final class Target {
        final Endpoint endpoint;
        Link link; // null unless connecting or connected
        KeptLinks.Entry entry; // of the current or last link
        Probe probe; // null unless connected
        long revision; // of the credentials in use
        boolean answered; // in this turn
        VxcException failure; // in this turn
        private CompletableFuture<InetAddress[]> lookup;
        private ByteBuffer[] output = {};
        private boolean waiting; // for the reply to a hello
        private int failures;
        private int timeouts; // among those failures
        private long tlsDueMs; // the timeout of the current attempt once it has reached the TLS handshake
        private long dueMs; // the next attempt or hello, or the timeout of the current one

        private Target(Endpoint endpoint) {
            this.endpoint = endpoint;
        }

        private void turn(long nowMs) {
            try {
                if (link == null) {
                    open(nowMs);
                }
                if (link != null && probe == null && entry.finishConnect()) {
                    router.attempted(endpoint, true);
                    probe = core.newProbe(router.checkOf(endpoint), Connection.token(credentials, link));
                    dueMs = nowMs;
                }
                if (probe != null) {
                    exchange(nowMs);
                } else if (link != null && link.isGreeting()) {
                    router.attempted(endpoint, true);
                    dueMs = router.mayKeepHandshake(endpoint, entry.openedMs, nowMs)
                            ? Math.max(tlsDueMs, nowMs + Limits.GREET_MS) : tlsDueMs;
                }
                if (link != null && nowMs >= dueMs) {
                    throw VxcException.failed(VxcError.ETIMEOUT, "the server is not responding");
                }
            } catch (VxcException e) {
                fail(e, nowMs);
            } catch (IOException | RuntimeException | OutOfMemoryError e) {
                fail(VxcException.failed(e instanceof ProtocolException ? VxcError.EPROTO : VxcError.ECLOSED,
                        Connection.reason(e)), nowMs);
            }
        }

        private void open(long nowMs) throws IOException {
            if (lookup == null && nowMs >= dueMs) {
                lookup = resolver.resolve(endpoint.host).toCompletableFuture();
                lookup.whenComplete((found, problem) -> executor.execute(() -> { })); // wakes the loop
                dueMs = Long.MAX_VALUE;
            }
            if (lookup == null || !lookup.isDone()) {
                return;
            }
            InetAddress[] found = lookup.exceptionally(problem -> new InetAddress[0]).join();
            lookup = null;
            if (found.length == 0) {
                throw new IOException("cannot resolve the host name " + endpoint.host);
            }
            revision = credentials.revision();
            int doublings = router.isProxy(endpoint) ? timeouts : failures;
            long timeoutMs = ExponentialBackoff.delayMs(Limits.PROBE_TIMEOUT_MS, Limits.GREET_MS_MAX, doublings);
            tlsDueMs = nowMs + timeoutMs;
            dueMs = nowMs + Math.min(timeoutMs, Math.min(Limits.CONNECT_MS_ALONE, core.attemptCapMs()));
            InetSocketAddress address = new InetSocketAddress(found[failures % found.length], endpoint.port);
            entry = kept.open(endpoint, address, revision, nowMs);
            link = entry.link;
        }

        private void exchange(long nowMs) throws IOException {
            if (!waiting && nowMs >= dueMs) {
                output = new ByteBuffer[] {probe.request(core.hasSession(), core.sessionId() != 0)};
                waiting = true;
                dueMs = nowMs + Math.min(Limits.CONNECT_MS_ALONE, core.attemptCapMs());
            }
            if (hasOutput()) {
                entry.sentBytes += link.write(output);
            }
            link.flush();
            int size = link.read(probe.space());
            if (size < 0) {
                throw new IOException("the server closed the connection");
            }
            if (size > 0 && probe.received()) {
                answered = probe.hasReply();
                waiting = false;
                dueMs = nowMs + (answered && probe.isDenied() ? Limits.RECONNECT_MS_MAX : router.probeDelayMs(nowMs));
            }
        }

        private boolean hasOutput() {
            return output.length > 0 && output[0].hasRemaining();
        }

        private void fail(VxcException why, long nowMs) {
            router.attempted(endpoint, link != null && entry.isAccepted());
            Connection.close(release(nowMs), why.error() == VxcError.ETIMEOUT);
            timeouts += why.error() == VxcError.ETIMEOUT ? 1 : 0;
            failure = why;
        }

        /** Gives up the connection, if any, without closing it. */
        Link release(long nowMs) {
            Link released = link;
            link = null;
            probe = null;
            answered = false;
            waiting = false;
            dueMs = nowMs + ExponentialBackoff.delayMs(Limits.PROBE_INTERVAL_MS, Limits.RECONNECT_MS_MAX, failures);
            failures = (failures + 1) & Integer.MAX_VALUE;
            return released;
        }
    }

    private final Core core;
    private final Router router;
    private final KeptLinks kept;
    private final Resolver resolver;
    private final Executor executor;
    private final Map<Endpoint, Target> targets = new LinkedHashMap<>();
    private Credentials credentials = Credentials.NONE;
    private long dueMs = Long.MAX_VALUE;

    Probes(Core core, Router router, KeptLinks kept, Resolver resolver, Executor executor) {
        this.core = core;
        this.router = router;
        this.kept = kept;
        this.resolver = resolver;
        this.executor = executor;
    }

    void setCredentials(Credentials credentials) {
        this.credentials = credentials;
    }

    /**
     * Starts or continues the probes.
     *
     * @param occupied the endpoint that the client itself is connecting or connected to, or {@code null}
     */
    void turn(long nowMs, Endpoint occupied) {
        List<Endpoint> known = router.endpoints();
        for (Target target : targets.values()) {
            if (!known.contains(target.endpoint)) {
                Connection.close(target.link, false);
            }
        }
        targets.keySet().retainAll(known);
        dueMs = Long.MAX_VALUE;
        for (Endpoint endpoint : known) {
            Target target = targets.computeIfAbsent(endpoint, Target::new);
            target.answered = false;
            target.failure = null;
            if (!endpoint.equals(occupied)) {
                target.turn(nowMs);
                dueMs = Math.min(dueMs, target.link != null && target.link.hasInput() ? 0 : target.dueMs);
            }
        }
    }

    long dueMs() {
        return dueMs;
    }

    /** Returns the probe of an endpoint, or {@code null}. */
    Target of(Endpoint endpoint) {
        return targets.get(endpoint);
    }

    /** Returns a probe that has reached a primary in this turn, or {@code null}. */
    Target primary() {
        for (Target target : targets.values()) {
            if (target.answered && target.probe.isPrimary()) {
                return target;
            }
        }
        return null;
    }

    /** Passes each link with the selection operations to wait for. */
    void forEachLink(ObjIntConsumer<Link> action) {
        for (Target target : targets.values()) {
            if (target.link != null) {
                action.accept(target.link, target.link.interest(target.hasOutput()));
            }
        }
    }

    void stop() {
        targets.values().forEach(target -> Connection.close(target.link, false));
        targets.clear();
        dueMs = Long.MAX_VALUE;
    }
}
