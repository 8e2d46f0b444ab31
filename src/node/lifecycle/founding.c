#include "node/lifecycle/founding.h"

#include "base/limits.h"
#include "base/planted.h"

#include <inttypes.h>
#include <string.h>

/* Bytes of --initial-cluster that fit into an error together with the rest of a command. */
enum { QUOTED_LIST_MAX = 120 };

/* ---- the options ---- */

bool vxc_founding_lists_members(const struct vxc_founding_inputs *f)
{
    return f->spec.count > 0 && f->spec.members[0].id != 0;
}

/* Sorted by id, so that all founders write the same entry 1. */
static void listed_members(const struct vxc_founding_inputs *f, struct vxc_configuration *members)
{
    memset(members, 0, sizeof *members);
    for (uint32_t i = 0; i < f->spec.count; i++) {
        uint32_t at = members->count++;

        for (; at > 0 && members->members[at - 1].id > f->spec.members[i].id; at--) {
            members->members[at] = members->members[at - 1];
        }
        members->members[at].id = f->spec.members[i].id;
        members->members[at].role = VXC_MEMBER_VOTER;
    }
}

static bool has_cluster_id_option(const struct vxc_founding_inputs *f)
{
    return f->options->cluster_id[0] != '\0';
}

static bool options_name_peers(const struct vxc_founding_inputs *f)
{
    const bool lists_only_itself =
        f->spec.count == 1 && f->spec.members[0].id == f->options->node_id;

    return (f->spec.count > 0 && !lists_only_itself) || f->options->discover[0] != '\0' ||
           f->is_discovered;
}

/* ---- the cluster id ---- */

const uint8_t *vxc_founding_cluster_id(const struct vxc_founding_inputs *f)
{
    return f->stored.has_cluster_id ? f->stored.cluster_id
           : f->is_discovered       ? f->discovered_id
                                    : NULL;
}

bool vxc_founding_configured_cluster_id(const struct vxc_founding_inputs *f,
                                        uint8_t id[VXC_CLUSTER_ID_SIZE])
{
    /* fails only if the option is empty */
    return vxc_cluster_parse_id(f->options->cluster_id, id, NULL) == 0;
}

int vxc_founding_check_cluster_id_option(const struct vxc_founding_inputs *f, struct vxc_error *err)
{
    const uint8_t *id = vxc_founding_cluster_id(f);
    uint8_t pinned[VXC_CLUSTER_ID_SIZE];
    char text[VXC_CLUSTER_ID_TEXT_SIZE];

    if (id == NULL || !vxc_founding_configured_cluster_id(f, pinned) ||
        memcmp(pinned, id, sizeof pinned) == 0) {
        return 0;
    }
    vxc_cluster_id_text(id, text);
    return vxc_error_set(err, VXC_EFOREIGN,
                         "%s belongs to cluster %s, but --cluster-id is %s: %s%s", f->options->data,
                         text, f->options->cluster_id,
                         f->restored_index != 0
                             ? "a restore creates a new cluster; if this is the intended one, set "
                               "on all members: cluster-id = "
                             : "mount the correct disk, or move the directory away and replace the "
                               "member (vxc member add, vxc member remove)",
                         f->restored_index != 0 ? text : "");
}

/* A node that has --cluster-id but no stored id can only get its data from other members. */
[[nodiscard]] static int check_cluster_id_is_obtainable(const struct vxc_founding_inputs *f,
                                                        struct vxc_error *err)
{
    const struct vxc_configuration *stored = &f->stored.members;
    const bool has_others = stored->count > 0
                                ? !vxc_configuration_sole_voter(stored, f->options->node_id)
                                : f->spec.count > (vxc_founding_lists_members(f) ? 1 : 0);

    if (has_others) {
        return 0;
    }
    return vxc_error_set(err, VXC_EFOREIGN,
                         "%s holds no data of cluster %s, and --cluster-id prevents creating a "
                         "new cluster: mount the disk, restore a snapshot, or pass --join; to "
                         "create a new cluster, remove --cluster-id",
                         f->options->data, f->options->cluster_id);
}

/* ---- the members ---- */

bool vxc_founding_options_now_name_peers(const struct vxc_founding_inputs *f)
{
    return f->founded_s != 0 && f->restored_index == 0 && !f->knows_peers && options_name_peers(f);
}

