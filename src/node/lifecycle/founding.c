/* Checks the data directory against the configured cluster (--initial-cluster, --join and
 * --cluster-id) before the replica starts, so that a rejected node has served and promised nothing.
 */
#include "node/lifecycle/reopen.h"
#include "node/node_internal.h"
#include "storage/image/image_folder.h"
#include "storage/log/beginning.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* Bytes of --initial-cluster that fit into an error together with the rest of a command. */
enum { QUOTED_LIST_MAX = 120 };

/* ---- what is configured ---- */

static bool is_listed(const struct vxc_node *n)
{
    return n->spec.count > 0 && n->spec.members[0].id != 0;
}

/* Every node of a new cluster begins with the same entry 1: in the order of ids. */
static void listed_members(const struct vxc_node *n, struct vxc_configuration *members)
{
    memset(members, 0, sizeof *members);
    for (uint32_t i = 0; i < n->spec.count; i++) {
        uint32_t at = members->count++;

        for (; at > 0 && members->members[at - 1].id > n->spec.members[i].id; at--) {
            members->members[at] = members->members[at - 1];
        }
        members->members[at].id = n->spec.members[i].id;
        members->members[at].role = VXC_MEMBER_VOTER;
    }
}

bool vxc_node_pinned_id(const struct vxc_node *n, uint8_t id[VXC_CLUSTER_ID_SIZE])
{
    return vxc_cluster_parse_id(n->options.cluster_id, id, NULL) == 0; /* else it is "" */
}

static bool is_pinned(const struct vxc_node *n)
{
    return n->options.cluster_id[0] != '\0';
}

/* ---- what is stored ---- */

bool vxc_node_stored_id(const struct vxc_node *n, uint8_t id[VXC_CLUSTER_ID_SIZE])
{
    uint64_t lo;
    uint64_t hi;

    if (n->fsm != NULL && vxc_fsm_bootstrapped(n->fsm)) {
        memcpy(id, vxc_fsm_cluster_id(n->fsm), VXC_CLUSTER_ID_SIZE);
        return true;
    }
    vxc_vote_cluster_id(n->vote, &lo, &hi);
    if (lo == 0 && hi == 0 && n->discovered.has_cluster_id) {
        memcpy(id, n->discovered.cluster_id, VXC_CLUSTER_ID_SIZE);
        return true;
    }
    vxc_store_u64(id, lo);
    vxc_store_u64(id + 8, hi);
    return lo != 0 || hi != 0;
}

/* The newest configuration up to entry `last`, committed or not, and its index; index 0 and no
 * members if there is none. */
static int stored_members(const struct vxc_node *n, uint64_t last,
                          struct vxc_configuration *members, uint64_t *index, struct vxc_error *err)
{
    const struct vxc_log_base *base = vxc_log_base(n->log);
    struct vxc_log_entry entry = {.payload = base->configuration};
    int rv = 0;

    members->count = 0;
    *index = base->configuration_index <= last ? base->configuration_index : 0;
    for (uint64_t i = last; i >= vxc_log_first_index(n->log) && i > 0; i--) {
        if (vxc_log_type(n->log, i) == VXC_LOG_CHANGE) {
            *index = i;
            rv = vxc_log_get(n->log, i, &entry, err);
            break;
        }
    }
    if (rv == 0 && *index != 0 && vxc_configuration_decode(entry.payload, members) != 0) {
        members->count = 0;
        return vxc_error_set(err, VXC_ECORRUPT,
                             "%s/log: the configuration of entry %" PRIu64 " is corrupt",
                             n->options.data, *index);
    }
    return rv;
}

void vxc_node_read_founders(void *node, struct vxc_configuration *founders)
{
    const struct vxc_node *n = node;
    uint64_t index;

    if (n->log != NULL && vxc_log_last_index(n->log) > 0) {
        (void)stored_members(n, 1, founders, &index, NULL); /* the next handshake retries */
    }
}

/* The index of the first entry after a restore; 0 = the directory was not restored. */
static uint64_t restored_index(const struct vxc_node *n)
{
    uint8_t bytes[VXC_BEGINNING_SIZE_MAX];
    struct vxc_beginning beginning;
    size_t size = sizeof bytes;

    return vxc_identity_read_file(&n->identity, VXC_BEGINNING_FILE, bytes, &size, NULL) == 0 &&
                   size > 0 && vxc_beginning_decode(vxc_slice(bytes, size), &beginning) == 0
               ? beginning.index
               : 0;
}

/* ---- a founding that never took place ---- */

