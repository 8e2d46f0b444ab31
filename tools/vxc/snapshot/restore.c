/* vxc snapshot restore: creates the data directory for one member of a new cluster. */
#include "base/system/clock.h"
#include "cluster/cluster.h"
#include "consensus/engine/configuration.h"
#include "fsm/format.h"
#include "fsm/tenants/user.h"
#include "node/data/restore_preview.h"
#include "storage/disk/capacity.h"
#include "storage/snapshot/chown.h"
#include "storage/snapshot/read.h"
#include "tools/vxc/cli.h"
#include "tools/vxc/snapshot/restore_target.h"
#include "tools/vxc/snapshot/snapshot.h"
#include "tools/vxc/text/cmdline.h"
#include "vxc/node.h"

#include <inttypes.h>
#include <libgen.h>
#include <limits.h>
#include <string.h>
#include <strings.h>

struct restore {
    struct vxc_cli *cli;
    struct vxc_restore_target target;
    struct vxc_restore_options options;
    struct vxc_snapshot_input input;
    struct vxc_progress_bar bar;
    struct vxc_error err;
};

/* ---- output ---- */

static const char *id_text(const uint8_t id[VXC_SNAPSHOT_CLUSTER_ID_SIZE],
                           char text[VXC_CLUSTER_ID_TEXT_SIZE])
{
    vxc_cluster_id_text(id, text);
    return text;
}

static void show_id(struct vxc_cli *cli, const uint8_t id[VXC_SNAPSHOT_CLUSTER_ID_SIZE])
{
    char text[VXC_CLUSTER_ID_TEXT_SIZE];

    vxc_out_text(&cli->out, id_text(id, text));
}

static void report_owner(const struct restore *r, const char *verb)
{
    const struct vxc_restore_target *t = &r->target;

    if (t->owner_source != NULL) {
        vxc_cli_print_message(r->cli, "the files %s to %s (%s)", verb, t->owner, t->owner_source);
    } else if (t->user == 0) {
        vxc_cli_print_message(
            r->cli,
            "the files %s to root; if vxcd runs as another user, pass --owner USER or "
            "run: chown -R USER: %s",
            verb, t->data);
    }
}

/* vxcd refuses the restored directory while the configuration pins the previous cluster. */
static void report_pinned_cluster_id(const struct restore *r,
                                     const uint8_t id[VXC_SNAPSHOT_CLUSTER_ID_SIZE])
{
    const char *pinned = r->target.cluster_id;
    char text[VXC_CLUSTER_ID_TEXT_SIZE];

    if (pinned != NULL && strcasecmp(pinned, id_text(id, text)) != 0) {
        vxc_cli_print_message(
            r->cli,
            "a restore creates a new cluster; before you start the node, change its "
            "configuration to: cluster-id = %s",
            text);
    }
}

/* Called for a snapshot with users. Ignores --quiet. */
static void warn_of_restored_credentials(void)
{
    vxc_cli_warn(
        "a restore brings back the users, grants and tokens of the snapshot: tokens, users and "
        "certificates that were revoked or removed since then are accepted again\n  before clients "
        "reconnect, check vxc user list and repeat the later changes (see the audit log): vxc user "
        "set NAME --revoke, vxc user remove NAME, vxc cert refuse FILE");
}

/* Appends a vxcd command line with the options from which the configuration was read. */
[[nodiscard]] static int put_start_command_with_config(const struct vxc_cli *cli,
                                                       struct vxc_buffer *line)
{
    static const enum vxc_option_id ids[] = {VXC_OPTION_CONFIG, VXC_OPTION_DATA, VXC_OPTION_NODE_ID,
                                             VXC_OPTION_INITIAL_CLUSTER};
    int rv = vxc_cmdline_put_word(line, "vxcd");

    for (size_t i = 0; rv == 0 && i < sizeof ids / sizeof ids[0]; i++) {
        if (vxc_cli_has(cli, ids[i])) {
            rv = vxc_cmdline_put_option(line, vxc_options[ids[i]].name, cli->value[ids[i]]);
        }
    }
    return rv != 0 ? rv : vxc_buffer_put_u8(line, 0);
}

