package io.bop.vxc;

import static io.bop.vxc.Arguments.info;
import static io.bop.vxc.Arguments.name;

import io.bop.vxc.wire.Kind;
import io.bop.vxc.wire.Message;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;

/**
 * The node registry of the namespace: the application nodes that have joined, in join order, with their info. An entry
 * belongs to the session that joined and is removed with it. See {@link Handle} for how calls complete.
 */
public final class VxcNodes extends Handle<VxcNodes> {
    VxcNodes(VxcClient client, CallMode mode) {
        super(client, null, mode);
    }

    @Override
    VxcNodes with(CallMode mode) {
        return new VxcNodes(client, mode);
    }

    /** Joins under this node id, taking it over if another session has it. Returns all node ids in join order. */
    public CompletionStage<List<String>> join(String nodeId, byte[] info) {
        return join(nodeId, info, null);
    }

    /**
     * Like {@link #join(String, byte[])}, and atomically clears a map if the registry was empty.
     *
     * @param mapToClearIfFirst the name of the map, or {@code null} for none
     */
    public CompletionStage<List<String>> join(String nodeId, byte[] info, String mapToClearIfFirst) {
        return call(() -> joining(nodeId, info, mapToClearIfFirst), reply -> texts(reply.items("nodes")));
    }

    /** Like {@link #join(String, byte[], String)}, but returns a view to which delta events can be applied. */
    public CompletionStage<NodeView> joinWithView(String nodeId, byte[] info, String mapToClearIfFirst) {
        return call(() -> joining(nodeId, info, mapToClearIfFirst), VxcNodes::viewOf);
    }

    /**
     * Like {@link #joinWithView}, for a node that has just started: if the registry was empty, the ephemeral maps,
     * sets, multimaps and counters are destroyed in the same atomic step.
     *
     * <p>It fails with {@code ECONFLICT} until the cluster knows whether any earlier node is alive; retry for up to
     * their session timeout.
     *
     * @param ephemeral names, or prefixes followed by {@code *}
     */
    public CompletionStage<NodeView> start(String nodeId, byte[] info, String mapToClearIfFirst,
            List<String> ephemeral) {
        return call(() -> message(Kind.NODE_START, name(nodeId), info(info),
                mapToClearIfFirst == null ? null : name(mapToClearIfFirst),
                ephemeral.stream().map(Arguments::name).collect(Collectors.toList())), VxcNodes::viewOf);
    }

    private static NodeView viewOf(Message reply) {
        return new NodeView(texts(reply.items("nodes")), reply.number("index"), reply.number("epoch"));
    }

    private static Message joining(String nodeId, byte[] info, String mapToClearIfFirst) {
        return message(Kind.NODE_JOIN, name(nodeId), info(info),
                mapToClearIfFirst == null ? null : name(mapToClearIfFirst));
    }

    /** Returns the current nodes as a view to which delta events can be applied. */
    public CompletionStage<NodeView> view() {
        return call(() -> message(Kind.NODE_LIST), reply -> {
            List<String> ids = new ArrayList<>();
            reply.pairs("rows").forEach(row -> ids.add(Arguments.text(row.first)));
            return new NodeView(ids, reply.number("index"), Long.MAX_VALUE);
        });
    }

    /**
     * Watches the nodes like {@link VxcClient#watch}, with this handle's timeout and ordering.
     *
     * @hidden
     */
    public CompletionStage<Watch> watch(WatchListener listener) {
        return client.submit(new WatchCall(client, client.watches(), WatchTarget.nodes(), listener, mode));
    }

    /** Sets the info of this session's node, at most 64 KiB. */
    public CompletionStage<Void> setInfo(byte[] info) {
        return done(() -> message(Kind.NODE_SET_INFO, info(info)));
    }

    /** Returns the info of a node, or {@code null} if it has not joined or has no info yet. */
    public CompletionStage<byte[]> get(String nodeId) {
        return bytes(() -> message(Kind.NODE_GET, name(nodeId)));
    }

    /** Returns all node ids with their info, in join order. */
    public CompletionStage<Map<String, byte[]>> list() {
        return call(() -> message(Kind.NODE_LIST), reply -> {
            Map<String, byte[]> nodes = new LinkedHashMap<>();
            reply.pairs("rows").forEach(row -> nodes.put(Arguments.text(row.first), row.second));
            return nodes;
        });
    }

    /** Removes the node's registrations and then the node. The session stays open. */
    public CompletionStage<Boolean> leave() {
        return truth(() -> message(Kind.NODE_LEAVE));
    }

    static List<String> texts(List<byte[]> items) {
        List<String> texts = new ArrayList<>(items.size());
        items.forEach(item -> texts.add(Arguments.text(item)));
        return texts;
    }
}
