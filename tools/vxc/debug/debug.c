/* vxc debug: collects the diagnostics, writes the archive and lists its contents for review. */
#include "tools/vxc/debug/debug.h"

#include "base/error.h"
#include "base/memory.h"
#include "base/system/clock.h"
#include "storage/snapshot/atomic_file.h"
#include "tools/vxc/text/terminal.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

enum {
    PART_TIMEOUT_MS = 4000,
    STATUS_INTERVAL_MS = 3000, /* between the two status polls, to reveal a lack of progress */
};

/* The parts that inspect this host. Each runs in a subprocess, so a hung disk loses only that
 * part. */
static const struct part {
    const char *name;
    const char *description;
    void (*write)(void *data, FILE *out);
} parts[] = {
    {"options.txt", "the node's options and their sources", vxc_debug_write_options},
    {"process.txt", "threads, limits and memory of the process", vxc_debug_write_process},
    {"log.txt", "recent server log, with names and keys redacted", vxc_debug_write_log},
    {"files.txt", "file sizes and times in the data directory", vxc_debug_write_files},
    {"state.txt", "LMDB statistics: pages, rows, readers", vxc_debug_write_state},
    {"machine.txt", "versions, limits and memory of this host", vxc_debug_write_machine},
};

enum { PARTS = sizeof parts / sizeof parts[0], FILES_MAX = PARTS + 4 };

struct debug_bundle {
    struct vxc_cli *cli;
    struct vxc_doctor doctor;
    const char *path; /* "-" = standard output */
    char default_path[64];
    char directory[48];
    struct {
        const char *name, *description;
        struct vxc_buffer bytes;
    } files[FILES_MAX];
    size_t count;
};

/* ---- gathering ---- */

static struct vxc_buffer *add_file(struct debug_bundle *g, const char *name,
                                   const char *description)
{
    g->files[g->count].name = name;
    g->files[g->count].description = description;
    return &g->files[g->count++].bytes;
}

/* If memory runs out, the file stays empty. */
static void add_json(struct debug_bundle *g, const char *name, const char *description,
                     json_t *value)
{
    char *text = vxc_redact_json(value) ? json_dumps(value, JSON_INDENT(1)) : NULL;
    struct vxc_buffer *bytes = add_file(g, name, description);

    if (text != NULL) {
        (void)vxc_buffer_append(bytes, text, strlen(text));
        (void)vxc_buffer_put_u8(bytes, '\n');
    }
    free(text);
    json_decref(value);
}

/* The full status of each member, with the current time. */
static json_t *status_json(const struct vxc_status_poll *status_poll)
{
    json_t *list = json_array();
    char time_text[VXC_UTC_TEXT_SIZE];

    vxc_utc_text((int64_t)time(NULL), time_text);
    for (size_t i = 0; i < status_poll->count; i++) {
        const struct vxc_status_poll_row *row = &status_poll->rows[i];

        (void)json_array_append_new(list,
                                    json_pack("{s:I, s:s, s:O?}", "id", (json_int_t)row->id,
                                              "address", row->address, "status", row->status));
    }
    return json_pack("{s:s, s:o}", "time", time_text, "members", list);
}

static void add_host_diagnostics(struct debug_bundle *g)
{
    for (size_t i = 0; i < PARTS; i++) {
        struct vxc_buffer *bytes = add_file(g, parts[i].name, parts[i].description);
        const enum vxc_subprocess_result result =
            vxc_subprocess_run(parts[i].write, &g->doctor, PART_TIMEOUT_MS, bytes);

        if (result != VXC_SUBPROCESS_DONE) {
            static const char hangs[] =
                "\nincomplete: timed out after 4 s; the disk may be unresponsive\n";
            static const char crashed[] =
                "\nincomplete: the reader was killed by a signal; the data may be corrupt\n";
            const char *why = result == VXC_SUBPROCESS_TIMED_OUT ? hangs : crashed;

            (void)vxc_buffer_append(bytes, why, strlen(why));
            vxc_cli_print_message(g->cli, "%s is incomplete: %s", parts[i].name,
                                  result == VXC_SUBPROCESS_TIMED_OUT
                                      ? "collecting it timed out"
                                      : "the reader was killed by a signal");
        }
    }
}

[[nodiscard]] static int gather_diagnostics(struct debug_bundle *g)
{
    struct vxc_status_poll *status_poll = &g->doctor.status_poll;
    int rv = vxc_doctor_run_checks(&g->doctor, g->cli);
    const uint64_t began_ms = vxc_clock_now_ms();

    if (rv != 0) {
        return rv;
    }
    add_json(g, "status-1.json", "status of all members", status_json(status_poll));
    add_json(g, "doctor.json", "findings of vxc doctor", vxc_doctor_json(&g->doctor));
    add_host_diagnostics(g);
    if (g->cli->client != NULL) {
        const uint64_t took_ms = vxc_clock_now_ms() - began_ms;

        if (g->doctor.status != NULL || g->doctor.members.count > 0) {
            (void)poll(NULL, 0,
                       took_ms < STATUS_INTERVAL_MS ? (int)(STATUS_INTERVAL_MS - took_ms) : 0);
        }
        vxc_status_poll_free(status_poll);
        g->doctor.status = NULL; /* it pointed into the freed poll */
        rv = vxc_poll_once(g->cli, &g->doctor.members, status_poll);
        add_json(g, "status-2.json", "status of all members a few seconds later",
                 status_json(status_poll));
    }
    return rv;
}

/* ---- writing ---- */