/* Prints the node's start command, and the steps for the other members. */
static void print_next_steps(struct vxc_cli *cli, const struct vxc_restore_target *t,
                             const struct vxc_restored_state *state)
{
    const char *list = t->members;
    struct vxc_buffer line = {0};
    bool secret_is_new = false;

    if ((vxc_cli_has(cli, VXC_OPTION_CONFIG)
             ? put_start_command_with_config(cli, &line)
             : vxc_cmdline_put_vxcd_start(&line, t->data, t->node_id, list, state->has_users,
                                          &secret_is_new)) == 0) {
        if (secret_is_new) {
            vxc_cli_print_message(
                cli, "the members need a shared secret; create it once "
                     "and copy it to every member: (umask 077; openssl rand -hex 32 >secret)");
        }
        vxc_cli_print_message(cli, "start it: %s", (const char *)line.data);
        if (!vxc_cli_has(cli, VXC_OPTION_CONFIG)) {
            vxc_cli_print_message(
                cli, "a snapshot does not contain node options: %s",
                state->has_users
                    ? "it has users, so the command has --require-auth, which you can omit "
                      "if the old cluster did; add its --tls and --admin-name if they are "
                      "missing"
                    : "add the old cluster's --tls, --admin-name and --require-auth if they "
                      "are missing");
        }
    }
    if (state->format < VXC_FORMAT_LATEST) {
        vxc_cli_print_message(
            cli,
            "the data has state format %u; the cluster migrates it to format %u when it starts",
            state->format, (unsigned)VXC_FORMAT_LATEST);
    }
    vxc_buffer_free(&line);
    if (list != NULL && strchr(list, ',') != NULL) {
        vxc_cli_print_message(
            cli, "restore the same file with the same member list on every other member");
    }
    if (t->discover != NULL) {
        vxc_cli_print_message(
            cli, "do not restore the other nodes: start them with empty data directories, "
                 "and they join this one through discover");
    }
}

static void show(struct vxc_cli *cli, const struct vxc_restore_target *t,
                 const struct vxc_restore_report *r)
{
    static const char *const columns[] = {"data",
                                          "node",
                                          "cluster_id",
                                          "from_cluster_id",
                                          "from_index",
                                          "index",
                                          "next_token",
                                          "sessions_ended",
                                          "locks_released",
                                          "waits_ended",
                                          "nodes_left",
                                          "registrations_removed",
                                          "watches_removed",
                                          "owner",
                                          NULL};

    vxc_out_begin_single(&cli->out, columns);
    vxc_out_text(&cli->out, t->data);
    vxc_out_u64(&cli->out, t->node_id);
    show_id(cli, r->cluster_id);
    show_id(cli, r->from_cluster_id);
    vxc_out_u64(&cli->out, r->from_index);
    vxc_out_u64(&cli->out, r->index);
    vxc_out_u64(&cli->out, r->next_token);
    vxc_out_u64(&cli->out, r->sessions);
    vxc_out_u64(&cli->out, r->locks_held);
    vxc_out_u64(&cli->out, r->locks_waiting);
    vxc_out_u64(&cli->out, r->nodes);
    vxc_out_u64(&cli->out, r->registrations);
    vxc_out_u64(&cli->out, r->watches);
    vxc_out_text(&cli->out, t->owner);
    vxc_out_end_row(&cli->out);
    vxc_out_end(&cli->out);
}

