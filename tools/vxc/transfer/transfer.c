/* Imports maps, sets, multimaps, counters and namespaces from JSON lines (entry_line.h).
 *
 * An import validates its input (import/input.h) before it writes. A restore also checks that the
 * cluster will accept it (import/check.h), and then removes what --replace names.
 *
 * Hundreds of writes are in flight in one session, so each takes effect exactly once, even across
 * server restarts. Where order matters, two writes to one key are never in flight together, so the
 * later line wins.
 *
 * A key is appended to the --acked file when its put is acknowledged: literally, or as "base64:..."
 * if it was given as key64, contains a line break or begins with "base64:". All keys acknowledged
 * in one poll are written with one write(2).
 */
#include "base/check.h"
#include "base/error.h"
#include "base/limits.h"
#include "base/system/clock.h"
#include "client/payload/payload.h"

#include "tools/vxc/data/namespace.h"
#include "tools/vxc/import/check.h"
#include "tools/vxc/import/input.h"
#include "tools/vxc/text/cmdline.h"
#include "tools/vxc/text/progress.h"
#include "tools/vxc/text/terminal.h"
#include "tools/vxc/text/text.h"
#include "tools/vxc/transfer/transfer.h"
#include "tools/vxc/typed/typed.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

#define uthash_fatal(message) vxc_fatal("import: %s", message)
#include <uthash.h>

constexpr unsigned PIPELINE_DEFAULT = 512;
constexpr unsigned PIPELINE_MAX = 4000;                /* below the client's own limit */
constexpr unsigned INFLIGHT_BYTES_MAX = 16u * VXC_MIB; /* a single entry may exceed it */
constexpr unsigned PROGRESS_MS = 100;

/* ---- state ---- */

struct import;

struct pending_write {
    struct import *import;
    uint64_t line;
    size_t size;             /* counted against INFLIGHT_BYTES_MAX */
    struct vxc_buffer acked; /* the line for the --acked file */
    UT_hash_handle hh;       /* by key */
    int64_t number;          /* a counter's target value */
    bool is_ordered;
    bool is_object;
    size_t key_size;
    uint8_t key[]; /* see build_target_key() */
};

struct import {
    struct vxc_cli *cli;
    struct vxc_import_input input;
    struct vxc_import_size size_at_most; /* of the validated lines */
    struct vxc_typed typed;
    struct vxc_buffer untagged_lines; /* lines without valid type tags (import/check.h) */
    uint64_t pipeline;
    int acked_fd; /* -1 = none */
    struct vxc_buffer acked;
    struct pending_write *in_flight; /* the writes in flight whose order matters, hashed by key */
    size_t bytes_in_flight;
    uint64_t done;
    uint64_t progress_ms; /* time of the last acknowledgment, or of the start */
    uint64_t began_ms;
    uint64_t shown_ms;
    struct vxc_bar bar;
    struct vxc_buffer target_key; /* identifies the target of the line that is submitted next */
    bool has_removed;             /* existing data may be gone */
    bool has_written;             /* a write has taken effect, or its outcome is unknown */
    bool is_writing;              /* the removal is complete */
    int status;                   /* exit status of the first failure */
};

/* ---- lines ---- */

/* Whether the order of two lines with the same key matters. Additions to sets and multimaps
 * commute. */
static bool needs_write_order(const struct vxc_entry_line *p)
{
    return !p->is_object && (p->kind == VXC_ENTRY_OF_MAP || p->kind == VXC_ENTRY_OF_COUNTERS);
}

enum { IDENTITY_HEAD_SIZE = 4 };

/* Builds the key that identifies a line's target: u32 size of the map's name plus one (0 for a
 * counter), that name, and the entry's key. */
