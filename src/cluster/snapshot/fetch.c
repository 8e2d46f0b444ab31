#include "cluster/snapshot/fetch.h"

#include "base/check.h"
#include "base/limits.h"
#include "base/memory.h"
#include "base/minmax.h"
#include "base/site.h"
#include "base/system/thread.h"
#include "storage/snapshot/unpacker.h"

#include <inttypes.h>
#include <pthread.h>
#include <stdatomic.h>
#include <string.h>
#include <unistd.h>

enum {
    LOOK_MS = 50,     /* between checks of the thread */
    THROTTLED_MS = 2, /* between checks while the next request waits for the thread */
    VERIFY_BYTES_PER_MS_MIN = 8 * 1024, /* a slower verification is assumed to hang */
};

struct vxc_fetch {
    struct vxc_fetch_options options;
    char *folder;

    enum vxc_fetch_state state;
    uint64_t peer;
    uint64_t index;     /* the snapshot must end at this entry or later */
    uint64_t site_term; /* the announced term if fetching within this site; else 0 */
    /* the busy peer's last progress value, and when it changed */
    uint64_t peer_progress, progress_ms;
    bool any_cluster;
    uint8_t cluster_id[VXC_SNAPSHOT_CLUSTER_ID_SIZE];
    uint64_t began_ms;
    uint64_t heard_ms;   /* last response from the peer */
    uint64_t arrived_ms; /* when the last piece arrived */
    uint64_t asked_ms;   /* last request or piece; retries are timed from here */

    uint64_t image;       /* assigned by the peer */
    uint64_t file_bytes;  /* 0 if streamed; an empty piece then marks the end */
    uint64_t state_bytes; /* an estimate; 0 from an older release */
    uint64_t asked_to;    /* pieces are requested up to this offset */
    bool throttled;       /* no request is in flight, because the thread is behind */
    uint64_t refused_at;  /* offset of the last corrupt chunk */
    uint32_t refusals;    /* consecutive failures at corrupt_offset */
    uint64_t again_total; /* repeated requests */
    uint64_t resumed_at;  /* the offset at which this transfer continued an earlier one */
    uint64_t left_ms;     /* when unused files of a previous run are removed; 0 = there are none */

    struct vxc_error err;
    int told;          /* last logged failure; 0 = none since the last success */
    uint64_t quiet_ms; /* logged_code is not logged again before this */

    /* Shared with the thread, which runs while there is a spool. */
    pthread_t thread;
    struct vxc_unpacker receiver; /* owned by the thread until `finished`, except for the spool */
    atomic_bool canceled, finished;
    _Atomic uint64_t activity;
    _Atomic uint64_t unpacked_bytes;
    struct vxc_error thread_err;
};

static uint64_t now_ms(const struct vxc_fetch *f)
{
    return vxc_clock_ms(f->options.clock);
}

/* ---- the thread ---- */

static bool on_progress(void *data, enum vxc_snapshot_step step, uint64_t done, uint64_t total)
{
    struct vxc_fetch *f = data;

    (void)total;
    f->activity += step != VXC_SNAPSHOT_WALKING; /* a hung verification still calls this */
    if (step == VXC_SNAPSHOT_EXTRACTING) {
        f->unpacked_bytes = done;
    }
    return !f->canceled;
}

/* A member of this site may have applied entries that a failover has discarded. */
static int check_term(const struct vxc_fetch *f, uint64_t term, struct vxc_error *err)
{
    if (f->site_term != 0 && (term < f->site_term || !vxc_terms_share_epoch(term, f->site_term))) {
        return vxc_error_set(err, VXC_ENOTFOUND,
                             "the snapshot ends in term %" PRIu64
                             ", but the primary announced term %" PRIu64,
                             term, f->site_term);
    }
    return 0;
}

