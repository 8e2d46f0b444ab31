/* The safety checks of discovery. They rest on what was saved and committed, not on what a node
 * believes. */
#include "state.h"

#include "consensus/replica/internal.h"

#include <inttypes.h>
#include <string.h>

static size_t take_place(size_t *count, size_t count_max, const char *what)
{
    if (*count == count_max) {
        sim_broken("seed %" PRIu64 ": more than %zu %s", sim_world->options.seed, count_max, what);
    }
    return (*count)++;
}

struct directory *ledger_new_directory(struct discovery *d, uint64_t node)
{
    struct directory *directory =
        &d->directories[take_place(&d->directory_count, DIRECTORIES_MAX, "directories")];

    directory->node = node;
    return directory;
}

static struct directory *directory_of(struct discovery *d, uint64_t incarnation)
{
    for (size_t i = 0; i < d->directory_count; i++) {
        if (d->directories[i].incarnation == incarnation) {
            return &d->directories[i];
        }
    }
    sim_violation(d->world, "no directory has saved the incarnation %" PRIu64, incarnation);
}

struct cluster *ledger_cluster(struct discovery *d, const uint8_t *id)
{
    for (size_t i = 0; i < d->cluster_count; i++) {
        if (memcmp(d->clusters[i].id, id, VXC_CLUSTER_ID_SIZE) == 0) {
            return &d->clusters[i];
        }
    }
    return NULL;
}

bool ledger_is_lost(const struct cluster *cluster, uint64_t member_id)
{
    const struct directory *owner = cluster->owners[member_id];

    return owner->wiped_ns != 0 || (owner->cluster != NULL && owner->cluster != cluster);
}

bool ledger_is_alive(const struct discovery *d, const struct cluster *cluster)
{
    for (uint64_t id = 1; id <= d->node_count; id++) {
        if (d->hosts[id].directory->cluster == cluster) {
            return true;
        }
    }
    return false;
}

struct host *ledger_primary(struct discovery *d, const struct cluster *cluster)
{
    for (uint64_t id = 1; id <= d->node_count; id++) {
        if (d->hosts[id].directory->cluster == cluster && node_is_ready(d->hosts[id].node)) {
            return &d->hosts[id];
        }
    }
    return NULL;
}

static void set_owner(struct discovery *d, struct cluster *cluster, uint64_t id,
                      struct directory *directory)
{
    if (id >= MEMBER_IDS_MAX) {
        sim_violation(d->world, "the member ids have grown to %" PRIu64, id);
    }
    if (cluster->owners[id] != NULL && cluster->owners[id] != directory) {
        sim_violation(d->world,
                      "member %" PRIu64 " has two directories, on nodes %" PRIu64 " and %" PRIu64,
                      id, cluster->owners[id]->node, directory->node);
    }
    cluster->owners[id] = directory;
}

/* ---- founding ---- */

void ledger_on_answers(struct discovery *d, struct host *host)
{
    for (size_t i = 0; i < host->count; i++) {
        const struct vxc_discovery_query_result *a = &host->answers[i];

        if (a->error.code == 0 && a->response.has_cluster_id) {
            host->heard_of |= 1u << (ledger_cluster(d, a->response.cluster_id) - d->clusters);
        }
    }
}

static void note_promise(struct discovery *d, struct host *host)
{
    const struct vxc_founders *founders = &host->formation.record.promised;
    struct promise *promise = &d->promises[take_place(&d->promise_count, PROMISES_MAX, "promises")];
    unsigned nodes = 0;

    for (uint32_t i = 0; i < founders->count; i++) {
        nodes |= NODE_BIT(directory_of(d, founders->list[i].incarnation)->node);
    }
    *promise = (struct promise){.directory = host->directory,
                                .had_only_founders = host->asked == nodes,
                                .had_heard = host->heard_of != 0};
    vxc_founders_cluster_id(founders, promise->cluster_id);
    d->world->counts.promises++;
}