[[nodiscard]] static int build_target_key(struct import *import, const struct vxc_entry_line *p)
{
    struct vxc_buffer *out = &import->target_key;
    int rv;

    vxc_buffer_clear(out);
    rv = vxc_buffer_put_u32(out, p->kind == VXC_ENTRY_OF_COUNTERS ? 0 : (uint32_t)p->name.size + 1);
    rv = rv != VXC_OK ? rv : vxc_buffer_append(out, p->name.data, p->name.size);
    rv = rv != VXC_OK ? rv : vxc_buffer_append(out, p->key.data, p->key.size);
    return rv != VXC_OK ? vxc_cli_fail_code(import->cli, rv, "") : 0;
}

static struct vxc_bytes counter_name(const struct pending_write *entry)
{
    return vxc_bytes(entry->key + IDENTITY_HEAD_SIZE, entry->key_size - IDENTITY_HEAD_SIZE);
}

/* ---- acknowledgments ---- */

[[nodiscard]] static int make_acked_line(const struct vxc_entry_line *p, struct vxc_buffer *out)
{
    const struct vxc_slice key = vxc_slice_of(p->key);
    static const char prefix[] = "base64:";
    const size_t size = sizeof prefix - 1;
    const bool plain = !p->key64 && (key.size == 0 || memchr(key.data, '\n', key.size) == NULL) &&
                       !(key.size >= size && memcmp(key.data, prefix, size) == 0);
    int rv;

    if (plain) {
        rv = vxc_buffer_append(out, key.data, key.size);
    } else {
        rv = vxc_buffer_append(out, prefix, size);
        rv = rv != VXC_OK ? rv : vxc_base64_encode(out, key);
    }
    return rv != VXC_OK ? rv : vxc_buffer_put_u8(out, '\n');
}

/* Whether a write with this result is known to have had no effect. */
static bool is_rejection(int code)
{
    return code == VXC_EDENIED || code == VXC_ELIMIT || code == VXC_ENOSPC;
}

static void on_put(void *data, const struct vxc_reply *reply)
{
    struct pending_write *entry = data;
    struct import *import = entry->import;

    if (entry->is_ordered) {
        HASH_DEL(import->in_flight, entry);
    }
    import->bytes_in_flight -= entry->size;
    import->progress_ms = vxc_clock_now_ms();
    import->has_written = import->has_written || !is_rejection(reply->code);
    if (reply->code == VXC_OK) {
        import->done += !entry->is_object;
        if (import->acked_fd >= 0 &&
            vxc_buffer_append(&import->acked, entry->acked.data, entry->acked.size) != VXC_OK) {
            vxc_fatal("out of memory while recording acknowledged keys");
        }
    } else if (import->status == 0 && reply->code != VXC_ECANCELED) {
        import->status = vxc_cli_exit_status(import->cli, reply->code);
        (void)vxc_cli_fail(import->cli, import->status, "line %" PRIu64 ": %s", entry->line,
                           reply->message);
    }
    vxc_buffer_free(&entry->acked);
    free(entry);
}

/* An error fails the import. */
static void write_acked_keys(struct import *import)
{
    size_t at = 0;

    while (at < import->acked.size) {
        const ssize_t n = write(import->acked_fd, import->acked.data + at, import->acked.size - at);
        if (n < 0 && errno == EINTR) {
            continue;
        }
        if (n <= 0) {
            if (import->status == 0) {
                import->status =
                    vxc_cli_fail(import->cli, VXC_EXIT_REFUSED, "%s: %s",
                                 import->cli->value[VXC_OPTION_ACKED], strerror(errno));
            }
            break;
        }
        at += (size_t)n;
    }
    vxc_buffer_clear(&import->acked);
}

static bool is_target_in_flight(struct import *import)
{
    struct pending_write *found;
    vxc_check(import->target_key.data != NULL); /* set by build_target_key() */
    HASH_FIND(hh, import->in_flight, import->target_key.data, import->target_key.size, found);
    return found != NULL;
}

/* ---- counters ----
 *
 * A counter can be set only by compare-and-set. The first attempt expects 0; after a mismatch, the
 * import reads the value and retries.
 */

static void on_counter(void *data, const struct vxc_reply *reply);

