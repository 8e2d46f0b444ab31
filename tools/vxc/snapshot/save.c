/* vxc snapshot save: downloads a snapshot (node/data/snapshot_download.h). A file is verified
 * before it is renamed into place. A stream gets the bytes as they arrive, so its reader must check
 * the exit status.
 */
#include "base/error.h"
#include "base/system/clock.h"
#include "base/system/thread.h"

#include "client/failure.h"
#include "node/data/snapshot_download.h"
#include "storage/snapshot/atomic_file.h"
#include "storage/snapshot/snapshot.h"
#include "tools/vxc/cli.h"
#include "tools/vxc/snapshot/pipe.h"
#include "tools/vxc/snapshot/snapshot.h"

#include <inttypes.h>
#include <poll.h>
#include <signal.h>

enum {
    SIGNAL_MS = 50,      /* between checks for a signal, while a response is awaited */
    KEEP_ALIVE_MS = 500, /* between requests to the node, while the pipe is full */
};

struct save {
    struct vxc_cli *cli;
    struct vxc_progress_bar bar;
    const char *path; /* NULL when writing to a stream */
    struct vxc_atomic_file file;
    struct vxc_snapshot_pipe pipe;
    struct vxc_snapshot_download download;
    struct vxc_buffer piece, record; /* reply values: of the last read, and of other requests */
    struct vxc_buffer *awaited;      /* the buffer for the request in flight, or NULL */
    uint64_t called_ms;              /* when the last request was sent */
    struct vxc_error remote_err;     /* error of the last request */
    bool is_local_error;             /* the error concerns the destination, not the node */
    int code;
    struct vxc_error err;
};

/* ---- the node ---- */

[[nodiscard]] static int show_progress(struct save *s, struct vxc_error *err)
{
    const struct vxc_snapshot_record *r = &s->download.snapshot;
    const struct vxc_snapshot_progress *bar = &s->bar.hooks;
    const int step = r->step < VXC_SNAPSHOT_CHECKING ? r->step : VXC_SNAPSHOT_CHECKING;
    const bool should_continue =
        r->ready ? bar->on_progress(bar->data, VXC_SNAPSHOT_DOWNLOADING, s->download.offset,
                                    r->file_bytes)
                 : bar->on_progress(bar->data, (enum vxc_snapshot_step)step,
                                    r->done < r->total ? r->done : r->total, r->total);

    return should_continue ? 0 : vxc_error_set(err, VXC_ECANCELED, "interrupted");
}

static void on_reply(void *data, const struct vxc_reply *reply)
{
    struct save *s = data;

    if (reply->code != 0) {
        (void)vxc_error_set(&s->remote_err, reply->code, "%s", reply->message);
    } else if (s->awaited != NULL &&
               vxc_buffer_append(s->awaited, reply->value.data, reply->value.size) != 0) {
        (void)vxc_error_set(&s->remote_err, VXC_ENOMEM, "out of memory");
    }
    s->awaited = NULL;
}

static int call_interruptibly(void *data, const struct vxc_request *request,
                              struct vxc_bytes *value, struct vxc_error *err)
{
    struct save *s = data;
    struct vxc_buffer *buffer =
        request->operation == VXC_CALL_SNAPSHOT_READ ? &s->piece : &s->record;
    int rv;

    vxc_buffer_clear(buffer);
    s->awaited = buffer;
    s->remote_err.code = 0;
    s->called_ms = vxc_clock_now_ms();
    rv = vxc_client_submit(s->cli->client, request, s, on_reply);
    if (rv != 0) {
        return vxc_error_set(err, rv, "%s", vxc_client_message(s->cli->client));
    }
    while (rv == 0 && s->awaited != NULL) {
        (void)vxc_client_wait(s->cli->client, SIGNAL_MS);
        rv = show_progress(s, err);
    }
    if (rv == 0 && s->remote_err.code != 0) {
        *err = s->remote_err;
        rv = err->code;
    }
    *value = (struct vxc_bytes){buffer->data, buffer->size};
    return rv;
}

static int sleep_and_show_progress(void *data, unsigned ms, struct vxc_error *err)
{
    if (ms != 0) {
        (void)poll(NULL, 0, (int)ms); /* a signal may shorten it */
    }
    return show_progress(data, err);
}

/* ---- the destination ---- */

static bool on_full_pipe(void *data)
{
    struct save *s = data;

    s->code = vxc_clock_now_ms() - s->called_ms < KEEP_ALIVE_MS
                  ? show_progress(s, &s->err)
                  : vxc_snapshot_download_poll_status(&s->download, &s->err);
    return s->code == 0;
}

static int write_piece(void *data, const void *bytes, size_t size, struct vxc_error *err)
{
    struct save *s = data;
    struct vxc_error own = {0};
    const int rv = s->path != NULL
                       ? vxc_atomic_file_write(&s->file, bytes, size, &own)
                       : vxc_snapshot_pipe_write(&s->pipe, bytes, size, on_full_pipe, s, &own);

    if (rv != 0 && s->code == 0) {
        s->is_local_error = true;
        *err = own;
        return rv;
    }
    return s->code;
}