static int check_header(void *data, const struct vxc_snapshot_metadata *info, struct vxc_error *err)
{
    const struct vxc_fetch *f = data;

    if (!f->any_cluster && memcmp(info->cluster_id, f->cluster_id, sizeof f->cluster_id) != 0) {
        return vxc_error_set(err, VXC_EFOREIGN, "the snapshot belongs to a different cluster");
    }
    if (info->applied_index < f->index || info->applied_term == 0 ||
        info->configuration_size == 0 || info->configuration_index > info->applied_index) {
        return vxc_error_set(err, VXC_ECORRUPT,
                             "the snapshot ends at entry %" PRIu64 ", but entry %" PRIu64
                             " or later is required",
                             info->applied_index, f->index);
    }
    return check_term(f, info->applied_term, err);
}

static void *receive(void *data)
{
    struct vxc_fetch *f = data;

    (void)pthread_setname_np(pthread_self(), "vxc-fetch");
    vxc_thread_lower_priority(); /* votes and heartbeats have priority */
    f->thread_err.code = vxc_unpacker_run(&f->receiver, &f->thread_err);
    f->finished = true;
    return NULL;
}

static int start(struct vxc_fetch *f)
{
    int rc;

    f->canceled = f->finished = false;
    f->unpacked_bytes = f->receiver.info.raw_bytes;
    f->receiver.spool = vxc_spool_create(f->receiver.position.offset);
    if (f->receiver.spool == NULL) {
        return vxc_error_set(&f->err, VXC_ENOMEM, "out of memory");
    }
    rc = vxc_thread_create(&f->thread, receive, f);
    if (rc != 0) {
        vxc_spool_free(f->receiver.spool, NULL);
        f->receiver.spool = NULL;
        return vxc_error_set(&f->err, vxc_error_from_errno(rc),
                             "cannot start a thread to unpack the snapshot");
    }
    return 0;
}

static void stop(struct vxc_fetch *f)
{
    if (f->receiver.spool != NULL) {
        f->canceled = true;
        vxc_spool_close(f->receiver.spool);
        (void)pthread_join(f->thread, NULL); /* cannot fail for our own thread */
        vxc_spool_free(f->receiver.spool, NULL);
        f->receiver.spool = NULL;
    }
}

/* ---- creation and teardown ---- */

int vxc_fetch_create(const struct vxc_fetch_options *options, struct vxc_fetch **fetch,
                     struct vxc_error *err)
{
    struct vxc_fetch *f = vxc_calloc(1, sizeof *f);

    if (f == NULL || (f->folder = vxc_strdup(options->folder)) == NULL) {
        vxc_free(f);
        return vxc_error_set(err, VXC_ENOMEM, "out of memory");
    }
    f->options = *options;
    f->receiver.directory = f->folder;
    f->receiver.progress = (struct vxc_snapshot_progress){.data = f, .on_progress = on_progress};
    f->receiver.check_header = check_header;
    if (access(f->folder, F_OK) == 0) {
        /* the peer keeps its snapshot equally long */
        f->left_ms = now_ms(f) + VXC_SNAPSHOT_IDLE_MS;
    }
    *fetch = f;
    return 0;
}

void vxc_fetch_end(struct vxc_fetch *f)
{
    stop(f);
    /* Keep an interrupted transfer from the primary, which may still resume. */
    if (f->site_term == 0 || f->left_ms == 0) {
        vxc_unpacker_remove(f->folder);
    }
    f->state = VXC_FETCH_NONE;
    f->peer = 0;
}

void vxc_fetch_free(struct vxc_fetch *f)
{
    if (f == NULL) {
        return;
    }
    stop(f);
    vxc_unpacker_load(&f->receiver);
    if (f->state != VXC_FETCH_NONE && f->receiver.position.offset == 0) {
        vxc_unpacker_remove(f->folder);
    }
    vxc_free(f->folder);
    vxc_free(f);
}

