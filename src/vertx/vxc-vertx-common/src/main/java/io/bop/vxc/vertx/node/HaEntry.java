package io.bop.vxc.vertx.node;

import io.vertx.core.DeploymentOptions;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * One node's entry in Vert.x's HA map. Immutable.
 *
 * <pre>
 *     {"group": "__DEFAULT__", "vxc_undeployed": ["…"], "verticles": [
 *         {"dep_id": "…", "verticle_name": "java:…", "options": {…}, "vxc_id": "…", "vxc_generation": 0}]}
 * </pre>
 *
 * <p>The {@code vxc_} fields are the cluster manager's, and Vert.x ignores them. A deployment keeps its id across
 * restarts and failovers, and each failover increments its generation. If several nodes list one id, the highest
 * (generation, node id) owns it. The owner never yields, so exactly one copy remains.
 */
final class HaEntry {
    private static final String VERTICLES = "verticles";
    private static final String UNDEPLOYED = "vxc_undeployed";
    private static final String ID = "vxc_id";
    private static final String GENERATION = "vxc_generation";

    final String node;
    final List<Verticle> verticles = new ArrayList<>();
    private final JsonObject json;
    private final Map<String, Long> generations = new HashMap<>();
    private final Set<Object> undeployed = new HashSet<>();

    /** One HA deployment. */
    static final class Verticle {
        final String deploymentId;
        final String name;
        final String id;
        final long generation;
        private final JsonObject json;
        private volatile JsonObject normalOptions; // with the defaults; computed on first use

        private Verticle(JsonObject json) {
            this.json = json;
            deploymentId = json.getString("dep_id", "");
            name = json.getString("verticle_name", "");
            id = json.getString(ID, deploymentId);
            generation = json.getLong(GENERATION, 0L);
        }

        Verticle withIdentity(String id, long generation) {
            return new Verticle(json.copy().put(ID, id).put(GENERATION, generation));
        }

        DeploymentOptions options() {
            return new DeploymentOptions(json.getJsonObject("options", new JsonObject()));
        }

        /** Whether the two are interchangeable: they have the same name and options. */
        boolean isLike(Verticle other) {
            return name.equals(other.name) && normalOptions().equals(other.normalOptions());
        }

        private JsonObject normalOptions() {
            if (normalOptions == null) {
                normalOptions = options().toJson();
            }
            return normalOptions;
        }
    }

    private HaEntry(String node, JsonObject json) {
        this.node = node;
        this.json = json;
        for (Object each : json.getJsonArray(VERTICLES, new JsonArray())) {
            Verticle verticle = new Verticle((JsonObject) each);
            verticles.add(verticle);
            generations.put(verticle.id, verticle.generation);
        }
        json.getJsonArray(UNDEPLOYED, new JsonArray()).forEach(undeployed::add);
    }

    /** Any client can write to the map. A malformed entry lists no verticles. */
    static HaEntry parse(String node, String text) {
        try {
            return new HaEntry(node, new JsonObject(text));
        } catch (DecodeException | ClassCastException | NullPointerException malformed) {
            return new HaEntry(node, new JsonObject());
        }
    }

    HaEntry with(Collection<Verticle> verticles, Collection<String> undeployedIds) {
        JsonArray array = new JsonArray();
        verticles.forEach(verticle -> array.add(verticle.json));
        return new HaEntry(node,
                json.copy().put(VERTICLES, array).put(UNDEPLOYED, new JsonArray(new ArrayList<>(undeployedIds))));
    }

    Object group() {
        return json.getValue("group");
    }

    /** Whether this entry shows that the given node's copy of a deployment must not run. */
    boolean supersedes(Verticle verticle, String holder) {
        Long generation = generations.get(verticle.id);
        return undeployed.contains(verticle.id) || generation != null
                && (generation == verticle.generation ? node.compareTo(holder) > 0 : generation > verticle.generation);
    }

    String encode() {
        return json.encode();
    }
}
