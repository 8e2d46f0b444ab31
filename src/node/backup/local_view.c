#include "node/backup/local_view.h"

#include "node/backup/schedule.h"

#include "base/error.h"
#include "base/system/clock.h"

#include <string.h>

enum { BEHIND_ENTRIES_MAX = 10000 }; /* a member with more unapplied entries makes no backup */

static uint64_t unix_ms(void)
{
    const struct vxc_clock *clock = vxc_clock_system();

    return clock->wall_us(clock->data) / 1000;
}

/* A record from a clock that was far ahead must not hide the backups that were made since. */
static const struct vxc_backup_record *newest_backup(const struct vxc_backup_local_view *s)
{
    return s->recorded.unix_ms > s->found.unix_ms && s->recorded.unix_ms <= unix_ms() + s->every_ms
               ? &s->recorded
               : &s->found;
}

/* Reports index 0 for a backup from an earlier epoch, because the new epoch's log may not continue
 * it. */
static void report_newest(const struct vxc_backup_local_view *s)
{
    struct vxc_backup_record newest = *newest_backup(s);

    if (vxc_backup_predates_failover(&s->membership, newest.node_id, newest.index)) {
        newest.index = 0;
    }
    vxc_backup_report_newest_backup(s->report, &newest);
}

/* ---- the members ---- */

static uint32_t compute_takeover_rank(const struct vxc_backup_local_view *s, struct vxc_rows rows)
{
    struct vxc_bytes id;
    struct vxc_bytes value;
    struct vxc_member_record member;
    uint32_t rank = 1;

    while (vxc_rows_next(&rows, &id, &value)) {
        if (vxc_member_record_read(value, &member) == 0 && member.id < s->stats.node_id &&
            member.id != s->stats.primary_id) {
            rank++;
        }
    }
    return rank;
}

[[nodiscard]] static int update_takeover_rank(struct vxc_backup_local_view *s,
                                              struct vxc_local_client *client,
                                              struct vxc_error *err)
{
    const struct vxc_request request = vxc_request(VXC_CALL_MEMBER_LIST);
    const struct vxc_reply *reply;
    int rv;

    s->rank = 0;
    if (s->stats.primary_id == s->stats.node_id) {
        return 0;
    }
    rv = vxc_local_client_await(client, vxc_local_client_add_stale_ok(client, &request), &reply,
                                err);
    if (rv == 0) {
        s->rank = compute_takeover_rank(s, reply->rows);
    }
    return rv;
}

/* A new cluster elects a primary before it commits its id, which names the backup files. */
static bool has_cluster_id(const struct vxc_node_stats *stats)
{
    static const uint8_t none[sizeof stats->cluster_id];

    return memcmp(stats->cluster_id, none, sizeof none) != 0;
}

int vxc_backup_local_view_refresh(struct vxc_backup_local_view *s, struct vxc_error *err)
{
    struct vxc_local_client *client;
    bool has_record;
    int rv = vxc_backup_node_link_read_node_stats(s->link, &s->stats, err);

    if (rv != 0) {
        return rv;
    }
    if (!vxc_backup_membership_equals(&s->membership, &s->link->membership)) {
        s->membership = s->link->membership;
        /* restart the wait, so that the primary gets the first chance to make a due backup */
        s->wait_started_ms = vxc_clock_now_ms();
        s->scanned_ms = 0;
    }
    s->is_ready = s->stats.primary_id != 0 && has_cluster_id(&s->stats) &&
                  strcmp(s->stats.role, "repairing") != 0 &&
                  s->stats.commit_index - s->stats.applied_index <= BEHIND_ENTRIES_MAX;
    rv = s->is_ready ? vxc_backup_record_open(s->link, &client, &has_record, err) : 0;
    if (rv != 0 || !s->is_ready) {
        return rv;
    }
    s->is_busy = false;
    rv = has_record
             ? vxc_backup_record_read(client, s->stats.cluster_id, &s->recorded, &s->is_busy, err)
             : 0;
    /* Ignore the replicated record of this member's own backup, for which the directory is checked,
     * and that of a removed or demoted member, whose files may be lost or unreachable. */
    if (s->recorded.node_id == s->stats.node_id ||
        !vxc_backup_membership_has_voter(&s->membership, s->recorded.node_id)) {
        s->recorded = (struct vxc_backup_record){.unix_ms = 0};
    }
    rv = rv != 0 ? rv : update_takeover_rank(s, client, err);
    vxc_local_client_close(client);
    report_newest(s);
    return rv;
}

/* ---- the directory ---- */

int vxc_backup_local_view_scan_directory(struct vxc_backup_local_view *s, struct vxc_error *err)
{
    struct vxc_backup_file file;
    int rv;

    vxc_backup_report_begin_io(s->report);
    rv = vxc_backup_dir_find_newest(s->directory, unix_ms(), &file, err);
    vxc_backup_report_end_io(s->report);
    if (rv == 0) {
        s->scanned_ms = vxc_clock_now_ms();
        s->found = (struct vxc_backup_record){.unix_ms = file.unix_ms,
                                              .bytes = file.bytes,
                                              .index = file.index,
                                              .node_id = file.node_id};
        report_newest(s);
    }
    return rv;
}

void vxc_backup_local_view_record_backup(struct vxc_backup_local_view *s,
                                         const struct vxc_backup_record *made)
{
    s->wait_started_ms = vxc_clock_now_ms();
    s->found = *made;
    report_newest(s);
}

uint64_t vxc_backup_local_view_ms_until_due(const struct vxc_backup_local_view *s)
{
    const struct vxc_backup_record *newest = newest_backup(s);
    /* A backup from before the last failover does not count: a cluster restored from it could
     * reissue the new epoch's fencing tokens. */
    const bool is_outdated =
        vxc_backup_predates_failover(&s->membership, newest->node_id, newest->index);
    const struct vxc_backup_schedule_input schedule = {
        .every_ms = s->every_ms,
        .now_unix_ms = unix_ms(),
        .newest_unix_ms = is_outdated ? 0 : newest->unix_ms,
        .is_own = !is_outdated && newest->node_id == s->stats.node_id,
        .waited_ms = vxc_clock_now_ms() - s->wait_started_ms,
        .is_ready = s->is_ready,
        .is_busy = s->is_busy,
        .rank = s->rank,
    };

    return vxc_backup_schedule_wait_ms(&schedule);
}