static void fail(struct vxc_fetch *f)
{
    const uint64_t peer = f->peer;
    const bool is_routine =
        f->site_term != 0 && f->state == VXC_FETCH_ASKING && f->err.code == VXC_ENOTFOUND;

    vxc_fetch_end(f);
    f->state = VXC_FETCH_FAILED;
    f->peer = peer;
    if (!is_routine && (f->err.code != f->told || now_ms(f) >= f->quiet_ms)) {
        vxc_logger_event(f->options.logger, VXC_LOGGED_IMAGE_FETCH_FAILED,
                         "peer=%" PRIu64 " why=\"%s\"", f->peer, f->err.text);
        f->told = f->err.code;
        f->quiet_ms = now_ms(f) + VXC_PEER_REFUSAL_LOG_MS;
    }
}

/* ---- requests ---- */

/* Requests a snapshot. The peer resumes `snapshot_id` at `offset` if it can. */
static void send_want(struct vxc_fetch *f, uint64_t image, uint64_t offset)
{
    struct vxc_message m = {.kind = VXC_KIND_PEER_IMAGE_WANT};

    m.peer_image_want = (struct vxc_msg_peer_image_want){
        .index = f->index, .stream = true, .image = image, .offset = offset};
    (void)f->options.send(f->options.data, f->peer, &m); /* repeated until the peer responds */
    f->asked_ms = now_ms(f);
}

static void ask_for_image(struct vxc_fetch *f)
{
    stop(f);
    f->state = VXC_FETCH_ASKING;
    vxc_unpacker_load(&f->receiver);
    send_want(f, f->receiver.position.image, f->receiver.position.offset);
}

/* Requests more pieces. They must fit into the spools of both nodes, which begin at the offset that
 * the thread has stored. */
static void ask_for_pieces(struct vxc_fetch *f)
{
    const struct vxc_spool_range range = vxc_spool_range(f->receiver.spool);
    const uint64_t window = (uint64_t)VXC_PEER_SNAPSHOT_INFLIGHT * VXC_PEER_SNAPSHOT_READ_SIZE;
    const uint64_t end = f->file_bytes != 0 ? f->file_bytes : UINT64_MAX;

    f->throttled = false;
    f->asked_to = vxc_max_u64(f->asked_to, range.end);
    while (f->asked_to < vxc_min_u64(end, range.end + window) &&
           f->asked_to + VXC_PEER_SNAPSHOT_READ_SIZE <= range.begin + VXC_SNAPSHOT_BUFFER_BYTES) {
        struct vxc_message m = {.kind = VXC_KIND_PEER_IMAGE_READ};

        m.peer_image_read = (struct vxc_msg_peer_image_read){
            .image = f->image,
            .offset = f->asked_to,
            .size = (uint32_t)vxc_min_u64(end - f->asked_to, VXC_PEER_SNAPSHOT_READ_SIZE),
            .stored = range.begin};
        if (f->options.send(f->options.data, f->peer, &m) != 0) {
            return; /* retried later */
        }
        f->asked_to += m.peer_image_read.size;
        f->asked_ms = now_ms(f);
    }
    f->throttled = f->asked_to == range.end;
}

void vxc_fetch_begin(struct vxc_fetch *f, uint64_t peer, uint64_t index, uint64_t term,
                     const uint8_t *cluster_id)
{
    if (f->state != VXC_FETCH_NONE) {
        vxc_fetch_end(f);
    }
    f->peer = peer;
    f->index = index;
    f->site_term = term;
    f->any_cluster = cluster_id == NULL;
    if (cluster_id != NULL) {
        memcpy(f->cluster_id, cluster_id, sizeof f->cluster_id);
    }
    f->began_ms = f->heard_ms = f->progress_ms = now_ms(f);
    f->again_total = f->refusals = 0;
    f->err = (struct vxc_error){0};
    if (f->told == 0 || now_ms(f) >= f->quiet_ms) {
        vxc_logger_event(f->options.logger, VXC_LOGGED_IMAGE_WANTED,
                         "peer=%" PRIu64 " index=%" PRIu64, peer, index);
    }
    ask_for_image(f);
}

