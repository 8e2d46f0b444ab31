/* Periodically samples a running node for the health monitor. */
#include "node/health/internal.h"

#include "base/limits.h"
#include "base/system/memory_usage.h"
#include "consensus/policy/retention.h"
#include "gateway/auth/limit.h"
#include "node/node_internal.h"
#include "node/site.h"
#include "storage/disk/volume.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/statvfs.h>
#include <unistd.h>

struct vxc_health_volume vxc_health_volume(const struct vxc_node *n)
{
    struct statvfs fs;

    if (statvfs(n->identity.path, &fs) != 0) {
        return (struct vxc_health_volume){0};
    }
    return (struct vxc_health_volume){
        .free_bytes = (uint64_t)fs.f_bavail * fs.f_frsize +
                      (vxc_node_has_replica(n) ? vxc_replica_reclaimable_log_bytes(n->replica) : 0),
        .total_bytes = (uint64_t)fs.f_blocks * fs.f_frsize};
}

void vxc_health_stop(struct vxc_node *n)
{
    vxc_health_free(n->health);
    n->health = NULL;
}

/* ---- sampling ---- */

static void sample_log(const struct vxc_node *n, struct vxc_health_sample *s)
{
    struct vxc_log_stats log;

    vxc_log_stats(n->log, &log);
    s->flush_us = log.flush_us_recent;
    s->no_space = log.no_space;
    s->no_space_total = log.shortages_total;
    s->no_space_code = log.shortage != 0 ? log.shortage : VXC_ENOSPC;
}

/* Snapshots and verification run on other threads, so their reads do not count. */
static struct vxc_health_paging sample_paging(const struct vxc_node *n, int storage_thread)
{
    struct vxc_table_stats table;

    vxc_table_stats(n->table, &table);
    return (struct vxc_health_paging){
        .reads_total = table.stalls_total + vxc_process_thread_major_faults(storage_thread),
        .stalled_us_total = table.stalled_us_total,
        .resident_bytes = vxc_process_mapped_file_bytes(),
    };
}

static void sample_state(const struct vxc_node *n, const struct vxc_health *health, uint64_t now_ms,
                         struct vxc_health_sample *s)
{
    struct vxc_store_health store;

    vxc_store_health(n->store, &store);
    s->no_space = s->no_space || store.no_space;
    s->no_space_total += store.no_space_total;
    if (n->table != NULL) {
        s->paging = sample_paging(n, store.thread_id);
    }
    s->reader_pid = store.reader.pid;
    s->reader_txnid = store.reader.txnid;
    if (vxc_health_should_measure_pinned_bytes(health, s->reader_pid, s->reader_txnid, now_ms)) {
        struct vxc_store_stats stats;

        vxc_store_stats(n->store, &stats);
        s->pinned_bytes = stats.pinned_by_pid == s->reader_pid ? stats.pinned_bytes : 0;
    }
}

/* Samples the limits at which requests are rejected, and the unsynced log, which delays writes if
 * the disk cannot keep up. The other limits merely make work wait, and are routinely reached. */
static void sample_limits(const struct vxc_node *n, const struct vxc_replica_status *replica,
                          struct vxc_health_sample *s)
{
    struct vxc_fsm_stats state;

    vxc_fsm_stats(n->fsm, &state);
    s->limits[0] = (struct vxc_health_usage){"connections", vxc_listener_count(n->listener),
                                             n->options.connections_max};
    s->limits[1] = (struct vxc_health_usage){"sessions", state.sessions, VXC_SESSIONS_MAX};
    s->limits[2] = (struct vxc_health_usage){"quota", state.quota_bytes_used,
                                             n->options.state_quota_mib * VXC_MIB};
    s->limits[3] =
        (struct vxc_health_usage){"unsynced_log", replica->unsynced_log_bytes, n->budget.log};
}

static void keep_fullest_tenant_limit(void *data, const struct vxc_limit_view *view)
{
    struct vxc_health_usage *b = data;

    if ((double)view->used * (double)b->limit >= (double)b->used * (double)view->limit) {
        *b = (struct vxc_health_usage){vxc_resource_name(view->resource), view->used, view->limit};
    }
}

/* Primary only. */
static void sample_writes(const struct vxc_node *n, const struct vxc_replica_status *replica,
                          struct vxc_health_sample *s)
{
    s->commit_index = replica->commit_index;
    s->has_uncommitted = replica->last_index > replica->commit_index;
    s->writes_wait =
        !vxc_replica_is_ready(n->replica) ||
        vxc_admission_is_wait(vxc_replica_preview_admission(n->replica, VXC_HEALTH_WRITE_BYTES));
    vxc_gateway_each_limit(n->gateway, keep_fullest_tenant_limit, &s->fullest_limit);
}

static void sample_sites(const struct vxc_node *n, const struct vxc_replica_member *members,
                         uint32_t member_count, struct vxc_health_sample *s)
{
    struct vxc_site_summary sites[VXC_CONFIGURATION_MEMBERS_MAX];
    const uint32_t count = vxc_node_sites(n, members, member_count, sites);

    for (uint32_t i = 0; i < count; i++) {
        if (sites[i].voters == 0) {
            s->sites[s->site_count++] = (struct vxc_health_site){sites[i].name, sites[i].lag_ms};
        }
    }
}

