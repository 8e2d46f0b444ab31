package io.bop.vxc.vertx.node;

import io.vertx.core.VertxException;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import io.vertx.core.spi.cluster.NodeInfo;

/**
 * Where a node's event bus listens, as JSON: {@code {"host":"10.0.0.1","port":4711,"metadata":{…}}}, and the fields of
 * its {@link Scope}.
 */
final class NodeInfos {
    /** From where an event bus can be reached. */
    static final class Scope {
        static final Scope UNKNOWN = new Scope(null, false);

        /** See {@link LocalNetwork#id}. */
        final String machine;
        /** Whether only that machine can reach it. */
        final boolean loopback;

        Scope(String machine, boolean loopback) {
            this.machine = machine;
            this.loopback = loopback;
        }

        boolean isComparableTo(Scope other) {
            return machine != null && other.machine != null;
        }
    }

    private NodeInfos() {
    }

    static byte[] encode(NodeInfo info, Scope scope) {
        JsonObject json = new JsonObject().put("host", info.host()).put("port", info.port());
        if (info.metadata() != null) {
            json.put("metadata", info.metadata());
        }
        if (scope.machine != null) {
            json.put("machine", scope.machine);
        }
        if (scope.loopback) {
            json.put("loopback", true);
        }
        return json.toBuffer().getBytes();
    }

    static Scope scopeOf(byte[] bytes) {
        JsonObject json = parseOrEmpty(bytes);
        return new Scope(json.getString("machine"), Boolean.TRUE.equals(json.getValue("loopback")));
    }

    /** Returns {@code null} if the node has no event bus yet, or is not a Vert.x node. */
    static String hostOf(byte[] bytes) {
        return parseOrEmpty(bytes).getString("host");
    }

    private static JsonObject parseOrEmpty(byte[] bytes) {
        try {
            return new JsonObject(Buffer.buffer(bytes));
        } catch (DecodeException | ClassCastException e) {
            return new JsonObject();
        }
    }

    static NodeInfo decode(String nodeId, byte[] bytes) {
        try {
            JsonObject json = new JsonObject(Buffer.buffer(bytes));
            return new NodeInfo(json.getString("host"), json.getInteger("port"), json.getJsonObject("metadata"));
        } catch (RuntimeException e) {
            throw new VertxException("the info of node " + nodeId + " is not a valid Vert.x NodeInfo: "
                    + e.getMessage(), e);
        }
    }
}
