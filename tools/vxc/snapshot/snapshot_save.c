/* snapshot save: the node makes an image of its state and this run fetches it. Into a file: written
 * aside → flush → read back and compared with what the node says → rename (aside.h). To a
 * stream: as it comes, and whoever reads it has to look at the exit status (snapshot_pipe.h). */
#include "base/clock.h"
#include "base/error.h"
#include "base/thread.h"

#include "storage/image/aside.h"
#include "storage/image/image.h"
#include "tools/vxc/cli.h"
#include "tools/vxc/snapshot/snapshot.h"
#include "tools/vxc/snapshot/snapshot_pipe.h"

#include <inttypes.h>
#include <signal.h>

enum {
    SIGNAL_MS = 50,          /* between looks for a signal, while nothing else happens */
    LOOK_MS = 20,            /* between questions whether it is ready */
    HOLD_MS = 10000,         /* and then, for a reader that takes nothing: the node forgets an image
                                that nobody asks for */
    READ_SIZE = 64 * 1024,   /* so that the node's turns stay short for others: it may answer all */
    READS_UNDER_WAY_MAX = 8, /* in one */
    /* One read at a time keeps up with the node while no more than this remains to be requested. */
    BACKLOG_BYTES = 4 * 1024 * 1024,
};

struct save;

/* One read under way. */
struct piece {
    struct save *save; /* NULL: free */
    uint64_t offset;
    uint32_t size;
};

struct save {
    struct vxc_cli *cli;
    struct vxc_progress_bar bar;
    const char *path; /* NULL: to a stream */
    struct vxc_aside aside;
    struct vxc_snapshot_pipe pipe;
    bool answered;                    /* the question about the image under way */
    struct vxc_snapshot_record image; /* as the node said last; its sha256 is the next: */
    uint8_t sha256[VXC_IMAGE_SHA256_SIZE];
    struct piece pieces[READS_UNDER_WAY_MAX];
    uint64_t asked;     /* bytes of the file asked for */
    uint64_t taken;     /* and here */
    uint64_t looked_ms; /* when the node was last asked how far it is */
    int code;
    bool local; /* it is our side that failed */
    struct vxc_error err;
};

/* ---- where it goes ---- */

/* What our side says: 0, or a failure that has its text already. */
static int settle(struct save *s, int rv)
{
    s->local = rv != 0;
    return s->code = rv;
}

static int take(struct save *s, uint64_t at, struct vxc_bytes bytes)
{
    return settle(s, s->path == NULL
                         ? vxc_snapshot_pipe_put(&s->pipe, bytes.data, bytes.size, &s->err)
                         : vxc_aside_write(&s->aside, at, bytes.data, bytes.size, &s->err));
}

/* What came and is not on its way to the disk or to a reader. */
static size_t left(const struct save *s)
{
    return s->path == NULL ? vxc_snapshot_pipe_left(&s->pipe) : 0;
}

/* All of it is on the disk, is whole, and is what the node has. */
static int check_part(struct save *s)
{
    struct vxc_image_info info;
    int rv = settle(s, vxc_aside_flush(&s->aside, &s->err));

    if (rv != 0) {
        return rv;
    }
    rv = vxc_image_inspect_aside(&s->aside, &s->bar.hooks, &info, &s->err);
    if (rv == 0 && (info.file_bytes != s->image.file_bytes ||
                    memcmp(info.sha256, s->sha256, sizeof info.sha256) != 0)) {
        rv = vxc_error_set(&s->err, VXC_ECORRUPT,
                           "%s: checksum mismatch: the file differs from the node's snapshot",
                           s->path);
    }
    return s->code = rv;
}

static int finish(struct save *s)
{
    if (s->path == NULL) {
        return settle(s, vxc_snapshot_pipe_end(&s->pipe, s->sha256, &s->bar.hooks, &s->err));
    }
    return check_part(s) != 0 ? s->code : settle(s, vxc_aside_publish(&s->aside, &s->err));
}

/* ---- the node ---- */

static int show_progress(struct save *s, enum vxc_image_step step, uint64_t done, uint64_t total)
{
    if (s->code == 0 && !s->bar.hooks.on_progress(s->bar.hooks.data, step, done, total)) {
        s->code = vxc_error_set(&s->err, VXC_ECANCELED, "interrupted");
    }
    return s->code;
}