/* A founder of a second cluster is excused only by a DNS answer that hid the first (rule 3). */
static void check_promise(struct discovery *d, const struct directory *founder, const uint8_t *id)
{
    const struct promise *promise = d->promises;

    while (promise < d->promises + d->promise_count &&
           (promise->directory != founder ||
            memcmp(promise->cluster_id, id, VXC_CLUSTER_ID_SIZE) != 0)) {
        promise++;
    }
    if (promise == d->promises + d->promise_count) {
        sim_violation(d->world, "a cluster is founded without the promise of node %" PRIu64,
                      founder->node);
    }
    if (!promise->had_only_founders) {
        sim_violation(d->world,
                      "node %" PRIu64 " founds a cluster although its DNS answer had other nodes",
                      founder->node);
    }
    if (promise->had_heard) {
        sim_violation(d->world, "node %" PRIu64 " founds a cluster although it knew of one",
                      founder->node);
    }
    if (founder->founded != NULL) {
        sim_violation(d->world, "the directory of node %" PRIu64 " founds two clusters",
                      founder->node);
    }
}

static struct cluster *found(struct discovery *d, const struct host *host)
{
    const struct vxc_formation_record *record = &host->formation.record;
    struct cluster *cluster = &d->clusters[take_place(&d->cluster_count, CLUSTERS_MAX, "clusters")];
    bool is_second = false;

    if (record->promised.count != d->expect || host->heard_of != 0) {
        sim_violation(d->world, "node %" PRIu64 " founds a cluster of %u; it knew of %s",
                      host->node->id, record->promised.count,
                      host->heard_of != 0 ? "another one" : "none");
    }
    memcpy(cluster->id, record->cluster_id, VXC_CLUSTER_ID_SIZE);
    cluster->committed.count = d->expect;
    for (uint32_t i = 0; i < d->expect; i++) {
        struct directory *founder = directory_of(d, record->promised.list[i].incarnation);

        check_promise(d, founder, cluster->id);
        founder->founded = cluster;
        set_owner(d, cluster, i + 1, founder);
        cluster->was_member[i + 1] = true;
        cluster->committed.members[i].id = i + 1;
        cluster->committed.members[i].role = VXC_MEMBER_VOTER;
    }
    for (const struct cluster *other = d->clusters; other < cluster; other++) {
        is_second = is_second || ledger_is_alive(d, other);
    }
    if (is_second && d->has_true_dns) {
        sim_violation(d->world, "a second cluster is founded although DNS never hid the first");
    }
    d->world->counts.clusters++;
    d->world->counts.splits += is_second;
    return cluster;
}

static void note_outcome(struct discovery *d, struct host *host)
{
    const struct vxc_formation_record *record = &host->formation.record;
    struct directory *directory = host->directory;
    struct cluster *cluster = ledger_cluster(d, record->cluster_id);

    if (cluster == NULL) {
        cluster = found(d, host);
    }
    for (uint64_t id = 1; id < MEMBER_IDS_MAX; id++) {
        const bool owns = cluster->was_member[id] && cluster->owners[id] == directory;

        if (id == record->node_id ? !owns : owns && !cluster->is_removed[id]) {
            sim_violation(d->world,
                          "node %" PRIu64 " starts as member %" PRIu64
                          ", which contradicts the committed owner of the id %" PRIu64,
                          host->node->id, record->node_id, id);
        }
    }
    directory->cluster = cluster;
    directory->member_id = record->node_id;
    d->world->counts.admissions += record->promised.count == 0;
}

void ledger_on_save(struct discovery *d, struct host *host)
{
    const struct vxc_formation_record *record = &host->formation.record;
    struct directory *directory = host->directory;

    sim_trace(d->world, SIM_TRACE_RECORD, host->node->id, record->attempt, record->promised.count,
              record->node_id);
    if (directory->cluster != NULL ||
        (directory->incarnation != 0 && directory->incarnation != record->incarnation)) {
        sim_violation(d->world, "the directory of node %" PRIu64 " changes its identity",
                      host->node->id);
    }
    directory->incarnation = record->incarnation;
    directory->promised = record->promised;
    if (record->node_id != 0) {
        note_outcome(d, host);
    } else if (record->promised.count > 0) {
        note_promise(d, host);
    } else {
        d->world->counts.attempts += record->attempt > 0;
    }
}

/* ---- enrollment ---- */