[[nodiscard]] static int set_counter(struct pending_write *entry, int64_t expected)
{
    struct vxc_request cas = vxc_request(VXC_CALL_COUNTER_COMPARE_AND_SET);

    cas.name = counter_name(entry);
    cas.expected_number = expected;
    cas.number = entry->number;
    cas.timeout_ms = -1;
    return vxc_client_submit(entry->import->cli->client, &cas, entry, on_counter);
}

/* Completes an entry whose request could not be sent, as if it had been rejected. */
static void fail_entry(struct pending_write *entry, int code)
{
    const struct vxc_reply reply = {.code = code,
                                    .message = vxc_client_message(entry->import->cli->client)};
    on_put(entry, &reply);
}

static void on_counter_value(void *data, const struct vxc_reply *reply)
{
    int code;

    if (reply->code != VXC_OK) {
        on_put(data, reply);
        return;
    }
    code = set_counter(data, reply->number);
    if (code != VXC_OK) {
        fail_entry(data, code);
    }
}

static void on_counter(void *data, const struct vxc_reply *reply)
{
    struct pending_write *entry = data;
    struct vxc_request get = vxc_request(VXC_CALL_COUNTER_GET);
    int code;

    if (reply->code != VXC_OK || reply->found) {
        on_put(entry, reply);
        return;
    }
    get.name = counter_name(entry);
    get.timeout_ms = -1;
    code = vxc_client_submit(entry->import->cli->client, &get, entry, on_counter_value);
    if (code != VXC_OK) {
        fail_entry(entry, code);
    }
}

/* ---- writes ---- */

[[nodiscard]] static int submit_write(struct import *import, const struct vxc_entry_line *p,
                                      struct pending_write *entry)
{
    struct vxc_request write = vxc_import_request_of(&import->input, p);

    write.timeout_ms = -1; /* has_stalled() enforces the timeout */
    return vxc_client_submit(import->cli->client, &write, entry,
                             p->kind == VXC_ENTRY_OF_COUNTERS ? on_counter : on_put);
}

[[nodiscard]] static int submit(struct import *import, const struct vxc_entry_line *p)
{
    struct pending_write *entry = calloc(1, sizeof *entry + import->target_key.size);
    int rv;

    if (entry == NULL || (import->acked_fd >= 0 && make_acked_line(p, &entry->acked) != VXC_OK)) {
        free(entry);
        return vxc_cli_fail_code(import->cli, VXC_ENOMEM, "");
    }
    entry->import = import;
    entry->line = import->input.lines.number;
    entry->size = import->target_key.size + p->value.size;
    entry->is_ordered = needs_write_order(p);
    entry->is_object = p->is_object;
    entry->key_size = import->target_key.size;
    memcpy(entry->key, import->target_key.data, import->target_key.size);
    entry->number = p->number;
    rv = submit_write(import, p, entry);
    if (rv != VXC_OK) {
        vxc_buffer_free(&entry->acked);
        free(entry);
        return vxc_cli_fail(import->cli, vxc_cli_exit_status(import->cli, rv),
                            "line %" PRIu64 ": %s", import->input.lines.number,
                            vxc_client_message(import->cli->client));
    }
    if (entry->is_ordered) {
        HASH_ADD_KEYPTR(hh, import->in_flight, entry->key, entry->key_size, entry);
    }
    import->bytes_in_flight += entry->size;
    return 0;
}

/* ---- progress ---- */

static void show_progress(struct import *import)
{
    const uint64_t now = vxc_clock_now_ms();
    const uint64_t took_ms = now - import->began_ms;
    const double rate = took_ms == 0 ? 0 : (double)import->done * 1000 / (double)took_ms;
    char text[96];

    if (!import->bar.enabled || now - import->shown_ms < PROGRESS_MS) {
        return;
    }
    import->shown_ms = now;
    (void)snprintf(text, sizeof text, "  %" PRIu64 " entries  %.0f/s", import->done, rate);
    if (import->input.size == 0) {
        vxc_terminal_draw_status(text + 2);
    } else {
        vxc_bar_draw(&import->bar, "importing",
                     (double)import->input.lines.bytes_read / (double)import->input.size, text);
    }
}

