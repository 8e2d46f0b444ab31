/* vxc snapshot replay: applies a stopped or running member's Raft log to a backup
 * (fsm/offline/replay.h).
 *
 * Entries carry cluster time, which can pause but never runs faster than real time, so the wall
 * clock's offset from it only grows. The member's time record gives the latest offset, an upper
 * bound. The backup gives a lower bound, because the next entry was written after the backup was
 * saved.
 */
#include "fsm/offline/replay.h"
#include "base/system/clock.h"
#include "node/data/clock_file.h"
#include "storage/snapshot/read.h"
#include "storage/state/verify.h"
#include "tools/vxc/offline/raft_log.h"
#include "tools/vxc/offline/state_view.h"
#include "tools/vxc/snapshot/offline.h"
#include "tools/vxc/text/text.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

struct replay_job {
    struct vxc_snapshot_input backup;
    struct vxc_fsm_catch_up_options until;
    int64_t until_unix_ms; /* INT64_MAX = the limit is not a time */
    int64_t saved_unix_ms; /* when the backup was saved */
    struct vxc_replay replay;
    bool has_clock;
    int64_t offset_ms;     /* Unix time minus cluster time */
    uint64_t primary_term; /* the term in which offset_ms is exact; 0 = none */
};

static bool wants_json(const struct vxc_cli *cli)
{
    return cli->out.mode == VXC_OUT_JSON || cli->out.mode == VXC_OUT_JSONL;
}

/* ---- arguments ---- */

[[nodiscard]] static int parse_before_option(struct vxc_cli *cli, const char *text,
                                             struct replay_job *replay_job)
{
    const char *dot = strchrnul(text, '.');
    uint64_t index, position = 0;
    char number[24];

    (void)snprintf(number, sizeof number, "%.*s", (int)(dot - text), text);
    if (vxc_text_u64(number, &index) != 0 || index == 0 ||
        (*dot != '\0' && vxc_text_u64(dot + 1, &position) != 0) || position > UINT32_MAX) {
        return vxc_cli_fail(cli, VXC_EXIT_USAGE,
                            "--before \"%s\": expected INDEX or INDEX.POSITION, such as 9190.2",
                            text);
    }
    replay_job->until.index = index - 1;
    replay_job->until.position = (uint32_t)position;
    return 0;
}

[[nodiscard]] static int parse_limit(struct vxc_cli *cli, struct replay_job *replay_job)
{
    const char *until = cli->value[VXC_OPTION_UNTIL];
    const char *before = cli->value[VXC_OPTION_BEFORE];

    if (before != NULL) {
        return until == NULL
                   ? parse_before_option(cli, before, replay_job)
                   : vxc_cli_fail(cli, VXC_EXIT_USAGE, "give --until or --before, not both");
    }
    if (until == NULL ||
        (vxc_text_u64(until, &replay_job->until.index) == 0 &&
         replay_job->until.index != UINT64_MAX) ||
        vxc_text_timestamp(until, &replay_job->until_unix_ms) == 0) {
        return 0;
    }
    return vxc_cli_fail(cli, VXC_EXIT_USAGE,
                        "--until \"%s\": expected a log index, or a time with its zone, such as "
                        "2030-01-31T02:40:00Z or 2030-01-31T03:40:00+01:00",
                        until);
}

[[nodiscard]] static int check_arguments(struct vxc_cli *cli)
{
    struct stat backup, output;

    if (!vxc_cli_has(cli, VXC_OPTION_DATA)) {
        return vxc_cli_fail(cli, VXC_EXIT_USAGE,
                            "specify the data directory of a member with --data DIR");
    }
    if ((strcmp(cli->argv[0], "-") == 0 ? fstat(STDIN_FILENO, &backup)
                                        : stat(cli->argv[0], &backup)) == 0 &&
        stat(cli->argv[1], &output) == 0 && backup.st_dev == output.st_dev &&
        backup.st_ino == output.st_ino) {
        return vxc_cli_fail(cli, VXC_EXIT_USAGE, "%s is the backup; write to another file",
                            cli->argv[1]);
    }
    return 0;
}

/* ---- the backup and the member ---- */