[[nodiscard]] static int open_archive(const struct debug_bundle *g, struct vxc_atomic_file *file,
                                      int *fd)
{
    struct vxc_error err = {0};
    struct stat status;

    if (strcmp(g->path, "-") != 0) {
        if (lstat(g->path, &status) == 0) {
            return vxc_cli_fail(g->cli, VXC_EXIT_REFUSED,
                                "%s: %s; remove it or choose another name", g->path,
                                strerror(EEXIST));
        }
        if (vxc_atomic_file_open_destination(file, g->path, &err) != 0) {
            return vxc_cli_fail(g->cli, VXC_EXIT_REFUSED, "%s", err.text);
        }
        *fd = fcntl(file->fd, F_DUPFD_CLOEXEC, 0);
    } else if (vxc_is_terminal(stdout)) {
        return vxc_cli_fail(
            g->cli, VXC_EXIT_USAGE,
            "cannot write an archive to a terminal; specify a file or redirect the output");
    } else {
        *fd = dup(STDOUT_FILENO);
    }
    if (*fd < 0) {
        return vxc_cli_fail(g->cli, VXC_EXIT_REFUSED, "%s: %s", g->path, strerror(errno));
    }
    return 0;
}

[[nodiscard]] static int write_archive(struct debug_bundle *g, int fd)
{
    struct vxc_archive *archive = vxc_archive_begin(fd, g->directory);
    int error;

    if (archive == NULL) {
        return vxc_cli_fail_code(g->cli, VXC_ENOMEM, "");
    }
    for (size_t i = 0; i < g->count; i++) {
        vxc_archive_add(archive, g->files[i].name, vxc_buffer_slice(&g->files[i].bytes));
    }
    error = vxc_archive_end(archive);
    return error == 0 ? 0
                      : vxc_cli_fail(g->cli, VXC_EXIT_REFUSED, "%s: %s", g->path, strerror(error));
}

/* Lists the contents, so that the user can decide whether to share the archive. */
static void print_summary(const struct debug_bundle *g)
{
    for (size_t i = 0; i < g->count; i++) {
        vxc_cli_print_message(g->cli, "  %-14s %8zu bytes  %s", g->files[i].name,
                              g->files[i].bytes.size, g->files[i].description);
    }
    vxc_cli_print_message(g->cli,
                          "the archive contains host names, addresses and file paths, but no keys, "
                          "values, secrets, or names of maps, locks and users");
    if (access(g->doctor.data_dir, X_OK) != 0) {
        vxc_cli_print_message(
            g->cli,
            "no permission to read %s; for a complete archive, run as root or as the user "
            "that runs vxcd",
            g->doctor.data_dir);
    }
    if (strcmp(g->path, "-") != 0) {
        vxc_cli_print_message(g->cli, "review it before you share it: tar -xzf %s && less %s/*",
                              g->path, g->directory);
    }
}

static void choose_archive_name(struct debug_bundle *g)
{
    const time_t now = time(NULL);
    struct tm utc;

    (void)gmtime_r(&now, &utc);
    (void)strftime(g->directory, sizeof g->directory, "vxc-debug-%Y%m%dT%H%M%SZ", &utc);
    (void)snprintf(g->default_path, sizeof g->default_path, "%s.tar.gz", g->directory);
    g->path = g->cli->argc > 0 ? g->cli->argv[0] : g->default_path;
}

static int run(struct vxc_cli *cli)
{
    struct debug_bundle *g = vxc_calloc(1, sizeof *g);
    struct vxc_atomic_file file = {.fd = -1};
    struct vxc_error err = {0};
    int fd = -1;
    int rv;

    if (g == NULL) {
        return vxc_cli_fail_code(cli, VXC_ENOMEM, "");
    }
    g->cli = cli;
    choose_archive_name(g);
    rv = open_archive(g, &file, &fd); /* first, to fail early */
    if (rv == 0) {
        rv = gather_diagnostics(g);
        if (rv == 0) {
            rv = write_archive(g, fd);
        } else {
            (void)close(fd); /* nothing was written */
        }
    }
    if (rv == 0 && file.fd >= 0 &&
        (vxc_atomic_file_flush(&file, &err) != 0 || vxc_atomic_file_publish(&file, &err) != 0)) {
        rv = vxc_cli_fail(cli, VXC_EXIT_REFUSED, "%s", err.text);
    }
    vxc_atomic_file_close(&file);
    if (rv == 0) {
        print_summary(g);
        if (strcmp(g->path, "-") != 0) {
            vxc_out_plain(&cli->out, vxc_slice_of_string(g->path));
            vxc_out_plain(&cli->out, vxc_slice_of_string("\n"));
        }
        rv = vxc_doctor_exit_status(&g->doctor, rv);
    }
    vxc_doctor_free(&g->doctor);
    for (size_t i = 0; i < g->count; i++) {
        vxc_buffer_free(&g->files[i].bytes);
    }
    vxc_free(g);
    return rv;
}

const struct vxc_cli_command vxc_debug_commands[] = {
    {.name = "",
     .arguments = "[FILE]",
     .help = "collect diagnostics into an archive for a bug report",
     .details = "Writes a .tar.gz file with the status of all members, the findings of vxc doctor, "
                "the node's options and recent server log, and details of the host. It contains "
                "addresses and file paths, but no keys, values or secrets.\n"
                "FILE defaults to vxc-debug-TIME.tar.gz, and \"-\" is standard output. An existing "
                "file is never overwritten.",
     .example = "vxc debug\n"
                "vxc debug --data /var/lib/vertx-cluster report.tar.gz",
     .option_help =
         VXC_OPTION_HELP({VXC_OPTION_DATA, "data directory of the node, which may be stopped or "
                                           "unresponsive; default: that of the local node"}),
     .args_max = 1,
     .options = VXC_OPTION_BIT(DATA),
     .connects_with_data = true,
     .run = run},
    {0},
};