static void show_plan(const struct restore *r, const struct vxc_snapshot_metadata *info,
                      const uint8_t cluster_id[VXC_SNAPSHOT_CLUSTER_ID_SIZE], bool has_users)
{
    static const char *const columns[] = {"data",       "node",     "cluster_id", "from_cluster_id",
                                          "from_index", "saved_at", "members",    "owner",
                                          NULL};
    const struct vxc_restore_target *t = &r->target;
    const bool has_known_id = t->members != NULL && strchr(t->members, ',') != NULL;
    struct vxc_cli *cli = r->cli;
    char saved_at[80];

    vxc_utc_text((int64_t)(info->saved_at_us / 1000000), saved_at);
    vxc_out_begin_single(&cli->out, columns);
    vxc_out_text(&cli->out, t->data);
    vxc_out_u64(&cli->out, t->node_id);
    if (has_known_id) {
        show_id(cli, cluster_id);
    } else {
        vxc_out_null(&cli->out); /* the cluster id will be random */
    }
    show_id(cli, info->cluster_id);
    vxc_out_u64(&cli->out, info->applied_index);
    vxc_out_text(&cli->out, saved_at);
    vxc_out_text(&cli->out, t->members != NULL ? t->members : "");
    vxc_out_text(&cli->out, t->owner);
    vxc_out_end_row(&cli->out);
    vxc_out_end(&cli->out);
    vxc_cli_print_message(cli, "%s is intact: index %" PRIu64 ", saved at %s", r->input.name,
                          info->applied_index, saved_at);
    vxc_cli_print_message(cli, "would create %s for node %" PRIu64 " of a new %s%s", t->data,
                          t->node_id,
                          t->members != NULL ? "cluster with the members " : "single-node cluster",
                          t->members != NULL ? t->members : "");
    report_owner(r, "would belong");
    if (has_known_id) {
        report_pinned_cluster_id(r, cluster_id);
    }
    if (has_users) {
        warn_of_restored_credentials();
    }
    vxc_cli_print_message(cli, "dry run: nothing was changed");
}

/* ---- the restore ---- */

static bool on_progress(void *data, int step, uint64_t done, uint64_t total)
{
    const struct vxc_snapshot_progress *bar = data;

    return bar->on_progress(bar->data, (enum vxc_snapshot_step)step, done, total);
}

[[nodiscard]] static int fail(struct restore *r, int code)
{
    const int status = vxc_snapshot_fail(r->cli, &r->bar, code, &r->err);

    if (code == VXC_EEXISTS && vxc_cli_has(r->cli, VXC_OPTION_CONFIG)) {
        vxc_cli_print_message(r->cli, "stop the node and move the contents of %s elsewhere first",
                              r->target.data);
    }
    return status;
}

/* Running members do not need initial-cluster, so their configurations may lack it. Each member
 * restored without it would form its own single-node cluster. */
[[nodiscard]] static int check_initial_cluster_is_set(const struct restore *r,
                                                      const struct vxc_snapshot_metadata *info)
{
    const struct vxc_restore_target *t = &r->target;
    struct vxc_configuration saved;
    char id[VXC_CLUSTER_ID_TEXT_SIZE];

    if (t->members != NULL || t->discover != NULL ||
        vxc_configuration_decode(vxc_slice(info->configuration, info->configuration_size),
                                 &saved) != 0 ||
        saved.count <= 1) {
        return 0;
    }
    if (vxc_cli_has(r->cli, VXC_OPTION_CONFIG) &&
        (t->secret_file != NULL || t->node_id != 1 ||
         (t->cluster_id != NULL &&
          strcasecmp(t->cluster_id, id_text(info->cluster_id, id)) == 0))) {
        return vxc_cli_fail(
            r->cli, VXC_EXIT_USAGE,
            "the snapshot has %" PRIu32
            " members, but %s has no initial-cluster, so this node would become a single-node "
            "cluster: list all members there, or only this node if that is intended",
            saved.count, r->cli->value[VXC_OPTION_CONFIG]);
    }
    vxc_cli_print_message(
        r->cli,
        "warning: the snapshot has %" PRIu32
        " members, but without initial-cluster this node becomes a single-node cluster",
        saved.count);
    return 0;
}

[[nodiscard]] static int check_space(const char *data, uint64_t bytes, struct vxc_error *err)
{
    struct vxc_capacity disk = vxc_capacity_of_file_system(data);
    char parent[PATH_MAX];

    if (disk.total == 0) { /* the directory does not exist yet */
        (void)snprintf(parent, sizeof parent, "%s", data);
        disk = vxc_capacity_of_file_system(dirname(parent));
    }
    if (disk.total == 0 || disk.free >= bytes) {
        return 0;
    }
    return vxc_error_set(err, VXC_ENOSPC,
                         "%s: not enough disk space: the state needs %" PRIu64 " MiB, and %" PRIu64
                         " MiB are free",
                         data, bytes / VXC_MIB + 1, disk.free / VXC_MIB);
}