static void on_image(void *data, const struct vxc_reply *reply)
{
    struct save *s = data;
    struct vxc_snapshot_record *image = &s->image;

    s->answered = true;
    if (s->code != 0) {
        return; /* the first failure counts */
    }
    if (reply->code != 0) {
        s->code = vxc_error_set(&s->err, reply->code, "%s", reply->message);
    } else if (vxc_snapshot_record_read(reply->value, image) != 0 ||
               (image->ready && image->sha256.size != sizeof s->sha256)) {
        s->code = vxc_error_set(&s->err, VXC_EPROTO,
                                "the node sent an invalid response to the snapshot request");
    } else if (image->ready) {
        memcpy(s->sha256, image->sha256.data, sizeof s->sha256);
    }
}

/* The steps of the node, as far as it said. */
static int show_image(struct save *s)
{
    const struct vxc_snapshot_record *image = &s->image;

    return show_progress(
        s, image->step < VXC_IMAGE_CHECKING ? (enum vxc_image_step)image->step : VXC_IMAGE_CHECKING,
        image->done < image->total ? image->done : image->total, image->total);
}

static void ask_image(struct save *s, const struct vxc_request *request)
{
    int rv = vxc_client_submit(s->cli->client, request, s, on_image);

    s->answered = rv != 0;
    if (rv != 0) {
        s->code = vxc_error_set(&s->err, rv, "%s", vxc_client_message(s->cli->client));
    }
}

static void begin_image(struct save *s, enum vxc_image_compression compression)
{
    struct vxc_request request = vxc_request(VXC_CALL_SNAPSHOT_BEGIN);

    request.what = (int)compression;
    ask_image(s, &request);
}

/* Asks how far the node is, when the last question is answered and a while ago. */
static void look_at_image(struct save *s)
{
    const uint64_t now_ms = vxc_clock_ms(vxc_clock_system());
    struct vxc_request request = vxc_request(VXC_CALL_SNAPSHOT_GET);

    if (s->answered && now_ms - s->looked_ms >= (s->image.ready ? HOLD_MS : LOOK_MS)) {
        s->looked_ms = now_ms;
        request.id = s->image.id;
        ask_image(s, &request);
    }
}

static void on_piece(void *data, const struct vxc_reply *reply)
{
    struct piece *piece = data;
    struct save *s = piece->save;

    piece->save = NULL;
    if (s->code != 0) {
        return; /* the first failure counts */
    }
    if (reply->code != 0) {
        s->code = vxc_error_set(&s->err, reply->code, "%s", reply->message);
    } else if (reply->value.size != piece->size) {
        s->code = vxc_error_set(&s->err, VXC_EPROTO,
                                "the node sent %zu bytes of the snapshot instead of %" PRIu32,
                                reply->value.size, piece->size);
    } else if (take(s, piece->offset, reply->value) == 0) {
        s->taken += piece->size; /* one connection's answers come in the order of the questions */
    }
}

static void ask_piece(struct save *s, struct piece *piece, uint32_t size)
{
    struct vxc_request request = vxc_request(VXC_CALL_SNAPSHOT_READ);
    int rv;

    *piece = (struct piece){.save = s, .offset = s->asked, .size = size};
    request.id = s->image.id;
    request.number = (int64_t)piece->offset;
    request.limit_bytes = piece->size;
    rv = vxc_client_submit(s->cli->client, &request, piece, on_piece);
    if (rv != 0) {
        piece->save = NULL;
        s->code = vxc_error_set(&s->err, rv, "%s", vxc_client_message(s->cli->client));
    }
    s->asked += piece->size;
}

/* Asks for what the node has written and nobody asked for: whole pieces while it still writes, and
 * none while a reader has yet to take what came. A batch of reads delays the node's other clients,
 * so they are pipelined only when that shortens the save. */
static void ask_pieces(struct save *s)
{
    const bool keeps_up = !s->image.ready && s->image.file_bytes - s->asked <= BACKLOG_BYTES;

    for (size_t i = 0; s->code == 0 && i < (keeps_up ? 1 : READS_UNDER_WAY_MAX); i++) {
        const uint64_t more = s->image.file_bytes - s->asked;

        if (more == 0 || (more < READ_SIZE && !s->image.ready) || left(s) > READ_SIZE) {
            return;
        }
        if (s->pieces[i].save == NULL) {
            ask_piece(s, &s->pieces[i], more < READ_SIZE ? (uint32_t)more : READ_SIZE);
        }
    }
}

static void wait_for_more(struct save *s)
{
    const int timeout_ms = s->image.ready ? SIGNAL_MS : LOOK_MS;

    if (s->path != NULL) {
        (void)vxc_client_wait(s->cli->client, timeout_ms);
        return;
    }
    if (s->code == 0) {
        int rv = vxc_snapshot_pipe_wait(&s->pipe, s->cli->client, timeout_ms, &s->err);

        if (rv != 0) {
            (void)settle(s, rv);
        }
    }
}