/* ---- the import ---- */

/* Submits lines until the pipeline is full. Sets *wants_input if it ran out of buffered lines. */
static void submit_lines(struct import *import, struct vxc_entry_line *pending_line,
                         bool *wants_input)
{
    *wants_input = false;
    while (import->status == 0 && vxc_client_pending(import->cli->client) < import->pipeline &&
           import->bytes_in_flight < INFLIGHT_BYTES_MAX) {
        if (pending_line->object == NULL) {
            import->status = vxc_import_input_next(&import->input, pending_line);
            if (import->status != 0 || pending_line->object == NULL) {
                *wants_input = import->status == 0 && !import->input.lines.at_end;
                return;
            }
            import->status = build_target_key(import, pending_line);
            if (import->status == 0 && import->input.is_stream &&
                vxc_import_note_untagged_line(&import->untagged_lines, &import->input,
                                              pending_line)) {
                /* During the check, an earlier write may fail and set import->status. */
                const int rv =
                    vxc_import_check_untagged_lines(&import->untagged_lines, &import->input);

                import->status = import->status != 0 ? import->status : rv;
            }
        }
        if (import->status == 0 && needs_write_order(pending_line) && is_target_in_flight(import)) {
            return; /* the later line of a key waits for the earlier one */
        }
        if (import->status == 0 && pending_line->kind != VXC_ENTRY_OF_NAMESPACE) {
            import->status = submit(import, pending_line);
        }
        vxc_entry_line_free(pending_line);
    }
}

static bool has_stalled(struct import *import)
{
    return vxc_client_pending(import->cli->client) > 0 &&
           vxc_clock_now_ms() - import->progress_ms > import->cli->timeout_ms;
}

static void run_import(struct import *import)
{
    struct vxc_entry_line pending_line = {0};
    struct vxc_client *client = import->cli->client;

    for (;;) {
        bool wants_input;
        const bool idle = vxc_client_pending(client) == 0;
        submit_lines(import, &pending_line, &wants_input);
        if (idle) {
            import->progress_ms = vxc_clock_now_ms(); /* waiting for input is not a stall */
        }
        if (vxc_client_pending(client) == 0 && !wants_input &&
            (pending_line.object == NULL || import->status != 0)) {
            break;
        }
        if (vxc_cli_poll(import->cli, wants_input ? import->input.lines.fd : -1, PROGRESS_MS) &&
            import->status == 0) {
            import->status = vxc_import_input_read(&import->input);
        }
        write_acked_keys(import);
        if (import->status == 0) { /* writes in flight still complete, for an exact count */
            import->status = vxc_import_check_signal(&import->input);
        }
        show_progress(import);
        if (has_stalled(import)) {
            import->status = vxc_cli_fail(
                import->cli, VXC_EXIT_TIMEOUT,
                "no write was acknowledged for %" PRIu64
                " ms (%s); the outcome of the last %zu entries is unknown",
                import->cli->timeout_ms, vxc_client_message(client), vxc_client_pending(client));
            import->has_written = true;
            break;
        }
    }
    vxc_entry_line_free(&pending_line);
    vxc_terminal_erase_status();
}

[[nodiscard]] static int open_acked_file(struct import *import)
{
    const char *path = import->cli->value[VXC_OPTION_ACKED];

    import->acked_fd = -1;
    if (path != NULL) {
        import->acked_fd = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0666);
        if (import->acked_fd < 0) {
            return vxc_cli_fail(import->cli, VXC_EXIT_USAGE, "%s: %s", path, strerror(errno));
        }
    }
    return 0;
}