/* Exits with the status that the restore would have, as far as that is known without writing. */
[[nodiscard]] static int dry_run(struct restore *r)
{
    uint8_t cluster_id[VXC_SNAPSHOT_CLUSTER_ID_SIZE];
    struct vxc_snapshot_unpacked view;
    bool has_users = false;
    int rv = vxc_snapshot_unpacked_open(r->input.path, NULL, &r->bar.hooks, &view, &r->err);
    const struct vxc_snapshot_metadata info = view.info;

    vxc_progress_end(&r->bar);
    rv = rv != 0 ? rv : vxc_store_has_users(view.store, &has_users, &r->err);
    vxc_snapshot_unpacked_close(&view);
    rv = rv != 0 ? rv : vxc_restore_preview(&r->options, &info, cluster_id, &r->err);
    if (rv != 0) {
        return fail(r, rv);
    }
    rv = check_initial_cluster_is_set(r, &info);
    if (rv != 0) {
        return rv;
    }
    show_plan(r, &info, cluster_id, has_users);
    rv = vxc_snapshot_check_output_directory(r->target.data, &r->err);
    rv = rv != 0 ? rv : check_space(r->target.data, info.raw_bytes, &r->err);
    return rv != 0 ? fail(r, rv) : 0;
}

[[nodiscard]] static int restore_from(struct restore *r, struct vxc_snapshot_reader *reader)
{
    const struct vxc_restore_target *t = &r->target;
    struct vxc_restore_report report;
    struct vxc_restored_state state;
    int rv = vxc_restore_run(&r->options, reader, &report, &state, &r->err);

    vxc_progress_end(&r->bar);
    if (rv != VXC_OK) {
        return fail(r, rv);
    }
    if (state.has_users) {
        warn_of_restored_credentials();
    }
    if (t->owner_source != NULL && vxc_chown_root_files(t->data, t->user, t->group, &r->err) != 0) {
        return vxc_cli_fail(r->cli, VXC_EXIT_REFUSED,
                            "%s; the restore is otherwise complete: run chown -R %s %s",
                            r->err.text, t->owner, t->data);
    }
    show(r->cli, t, &report);
    report_owner(r, "belong");
    report_pinned_cluster_id(r, report.cluster_id);
    print_next_steps(r->cli, t, &state);
    return 0;
}

[[nodiscard]] static int restore(struct restore *r)
{
    struct vxc_snapshot_reader reader;
    int rv = vxc_snapshot_reader_open_file_or_pipe(r->input.path, &r->bar.hooks, &reader, &r->err);

    vxc_bar_clear(&r->bar.bar);
    if (rv != 0) {
        vxc_progress_end(&r->bar);
        return fail(r, rv);
    }
    rv = check_initial_cluster_is_set(r, &reader.info);
    if (rv == 0) {
        rv = restore_from(r, &reader);
    } else {
        vxc_progress_end(&r->bar);
    }
    vxc_snapshot_reader_close(&reader);
    return rv;
}

int vxc_run_snapshot_restore(struct vxc_cli *cli)
{
    struct restore r = {.cli = cli, .options = vxc_restore_options()};
    int rv = vxc_restore_target_read(cli, &r.target);

    rv = rv != 0 ? rv : vxc_snapshot_input(cli, cli->argv[0], &r.input);
    rv = rv != 0 ? rv : vxc_progress_begin(cli, &r.bar);
    if (rv == 0) {
        r.options.path = r.input.path;
        r.options.data = r.target.data;
        r.options.node_id = r.target.node_id;
        r.options.initial_cluster = r.target.members;
        r.options.data_of_progress = &r.bar.hooks;
        r.options.on_progress = on_progress;
        rv = vxc_cli_has(cli, VXC_OPTION_DRY_RUN) ? dry_run(&r) : restore(&r);
    }
    vxc_restore_target_free(&r.target);
    return rv;
}
