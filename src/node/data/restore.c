/* Creates the data directory of a new cluster from a snapshot file (vxc_node_restore).
 *
 * Each node of a cluster is restored independently, yet all must start with the same state and log
 * base, or they would diverge. Both are therefore derived only from the file and --initial-cluster.
 * The cluster id is a hash of the two, so different files or lists give clusters that reject each
 * other, and the clock is the snapshot's. The nodes differ only in the file `node`, the ids in the
 * log and the vote, and the single log entry, through which the first primary decides where fencing
 * tokens continue (storage/log/restore_entry.h).
 */
#include "fsm/offline/restore.h"
#include "base/check.h"
#include "base/system/clock.h"
#include "cluster/cluster.h"
#include "consensus/engine/configuration.h"
#include "node/data/identity.h"
#include "node/data/restore_preview.h"
#include "storage/snapshot/read.h"
#include "storage/state/row.h"
#include "vxc/node.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define REASON "restored from a snapshot"
/* prefix of the hash input; release 0.1.0 used version 1 */
#define CLUSTER_ID_PREFIX "vxc restored cluster 2\n"

/* Inputs and results of one restore. */
struct restore_context {
    uint64_t node_id;
    struct vxc_cluster_address_list spec; /* sorted by id; count 0 = a single node */
    struct vxc_member_view members[VXC_CONFIGURATION_MEMBERS_MAX];
    uint64_t former_voters[VXC_CONFIGURATION_MEMBERS_MAX];
    struct vxc_buffer configuration;
    struct vxc_fsm_restore_options options;
    struct vxc_fsm_restore_report report;
    struct vxc_restore_entry restore_entry;
    struct vxc_buffer entry; /* the encoded restore entry */
    uint64_t stamp_ms;       /* cluster time of the state */
};

struct vxc_restore_options vxc_restore_options(void)
{
    return (struct vxc_restore_options){.struct_size = sizeof(struct vxc_restore_options),
                                        .node_id = 1};
}

/* ---- members ---- */

static int compare_ids(const void *a, const void *b)
{
    const struct vxc_cluster_address *left = a;
    const struct vxc_cluster_address *right = b;

    return left->id < right->id ? -1 : left->id > right->id;
}

/* Sorts and lowercases the list, so that all nodes hash the same text. */
static void normalize_member_list(struct vxc_cluster_address_list *spec)
{
    qsort(spec->members, spec->count, sizeof spec->members[0], compare_ids);
    for (uint32_t i = 0; i < spec->count; i++) {
        for (char *at = spec->members[i].address; *at != '\0'; at++) {
            *at = (char)tolower((unsigned char)*at); /* the parser accepts only ASCII */
        }
    }
}

[[nodiscard]] static int parse_initial_cluster(struct restore_context *restore,
                                               const char *initial_cluster, struct vxc_error *err)
{
    bool found = false;
    int rv;

    if (initial_cluster == NULL) {
        return 0;
    }
    rv = vxc_cluster_parse_initial(initial_cluster, &restore->spec, err);
    if (rv != 0) {
        (void)vxc_error_prefix(err, "initial cluster");
        return rv;
    }
    normalize_member_list(&restore->spec);
    for (uint32_t i = 0; i < restore->spec.count; i++) {
        const struct vxc_cluster_address *member = &restore->spec.members[i];

        found = found || member->id == restore->node_id;
        restore->members[i] = (struct vxc_member_view){
            .id = member->id, .address = vxc_slice_of_string(member->address)};
    }
    return found ? 0
                 : vxc_error_set(err, VXC_EINVAL,
                                 "node %" PRIu64 " is not listed in the initial cluster",
                                 restore->node_id);
}

[[nodiscard]] static int encode_configuration(struct restore_context *restore,
                                              struct vxc_error *err)
{
    struct vxc_configuration configuration = {.count = 1};

    configuration.members[0].id = restore->node_id;
    configuration.members[0].role = VXC_MEMBER_VOTER;
    for (uint32_t i = 0; i < restore->spec.count; i++) {
        configuration.members[i].id = restore->spec.members[i].id;
        configuration.members[i].role = VXC_MEMBER_VOTER;
        configuration.count = i + 1;
    }
    return vxc_configuration_encode(&configuration, &restore->configuration) == 0
               ? 0
               : vxc_error_set(err, VXC_ENOMEM, "out of memory");
}

/* ---- cluster id and first entry ---- */

static void choose_random_cluster_id(struct vxc_fsm_restore_options *options)
{
    const struct vxc_clock *clock = vxc_clock_system();

    clock->random(clock->data, options->cluster_id, sizeof options->cluster_id);
    options->wall_us = clock->wall_us(clock->data);
}