/* ---- responses ---- */

static void end_stream(struct vxc_fetch *f)
{
    vxc_spool_close(f->receiver.spool);
    f->state = VXC_FETCH_CHECKING;
    f->arrived_ms = now_ms(f);
}

static void on_image(struct vxc_fetch *f, const struct vxc_msg_peer_image *image)
{
    struct vxc_unpacker_position *position = &f->receiver.position;
    const bool fetching = f->state == VXC_FETCH_FETCHING;
    const uint64_t bytes = image->file_bytes != 0 ? image->file_bytes : image->state_bytes;

    if (image->term != 0 || image->image == 0 || image->index < f->index ||
        (fetching && image->image == f->image) || (!fetching && f->state != VXC_FETCH_ASKING)) {
        return; /* an announcement for the engine, or a stale response */
    }
    stop(f);
    if (position->peer != f->peer || position->image != image->image) {
        *position = (struct vxc_unpacker_position){.peer = f->peer, .image = image->image};
        f->receiver.info.raw_bytes = 0;
    }
    f->image = image->image;
    f->file_bytes = image->file_bytes;
    f->state_bytes = image->state_bytes;
    f->asked_to = f->resumed_at = position->offset;
    if (check_term(f, image->index_term, &f->err) != 0 || start(f) != 0) {
        fail(f);
        return;
    }
    f->state = VXC_FETCH_FETCHING;
    f->left_ms = 0;
    vxc_logger_event(f->options.logger, VXC_LOGGED_IMAGE_FETCH_BEGUN,
                     "peer=%" PRIu64 " image=%" PRIu64 " index=%" PRIu64 " bytes=%" PRIu64, f->peer,
                     f->image, image->index, bytes);
    if (f->resumed_at != 0) {
        vxc_logger_event(f->options.logger, VXC_LOGGED_IMAGE_FETCH_RESUMED,
                         "peer=%" PRIu64 " image=%" PRIu64 " at=%" PRIu64 " bytes=%" PRIu64,
                         f->peer, f->image, f->resumed_at, bytes);
    }
    ask_for_pieces(f);
}

/* Ignores a piece that was requested twice, or not at all. */
static void on_piece(struct vxc_fetch *f, uint64_t offset, struct vxc_slice piece)
{
    const struct vxc_spool_range range = vxc_spool_range(f->receiver.spool);
    const uint64_t end = offset + piece.size;

    if (offset != range.end || end > range.begin + VXC_SNAPSHOT_BUFFER_BYTES) {
        return;
    }
    (void)vxc_spool_put(f->receiver.spool, piece.data, piece.size, NULL); /* it fits */
    if (f->file_bytes != 0 ? end >= f->file_bytes : piece.size == 0) {
        end_stream(f);
    } else {
        f->asked_ms = now_ms(f); /* more pieces are in flight */
        ask_for_pieces(f);
    }
}

static void on_bytes(struct vxc_fetch *f, const struct vxc_msg_peer_image_bytes *bytes)
{
    if (f->state == VXC_FETCH_ASKING && bytes->image == 0) {
        if (bytes->code == VXC_ENOTFOUND) {
            (void)vxc_error_set(&f->err, VXC_ENOTFOUND,
                                "the peer has no snapshot that includes entry %" PRIu64, f->index);
            fail(f);
        } else if (bytes->offset != f->peer_progress) {
            f->peer_progress = bytes->offset;
            f->progress_ms = now_ms(f);
            f->activity++;
        }
        return; /* the peer is still preparing the snapshot */
    }
    if (f->state != VXC_FETCH_FETCHING || bytes->image != f->image) {
        return;
    }
    if (bytes->code == VXC_EBUSY) {
        return; /* retried later */
    }
    if (bytes->code != 0) {
        (void)vxc_error_set(
            &f->err, VXC_ENOTFOUND, "the snapshot is no longer available from the peer: %s",
            bytes->code >= INT32_MIN && bytes->code < 0 ? vxc_strerror((int)bytes->code)
                                                        : "unknown error");
        fail(f);
        return;
    }
    on_piece(f, bytes->offset, bytes->bytes);
}

