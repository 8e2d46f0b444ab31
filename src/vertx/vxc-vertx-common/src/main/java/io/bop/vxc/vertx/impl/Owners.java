package io.bop.vxc.vertx.impl;

import io.vertx.core.Context;
import io.vertx.core.Vertx;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;

/**
 * The ownership rule: when the manager stops a deployment, everything that it and its descendants have opened is
 * released after its {@code stop}. A deployment that the application undeploys releases nothing by this rule. Each
 * verticle instance that opens something is an {@link Owner}. Thread-safe.
 */
public final class Owners {
    final Vertx vertx;
    final Deployments deployments;
    final BooleanSupplier haIsStarting;
    final Bequests bequests = new Bequests();
    private final BooleanSupplier haIsEnabled;
    private final BiConsumer<Long, Runnable> timer;
    private final long lateMs;
    // The following are indexed by deployment id. They include the descendants once the manager's stop has begun,
    // because Vert.x then unlinks them.
    private final Map<String, Singleton> singletons = new ConcurrentHashMap<>();
    private final Map<String, CompletableFuture<Void>> stops = new ConcurrentHashMap<>();
    private volatile boolean stoppedAny;

    private static final class Singleton {
        final Deployment root;
        final long session;

        Singleton(Deployment root, long session) {
            this.root = root;
            this.session = session;
        }
    }

    /**
     * @param haIsStarting whether a restart or a failover is starting an HA verticle
     * @param timer runs a task after so many milliseconds
     * @param lateMs for how long a stopped verticle is expected to make calls
     */
    public Owners(Vertx vertx, Deployments deployments, BooleanSupplier haIsEnabled, BooleanSupplier haIsStarting,
            BiConsumer<Long, Runnable> timer, long lateMs) {
        this.vertx = vertx;
        this.deployments = deployments;
        this.haIsEnabled = haIsEnabled;
        this.haIsStarting = haIsStarting;
        this.timer = timer;
        this.lateMs = lateMs;
    }

    /** Returns {@code null} if the context is {@code null} or serves no verticle of any Vert.x instance. */
    public Owner of(Context context) {
        Owner owner = context == null ? null : (Owner) deployments.dataOf(context).get(this);
        if (owner != null || context == null || context.deploymentID() == null) {
            return owner;
        }
        Owner created = new Owner(this, deployments.unwrap(context));
        synchronized (this) {
            owner = (Owner) deployments.dataOf(context).get(this);
            if (owner != null) {
                return owner;
            }
            deployments.dataOf(context).put(this, created);
        }
        created.attach(); // it takes the monitor of the deployment
        return created;
    }

    /** Returns the context of the calling verticle, or {@code otherwise} if there is none. */
    public Context ofCaller(Context otherwise) {
        Context caller = Vertx.currentContext();
        if (caller != null && caller.deploymentID() != null) {
            return caller;
        }
        Owner served = of(caller);
        return served != null ? served.context : otherwise;
    }

    /** The caller continues on this context, which therefore serves its verticle of another Vert.x instance. */
    public void continuesOn(Context context) {
        Owner owner = context.deploymentID() == null ? of(Vertx.currentContext()) : null;
        if (owner != null) {
            deployments.dataOf(context).put(this, owner);
        }
    }

    /** The context belongs to a singleton that is about to start, and whose leadership is in this session. */
    public void singletonStarts(Context context, long session) {
        String id = context.deploymentID();
        singletons.put(id, new Singleton(deployments.of(context), session));
        deployments.onUndeploy(context, () -> {
            stoppedAny = true;
            timer.accept(lateMs, () -> singletons.remove(id));
            return CompletableFuture.completedFuture(null);
        });
    }

    /**
     * The manager is about to undeploy this deployment.
     *
     * @return the task to run when it has stopped, which releases what it owns
     */
    public Runnable stopping(String id) {
        CompletableFuture<Void> stopped = new CompletableFuture<>();
        stoppedAny = true;
        List<Deployment> rest = deployments.all();
        List<Deployment> tree = rest.stream().filter(each -> each.id().equals(id)).collect(Collectors.toList());
        rest.removeIf(each -> !each.isChild());
        for (int i = 0; i < tree.size(); i++) {
            Deployment parent = tree.get(i);
            Singleton singleton = singletons.get(parent.id());
            stops.putIfAbsent(parent.id(), stopped); // otherwise an ancestor is stopping, and takes longer
            rest.removeIf(each -> {
                boolean isChild = parent.isParentOf(each) && tree.add(each);
                if (isChild && singleton != null) {
                    singletons.putIfAbsent(each.id(), singleton);
                }
                return isChild;
            });
        }
        List<String> ids = tree.stream().map(Deployment::id).collect(Collectors.toList());
        return () -> {
            stopped.complete(null);
            timer.accept(lateMs, () -> ids.forEach(each -> {
                stops.remove(each);
                singletons.remove(each);
            }));
        };
    }

    /** Whether no verticle can be part of a singleton or an HA verticle. */
    boolean isUnused() {
        return singletons.isEmpty() && !stoppedAny && !haIsEnabled.getAsBoolean();
    }

    /** Whether a singleton or HA verticle has ever stopped here, and so can have left an orphan. */
    boolean hasStoppedAny() {
        return stoppedAny;
    }

    /** Returns {@code null} if the manager is not stopping the deployment, and has not just stopped it. */
    CompletableFuture<Void> stopOf(String id) {
        return stops.get(id);
    }

    /** Returns the session of the leadership if the deployment is known to be part of a singleton, otherwise null. */
    Long singletonSessionOf(String id) {
        Singleton singleton = singletons.get(id);
        return singleton == null ? null : singleton.session;
    }

    /** Returns {@code null} if the parent is still starting, unless it is a singleton. */
    Deployment parentOf(Deployment child) {
        List<Deployment> candidates = new ArrayList<>(deployments.all());
        singletons.values().forEach(singleton -> candidates.add(singleton.root));
        return candidates.stream().filter(each -> each.isParentOf(child)).findFirst().orElse(null);
    }
}