/* Every member responds to the primary. Other nodes can tell only whether a peer is connected. */
static void sample_members(const struct vxc_node *n, struct vxc_health_sample *s)
{
    struct vxc_replica_member members[VXC_CONFIGURATION_MEMBERS_MAX];
    const uint32_t count = vxc_replica_members(n->replica, members);
    const bool primary = vxc_replica_is_primary(n->replica);

    for (uint32_t i = 0; i < count; i++) {
        if (members[i].id != n->options.node_id) {
            s->members[s->member_count++] = (struct vxc_health_member){
                .id = members[i].id,
                .match_index = members[i].match_index,
                .lag_ms = members[i].lag_ms,
                .is_voter = members[i].role == VXC_MEMBER_VOTER,
                .site = vxc_cluster_site(n->cluster, members[i].id),
                .absent =
                    !vxc_cluster_is_connected(n->cluster, members[i].id) ||
                    (primary && members[i].since_contact_ms > n->options.election_timeout_ms)};
        }
    }
    if (primary) {
        sample_sites(n, members, count, s);
    }
}

/* Reads a process's program name; pid 0 means another container. */
static void read_program_name(int pid, char *name, int size)
{
    char path[64];
    FILE *file;

    (void)snprintf(name, (size_t)size, "%s", pid == 0 ? "in another container" : "");
    (void)snprintf(path, sizeof path, "/proc/%d/comm", pid);
    file = fopen(path, "re");
    if (file != NULL) {
        if (fgets(name, size, file) != NULL) {
            name[strcspn(name, "\n\"")] = '\0';
        }
        (void)fclose(file); /* read-only */
    }
}

static void take_sample(void *data)
{
    struct vxc_node *n = data;
    struct vxc_health *health = n->health;
    struct vxc_health_sample sample = {.data = n->options.data, .reader_name = ""};
    const uint64_t now_ms = vxc_clock_ms(n->clock);
    char program[32];

    if (health == NULL || !vxc_node_is_started(n)) {
        return; /* the node is starting or being freed */
    }
    /* Only on a local disk: other file systems may hang, or renumber their inodes. */
    if (health->is_disk_local && vxc_identity_was_moved_or_deleted(&n->identity)) {
        n->is_displaced = true;
        vxc_loop_wake(n->loop);
        return;
    }
    sample_log(n, &sample);
    if (n->store != NULL) {
        sample_state(n, health, now_ms, &sample);
    }
    if (vxc_node_has_replica(n)) {
        struct vxc_replica_status replica;

        vxc_replica_status(n->replica, &replica);
        sample_members(n, &sample);
        sample_limits(n, &replica, &sample);
        sample.no_space = sample.no_space || replica.no_space;
        sample.is_limited_by_map = replica.is_limited_by_map;
        sample.no_space_total += replica.no_space_total;
        sample.state_stalled_ms = replica.state_stalled_ms;
        sample.primary_id = replica.primary_id;
        sample.leaderless = sample.member_count > 0 && replica.primary_id == 0;
        if (vxc_replica_is_primary(n->replica)) {
            sample_writes(n, &replica, &sample);
        }
    }
    sample.wall_offset_ms = (int64_t)(n->clock->wall_us(n->clock->data) / 1000 - now_ms);
    if (sample.pinned_bytes > 0) {
        sample.reader_process = vxc_store_translate_reader_pid(n->store, sample.reader_pid);
        read_program_name(sample.reader_process, program, sizeof program);
        sample.reader_name = program;
    }
    if (health->is_disk_local || sample.no_space || vxc_health_disk_full_ms(health, now_ms) > 0) {
        const struct vxc_health_volume volume = vxc_health_volume(n);

        sample.free_bytes = volume.free_bytes;
        sample.volume_bytes = health->is_disk_local ? volume.total_bytes : 0;
    }
    vxc_health_evaluate(health, &sample, now_ms);
}

/* Returns whether the data directory is on a local disk, and warns if not. Checked once per run. */
static bool check_disk_is_local(const struct vxc_node *n)
{
    char type[VXC_VOLUME_TYPE_SIZE];
    const int directory = open(n->identity.path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    bool is_local;

    if (directory < 0) {
        return false;
    }
    is_local = vxc_volume_of(directory, type) == VXC_VOLUME_LOCAL;
    if (!is_local) {
        vxc_logger_event(&n->logger, VXC_LOGGED_DISK_NOT_LOCAL,
                         "data=\"%s\" type=%s; this type of file system can lose writes or hang: "
                         "use a local disk",
                         n->options.data, type);
    }
    (void)close(directory); /* read-only */
    return is_local;
}

int vxc_health_start(struct vxc_node *n, struct vxc_error *err)
{
    int rv = VXC_ENOMEM;

    n->health = vxc_health_create(&n->logger);
    if (n->health != NULL) {
        n->health->is_disk_local = check_disk_is_local(n);
        rv = vxc_loop_every(n->loop, VXC_HEALTH_CHECK_MS, take_sample, n);
    }
    return rv == 0 ? 0
                   : vxc_error_set(err, rv, "cannot start the disk monitor: %s", vxc_strerror(rv));
}