static void show_summary(struct import *import)
{
    static const char *const columns[] = {"imported", "seconds", NULL};
    const double seconds = (double)(vxc_clock_now_ms() - import->began_ms) / 1000;
    char text[32];

    if (import->cli->out.mode == VXC_OUT_JSON || import->cli->out.mode == VXC_OUT_JSONL) {
        (void)snprintf(text, sizeof text, "%.3f", seconds);
        vxc_out_begin_single(&import->cli->out, columns);
        vxc_out_u64(&import->cli->out, import->done);
        vxc_out_json(&import->cli->out, vxc_slice_of_string(text));
        vxc_out_end_row(&import->cli->out);
        vxc_out_end(&import->cli->out);
    } else {
        vxc_cli_print_message(import->cli, "%" PRIu64 " entries imported in %.1f s", import->done,
                              seconds);
    }
}

static uint32_t import_lease(const struct vxc_cli *cli)
{
    /* The session must outlast a server restart. */
    const uint64_t lease_ms = 2 * cli->timeout_ms + VXC_SESSION_TIMEOUT_MS_DEFAULT;
    return lease_ms < VXC_SESSION_TIMEOUT_MS_MAX ? (uint32_t)lease_ms : VXC_SESSION_TIMEOUT_MS_MAX;
}

/* Partly imported data is reported even with --quiet. */
static void report_incomplete(const struct import *import)
{
    struct vxc_buffer command = {0};

    if (!import->has_removed && !import->has_written) {
        vxc_cli_print_message(import->cli, "nothing was changed");
        return;
    }
    if (!import->is_writing) {
        vxc_cli_warn("some or all of the previous data may have been removed, and no entry was "
                     "written; it is safe to run the import again");
    } else {
        vxc_cli_warn(
            "the import stopped after %" PRIu64 " entries%s; it is safe to run the import again",
            import->done, import->has_removed ? ", and the previous data was removed" : "");
    }
    if (vxc_cmdline_put_current_command(&command, import->cli, NULL) == VXC_OK) {
        (void)fprintf(stderr, "vxc: to complete it, fix the cause and %s: %s\n",
                      import->input.is_file ? "run" : "supply the same input to",
                      (const char *)command.data);
    }
    vxc_buffer_free(&command);
}

static int measure_line(void *data, const struct vxc_entry_line *line)
{
    struct import *import = data;

    vxc_import_size_add(&import->size_at_most, &import->input, line);
    (void)vxc_import_note_untagged_line(&import->untagged_lines, &import->input, line);
    return 0;
}

static int check_and_run_import(struct import *import)
{
    struct vxc_import_input *input = &import->input;
    const bool is_restore = vxc_import_is_restore(input);
    int rv = is_restore ? vxc_import_check_permission(input) : 0;

    rv = rv != 0 ? rv : vxc_import_check_untagged_lines(&import->untagged_lines, input);
    rv = rv != 0 || !is_restore ? rv : vxc_import_check_capacity(input, import->size_at_most);
    rv = rv != 0 ? rv : vxc_import_input_rewind(input);
    rv = rv != 0 ? rv : vxc_transfer_remove_existing(input, &import->has_removed);
    if (rv == 0 && import->has_removed) {
        rv = vxc_import_await_space(input, import->size_at_most);
    }
    if (rv != 0) {
        return rv;
    }
    import->is_writing = true;
    import->progress_ms = vxc_clock_now_ms();
    vxc_bar_init(&import->bar, import->cli);
    run_import(import);
    return import->status != 0 ? import->status : vxc_import_input_check_end(input);
}

static int validate(struct import *import)
{
    return vxc_import_input_validate(&import->input, import, measure_line);
}

/* Runs `step` with signals delivered to input.signal_fd. Outside the steps, where vxc may wait for
 * an unreachable cluster, signals have their default effect. */