/* The node makes the image, and what it has of it is fetched meanwhile. Waits so that a signal is
 * noticed. */
static int fetch(struct save *s, enum vxc_image_compression compression)
{
    begin_image(s, compression);
    while (s->code == 0 && (!s->image.ready || s->taken < s->image.file_bytes || left(s) > 0)) {
        look_at_image(s);
        ask_pieces(s);
        if (s->code == 0) {
            wait_for_more(s);
        }
        (void)(s->image.ready ? show_progress(s, VXC_IMAGE_FETCHING, s->taken, s->image.file_bytes)
                              : show_image(s));
    }
    return s->code;
}

/* Its room in the node is free earlier so; without it, when the connection ends. */
static void give_back(struct save *s)
{
    struct vxc_request request = vxc_request(VXC_CALL_SNAPSHOT_END);

    request.id = s->image.id;
    (void)vxc_client_call(s->cli->client, &request, NULL);
}

/* ---- all of it ---- */

static int fail(struct save *s)
{
    int rv;

    if (s->path == NULL && s->local && s->code == VXC_ECLOSED) {
        return vxc_cli_fail(s->cli, VXC_EXIT_SIGNAL + SIGPIPE, "%s", s->err.text);
    }
    if (s->path == NULL && !s->local && s->taken > 0) {
        (void)vxc_error_prefix(&s->err, "the snapshot on %s is incomplete", s->pipe.name);
    }
    if (s->local || s->code == VXC_ECANCELED) {
        return vxc_snapshot_fail(s->cli, &s->bar, s->code, &s->err);
    }
    if (s->code == VXC_ENOTFOUND) {
        return vxc_cli_fail(s->cli, VXC_EXIT_REFUSED, "%s", s->err.text);
    }
    if (s->code == VXC_EKIND) {
        return vxc_cli_fail(s->cli, VXC_EXIT_REFUSED,
                            "this node's version cannot save a snapshot while running; upgrade it, "
                            "or stop it and use --data DIR");
    }
    rv = vxc_cli_fail_code(s->cli, s->code, s->err.text);
    if (rv == VXC_EXIT_UNREACHED) {
        vxc_cli_say(s->cli, "if the node is stopped or its cluster has permanently lost quorum, "
                            "save from its files with --data DIR");
    }
    return rv;
}

static int save(struct save *s, enum vxc_image_compression compression)
{
    int rv;

    vxc_thread_stand_back(); /* on the machine of a node, its clients come first */
    if (s->path != NULL) {
        (void)settle(s, vxc_aside_open_destination(&s->aside, s->path, &s->err));
    }
    if (s->code == 0 && fetch(s, compression) == 0) {
        (void)finish(s);
    }
    vxc_aside_close(&s->aside);
    vxc_progress_end(&s->bar);
    if (s->code == 0) {
        give_back(s);
        vxc_cli_say(s->cli, "%s: %" PRIu64 " bytes, index %" PRIu64,
                    s->path == NULL ? s->pipe.name : s->path, s->image.file_bytes, s->image.index);
        return VXC_EXIT_DONE;
    }
    rv = fail(s);
    vxc_client_free(s->cli->client); /* what is under way points to s */
    s->cli->client = NULL;
    return rv;
}

int vxc_run_snapshot_save(struct vxc_cli *cli)
{
    const char *word = cli->value[VXC_OPTION_COMPRESSION];
    enum vxc_image_compression compression = VXC_IMAGE_LZ4;
    struct save s = {.cli = cli, .path = cli->argv[0], .aside = {.fd = -1}};
    int rv;

    if (word != NULL && vxc_image_compression_parse(word, &compression) != 0) {
        return vxc_cli_fail(cli, VXC_EXIT_USAGE, "--compression \"%s\": expected lz4, zlib or none",
                            word);
    }
    if (vxc_cli_has(cli, VXC_OPTION_DATA)) {
        return vxc_run_snapshot_save_offline(cli, compression);
    }
    rv = vxc_snapshot_pipe_open(cli, s.path, &s.pipe);
    s.path = s.pipe.name != NULL ? NULL : s.path;
    rv = rv != 0 ? rv : vxc_cli_client(cli);
    rv = rv != 0 ? rv : vxc_progress_begin(cli, &s.bar);
    if (rv == 0) {
        rv = save(&s, compression);
    }
    vxc_snapshot_pipe_close(&s.pipe);
    return rv;
}