bool vxc_founding_must_discard_storage(const struct vxc_founding_inputs *f)
{
    const struct vxc_storage_summary *s = &f->stored;
    struct vxc_configuration listed;

    if (f->is_repairing || f->spec.count == 0 || s->members_index != 1 || s->last_index != 1 ||
        s->vote.term > 1 || s->vote.voted_for != 0 || vxc_founding_cluster_id(f) != NULL) {
        return false;
    }
    listed_members(f, &listed);
    return !vxc_founding_lists_members(f) || has_cluster_id_option(f) ||
           !vxc_member_ids_equal(&s->members, &listed);
}

/* Whether the node has had no other member since it was founded or restored. A cluster that a
 * site failover has reduced to one member restarts with its old options. */
static bool has_always_been_single(const struct vxc_founding_inputs *f)
{
    return f->stored.members.count == 1 &&
           (f->stored.members_index == 1 || f->stored.members_index <= f->restored_index ||
            VXC_PLANTED(shrunk_cluster_rejected));
}

[[nodiscard]] static int reject_restored_member_mismatch(const struct vxc_founding_inputs *f,
                                                         const char *stored, const char *listed,
                                                         struct vxc_error *err)
{
    const char *list = f->options->initial_cluster;

    return vxc_error_set(
        err, VXC_EINVAL,
        "%s was restored with the members %s, but --initial-cluster lists %s: on every member stop "
        "vxcd, move the directory away and run vxc snapshot restore FILE --config vxcd.conf (on "
        "this node equivalent to: vxc snapshot restore FILE --data %s --node-id %" PRIu64
        " --initial-cluster %s); or correct --initial-cluster",
        f->options->data, stored, listed, f->options->data, f->options->node_id,
        strlen(list) <= QUOTED_LIST_MAX ? list : "LIST");
}

/* Decides whether an --initial-cluster that differs from the stored members is an error. */
[[nodiscard]] static int check_differing_initial_cluster(const struct vxc_founding_inputs *f,
                                                         const struct vxc_configuration *listed,
                                                         struct vxc_error *err)
{
    char stored_ids[VXC_MEMBER_IDS_TEXT_SIZE];
    char listed_ids[VXC_MEMBER_IDS_TEXT_SIZE];

    vxc_member_ids_text(&f->stored.members, stored_ids);
    vxc_member_ids_text(listed, listed_ids);
    /* Earlier releases let a restored cluster run with its old --initial-cluster, so such a cluster
     * must still be able to restart. */
    if (f->restored_index != 0 &&
        (has_always_been_single(f) || f->stored.last_index <= f->restored_index)) {
        return reject_restored_member_mismatch(f, stored_ids, listed_ids, err);
    }
    if (has_always_been_single(f)) {
        return vxc_error_set(
            err, VXC_EINVAL,
            "--initial-cluster lists the members %s, but %s holds a single-node cluster (node %s): "
            "to keep its data, start without --initial-cluster and run vxc member add for each "
            "other node; to discard its data, move the directory away",
            listed_ids, f->options->data, stored_ids);
    }
    if (f->stored.members_index == 1) {
        return vxc_error_set(
            err, VXC_EINVAL,
            "--initial-cluster lists the members %s, but %s was created with %s: pass the original "
            "list or omit it, and change the membership with vxc member; if that cluster was "
            "created by mistake, move the directory away",
            listed_ids, f->options->data, stored_ids);
    }
    return 0;
}

[[nodiscard]] static int check_options_match_stored_members(const struct vxc_founding_inputs *f,
                                                            struct vxc_founding_plan *plan,
                                                            struct vxc_error *err)
{
    struct vxc_configuration listed;

    /* A node that is still catching up may have a configuration from before it was added. */
    if (f->spec.count == 0 || vxc_configuration_find(&f->stored.members, f->options->node_id) < 0) {
        return 0;
    }
    listed_members(f, &listed);
    plan->ignores_spec = !vxc_member_ids_equal(&f->stored.members, &listed);
    if (vxc_founding_lists_members(f)) {
        return plan->ignores_spec ? check_differing_initial_cluster(f, &listed, err) : 0;
    }
    if (has_always_been_single(f)) {
        return vxc_error_set(
            err, VXC_EINVAL,
            "%s holds a single-node cluster (node %" PRIu64
            "), but --join needs an empty --data and receives all data from the cluster it joins; "
            "move the directory away, or remove --join to keep its data",
            f->options->data, f->options->node_id);
    }
    return 0;
}

