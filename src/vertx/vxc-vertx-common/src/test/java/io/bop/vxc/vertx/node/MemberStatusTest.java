package io.bop.vxc.vertx.node;

import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import org.junit.jupiter.api.Test;

/** The readiness of member 3, in states that are too brief to observe in a real cluster. Member 1 is the primary. */
class MemberStatusTest {
    private static final int ELECTION_MS = 500;

    private final JsonArray members = new JsonArray().add(member(1)).add(member(2)).add(member(3));
    private final JsonObject primary = status(1).put("role", "primary").put("members", members);
    private final JsonObject own = status(3).put("role", "backup");

    private static JsonObject status(int id) {
        return new JsonObject().put("node_id", id).put("cluster_id", "0a").put("primary_id", 1).put("lag_ms", 1)
                .put("expected_voters", 3).put("election_timeout_ms", ELECTION_MS);
    }

    private static JsonObject member(int id) {
        return new JsonObject().put("id", id).put("address", "a:" + id).put("role", "backup").put("voter", true)
                .put("site", "east").put("awaits_promotion", false);
    }

    private JsonObject listed(int id) {
        return members.getJsonObject(id - 1);
    }

    private String problem(boolean wasReady) {
        return new MemberStatus(own.encode()).problem(new MemberStatus(primary.encode()), wasReady);
    }

    private void assertProblem(String text, boolean wasReady) {
        assertTrue(String.valueOf(problem(wasReady)).contains(text), problem(wasReady));
    }

    @Test
    void aVoterStaysReadyWhileAnotherIsDown() {
        listed(2).put("role", "unreachable");
        assertNull(problem(false));
    }

    @Test
    void itMustBeAMemberOfThePrimarysCluster() {
        members.remove(2);
        assertProblem("not in the cluster's member list", true);
        own.put("cluster_id", "0b");
        assertProblem("belongs to cluster 0b", true);
        own.put("cluster_id", "00");
        assertProblem("has not received", true);
        own.put("role", "repairing");
        assertProblem("fetching its state", true);
    }

    @Test
    void itMustBeInContactInBothDirections() {
        own.put("primary_id", 0);
        assertProblem("no contact", true);
        own.put("primary_id", 1);
        listed(3).put("role", "unreachable");
        assertProblem("no contact", true);
    }

    @Test
    void itsDiskMayBeFullOnlyIfThePrimarysIsToo() {
        own.put("no_space", true);
        assertProblem("full disk", true);
        primary.put("no_space", true);
        assertNull(problem(false));
    }

    @Test
    void itMustCatchUpAndMayThenLagFurther() {
        own.put("lag_ms", MemberStatus.LAG_MS_MAX_STARTING + ELECTION_MS);
        assertNull(problem(false));
        own.put("lag_ms", own.getLong("lag_ms") + 1);
        assertProblem("not caught up", false);
        own.put("lag_ms", MemberStatus.LAG_MS_MAX + ELECTION_MS);
        assertNull(problem(true));
        own.put("lag_ms", own.getLong("lag_ms") + 1);
        assertProblem("not caught up", true);
        own.putNull("lag_ms");
        assertProblem("not caught up", true);
    }

    @Test
    void aStandbyIsReadyUnlessItIsNeededAsAVoter() {
        listed(3).put("voter", false);
        members.add(member(4));
        assertNull(problem(false));
        listed(2).put("role", "unreachable");
        assertProblem("vxc member remove 2", false);
        assertNull(problem(true));
    }

    @Test
    void thePrimaryDecidesWhetherAStandbyAwaitsPromotion() {
        listed(3).put("voter", false).put("awaits_promotion", false);
        assertNull(problem(false));
        listed(3).put("site", "west").put("awaits_promotion", true);
        assertProblem("awaits its promotion", false);
    }

    @Test
    void theClusterMustHaveAMajorityOfItsExpectedVoters() {
        primary.put("expected_voters", 5);
        assertNull(problem(false));
        primary.put("expected_voters", 6);
        assertProblem("3 of 6 expected voters", true);
    }
}