/* Renames it first, so that a crash leaves all of it or nothing. */
static int discard(const struct vxc_node *n, const char *name, struct vxc_error *err)
{
    char path[1200];
    char aside[1200];

    vxc_identity_path(&n->identity, name, path);
    vxc_identity_path(&n->identity, "discarded", aside);
    vxc_image_remove_folder(aside);
    if (rename(path, aside) != 0) {
        return vxc_error_set(err, vxc_error_from_errno(errno), "cannot rename %s: %s", path,
                             strerror(errno));
    }
    vxc_image_remove_folder(aside);
    return vxc_identity_flush(&n->identity, err);
}

/* A founder that has neither voted nor received an entry has promised nothing. It may drop its
 * entry 1, which is how an operator corrects the list, or changes to --join or --cluster-id. */
static bool must_start_over(const struct vxc_node *n, const struct vxc_vote *vote,
                            const struct vxc_configuration *stored)
{
    struct vxc_configuration listed;
    uint8_t id[VXC_CLUSTER_ID_SIZE];

    if (n->spec.count == 0 || vxc_log_last_index(n->log) != 1 || vote->term > 1 ||
        vote->voted_for != 0 || vxc_node_stored_id(n, id)) {
        return false;
    }
    listed_members(n, &listed);
    return !is_listed(n) || is_pinned(n) || !vxc_member_ids_equal(stored, &listed);
}

static int start_over(struct vxc_node *n, struct vxc_vote *vote, struct vxc_error *err)
{
    int rv;

    vxc_node_close_storage(n);
    rv = discard(n, "state", err); /* first: a log without a state is valid */
    rv = rv != 0 ? rv : discard(n, "log", err);
    return rv != 0 ? rv : vxc_node_open_storage(n, false, vote, err);
}

/* ---- the pinned id ---- */

int vxc_node_check_pin(const struct vxc_node *n, struct vxc_error *err)
{
    uint8_t pinned[VXC_CLUSTER_ID_SIZE];
    uint8_t stored[VXC_CLUSTER_ID_SIZE];
    char text[VXC_CLUSTER_ID_TEXT_SIZE];

    if (!vxc_node_pinned_id(n, pinned) || !vxc_node_stored_id(n, stored) ||
        memcmp(pinned, stored, sizeof stored) == 0) {
        return 0;
    }
    vxc_cluster_id_text(stored, text);
    return vxc_error_set(err, VXC_EFOREIGN,
                         "%s belongs to cluster %s, but --cluster-id is %s: %s%s", n->options.data,
                         text, n->options.cluster_id,
                         restored_index(n) != 0
                             ? "a restore creates a new cluster; if this is the intended one, set "
                               "on all members: cluster-id = "
                             : "mount the correct disk, or move the directory away and replace the "
                               "member (vxc member add, vxc member remove)",
                         restored_index(n) != 0 ? text : "");
}

/* A pinned node without a cluster id can only get its data from other members. */
static int check_pin_without_id(const struct vxc_node *n, const struct vxc_configuration *stored,
                                struct vxc_error *err)
{
    const bool has_others = stored->count > 0
                                ? !vxc_configuration_sole_voter(stored, n->options.node_id)
                                : n->spec.count > (is_listed(n) ? 1 : 0);

    if (!has_others) {
        return vxc_error_set(err, VXC_EFOREIGN,
                             "%s holds no data of cluster %s, and --cluster-id prevents creating a "
                             "new cluster: mount the disk, restore a snapshot, or pass --join; to "
                             "create a new cluster, remove --cluster-id",
                             n->options.data, n->options.cluster_id);
    }
    vxc_logger_event(&n->logger, VXC_LOGGED_AWAITING_CLUSTER, "cluster_id=%s data=\"%s\"",
                     n->options.cluster_id, n->options.data);
    return 0;
}

/* ---- the members ---- */

static int reject_restored(const struct vxc_node *n, const char *stored, const char *listed,
                           struct vxc_error *err)
{
    const char *list = n->options.initial_cluster;

    return vxc_error_set(
        err, VXC_EINVAL,
        "%s was restored with the members %s, but --initial-cluster lists %s: on every member stop "
        "vxcd, move the directory away and run vxc snapshot restore FILE --config vxcd.conf (on "
        "this node equivalent to: vxc snapshot restore FILE --data %s --node-id %" PRIu64
        " --initial-cluster %s); or correct --initial-cluster",
        n->options.data, stored, listed, n->options.data, n->options.node_id,
        strlen(list) <= QUOTED_LIST_MAX ? list : "LIST");
}