void vxc_fetch_on_message(struct vxc_fetch *f, uint64_t peer, const struct vxc_message *message)
{
    if (f->state == VXC_FETCH_NONE || peer != f->peer) {
        return;
    }
    if (message->kind == VXC_KIND_PEER_IMAGE_WANT || message->kind == VXC_KIND_PEER_IMAGE_READ) {
        return; /* the peer's own requests are not responses to ours */
    }
    f->heard_ms = now_ms(f);
    f->activity += f->site_term == 0 || f->state != VXC_FETCH_ASKING;
    if (message->kind == VXC_KIND_PEER_IMAGE) {
        on_image(f, &message->peer_image);
    } else if (message->kind == VXC_KIND_PEER_IMAGE_BYTES) {
        on_bytes(f, &message->peer_image_bytes);
    }
}

/* ---- turns ---- */

/* Logs a corrupt chunk. Returns whether to request it again. */
static bool refuse(struct vxc_fetch *f)
{
    const uint64_t offset = f->receiver.position.offset;

    f->refusals = offset == f->refused_at ? f->refusals + 1 : 1;
    f->refused_at = offset;
    f->again_total++;
    vxc_logger_event(f->options.logger, VXC_LOGGED_IMAGE_PIECE_REFUSED,
                     "peer=%" PRIu64 " offset=%" PRIu64 " why=\"%s\"", f->peer, offset,
                     f->thread_err.text);
    if (f->options.on_corrupt != NULL) {
        f->options.on_corrupt(f->options.data);
    }
    return f->refusals < VXC_PEER_SNAPSHOT_REFUSALS_MAX;
}

static void collect(struct vxc_fetch *f)
{
    const struct vxc_unpacker *r = &f->receiver;

    stop(f);
    if (r->is_position_lost) {
        vxc_unpacker_remove(f->folder);
    }
    if (r->is_position_lost || (r->is_stream_corrupt && refuse(f))) {
        f->heard_ms = f->progress_ms = now_ms(f);
        ask_for_image(f);
    } else if (f->thread_err.code != 0) {
        f->err = f->thread_err;
        fail(f);
    } else {
        f->state = VXC_FETCH_READY;
        f->told = 0;
        vxc_logger_event(f->options.logger, VXC_LOGGED_IMAGE_FETCHED,
                         "peer=%" PRIu64 " index=%" PRIu64 " rows=%" PRIu64 " bytes=%" PRIu64
                         " resumed_at=%" PRIu64 " again=%" PRIu64 " ms=%" PRIu64,
                         f->peer, r->info.applied_index, vxc_snapshot_rows(&r->info),
                         r->info.file_bytes, f->resumed_at, f->again_total,
                         now_ms(f) - f->began_ms);
    }
}