void ledger_on_admission(struct discovery *d, struct host *primary, uint64_t incarnation,
                         uint64_t member_id)
{
    struct cluster *cluster = primary->directory->cluster;

    set_owner(d, cluster, member_id, directory_of(d, incarnation));
    if (!cluster->was_member[member_id]) {
        sim_violation(d->world, "member %" PRIu64 " is admitted before its addition is committed",
                      member_id);
    }
}

void ledger_on_addition(struct discovery *d, struct host *primary)
{
    const struct cluster *cluster = primary->directory->cluster;
    const struct vxc_configuration *before = &primary->node->replica->committed;

    for (uint32_t i = 0; vxc_configuration_voters(before) == d->expect && i < before->count; i++) {
        const uint64_t wiped_ns = cluster->owners[before->members[i].id]->wiped_ns;

        /* The margin is for a message that the primary had received but not read yet. */
        if (before->members[i].role == VXC_MEMBER_VOTER && wiped_ns != 0 &&
            d->world->now_ns - wiped_ns > (SILENCE_MS + 10) * (uint64_t)SIM_MS) {
            sim_violation(d->world,
                          "a node is added without being told that voter %" PRIu64 " is lost",
                          before->members[i].id);
        }
    }
}

static void check_members(struct discovery *d, struct cluster *cluster,
                          const struct vxc_configuration *next)
{
    if (vxc_configuration_voters(next) > d->expect) {
        sim_violation(d->world, "there are %u voters, but --expect is %u",
                      vxc_configuration_voters(next), d->expect);
    }
    for (uint64_t id = 1; id < MEMBER_IDS_MAX; id++) {
        if (cluster->was_member[id] && !cluster->is_removed[id] &&
            vxc_configuration_find(next, id) < 0) {
            sim_violation(d->world, "member %" PRIu64 " is removed without an operator", id);
        }
    }
    for (uint32_t i = 0; i < next->count; i++) {
        const uint64_t id = next->members[i].id;

        if (cluster->owners[id] == NULL ||
            (cluster->was_member[id] && vxc_configuration_find(&cluster->committed, id) < 0)) {
            sim_violation(d->world, "member %" PRIu64 " is added without a row, or a second time",
                          id);
        }
        for (uint32_t j = 0; j < i; j++) {
            if (strcmp(cluster->owners[next->members[j].id]->address,
                       cluster->owners[id]->address) == 0) {
                sim_violation(d->world, "members %" PRIu64 " and %" PRIu64 " have one address",
                              next->members[j].id, id);
            }
        }
        cluster->was_member[id] = true;
    }
}

struct rows {
    struct discovery *discovery;
    struct cluster *cluster;
    uint64_t count, gone;
};

static void check_row(void *data, const struct vxc_member_view *row)
{
    struct rows *rows = data;
    struct discovery *d = rows->discovery;

    rows->count++;
    rows->gone += row->is_removed;
    if (row->incarnation != 0) {
        set_owner(d, rows->cluster, row->id, directory_of(d, row->incarnation));
    }
    if (row->is_removed && rows->cluster->was_member[row->id] &&
        !rows->cluster->is_removed[row->id]) {
        sim_violation(d->world, "member %" PRIu64 " is forgotten without an operator", row->id);
    }
}

static uint64_t hash_of(const struct vxc_configuration *configuration)
{
    uint64_t hash = 0;

    for (uint32_t i = 0; i < configuration->count; i++) {
        hash = hash * 1009 + configuration->members[i].id * 3 + configuration->members[i].role;
    }
    return hash;
}

/* The primary takes a step when a row or a configuration is appended or applied, and when the first
 * follower receives a configuration. */
static void look_for_step(struct discovery *d, struct host *host, const struct rows *rows)
{
    const struct vxc_replica *replica = host->node->replica;
    struct cluster *cluster = host->directory->cluster;
    struct host *primary = ledger_primary(d, cluster);
    const uint64_t before = host->seen;
    struct vxc_configuration newest;

    vxc_engine_configuration(replica->engine, &newest);
    if (host == primary) {
        host->seen =
            ((hash_of(&newest) * 31 + hash_of(&replica->committed)) * 131 + rows->count) * 131 +
            rows->gone;
        if (host->seen != before) {
            cluster->proposed = vxc_replica_is_changing_members(replica) ? hash_of(&newest) : 0;
            (void)host_survives_step(host);
        }
    } else if (primary != NULL && cluster->proposed != 0 && cluster->proposed == hash_of(&newest)) {
        cluster->proposed = 0;
        (void)host_survives_step(primary);
    }
}