/* The cluster id is a prefix of the SHA-256 of CLUSTER_ID_PREFIX, the file's SHA-256 and the member
 * list. */
[[nodiscard]] static int derive_cluster_id(struct restore_context *restore,
                                           const struct vxc_snapshot_metadata *info,
                                           struct vxc_error *err)
{
    struct vxc_fsm_restore_options *options = &restore->options;
    struct vxc_buffer text = {0};
    uint8_t hash[32];
    int rv = vxc_buffer_append(&text, CLUSTER_ID_PREFIX, strlen(CLUSTER_ID_PREFIX));

    rv = rv != 0 ? rv : vxc_buffer_append(&text, info->sha256, sizeof info->sha256);
    for (uint32_t i = 0; rv == 0 && i < restore->spec.count; i++) {
        const struct vxc_cluster_address *member = &restore->spec.members[i];

        rv = vxc_buffer_put_u64(&text, member->id);
        rv = rv != 0 ? rv : vxc_buffer_put_bytes(&text, vxc_slice_of_string(member->address));
    }
    if (rv == 0) {
        vxc_sha256(vxc_buffer_slice(&text), hash);
        memcpy(options->cluster_id, hash, sizeof options->cluster_id);
    }
    vxc_buffer_free(&text);
    options->wall_us = info->saved_at_us;
    return rv == 0 ? 0 : vxc_error_set(err, rv, "out of memory");
}

/* Before state format 5, only the configuration records which sites voted. */
static void find_former_voters(struct restore_context *restore, struct vxc_store *store)
{
    struct vxc_configuration former;

    restore->options.former_voters = restore->former_voters;
    if (vxc_configuration_decode(vxc_store_meta(store)->configuration, &former) != 0) {
        return;
    }
    for (uint32_t i = 0; i < former.count; i++) {
        if (former.members[i].role == VXC_MEMBER_VOTER) {
            restore->former_voters[restore->options.former_voter_count++] = former.members[i].id;
        }
    }
}

static int rewrite_state_for_new_cluster(void *data, struct vxc_store *store,
                                         const struct vxc_snapshot_metadata *info,
                                         struct vxc_error *err)
{
    struct restore_context *restore = data;
    int rv = 0;

    restore->options.configuration = vxc_buffer_slice(&restore->configuration);
    restore->options.reason = vxc_slice_of_string(REASON);
    restore->options.members = restore->members;
    restore->options.member_count = restore->spec.count;
    find_former_voters(restore, store);
    if (restore->spec.count <= 1) {
        /* a single node needs no agreed id, so each restore gets a random one */
        choose_random_cluster_id(&restore->options);
    } else {
        rv = derive_cluster_id(restore, info, err);
    }
    restore->stamp_ms = info->cluster_time_ms;
    return rv != 0 ? rv : vxc_fsm_restore(store, &restore->options, &restore->report, err);
}

/* Encodes the bootstrap entry with a placeholder for the fencing token, which precedes the cluster
 * id. */
[[nodiscard]] static int encode_entry(struct restore_context *restore, uint64_t stamp_ms,
                                      struct vxc_error *err)
{
    const struct vxc_command command = {
        .op = VXC_OP_BOOTSTRAP,
        .a = INT64_MAX,
        .value = vxc_slice(restore->options.cluster_id, sizeof restore->options.cluster_id)};
    const size_t suffix_size = sizeof(uint32_t) + sizeof restore->options.cluster_id;
    int rv = vxc_entry_begin(&restore->entry);

    rv = rv != 0 ? rv : vxc_entry_add(&restore->entry, &command);
    if (rv != 0) {
        return vxc_error_set(err, rv, "cannot create the first log entry: %s", vxc_strerror(rv));
    }
    vxc_entry_finish(&restore->entry, stamp_ms, 1);
    restore->restore_entry.entry = vxc_buffer_slice(&restore->entry);
    restore->restore_entry.token_offset =
        (uint32_t)(restore->entry.size - suffix_size - sizeof(uint64_t));
    vxc_check(vxc_load_u64(restore->entry.data + restore->restore_entry.token_offset) == INT64_MAX);
    return 0;
}

/* Each node's restore entry gets a distinct term, in id order. Every node starts in the highest of
 * these terms, without having voted. */
static int make_restore_entry(void *data, const struct vxc_log_base *base,
                              struct vxc_restore_entry **restore_entry, struct vxc_error *err)
{
    struct restore_context *restore = data;
    const uint32_t count = restore->spec.count;
    uint32_t rank = 0;