[[nodiscard]] static int open_backup(struct vxc_offline_save *s, struct replay_job *replay_job)
{
    const struct vxc_store_options options = {.synchronous = true};
    struct vxc_disk_writeback_progress trickle = {0};
    struct vxc_verify_report report;
    struct vxc_snapshot_reader reader;
    struct vxc_slice raw;
    int rv = vxc_scratch_open(&s->scratch, NULL, &s->err);

    rv = rv != 0 ? rv
                 : vxc_snapshot_reader_open_file_or_pipe(replay_job->backup.path, &s->bar.hooks,
                                                         &reader, &s->err);
    if (rv != 0) {
        return rv;
    }
    replay_job->saved_unix_ms = (int64_t)(reader.info.saved_at_us / 1000);
    for (uint64_t at = 0; rv == 0 && (rv = vxc_snapshot_reader_next(&reader, &raw, &s->err)) == 0;
         at += raw.size) {
        rv = vxc_offline_save_write_scratch(s, &trickle, at, raw);
        rv = rv != 0 ? rv
                     : vxc_snapshot_report_progress(&s->bar.hooks, VXC_SNAPSHOT_EXTRACTING,
                                                    reader.offset, reader.file_size, &s->err);
    }
    if (reader.end_code == VXC_ENOTFOUND) {
        rv = vxc_verify_file_in_child(s->scratch.fd, replay_job->backup.name, NULL, &report,
                                      &s->err);
    }
    vxc_snapshot_reader_close(&reader);
    return rv != 0 ? rv : vxc_scratch_open_store(&s->scratch, &options, &s->store, &s->err);
}

[[nodiscard]] static int read_member_state_info(struct vxc_offline_save *s,
                                                struct vxc_fsm_catch_up_report *member)
{
    struct vxc_inspection *view = NULL;
    struct vxc_store *store = NULL;
    int rv = vxc_state_view_open(s->data, &view, &s->err);

    rv = rv != 0 ? rv : vxc_inspection_verify(view, &s->err);
    rv = rv != 0 ? rv : vxc_state_view_open_store(s->data, view, &store, &s->err);
    rv = rv != 0 ? rv : vxc_fsm_catch_up(store, NULL, NULL, member, &s->err);
    rv = vxc_state_view_check_valid(view, rv, &s->err);
    vxc_store_close(store);
    vxc_state_view_close(view);
    return rv == 0 ? 0 : vxc_error_prefix(&s->err, "cannot find the last committed entry");
}

/* ---- time ---- */

[[nodiscard]] static int read_wall_clock_offset(struct vxc_offline_save *s,
                                                struct replay_job *replay_job)
{
    struct vxc_time_record record;

    replay_job->has_clock = vxc_clock_file_read(s->dir_fd, s->incarnation, s->start_count, &record);
    if (replay_job->has_clock) {
        replay_job->offset_ms = (int64_t)(record.reading.wall_us / 1000 - record.time_ms);
        replay_job->primary_term = record.primary_term;
    }
    if (replay_job->until_unix_ms == INT64_MAX) {
        return 0;
    }
    if (!replay_job->has_clock) {
        return vxc_error_set(&s->err, VXC_EINVAL,
                             "%s/clock is missing or outdated, so the times of the entries are "
                             "unknown; give --until an index, or use another member",
                             s->data);
    }
    replay_job->until.time_ms = replay_job->until_unix_ms > replay_job->offset_ms
                                    ? (uint64_t)(replay_job->until_unix_ms - replay_job->offset_ms)
                                    : 0;
    return 0;
}

/* Formats the latest wall clock time at which an entry with this stamp can have been written. */
static const char *time_text(const struct replay_job *replay_job, uint64_t stamp_ms,
                             char text[VXC_TEXT_TIMESTAMP_SIZE])
{
    vxc_text_format_timestamp((int64_t)stamp_ms + replay_job->offset_ms, text);
    return replay_job->has_clock ? text : "an unknown time";
}

/* How much earlier the last entry of the snapshot may have been written. */
static uint64_t uncertainty_ms(const struct vxc_offline_save *s,
                               const struct replay_job *replay_job)
{
    return s->report.term == replay_job->primary_term
               ? 0
               : (uint64_t)llabs((int64_t)replay_job->replay.first_time_ms + replay_job->offset_ms -
                                 replay_job->saved_unix_ms);
}

/* ---- the command ---- */

static bool is_canceled(void *bar)
{
    return vxc_progress_is_canceled(bar);
}

