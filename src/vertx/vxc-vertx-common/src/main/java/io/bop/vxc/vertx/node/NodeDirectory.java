package io.bop.vxc.vertx.node;

import io.bop.vxc.VxcNodes;
import io.vertx.core.VertxException;
import io.vertx.core.spi.cluster.NodeInfo;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Where the event bus of each node listens. Lookups ask the cluster. A copy of all members' addresses lets the event
 * bus send and reply to any of them during an outage. Used on the dispatcher alone.
 */
final class NodeDirectory {
    /** Milliseconds that a lookup waits for the cluster if it has a copy. A node's address does not change. */
    private static final long WAIT_MS = 500;

    private final Supplier<VxcNodes> registry;
    private final Sessions sessions;
    private final Membership members;
    private final Outage outage;
    private final Runnable changed;
    private final Map<String, byte[]> infos = new HashMap<>(); // of members only
    private final Map<String, Mark> marks = new HashMap<>(); // of the few members that have one
    private Set<String> newerThanRead; // nodes with an event since the read in flight was sent, or null

    /** @param changed runs after each event or read, which may have changed the members or their marks */
    NodeDirectory(Supplier<VxcNodes> registry, Sessions sessions, Membership members, Outage outage, Runnable changed) {
        this.changed = changed;
        this.registry = registry;
        this.sessions = sessions;
        this.members = members;
        this.outage = outage;
    }

    CompletionStage<NodeInfo> get(String id) {
        CompletableFuture<byte[]> found =
                Stages.unwrapped(outage.withFallback(() -> registry.get().get(id), () -> infos.get(id)));
        sessions.dispatchAfter(WAIT_MS, () -> {
            if (infos.containsKey(id)) {
                found.complete(infos.get(id));
            }
        });
        return found.thenApply(info -> {
            if (info == null || info.length == 0) {
                throw new VertxException("node " + id + " is not a member of the cluster", true);
            }
            return NodeInfos.decode(id, info);
        });
    }

    Mark markOf(String id) {
        return marks.getOrDefault(id, Mark.NONE);
    }

    Set<String> marked(Mark mark) {
        return marks.keySet().stream().filter(id -> marks.get(id) == mark).collect(Collectors.toSet());
    }

    /** Applies an event. An empty info removes nothing. */
    void put(String id, byte[] info) {
        if (store(id, info) && newerThanRead != null) {
            newerThanRead.add(id);
        }
        changed.run();
    }

    private boolean store(String id, byte[] info) {
        sessions.assertDispatcher();
        boolean usable = info != null && info.length > 0 && members.isMember(id);
        if (usable) {
            infos.put(id, info);
            marks.compute(id, (same, old) -> Mark.of(info) == Mark.NONE ? null : Mark.of(info));
        }
        return usable;
    }

    void remove(String id) {
        infos.remove(id);
        marks.remove(id);
    }

    /** The membership was read again, so events may have been missed. */
    void reload() {
        sessions.assertDispatcher();
        Set<String> newer = new HashSet<>();
        newerThanRead = newer;
        infos.keySet().removeIf(id -> !members.isMember(id));
        marks.keySet().retainAll(infos.keySet());
        changed.run();
        Stages.whenDone(Stages.of(() -> registry.get().list()), (all, failure) -> {
            if (newerThanRead != newer) {
                return;
            }
            if (failure == null) {
                newerThanRead = null;
                all.entrySet().stream().filter(each -> !newer.contains(each.getKey()))
                        .forEach(each -> store(each.getKey(), each.getValue()));
                changed.run();
            } else if (!Stages.isSessionOver(failure)) { // otherwise the next session reloads
                sessions.dispatchAfter(Sessions.RETRY_MS, () -> {
                    if (newerThanRead == newer) {
                        reload();
                    }
                });
            }
        });
    }
}
