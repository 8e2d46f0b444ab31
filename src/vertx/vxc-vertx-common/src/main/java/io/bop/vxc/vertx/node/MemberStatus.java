package io.bop.vxc.vertx.node;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;

/**
 * The status of a vxcd, as {@code vxc status -o json} prints it, and the rule for when a member is ready. Immutable.
 *
 * <p>The member must be able to take the place of the next one that is stopped. That is more than /readyz requires,
 * which accepts a standby, a lagging member and a member of any cluster.
 */
final class MemberStatus {
    /** The replication lag up to which a starting member has caught up, in addition to an election timeout. */
    static final long LAG_MS_MAX_STARTING = 1000;
    /** The same once it has been ready, so that load does not take applications out of service. */
    static final long LAG_MS_MAX = 10_000;

    private final JsonObject json;

    MemberStatus(String text) {
        json = new JsonObject(text);
    }

    long id() {
        return json.getLong("node_id", 0L);
    }

    /** Identifies the process. */
    String startId() {
        return json.getString("start_id", "");
    }

    boolean isAlone() {
        return members().size() <= 1;
    }

    String role() {
        return json.getString("role", "");
    }

    /**
     * Returns why this member is not ready, with the remedy, or null if it is ready.
     *
     * @param primary the status of the application's primary, which may be this one
     * @param wasReady whether this process has been ready before
     */
    String problem(MemberStatus primary, boolean wasReady) {
        if (role().equals("repairing")) {
            return "is fetching its state from another member; wait until it has finished";
        }
        String cluster = json.getString("cluster_id", "");
        if (cluster.matches("0*")) {
            return "has not received the cluster's state yet; wait, and check that the members can connect to it";
        }
        if (!cluster.equals(primary.json.getString("cluster_id"))) {
            return "belongs to cluster " + cluster + ", but the application uses cluster "
                    + primary.json.getString("cluster_id") + "; see \"Split brain\" in docs/operators/recovery.md";
        }
        JsonObject listed = primary.members().stream().filter(member -> member.getLong("id") == id()).findAny()
                .orElse(null);
        if (listed == null) {
            return "has the id " + id() + ", which is not in the cluster's member list; to join as a new member, empty"
                    + " the data directory and restart the application";
        }
        if (isUnreachable(listed) || json.getLong("primary_id", 0L) != primary.id()) {
            return "has no contact with the primary, member " + primary.id() + "; check the network, server.advertise,"
                    + " the certificates and the cluster secret";
        }
        // If the whole cluster is full, the applications must stay in service, because only they can delete data.
        if (json.getBoolean("no_space", false) && !primary.json.getBoolean("no_space", false)) {
            return "has a full disk; free space or enlarge the volume";
        }
        String lag = primary.json.containsKey("lag_ms") && id() != primary.id() ? lagProblem(wasReady) : null;
        return lag != null ? lag : primary.roleProblem(listed, wasReady);
    }

    /** The lag is unknown until this process has applied all that the primary had committed at some point. */
    private String lagProblem(boolean wasReady) {
        Long lagMs = json.getLong("lag_ms");
        long maxMs = (wasReady ? LAG_MS_MAX : LAG_MS_MAX_STARTING) + json.getLong("election_timeout_ms", 0L);
        if (lagMs != null && lagMs <= maxMs) {
            return null;
        }
        return "has not caught up with the primary (" + (lagMs == null ? "" : "lag " + lagMs + " ms, ")
                + "applied index " + json.getLong("applied_index") + "); if this persists, check its disk and network";
    }

    /** Called on the primary, which decides about promotions. */
    private String roleProblem(JsonObject member, boolean wasReady) {
        List<JsonObject> voters = members().stream().filter(MemberStatus::isVoter).collect(Collectors.toList());
        long expected = json.getLong("expected_voters", 0L);
        String count = "the cluster has " + voters.size() + " of " + expected + " expected voters";
        if (isVoter(member)) {
            // As when a former standalone server is its own primary.
            return 2L * voters.size() > expected ? null : "is a voter, but " + count + "; start the other members."
                    + " If they run, this is a separate cluster: see \"Split brain\" in docs/operators/recovery.md";
        }
        boolean activeSite = voters.stream().map(MemberStatus::site).distinct().count() > 1
                || voters.stream().anyMatch(voter -> Objects.equals(site(voter), site(member)));
        if (member.getBoolean("awaits_promotion")) {
            return "is a standby that awaits its promotion, because " + count + "; if this persists, check vxc member"
                    + " list";
        }
        // Otherwise a rollout could replace one voter after the other with new standbys.
        if (activeSite && !wasReady && voters.stream().anyMatch(MemberStatus::isUnreachable)) {
            return "is a standby, and a voter is down" + removalAdvice();
        }
        return null;
    }

    /** Called on the primary. Returns "" or a clause about the first member that may keep a new one from joining. */
    String removalAdvice() {
        return members().stream().filter(MemberStatus::isUnreachable)
                .min((one, other) -> Boolean.compare(isVoter(other), isVoter(one)))
                .map(member -> "; member " + member.getLong("id") + " (" + member.getString("address") + ") is"
                        + " unreachable: restart it with its data, or if that is lost, run vxc member remove "
                        + member.getLong("id"))
                .orElse("");
    }

    private List<JsonObject> members() {
        return json.getJsonArray("members", new JsonArray()).stream().map(JsonObject.class::cast)
                .collect(Collectors.toList());
    }

    private static boolean isVoter(JsonObject member) {
        return member.getBoolean("voter", !"standby".equals(member.getString("role")));
    }

    private static boolean isUnreachable(JsonObject member) {
        return "unreachable".equals(member.getString("role"));
    }

    private static String site(JsonObject member) {
        return member.getString("site");
    }
}