static int build_replayed_state(struct vxc_offline_save *s)
{
    struct replay_job *replay_job = s->context;
    struct vxc_replay *replay = &replay_job->replay;
    char time[VXC_TEXT_TIMESTAMP_SIZE];
    int rv;

    if (s->pipe.name != NULL && wants_json(s->cli)) {
        return vxc_error_set(&s->err, VXC_EINVAL,
                             "JSON output requires that the snapshot is written to a file");
    }
    rv = open_backup(s, replay_job);
    rv = rv != 0 ? rv : vxc_offline_save_read_identity(s);
    rv = rv != 0 ? rv : read_member_state_info(s, &replay->member);
    rv = rv != 0 ? rv : vxc_offline_save_open_log(s, false);
    rv = rv != 0 ? rv : read_wall_clock_offset(s, replay_job);
    replay->store = s->store;
    replay->log = s->log;
    rv = rv != 0 ? rv : vxc_replay_prepare(replay, &s->err);
    if (rv != 0) {
        return rv;
    }
    vxc_bar_clear(&s->bar.bar);
    vxc_cli_print_message(s->cli,
                          "the backup ends at index %" PRIu64
                          ", and the committed log at index %" PRIu64 " (%s)",
                          replay->backup.index, replay->committed_index,
                          time_text(replay_job, replay->last_time_ms, time));
    replay_job->until.data = &s->bar;
    replay_job->until.is_canceled = is_canceled;
    return vxc_replay_run(replay, replay_job->until, &s->report, &s->err);
}

static void show_json(const struct vxc_offline_save *s, const struct replay_job *replay_job)
{
    static const char *const columns[] = {
        "index", "position",       "backup_index",        "committed_index",
        "time",  "committed_time", "time_uncertainty_ms", NULL};
    struct vxc_out *out = &s->cli->out;
    char time[VXC_TEXT_TIMESTAMP_SIZE];

    vxc_out_begin_single(out, columns);
    vxc_out_u64(out, s->report.index);
    vxc_out_u64(out, s->report.position);
    vxc_out_u64(out, replay_job->replay.backup.index);
    vxc_out_u64(out, replay_job->replay.committed_index);
    if (replay_job->has_clock) {
        vxc_out_text(out, time_text(replay_job, s->report.time_ms, time));
        vxc_out_text(out, time_text(replay_job, replay_job->replay.last_time_ms, time));
        vxc_out_u64(out, uncertainty_ms(s, replay_job));
    }
    while (columns[out->column] != NULL) {
        vxc_out_null(out);
    }
    vxc_out_end_row(out);
    vxc_out_end(out);
}

static void show_replay_result(const struct vxc_offline_save *s)
{
    const struct replay_job *replay_job = s->context;
    char time[VXC_TEXT_TIMESTAMP_SIZE];

    if (s->report.position != 0) {
        vxc_cli_print_message(
            s->cli, "it also has the commands of entry %" PRIu64 " before position %" PRIu32,
            s->report.index + 1, s->report.position);
    }
    if (replay_job->has_clock) {
        vxc_cli_print_message(s->cli, "its last entry was written at %s, or up to %.3f s earlier",
                              time_text(replay_job, s->report.time_ms, time),
                              (double)uncertainty_ms(s, replay_job) / 1000);
    }
    (void)vxc_offline_save_warn_fenced(s);
    if (wants_json(s->cli)) {
        show_json(s, replay_job);
    }
}

int vxc_run_snapshot_replay(struct vxc_cli *cli)
{
    struct replay_job replay_job = {.until = {.index = UINT64_MAX, .time_ms = UINT64_MAX},
                                    .until_unix_ms = INT64_MAX};
    struct vxc_offline_save save = {.cli = cli,
                                    .output = cli->argv[1],
                                    .build = build_replayed_state,
                                    .show = show_replay_result,
                                    .context = &replay_job};
    int rv = check_arguments(cli);

    rv = rv != 0 ? rv : parse_limit(cli, &replay_job);
    rv = rv != 0 ? rv : vxc_snapshot_parse_compression(cli, &save.compression);
    rv = rv != 0 ? rv : vxc_offline_check_data_directory(cli, cli->value[VXC_OPTION_DATA]);
    rv = rv != 0 ? rv : vxc_snapshot_input(cli, cli->argv[0], &replay_job.backup);
    return rv != 0 ? rv : vxc_offline_save_run(&save);
}