/* ---- the plan ---- */

static bool has_other_voter(const struct vxc_founding_inputs *f)
{
    return f->stored.members.count > 1 &&
           !vxc_configuration_sole_voter(&f->stored.members, f->options->node_id);
}

static bool must_await_majority(const struct vxc_founding_inputs *f)
{
    const bool began_alone = f->founded_s != 0 || has_always_been_single(f);

    return f->options->expect > 1 && began_alone && f->restored_index == 0 &&
           !has_cluster_id_option(f) &&
           vxc_configuration_sole_voter(&f->stored.members, f->options->node_id);
}

static void plan_new_single_node_probation(const struct vxc_founding_inputs *f, uint64_t now_s,
                                           struct vxc_founding_plan *plan)
{
    const struct vxc_config *o = f->options;

    plan->founded_s = has_other_voter(f)                             ? 0
                      : f->stored.is_empty && !options_name_peers(f) ? now_s
                                                                     : f->founded_s;
    /* A clock that was set back does not end the probation. */
    const uint64_t age_s = now_s > plan->founded_s ? now_s - plan->founded_s : 0;

    if (plan->founded_s == 0 || age_s >= VXC_PROBATION_S || options_name_peers(f) ||
        f->knows_peers || f->stored.members.count > 1 || o->host == NULL) {
        return;
    }
    plan->probation_s = VXC_PROBATION_S - age_s;
    /* A node with entries but no cluster id could not distinguish its own cluster from another. */
    plan->awaits_peers = o->secret_file[0] != '\0' && o->port != 0 &&
                         (f->stored.is_empty || f->stored.has_cluster_id);
}

int vxc_founding_decide(const struct vxc_founding_inputs *f, uint64_t now_s,
                        struct vxc_founding_plan *plan, struct vxc_error *err)
{
    const struct vxc_config *o = f->options;
    const bool has_id = vxc_founding_cluster_id(f) != NULL;
    int rv;

    *plan = (struct vxc_founding_plan){.awaits_cluster = has_cluster_id_option(f) && !has_id};
    /* The options may name no peers although the data directory does. */
    if (o->peers_refusal != NULL && f->stored.members.count > 1) {
        return vxc_error_set(err, VXC_EINVAL, "%s belongs to a cluster of several members: %s",
                             o->data, o->peers_refusal);
    }
    if (f->stored.members.count > 1 && o->require_auth && o->secret_file[0] == '\0' &&
        o->tls[0] == '\0') {
        return vxc_error_set(
            err, VXC_EINVAL,
            "--require-auth: %s belongs to a cluster of %u members, which cannot authenticate each "
            "other: use the same --secret-file on all nodes, or --tls",
            o->data, f->stored.members.count);
    }
    if (o->discover[0] != '\0' && f->stored.members.count == 0 && !has_id) {
        return vxc_error_set(err, VXC_EINVAL,
                             "%s was created without --discover and has never received data: "
                             "restart the node with an empty data directory",
                             o->data);
    }
    plan_new_single_node_probation(f, now_s, plan);
    plan->awaits_majority = must_await_majority(f);
    rv = check_options_match_stored_members(f, plan, err);
    return rv != 0                ? rv
           : plan->awaits_cluster ? check_cluster_id_is_obtainable(f, err)
                                  : vxc_founding_check_cluster_id_option(f, err);
}

void vxc_founding_set_replica_options(const struct vxc_founding_inputs *f,
                                      struct vxc_configuration *initial,
                                      struct vxc_replica_options *options)
{
    const bool is_listed = vxc_founding_lists_members(f);

    listed_members(f, initial);
    options->initial = is_listed ? initial : NULL;
    options->joins = (has_cluster_id_option(f) && vxc_founding_cluster_id(f) == NULL) ||
                     ((f->spec.count > 0 || f->is_discovered) && !is_listed);
    options->cluster_id = f->is_discovered ? f->discovered_id : NULL;
}