static int check_list(const struct vxc_node *n, const struct vxc_configuration *stored,
                      uint64_t index, struct vxc_error *err)
{
    const uint64_t restored = restored_index(n);
    struct vxc_configuration listed;
    char stored_ids[VXC_MEMBER_IDS_TEXT_SIZE];
    char listed_ids[VXC_MEMBER_IDS_TEXT_SIZE];

    listed_members(n, &listed);
    if (vxc_member_ids_equal(stored, &listed)) {
        return 0;
    }
    vxc_member_ids_text(stored, stored_ids);
    vxc_member_ids_text(&listed, listed_ids);
    /* Earlier releases let a restored cluster run with its old list, and it has to restart. */
    if (restored != 0 && (stored->count == 1 || vxc_log_last_index(n->log) <= restored)) {
        return reject_restored(n, stored_ids, listed_ids, err);
    }
    if (stored->count == 1) {
        return vxc_error_set(
            err, VXC_EINVAL,
            "--initial-cluster lists the members %s, but %s holds a single-node cluster (node %s): "
            "to keep its data, start without --initial-cluster and run vxc member add for each "
            "other node; to discard its data, move the directory away",
            listed_ids, n->options.data, stored_ids);
    }
    if (index == 1) {
        return vxc_error_set(
            err, VXC_EINVAL,
            "--initial-cluster lists the members %s, but %s was created with %s: pass the original "
            "list or omit it, and change the membership with vxc member; if that cluster was "
            "created by mistake, move the directory away",
            listed_ids, n->options.data, stored_ids);
    }
    vxc_logger_event(&n->logger, VXC_LOGGED_INITIAL_CLUSTER_IGNORED,
                     "reason=\"the membership is stored in the data directory\" members=%u; only "
                     "the addresses in the list are used",
                     stored->count);
    return 0;
}

static int check_join(const struct vxc_node *n, const struct vxc_configuration *stored,
                      struct vxc_error *err)
{
    if (stored->count == 1) {
        return vxc_error_set(
            err, VXC_EINVAL,
            "%s holds a single-node cluster (node %" PRIu64
            "), but --join needs an empty --data and receives all data from the cluster it joins; "
            "move the directory away, or remove --join to keep its data",
            n->options.data, n->options.node_id);
    }
    vxc_logger_event(&n->logger, VXC_LOGGED_JOIN_IGNORED,
                     "reason=\"the membership is stored in the data directory\" members=%u",
                     stored->count);
    return 0;
}

/* The options may name no peers although the data directory does. */
static int check_peer_authentication(const struct vxc_node *n,
                                     const struct vxc_configuration *stored, struct vxc_error *err)
{
    if (stored->count <= 1 || !n->options.require_auth || n->options.secret_file[0] != '\0' ||
        vxc_node_is_secure(n)) {
        return 0;
    }
    return vxc_error_set(
        err, VXC_EINVAL,
        "--require-auth: %s belongs to a cluster of %u members, which cannot authenticate each "
        "other: use the same --secret-file on all nodes, or --tls",
        n->options.data, stored->count);
}

int vxc_node_check_directory(struct vxc_node *n, struct vxc_vote *vote, struct vxc_error *err)
{
    struct vxc_configuration stored;
    uint8_t id[VXC_CLUSTER_ID_SIZE];
    uint64_t index;
    int rv = stored_members(n, vxc_log_last_index(n->log), &stored, &index, err);

    if (rv == 0 && index == 1 && !n->repair.active && must_start_over(n, vote, &stored)) {
        stored.count = 0;
        rv = start_over(n, vote, err);
    }
    rv = rv != 0 ? rv : check_peer_authentication(n, &stored, err);
    if (rv == 0 && n->options.discover[0] != '\0' && stored.count == 0 && !n->repair.active &&
        !vxc_node_stored_id(n, id)) {
        rv = vxc_error_set(err, VXC_EINVAL,
                           "%s was created without --discover and has never received data: "
                           "restart the node with an empty data directory",
                           n->options.data);
    }
    if (rv != 0) {
        return rv;
    }
    /* a node that is still catching up may have a configuration from before it was added */
    if (n->spec.count > 0 && vxc_configuration_find(&stored, n->options.node_id) >= 0) {
        rv = is_listed(n) ? check_list(n, &stored, index, err) : check_join(n, &stored, err);
    }
    if (rv != 0 || !is_pinned(n)) {
        return rv;
    }
    return vxc_node_stored_id(n, id) ? vxc_node_check_pin(n, err)
                                     : check_pin_without_id(n, &stored, err);
}

void vxc_node_plan_founding(const struct vxc_node *n, struct vxc_configuration *initial,
                            struct vxc_replica_options *options)
{
    uint8_t id[VXC_CLUSTER_ID_SIZE];

    listed_members(n, initial);
    options->initial = is_listed(n) ? initial : NULL;
    options->joins = (is_pinned(n) && !vxc_node_stored_id(n, id)) ||
                     ((n->spec.count > 0 || n->discovered.has_cluster_id) && !is_listed(n));
    options->cluster_id = n->discovered.has_cluster_id ? n->discovered.cluster_id : NULL;
}
