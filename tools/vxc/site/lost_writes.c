/* vxc site lost-writes: prints the commands in a node's directory that a failover discarded. */
#include "tools/vxc/site/site.h"

#include "base/minmax.h"
#include "node/data/lost_writes.h"
#include "node/site.h"
#include "tools/vxc/offline/raft_log.h"

#include <inttypes.h>

struct saved_log_totals {
    unsigned count; /* directories listed */
    int status;     /* exit status, after all are listed */
};

/* Finds the last entry that the failover kept; term 0 = unknown. */
[[nodiscard]] static int find_last_kept_entry(struct vxc_cli *cli, const char *data,
                                              uint64_t *index, uint64_t *term)
{
    struct vxc_failover_removal fence;
    struct vxc_error err;
    const int code = vxc_fence_read(data, &fence, &err);

    *term = 0;
    if (code != VXC_OK && !vxc_cli_has(cli, VXC_OPTION_AFTER)) {
        static const char remedy[] =
            "pass --after INDEX with the index of the last failover, from vxc site status";

        return code == VXC_ENOTFOUND
                   ? vxc_cli_fail(
                         cli, VXC_EXIT_USAGE,
                         "%s is not fenced, because its node was not removed by a "
                         "failover or has not learned of it, and it has saved no entries\n  %s",
                         data, remedy)
                   : vxc_cli_fail(cli, vxc_cli_exit_status(cli, code), "%s\n  %s", err.text,
                                  remedy);
    }
    const int rv = vxc_cli_parse_count(cli, VXC_OPTION_AFTER, 0, INT64_MAX,
                                       code == VXC_OK ? fence.index : 0, index);
    if (rv == 0 && code == VXC_OK) {
        vxc_cli_print_message(cli, "site %s started epoch %" PRIu64 " after index %" PRIu64,
                              fence.site, fence.epoch, fence.index);
        *term = *index == fence.index ? fence.term : 0;
    }
    return rv;
}

[[nodiscard]] static int summarize_log(struct vxc_cli *cli, uint64_t index, uint64_t term,
                                       const struct vxc_log_listing *log)
{
    const bool is_shorter = log->last_index < index;
    const uint64_t own_term = is_shorter ? log->last_term : log->term_at_start;

    vxc_cli_print_message(cli,
                          "%" PRIu64 " command%s after index %" PRIu64
                          "; this log ends at index %" PRIu64 " of term %" PRIu64,
                          log->count, log->count == 1 ? "" : "s", index, log->last_index,
                          log->last_term);
    if (log->count > 0) {
        vxc_cli_print_message(cli, "the last ones may never have been committed or acknowledged");
    }
    if (log->first_index > index + 1) {
        return vxc_cli_fail(cli, VXC_EXIT_INTEGRITY,
                            "THE LIST IS INCOMPLETE: entries %" PRIu64 " to %" PRIu64
                            " were compacted\n  try another node of the site, or save a snapshot "
                            "with --data and compare it with the cluster's: vxc snapshot diff",
                            index + 1, log->first_index - 1);
    }
    if (term != 0 && (is_shorter ? own_term > term : own_term != 0 && own_term != term)) {
        return vxc_cli_fail(cli, VXC_EXIT_INTEGRITY,
                            "THE LIST IS INCOMPLETE: entry %" PRIu64 " has term %" PRIu64
                            " here and entry %" PRIu64 " has term %" PRIu64
                            " in the new epoch, so the logs diverged earlier\n"
                            "  try another node of the site, or a lower --after",
                            is_shorter ? log->last_index : index, own_term, index, term);
    }
    if (is_shorter) {
        vxc_cli_warn("this log ends before that index: either --after is too high, or the node was "
                     "behind the new site and only another node can have lost writes");
    } else {
        vxc_cli_print_message(cli,
                              "other nodes of the site may have more: use the log with the highest "
                              "term, then the highest index");
    }
    return 0;
}

static void summarize_saved_log(struct vxc_cli *cli, const char *path, uint64_t index,
                                const struct vxc_log_listing *log,
                                struct saved_log_totals *saved_logs)
{
    (void)fflush(cli->out.file); /* the summary follows the list */
    vxc_cli_print_message(
        cli,
        "%" PRIu64 " command%s after index %" PRIu64 " in %s\n"
        "the last ones may never have been committed or acknowledged; delete that "
        "directory when you have reviewed them",
        log->count, log->count == 1 ? "" : "s", index, path);
    if (log->first_index > index + 1) {
        saved_logs->status =
            vxc_cli_fail(cli, VXC_EXIT_INTEGRITY,
                         "THE LIST IS INCOMPLETE: entries %" PRIu64 " to %" PRIu64
                         " were compacted\n  save the old state with vxc snapshot save FILE --data "
                         "%s, and compare it with the cluster's: vxc snapshot diff",
                         index + 1, log->first_index - 1, path);
    }
}

/* Lists the discarded entries that a surviving member saved. Returns 0 or an exit status. */
[[nodiscard]] static int list_saved_lost_writes(struct vxc_cli *cli, const char *data,
                                                struct saved_log_totals *saved_logs)
{
    struct vxc_lost_writes found = {0};
    struct vxc_log_listing log;
    struct vxc_error err;
    char path[1200];
    uint64_t after;
    int code = VXC_OK;
    int rv = vxc_cli_parse_count(cli, VXC_OPTION_AFTER, 0, INT64_MAX, 0, &after);

    while (rv == 0 && (code = vxc_lost_writes_find_next(data, &found, &err)) == VXC_OK) {
        const uint64_t index = vxc_max_u64(after, found.after);

        if (found.last <= after) {
            continue;
        }
        (void)snprintf(path, sizeof path, "%s/" VXC_LOST_WRITES_DIRECTORY "/%s", data, found.name);
        rv = vxc_offline_list_writes(cli, data, path, index, &log);
        if (rv == 0) {
            saved_logs->count++;
            summarize_saved_log(cli, path, index, &log, saved_logs);
        }
    }
    return rv != 0 || code == VXC_ENOTFOUND ? rv : vxc_cli_fail_code(cli, code, err.text);
}

int vxc_run_site_lost_writes(struct vxc_cli *cli)
{
    const char *data = cli->value[VXC_OPTION_DATA];
    struct vxc_log_listing log;
    struct vxc_failover_removal fence;
    struct vxc_error err;
    struct saved_log_totals saved_logs = {0};
    uint64_t index = 0, term = 0;

    if (data == NULL) {
        return vxc_cli_fail(cli, VXC_EXIT_USAGE,
                            "specify the data directory of a node of the previous site with "
                            "--data DIR");
    }
    int rv = vxc_offline_check_data_directory(cli, data);
    if (rv != 0) {
        return rv;
    }
    vxc_offline_begin_entries(cli);
    rv = list_saved_lost_writes(cli, data, &saved_logs);
    /* A node that has saved its discarded entries has joined the new epoch, so its own log holds no
     * lost writes, unless a later failover removed (fenced) the node. */
    const bool lists_log =
        saved_logs.count == 0 || vxc_fence_read(data, &fence, &err) != VXC_ENOTFOUND;
    if (lists_log) {
        rv = rv != 0 ? rv : find_last_kept_entry(cli, data, &index, &term);
        rv = rv != 0 ? rv : vxc_offline_list_writes(cli, data, data, index, &log);
    }
    vxc_offline_end_entries(cli, rv);
    (void)fflush(cli->out.file); /* the summary follows the list */
    rv = rv != 0 || !lists_log ? rv : summarize_log(cli, index, term, &log);
    return rv != 0 ? rv : saved_logs.status;
}