static void judge_silence(struct vxc_fetch *f)
{
    const uint64_t now = now_ms(f);
    const unsigned silence_ms =
        f->site_term != 0 ? VXC_SITE_SNAPSHOT_SILENCE_MS : VXC_PEER_SNAPSHOT_SILENCE_MS;

    if (f->state == VXC_FETCH_FETCHING && f->throttled) {
        f->heard_ms = now; /* no response is due */
        ask_for_pieces(f);
        if (f->throttled && now - f->asked_ms >= VXC_PEER_SNAPSHOT_RETRY_MS) {
            send_want(f, f->image, f->asked_to); /* so that the peer does not drop it as idle */
        }
    } else if (f->state == VXC_FETCH_FETCHING && f->options.is_receiving != NULL &&
               f->options.is_receiving(f->options.data, f->peer)) {
        f->heard_ms = f->asked_ms = now; /* a retry would fill the link with duplicates */
        f->activity++;
    } else if (now - f->heard_ms >= silence_ms) {
        (void)vxc_error_set(&f->err, VXC_ETIMEOUT, "the peer did not respond for %u ms",
                            silence_ms);
        fail(f);
    } else if (f->site_term != 0 && f->state == VXC_FETCH_ASKING &&
               now - f->progress_ms >= VXC_SITE_SNAPSHOT_STALL_MS) {
        (void)vxc_error_set(&f->err, VXC_ETIMEOUT, "the peer made no progress for %u ms",
                            VXC_SITE_SNAPSHOT_STALL_MS);
        fail(f);
    } else if (now - f->asked_ms < VXC_PEER_SNAPSHOT_RETRY_MS) {
        return;
    } else if (f->state == VXC_FETCH_ASKING) {
        ask_for_image(f);
    } else {
        f->asked_to = 0;
        f->asked_ms = now;
        f->again_total++;
        ask_for_pieces(f);
    }
}

/* Removes the unused files of a previous run when they expire. Returns the ms until then. */
static uint64_t judge_leftovers(struct vxc_fetch *f)
{
    if (f->left_ms == 0) {
        return UINT64_MAX;
    }
    if (now_ms(f) < f->left_ms) {
        return f->left_ms - now_ms(f);
    }
    f->left_ms = 0;
    vxc_unpacker_remove(f->folder);
    return UINT64_MAX;
}

uint64_t vxc_fetch_turn(struct vxc_fetch *f)
{
    if (f->receiver.spool != NULL && f->finished) {
        collect(f);
        return 0;
    }
    switch (f->state) {
    case VXC_FETCH_NONE:
        return judge_leftovers(f);
    case VXC_FETCH_ASKING:
    case VXC_FETCH_FETCHING:
        judge_silence(f);
        return f->state == VXC_FETCH_FETCHING && f->throttled ? THROTTLED_MS : LOOK_MS;
    case VXC_FETCH_CHECKING:
        if (now_ms(f) - f->arrived_ms < f->unpacked_bytes / VERIFY_BYTES_PER_MS_MIN) {
            f->activity++; /* the verification process reports no progress */
        }
        return LOOK_MS;
    default:
        return UINT64_MAX;
    }
}

/* ---- accessors ---- */

enum vxc_fetch_state vxc_fetch_state(const struct vxc_fetch *fetch)
{
    return fetch->state;
}

uint64_t vxc_fetch_peer(const struct vxc_fetch *fetch)
{
    return fetch->peer;
}

void vxc_fetch_progress(const struct vxc_fetch *fetch, uint64_t *done, uint64_t *total)
{
    const bool fetching = fetch->state == VXC_FETCH_FETCHING;
    const bool all = fetch->state == VXC_FETCH_CHECKING || fetch->state == VXC_FETCH_READY;

    *total = !fetching && !all        ? 0
             : fetch->file_bytes != 0 ? fetch->file_bytes
                                      : fetch->state_bytes;
    *done = *total;
    if (fetching && *total != 0) {
        *done = vxc_min_u64(*total - 1, fetch->file_bytes != 0
                                            ? vxc_spool_range(fetch->receiver.spool).end
                                            : fetch->unpacked_bytes);
    }
}

uint64_t vxc_fetch_state_bytes(const struct vxc_fetch *fetch)
{
    return fetch->state_bytes;
}

uint64_t vxc_fetch_activity(const struct vxc_fetch *fetch)
{
    return fetch->activity;
}

const struct vxc_snapshot_metadata *vxc_fetch_info(const struct vxc_fetch *fetch)
{
    vxc_check(fetch->state == VXC_FETCH_READY);
    return &fetch->receiver.info;
}

const struct vxc_error *vxc_fetch_error(const struct vxc_fetch *fetch)
{
    return &fetch->err;
}