[[nodiscard]] static int download(struct save *s, enum vxc_snapshot_codec compression)
{
    if (s->path != NULL) {
        int rv;

        vxc_atomic_file_close(&s->file);
        rv = vxc_atomic_file_open_destination(&s->file, s->path, &s->err);
        s->is_local_error = rv != 0;
        if (rv != 0) {
            return rv;
        }
    }
    return vxc_snapshot_download_run(&s->download, compression, &s->err);
}

/* The node discards a snapshot when the connection closes, so the download then restarts. It fails
 * instead if bytes have already gone to a stream, or if no attempt has gotten further than the
 * earlier ones within the timeout. */
[[nodiscard]] static int download_with_restarts(struct save *s, enum vxc_snapshot_codec compression)
{
    uint64_t farthest = 0;
    uint64_t advanced_ms = 0;

    for (;;) {
        const int rv = download(s, compression);

        if (advanced_ms == 0 || s->download.offset > farthest) {
            farthest = s->download.offset;
            advanced_ms = s->called_ms;
        }
        if (rv != VXC_ENOTFOUND || s->is_local_error || s->pipe.written != 0 ||
            vxc_clock_now_ms() - advanced_ms >= s->cli->timeout_ms) {
            return rv;
        }
        s->code = 0;
        vxc_bar_clear(&s->bar.bar);
        vxc_cli_print_message(s->cli,
                              "the connection to the node was lost; starting the snapshot again");
    }
}

/* ---- the command ---- */

[[nodiscard]] static int fail(struct save *s)
{
    int rv;

    if (s->path == NULL && s->is_local_error && s->code == VXC_ECLOSED) {
        return vxc_cli_fail(s->cli, VXC_EXIT_SIGNAL + SIGPIPE, "%s", s->err.text);
    }
    if (s->path == NULL && !s->is_local_error && s->pipe.written > 0) {
        (void)vxc_error_prefix(&s->err, "the snapshot on %s is incomplete", s->pipe.name);
    }
    if (s->is_local_error || s->code == VXC_ECANCELED) {
        return vxc_snapshot_fail(s->cli, &s->bar, s->code, &s->err);
    }
    if (s->code == VXC_ENOTFOUND) {
        return vxc_cli_fail(s->cli, VXC_EXIT_REFUSED, "%s", s->err.text);
    }
    rv = vxc_cli_fail_code(s->cli, s->code, s->err.text);
    if (vxc_client_failure_cause(s->cli->client, s->code) == VXC_FAILURE_UNSUPPORTED) {
        vxc_cli_print_message(s->cli, "to save a snapshot first, use the vxc of that release");
    } else if (rv == VXC_EXIT_UNREACHABLE) {
        vxc_cli_print_message(s->cli,
                              "if the node is stopped or its cluster has permanently lost quorum, "
                              "save from its files with --data DIR");
    }
    return rv;
}

[[nodiscard]] static int save(struct save *s, enum vxc_snapshot_codec compression)
{
    int rv;

    vxc_thread_lower_priority(); /* yield to a node on the same machine */
    s->download = (struct vxc_snapshot_download){.data = s,
                                                 .call = call_interruptibly,
                                                 .put = write_piece,
                                                 .pause = sleep_and_show_progress};
    s->code = download_with_restarts(s, compression);
    if (s->code == 0) {
        s->is_local_error = true;
        s->code = s->path != NULL ? vxc_snapshot_verify_and_publish(&s->file, s->download.sha256,
                                                                    &s->bar.hooks, &s->err)
                                  : vxc_snapshot_pipe_end(&s->pipe, &s->bar.hooks, &s->err);
    }
    vxc_atomic_file_close(&s->file);
    vxc_progress_end(&s->bar);
    if (s->code == 0) {
        vxc_cli_print_message(s->cli, "%s: %" PRIu64 " bytes, index %" PRIu64,
                              s->path == NULL ? s->pipe.name : s->path, s->download.offset,
                              s->download.snapshot.index);
    }
    rv = s->code == 0 ? VXC_EXIT_DONE : fail(s);
    if (s->code != 0 ||
        s->awaited != NULL) { /* closing discards the snapshot and any pending request */
        vxc_client_free(s->cli->client);
        s->cli->client = NULL;
    }
    vxc_buffer_free(&s->piece);
    vxc_buffer_free(&s->record);
    return rv;
}

int vxc_run_snapshot_save(struct vxc_cli *cli)
{
    enum vxc_snapshot_codec compression;
    struct save s = {.cli = cli, .path = cli->argv[0], .file = {.fd = -1}};
    int rv = vxc_snapshot_parse_compression(cli, &compression);

    if (rv != 0) {
        return rv;
    }
    if (vxc_cli_has(cli, VXC_OPTION_DATA)) {
        return vxc_run_snapshot_save_offline(cli, compression);
    }
    rv = vxc_snapshot_pipe_open(cli, s.path, &s.pipe);
    s.path = s.pipe.name != NULL ? NULL : s.path;
    rv = rv != 0 ? rv : vxc_cli_ensure_client(cli);
    rv = rv != 0 ? rv : vxc_progress_begin(cli, &s.bar);
    if (rv == 0) {
        rv = save(&s, compression);
    }
    vxc_snapshot_pipe_close(&s.pipe);
    return rv;
}