void ledger_on_turn(struct discovery *d, struct host *host)
{
    const struct node *node = host->node;
    const struct vxc_configuration *committed = &node->replica->committed;
    struct cluster *cluster = host->directory->cluster;
    struct rows rows = {.discovery = d, .cluster = cluster};

    if (vxc_fsm_bootstrapped(node->fsm) &&
        memcmp(vxc_fsm_cluster_id(node->fsm), cluster->id, VXC_CLUSTER_ID_SIZE) != 0) {
        sim_violation(d->world, "the state and the record of node %" PRIu64 " name two clusters",
                      node->id);
    }
    if (node->replica->applied_index > cluster->applied_index || node->was_primary) {
        vxc_fsm_each_member(node->fsm, check_row, &rows);
    }
    if (node->replica->applied_index > cluster->applied_index) {
        cluster->applied_index = node->replica->applied_index;
        if (hash_of(committed) != hash_of(&cluster->committed)) {
            sim_trace(d->world, SIM_TRACE_MEMBERS, (uint64_t)(cluster - d->clusters),
                      cluster->applied_index, committed->count,
                      vxc_configuration_voters(committed));
            check_members(d, cluster, committed);
            d->world->counts.promotions +=
                vxc_configuration_voters(committed) > vxc_configuration_voters(&cluster->committed);
            cluster->committed = *committed;
        }
    }
    look_for_step(d, host, &rows);
}

/* ---- writes ---- */

/* The position of a write is its key. */
static struct vxc_command command_for(uint16_t op, size_t position, uint8_t key[8])
{
    vxc_store_u64(key, position);
    return (struct vxc_command){
        .op = op, .name = vxc_slice_of_string("writes"), .key = vxc_slice(key, 8)};
}

static void propose_write(struct node *node, void *data)
{
    struct discovery *d = data;
    struct write *write = &d->writes[d->write_count];
    uint8_t key[8];
    struct vxc_command put = command_for(VXC_OP_MAP_PUT, d->write_count, key);

    put.value = put.key;
    write->cluster = d->hosts[node->id].directory->cluster;
    d->write_count += vxc_replica_propose(node->replica, &put, &write->proposal) == 0;
}

void ledger_write(struct discovery *d, struct host *primary)
{
    if (d->write_count < WRITES_MAX && node_run(primary->node, propose_write, d)) {
        node_wake(primary->node, NODE_WAKE_TIME);
    }
}

bool ledger_on_result(struct discovery *d, const struct vxc_proposal *proposal,
                      const struct vxc_result *result)
{
    for (size_t i = 0; i < d->write_count; i++) {
        if (proposal == &d->writes[i].proposal) {
            d->writes[i].is_acknowledged = result->code == 0;
            d->world->counts.acknowledged += result->code == 0;
            return true;
        }
    }
    return false;
}

static void read_writes(struct node *node, void *data)
{
    struct discovery *d = data;

    for (size_t i = 0; i < d->write_count; i++) {
        const bool is_ours = d->writes[i].cluster == d->hosts[node->id].directory->cluster;
        uint8_t key[8];
        const struct vxc_command get = command_for(VXC_OP_MAP_GET, i, key);
        struct vxc_result result = {0};

        vxc_fsm_query(node->fsm, &get, &result);
        if (is_ours ? d->writes[i].is_acknowledged && !result.found : result.found) {
            sim_violation(d->world, "node %" PRIu64 " %s write %zu", node->id,
                          is_ours ? "has lost the acknowledged" : "has another cluster's", i);
        }
    }
}

void ledger_check_writes(struct discovery *d, struct host *host)
{
    (void)node_run(host->node, read_writes, d); /* no crash is planned any more */
}
