package io.bop.vxc.vertx.node;

import io.bop.vxc.VxcError;
import io.bop.vxc.VxcException;
import io.bop.vxc.vertx.data.LockTimeoutException;
import io.bop.vxc.vertx.data.NearCaches;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;

/**
 * The meters of one node in one registry. Tag values are request names, error codes and constants, never the names of
 * maps, locks or nodes, so their number is bounded. Thread-safe.
 */
final class Meters implements Activity.Observer {
    private static final String PREFIX = "vxc.client.";
    /** Samples that wait for their meter to be registered. Further ones are dropped, to bound the memory. */
    private static final int BACKLOG_MAX = 65_536;
    /** By registry and tags, which identify a meter. Also guards {@link #users} and {@link #hooks}. */
    private static final Map<List<Object>, Meters> BOUND = new HashMap<>();

    private final ClusterNode node;
    private final MeterRegistry registry;
    private final Tags tags;
    private final Map<String, Timer> calls = new ConcurrentHashMap<>(); // by operation
    private final Map<String, Counter> failures = new ConcurrentHashMap<>(); // by operation and error
    private final Map<String, Timer> lockWaits = new ConcurrentHashMap<>(); // by outcome
    private final Set<Meter> registered = new HashSet<>(); // guarded by this
    private final OrderedThread registrar = new OrderedThread("meters", this::disable);
    private final AtomicInteger backlog = new AtomicInteger();
    private final Set<Runnable> hooks = new HashSet<>(); // see ClusterNode.onUndeploy
    private int users;
    private boolean removed; // guarded by this

    private Meters(ClusterNode node, MeterRegistry registry, Tags tags) {
        this.node = node;
        this.registry = registry;
        this.tags = tags;
    }

    /** Returns the meters, which it registers if necessary. {@link #keepUntil} must follow. */
    static Meters acquire(ClusterNode node, MeterRegistry registry, Tags tags) {
        synchronized (BOUND) {
            Meters meters = BOUND.computeIfAbsent(Arrays.asList(registry, tags),
                    key -> new Meters(node, registry, tags));
            if (meters.node != node) {
                throw new IllegalStateException("node " + meters.node.id() + " already has meters with the tags " + tags
                        + " in this registry: give the ClusterMetrics of each Vert.x instance different tags");
            }
            meters.bind();
            meters.users++;
            return meters;
        }
    }

    void keepUntil(CompletionStage<Void> undeployed, Runnable hook) {
        synchronized (BOUND) {
            hooks.add(hook);
        }
        Stages.then(undeployed, () -> {
            synchronized (BOUND) {
                hooks.remove(hook);
                if (--users == 0) {
                    BOUND.remove(Arrays.asList(registry, tags));
                    remove();
                }
            }
        });
    }

    /** May be repeated, which restores the meters that the application has removed from the registry. */
    private void bind() {
        calls.clear();
        failures.clear();
        Activity activity = node.activity();
        for (ConnectionState state : ConnectionState.values()) {
            gauge("connection.state", "1 for the current connection state of the node, 0 for the others",
                    Tags.of("state", state.name().toLowerCase(Locale.ROOT)),
                    each -> each.connectionState() == state ? 1 : 0);
        }
        gauge("members", "Vert.x nodes in the last known node list", Tags.empty(), each -> each.nodes().size());
        gauge("lock.waiters", "Lock requests that are waiting", Tags.empty(), each -> activity.lockWaiters.sum());
        String losses = "Sessions that expired";
        count("session.losses", losses, Tags.of("session", "membership"), activity.sessionLosses, LongAdder::sum);
        count("session.losses", losses, Tags.of("session", "locks"), activity.lockSessionLosses, LongAdder::sum);
        String gets = "Gets of maps that have a near cache";
        count("near.cache.gets", gets, Tags.of("result", "hit"), node.nearCaches(), NearCaches::hits);
        count("near.cache.gets", gets, Tags.of("result", "miss"), node.nearCaches(), NearCaches::misses);
        for (String outcome : Arrays.asList("acquired", "timeout", "failed")) {
            lockWaits.put(outcome, timer("lock.waits", "Time from a lock request to its outcome", "outcome", outcome));
        }
        activity.observers.addIfAbsent(this);
    }

    private synchronized void remove() {
        removed = true;
        registrar.retire();
        node.activity().observers.remove(this);
        registered.forEach(registry::remove);
    }

    // ---- recording ----

    @Override
    public void completed(String operation, long durationNs, VxcException failure) {
        try {
            if (!operation.equals("lock_acquire")) { // its duration is the wait for another holder
                record(calls, operation, () -> timer("calls", "Latency of requests to vxcd", "operation", operation),
                        timer -> timer.record(durationNs, TimeUnit.NANOSECONDS));
            }
            if (failure != null && failure.error() != VxcError.ECANCELED) {
                String error = failure.error().name();
                record(failures, operation + " " + error, () -> keep(Counter.builder(PREFIX + "call.failures")
                        .description("Requests to vxcd that failed").tags(tags)
                        .tags("operation", operation, "error", error).register(registry)), Counter::increment);
            }
        } catch (RuntimeException e) {
            disable(e);
        }
    }

    @Override
    public void lockWaitEnded(long durationNs, Throwable failure) {
        try {
            lockWaits.get(failure == null ? "acquired" : failure instanceof LockTimeoutException ? "timeout" : "failed")
                    .record(durationNs, TimeUnit.NANOSECONDS);
        } catch (RuntimeException e) {
            disable(e);
        }
    }

    /** A registry or a meter filter that throws must not fail the call or the I/O thread. */
    private void disable(Throwable cause) {
        if (node.activity().observers.remove(this)) {
            node.log().error("calls and lock waits are no longer measured, because the meter registry failed", cause);
        }
    }

    /** Registering runs the application's listeners, which must not block the I/O thread that renews the session. */
    private <M> void record(Map<String, M> meters, String key, Supplier<M> register, Consumer<M> sample) {
        M meter = meters.get(key);
        if (meter != null) {
            sample.accept(meter);
        } else if (backlog.get() < BACKLOG_MAX) {
            backlog.incrementAndGet();
            registrar.execute(() -> {
                backlog.decrementAndGet();
                M registered = register.get(); // it returns the existing meter
                meters.put(key, registered);
                sample.accept(registered);
            });
        }
    }

    // ---- registering ----

    private Timer timer(String name, String description, String tag, String value) {
        return keep(Timer.builder(PREFIX + name).description(description).tags(tags).tag(tag, value)
                .register(registry));
    }

    private void gauge(String name, String description, Tags more, ToDoubleFunction<ClusterNode> read) {
        keep(Gauge.builder(PREFIX + name, node, read).description(description).tags(tags).tags(more)
                .register(registry));
    }

    private <T> void count(String name, String description, Tags more, T source, ToDoubleFunction<T> read) {
        keep(FunctionCounter.builder(PREFIX + name, source, read).description(description).tags(tags).tags(more)
                .register(registry));
    }

    /** A call that completes during the removal must not leave its meter behind. */
    private synchronized <M extends Meter> M keep(M meter) {
        if (removed) {
            registry.remove(meter);
        } else {
            registered.add(meter);
        }
        return meter;
    }
}