    while (rank < count && restore->spec.members[rank].id != restore->node_id) {
        rank++;
    }
    restore->restore_entry.index = base->index + 1;
    restore->restore_entry.term = base->term + 1 + rank;
    restore->restore_entry.vote_term = base->term + (count == 0 ? 1 : count);
    restore->restore_entry.known_token = restore->report.next_token;
    *restore_entry = &restore->restore_entry;
    return encode_entry(restore, restore->stamp_ms, err);
}

static int write_identity(void *data, const char *directory, struct vxc_error *err)
{
    const struct restore_context *restore = data;
    struct vxc_identity identity;
    int rv = vxc_identity_open(directory, restore->node_id, &identity, err);

    if (rv == 0) {
        vxc_identity_close(&identity, false); /* not clean: no node has run yet */
    }
    return rv;
}

/* ---- running the restore ---- */

static bool on_progress(void *data, enum vxc_snapshot_step step, uint64_t done, uint64_t total)
{
    const struct vxc_restore_options *options = data;

    return options->on_progress(options->data_of_progress, (int)step, done, total);
}

static void fill_report(const struct restore_context *restore, struct vxc_restore_report *report)
{
    const struct vxc_fsm_restore_report *r = &restore->report;

    *report = (struct vxc_restore_report){
        .from_index = r->index,
        .from_term = r->term,
        .index = r->restored_index,
        .next_token = restore->restore_entry.token,
        .sessions = r->sessions,
        .locks_held = r->locks_held,
        .locks_waiting = r->locks_waiting,
        .nodes = r->nodes,
        .registrations = r->registrations,
        .watches = r->watches,
    };
    memcpy(report->cluster_id, restore->options.cluster_id, sizeof report->cluster_id);
    memcpy(report->from_cluster_id, r->cluster_id, sizeof report->from_cluster_id);
}

int vxc_restore_preview(const struct vxc_restore_options *options,
                        const struct vxc_snapshot_metadata *info,
                        uint8_t cluster_id[VXC_SNAPSHOT_CLUSTER_ID_SIZE], struct vxc_error *err)
{
    struct restore_context restore = {.node_id = options->node_id};
    int rv = parse_initial_cluster(&restore, options->initial_cluster, err);

    if (rv == 0 && restore.spec.count > 1) {
        rv = derive_cluster_id(&restore, info, err);
    }
    memcpy(cluster_id, restore.options.cluster_id, VXC_SNAPSHOT_CLUSTER_ID_SIZE);
    return rv;
}

int vxc_restore_run(const struct vxc_restore_options *options, struct vxc_snapshot_reader *reader,
                    struct vxc_restore_report *report, struct vxc_restored_state *state,
                    struct vxc_error *err)
{
    struct vxc_restore_options o = vxc_restore_options();
    struct restore_context restore = {.node_id = 0};
    const struct vxc_snapshot_restore_hooks hooks = {&restore, rewrite_state_for_new_cluster,
                                                     write_identity, make_restore_entry};
    const struct vxc_snapshot_progress progress = {.data = &o, .on_progress = on_progress};
    struct vxc_snapshot_reader file = {.fd = -1};
    int rv;

    if (options == NULL || options->struct_size < sizeof options->struct_size) {
        return vxc_error_set(err, VXC_EINVAL,
                             "the options are not initialized: call vxc_restore_options() first");
    }
    memcpy(&o, options, options->struct_size < sizeof o ? options->struct_size : sizeof o);
    restore.node_id = o.node_id;
    if (o.path == NULL || o.data == NULL || o.node_id == 0 || o.node_id > UINT32_MAX) {
        return vxc_error_set(err, VXC_EINVAL,
                             "a restore needs a file, a data directory and a node id from 1 to "
                             "%" PRIu32,
                             UINT32_MAX);
    }
    rv = parse_initial_cluster(&restore, o.initial_cluster, err);
    rv = rv != 0 ? rv : encode_configuration(&restore, err);
    if (rv == 0 && reader == NULL) {
        reader = &file;
        rv = vxc_snapshot_reader_open(o.path, &file, err);
    }
    rv = rv != 0 ? rv
                 : vxc_snapshot_restore(reader, o.data, o.node_id, &hooks,
                                        o.on_progress == NULL ? NULL : &progress, err);
    vxc_snapshot_reader_close(&file);
    if (rv == 0 && report != NULL) {
        fill_report(&restore, report);
    }
    *state = (struct vxc_restored_state){restore.report.format, restore.report.has_users};
    vxc_buffer_free(&restore.configuration);
    vxc_buffer_free(&restore.entry);
    return rv;
}

int vxc_node_restore(const struct vxc_restore_options *options, struct vxc_restore_report *report,
                     struct vxc_error *err)
{
    struct vxc_restored_state state;

    return vxc_restore_run(options, NULL, report, &state, err);
}
