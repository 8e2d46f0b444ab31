package io.bop.vxc.vertx.node;

import io.bop.vxc.VxcClient;
import io.vertx.core.VertxException;
import io.vertx.core.spi.cluster.NodeInfo;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * Where the event bus of each node listens. Lookups ask the cluster. The answers are remembered, so that the event bus
 * can connect to a known consumer's node during an outage. Used on the dispatcher alone.
 */
final class NodeDirectory {
    private static final byte[] REQUESTED = new byte[0];

    private final Supplier<VxcClient> client;
    private final Membership members;
    private final Outage outage;
    private final Map<String, byte[]> infos = new HashMap<>(); // of members only

    NodeDirectory(Supplier<VxcClient> client, Membership members, Outage outage) {
        this.client = client;
        this.members = members;
        this.outage = outage;
    }

    CompletionStage<NodeInfo> get(String id) {
        return outage.withFallback(() -> client.get().nodes().get(id), () -> known(id)).thenApply(info -> {
            if (info == null || info.length == 0) {
                throw new VertxException("node " + id + " is not a member of the cluster", true);
            }
            put(id, info);
            return NodeInfos.decode(id, info);
        });
    }

    private byte[] known(String id) {
        byte[] info = infos.get(id);
        return info == REQUESTED ? null : info;
    }

    /** Reads the info of a member unless it is known. */
    void prefetch(String id) {
        if (!infos.containsKey(id) && members.isMember(id)) {
            infos.put(id, REQUESTED);
            Stages.whenDone(client.get().nodes().get(id), (info, failure) -> {
                if (infos.remove(id, REQUESTED)) { // otherwise an event was newer
                    put(id, info);
                }
            });
        }
    }

    void put(String id, byte[] info) {
        if (info != null && info.length > 0 && members.isMember(id)) {
            infos.put(id, info);
        }
    }

    void remove(String id) {
        infos.remove(id);
    }

    /** The membership was read again. */
    void retainMembers() {
        infos.keySet().removeIf(id -> !members.isMember(id));
    }
}