[[nodiscard]] static int run_catching_signals(struct import *import,
                                              int (*step)(struct import *import))
{
    sigset_t mask;
    int rv;

    (void)sigprocmask(SIG_BLOCK, NULL, &mask);
    rv = vxc_cli_open_signal_fd(import->cli, 0, &import->input.signal_fd);
    if (rv != 0) {
        return rv;
    }
    rv = step(import);
    if (rv != 0) {
        report_incomplete(import);
        vxc_import_input_print_remedy(&import->input);
    }
    (void)close(import->input.signal_fd);
    (void)sigprocmask(SIG_SETMASK, &mask, NULL);
    return rv;
}

/* Samples the existing entries, whose common type is the default for untyped lines. */
[[nodiscard]] static int sample_types(struct import *import)
{
    const struct vxc_import_input *input = &import->input;

    if (import->typed.encodes && input->kind != VXC_ENTRY_OF_NAMESPACE) {
        const struct vxc_request write =
            vxc_import_request_of(input, &(struct vxc_entry_line){.kind = input->kind});

        (void)vxc_typed_sample(&import->typed, &write);
    }
    return import->typed.status;
}

[[nodiscard]] static int import_all(struct import *import)
{
    int rv = sample_types(import);

    import->began_ms = vxc_clock_now_ms();
    rv = rv != 0 ? rv : run_catching_signals(import, validate);
    rv = rv != 0 ? rv : vxc_cli_open_session(import->cli, import_lease(import->cli));
    if (rv != 0) {
        return rv;
    }
    rv = run_catching_signals(import, check_and_run_import);
    if (rv != VXC_EXIT_TIMEOUT && rv != VXC_EXIT_UNREACHABLE) {
        /* if closing fails, the session expires anyway */
        (void)vxc_client_session_close(import->cli->client);
    }
    if (rv == 0) {
        show_summary(import);
    }
    return rv;
}

int vxc_run_import(struct vxc_cli *cli, enum vxc_entry_kind kind)
{
    struct import import = {.cli = cli,
                            .input = {.cli = cli, .kind = kind, .path = cli->argv[cli->argc - 1]},
                            .acked_fd = -1};
    int rv = vxc_cli_parse_count(cli, VXC_OPTION_PIPELINE, 1, PIPELINE_MAX, PIPELINE_DEFAULT,
                                 &import.pipeline);

    import.input.typed = &import.typed;
    rv = rv != 0 ? rv : vxc_typed_init(&import.typed, cli, kind != VXC_ENTRY_OF_SET, true);
    if (rv == 0 && vxc_cli_has(cli, VXC_OPTION_REPLACE)) {
        rv = vxc_cli_confirm(cli);
    }
    if (rv == 0 && kind == VXC_ENTRY_OF_NAMESPACE) {
        rv = vxc_namespace_set_from_argument(cli);
    } else if (rv == 0 && kind != VXC_ENTRY_OF_COUNTERS) {
        rv = vxc_cli_argument_bytes(cli, cli->argv[0], vxc_cli_has(cli, VXC_OPTION_NAME64), false,
                                    &import.input.name);
    }
    if (rv != 0) {
        return rv;
    }
    rv = vxc_import_input_open(&import.input);
    rv = rv != 0 ? rv : open_acked_file(&import);
    rv = rv != 0 ? rv : import_all(&import);
    vxc_client_free(cli->client); /* cancels pending writes while their callbacks can run */
    cli->client = NULL;
    write_acked_keys(&import);
    if (import.acked_fd >= 0 && close(import.acked_fd) != 0 && rv == 0) {
        rv = vxc_cli_fail(cli, VXC_EXIT_REFUSED, "%s: %s", cli->value[VXC_OPTION_ACKED],
                          strerror(errno));
    }
    vxc_buffer_free(&import.acked);
    vxc_buffer_free(&import.target_key);
    vxc_import_free_untagged_lines(&import.untagged_lines);
    vxc_typed_deinit(&import.typed);
    vxc_import_input_close(&import.input);
    return rv;
}

int vxc_run_map_import(struct vxc_cli *cli)
{
    return vxc_run_import(cli, VXC_ENTRY_OF_MAP);
}
