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
    POLL_MS = 50,        /* between checks of the thread */
    BACKLOG_POLL_MS = 2, /* between checks while the next request waits for the thread */
    VERIFY_BYTES_PER_MS_MIN = 8 * 1024, /* a slower verification is assumed to hang */
};

struct vxc_fetch {
    struct vxc_fetch_options options;
    char *directory;

    enum vxc_fetch_state state;
    uint64_t peer;
    uint64_t index; /* the snapshot must end at this entry or later */
    /* when fetching from a member of this site, the term that the primary announced; else 0 */
    uint64_t site_term;
    /* the last progress value of a peer that is preparing the snapshot, and when it changed */
    uint64_t peer_progress, progress_ms;
    bool any_cluster;
    uint8_t cluster_id[VXC_SNAPSHOT_CLUSTER_ID_SIZE];
    uint64_t began_ms;
    uint64_t response_ms;  /* last response from the peer */
    uint64_t arrived_ms;   /* when the final piece arrived */
    uint64_t requested_ms; /* last request or piece; retries are timed from here */

    uint64_t snapshot_id;    /* assigned by the peer */
    uint64_t state_bytes;    /* an estimate */
    uint64_t requested_end;  /* pieces are requested up to this offset */
    bool is_backlogged;      /* no request is in flight, because the thread is behind */
    uint64_t corrupt_offset; /* offset of the last corrupt chunk */
    uint32_t corrupt_count;  /* consecutive failures at corrupt_offset */
    uint64_t retries_total;  /* repeated requests */
    uint64_t resumed_at;     /* the offset at which this transfer continued an earlier one */
    uint64_t
        leftovers_due_ms; /* when unused files of a previous run are removed; 0 = there are none */

    struct vxc_error err;
    int logged_code;            /* last logged failure; 0 = none since the last success */
    uint64_t suppress_until_ms; /* logged_code is not logged again before this */

    /* Shared with the thread, which runs while there is a spool. */
    pthread_t thread;
    struct vxc_unpacker unpacker; /* owned by the thread until `finished`, except for the spool */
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
    /* verification does not count as progress, because it calls this even when hung */
    f->activity += step != VXC_SNAPSHOT_VERIFYING_ROWS;
    if (step == VXC_SNAPSHOT_EXTRACTING) {
        f->unpacked_bytes = done;
    }
    return !f->canceled;
}

/* Rejects a snapshot from a member of this site that may contain entries that a failover has
 * discarded. */
[[nodiscard]] static int check_snapshot_term(const struct vxc_fetch *f, uint64_t term,
                                             struct vxc_error *err)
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
    return check_snapshot_term(f, info->applied_term, err);
}

static void *run_unpacker(void *data)
{
    struct vxc_fetch *f = data;

    (void)pthread_setname_np(pthread_self(), "vxc-fetch");
    vxc_thread_lower_priority(); /* votes and heartbeats have priority */
    f->thread_err.code = vxc_unpacker_run(&f->unpacker, &f->thread_err);
    f->finished = true;
    return NULL;
}

[[nodiscard]] static int start_unpacker(struct vxc_fetch *f)
{
    int rc;

    f->canceled = f->finished = false;
    f->unpacked_bytes = f->unpacker.info.raw_bytes;
    f->unpacker.spool = vxc_spool_create(f->unpacker.position.offset);
    if (f->unpacker.spool == NULL) {
        return vxc_error_set(&f->err, VXC_ENOMEM, "out of memory");
    }
    rc = vxc_thread_create(&f->thread, run_unpacker, f);
    if (rc != 0) {
        vxc_spool_free(f->unpacker.spool, NULL);
        f->unpacker.spool = NULL;
        return vxc_error_set(&f->err, vxc_error_from_errno(rc),
                             "cannot start a thread to unpack the snapshot");
    }
    return 0;
}

static void stop_unpacker(struct vxc_fetch *f)
{
    if (f->unpacker.spool != NULL) {
        f->canceled = true;
        vxc_spool_close(f->unpacker.spool);
        (void)pthread_join(f->thread, NULL); /* cannot fail for our own thread */
        vxc_spool_free(f->unpacker.spool, NULL);
        f->unpacker.spool = NULL;
    }
}

/* ---- creation and teardown ---- */

int vxc_fetch_create(const struct vxc_fetch_options *options, struct vxc_fetch **fetch,
                     struct vxc_error *err)
{
    struct vxc_fetch *f = vxc_calloc(1, sizeof *f);

    if (f == NULL || (f->directory = vxc_strdup(options->directory)) == NULL) {
        vxc_free(f);
        return vxc_error_set(err, VXC_ENOMEM, "out of memory");
    }
    f->options = *options;
    f->unpacker.directory = f->directory;
    f->unpacker.progress = (struct vxc_snapshot_progress){.data = f, .on_progress = on_progress};
    f->unpacker.check_header = check_header;
    if (access(f->directory, F_OK) == 0) {
        /* a previous run's partial download can be resumed only as long as the peer keeps its
         * snapshot */
        f->leftovers_due_ms = now_ms(f) + VXC_SNAPSHOT_IDLE_MS;
    }
    *fetch = f;
    return 0;
}

void vxc_fetch_end(struct vxc_fetch *f)
{
    stop_unpacker(f);
    /* Keep an interrupted transfer from the primary, which may still resume. */
    if (f->site_term == 0 || f->leftovers_due_ms == 0) {
        vxc_unpacker_remove_files(f->directory);
    }
    f->state = VXC_FETCH_NONE;
    f->peer = 0;
}

void vxc_fetch_free(struct vxc_fetch *f)
{
    if (f == NULL) {
        return;
    }
    stop_unpacker(f);
    vxc_unpacker_load_resume_position(&f->unpacker);
    if (f->state != VXC_FETCH_NONE && f->unpacker.position.offset == 0) {
        vxc_unpacker_remove_files(f->directory);
    }
    vxc_free(f->directory);
    vxc_free(f);
}

static void fail(struct vxc_fetch *f)
{
    const uint64_t peer = f->peer;
    const bool is_routine =
        f->site_term != 0 && f->state == VXC_FETCH_REQUESTING && f->err.code == VXC_ENOTFOUND;

    vxc_fetch_end(f);
    f->state = VXC_FETCH_FAILED;
    f->peer = peer;
    if (!is_routine && (f->err.code != f->logged_code || now_ms(f) >= f->suppress_until_ms)) {
        vxc_logger_event(f->options.logger, VXC_LOGGED_IMAGE_FETCH_FAILED,
                         "peer=%" PRIu64 " why=\"%s\"", f->peer, f->err.text);
        f->logged_code = f->err.code;
        f->suppress_until_ms = now_ms(f) + VXC_PEER_REFUSAL_LOG_MS;
    }
}

/* ---- requests ---- */

/* Requests a snapshot. The peer resumes `snapshot_id` at `offset` if it can. */
static void send_snapshot_request(struct vxc_fetch *f, uint64_t snapshot_id, uint64_t offset)
{
    struct vxc_message m = {.kind = VXC_KIND_PEER_IMAGE_WANT};

    m.peer_image_want = (struct vxc_msg_peer_image_want){
        .index = f->index, .stream = true, .image = snapshot_id, .offset = offset};
    (void)f->options.send(f->options.data, f->peer, &m); /* repeated until the peer responds */
    f->requested_ms = now_ms(f);
}

static void request_snapshot(struct vxc_fetch *f)
{
    stop_unpacker(f);
    f->state = VXC_FETCH_REQUESTING;
    vxc_unpacker_load_resume_position(&f->unpacker);
    send_snapshot_request(f, f->unpacker.position.snapshot_id, f->unpacker.position.offset);
}

/* Requests more pieces, up to one buffer size beyond what the unpacker has stored, so that they fit
 * into both nodes' spools. */
static void request_pieces(struct vxc_fetch *f)
{
    const struct vxc_spool_range range = vxc_spool_range(f->unpacker.spool);
    const uint64_t window = (uint64_t)VXC_PEER_SNAPSHOT_INFLIGHT * VXC_PEER_SNAPSHOT_READ_SIZE;

    f->is_backlogged = false;
    f->requested_end = vxc_max_u64(f->requested_end, range.end);
    while (f->requested_end < range.end + window &&
           f->requested_end + VXC_PEER_SNAPSHOT_READ_SIZE <=
               range.begin + VXC_SNAPSHOT_BUFFER_BYTES) {
        struct vxc_message m = {.kind = VXC_KIND_PEER_IMAGE_READ};

        m.peer_image_read = (struct vxc_msg_peer_image_read){.image = f->snapshot_id,
                                                             .offset = f->requested_end,
                                                             .size = VXC_PEER_SNAPSHOT_READ_SIZE,
                                                             .stored = range.begin};
        if (f->options.send(f->options.data, f->peer, &m) != 0) {
            return; /* retried later */
        }
        f->requested_end += m.peer_image_read.size;
        f->requested_ms = now_ms(f);
    }
    f->is_backlogged = f->requested_end == range.end;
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
    f->began_ms = f->response_ms = f->progress_ms = now_ms(f);
    f->retries_total = f->corrupt_count = 0;
    f->err = (struct vxc_error){0};
    if (f->logged_code == 0 || now_ms(f) >= f->suppress_until_ms) {
        vxc_logger_event(f->options.logger, VXC_LOGGED_IMAGE_WANTED,
                         "peer=%" PRIu64 " index=%" PRIu64, peer, index);
    }
    request_snapshot(f);
}

/* ---- responses ---- */

static void end_stream(struct vxc_fetch *f)
{
    vxc_spool_close(f->unpacker.spool);
    f->state = VXC_FETCH_VERIFYING;
    f->arrived_ms = now_ms(f);
}

static void on_snapshot(struct vxc_fetch *f, const struct vxc_msg_peer_image *snapshot)
{
    struct vxc_unpacker_position *position = &f->unpacker.position;
    const bool fetching = f->state == VXC_FETCH_RECEIVING;

    if (snapshot->term != 0 || snapshot->image == 0 || snapshot->index < f->index ||
        (fetching && snapshot->image == f->snapshot_id) ||
        (!fetching && f->state != VXC_FETCH_REQUESTING)) {
        return; /* an announcement for the engine, or a stale response */
    }
    stop_unpacker(f);
    if (position->peer != f->peer || position->snapshot_id != snapshot->image) {
        *position = (struct vxc_unpacker_position){.peer = f->peer, .snapshot_id = snapshot->image};
        f->unpacker.info.raw_bytes = 0;
    }
    f->snapshot_id = snapshot->image;
    f->state_bytes = snapshot->state_bytes;
    f->requested_end = f->resumed_at = position->offset;
    if (check_snapshot_term(f, snapshot->index_term, &f->err) != 0 || start_unpacker(f) != 0) {
        fail(f);
        return;
    }
    f->state = VXC_FETCH_RECEIVING;
    f->leftovers_due_ms = 0;
    vxc_logger_event(f->options.logger, VXC_LOGGED_IMAGE_FETCH_BEGUN,
                     "peer=%" PRIu64 " image=%" PRIu64 " index=%" PRIu64 " bytes=%" PRIu64, f->peer,
                     f->snapshot_id, snapshot->index, f->state_bytes);
    if (f->resumed_at != 0) {
        vxc_logger_event(f->options.logger, VXC_LOGGED_IMAGE_FETCH_RESUMED,
                         "peer=%" PRIu64 " image=%" PRIu64 " at=%" PRIu64 " bytes=%" PRIu64,
                         f->peer, f->snapshot_id, f->resumed_at, f->state_bytes);
    }
    request_pieces(f);
}

/* Ignores a piece that was requested twice, or not at all. */
static void on_piece(struct vxc_fetch *f, uint64_t offset, struct vxc_slice piece)
{
    const struct vxc_spool_range range = vxc_spool_range(f->unpacker.spool);
    const uint64_t end = offset + piece.size;

    if (offset != range.end || end > range.begin + VXC_SNAPSHOT_BUFFER_BYTES) {
        return;
    }
    (void)vxc_spool_put(f->unpacker.spool, piece.data, piece.size, NULL); /* it fits */
    if (piece.size == 0) {                                                /* marks the end */
        end_stream(f);
    } else {
        f->requested_ms = now_ms(f); /* more pieces are in flight */
        request_pieces(f);
    }
}

static void on_bytes(struct vxc_fetch *f, const struct vxc_msg_peer_image_bytes *bytes)
{
    if (f->state == VXC_FETCH_REQUESTING && bytes->image == 0) {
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
    if (f->state != VXC_FETCH_RECEIVING || bytes->image != f->snapshot_id) {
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
    f->response_ms = now_ms(f);
    f->activity += f->site_term == 0 || f->state != VXC_FETCH_REQUESTING;
    if (message->kind == VXC_KIND_PEER_IMAGE) {
        on_snapshot(f, &message->peer_image);
    } else if (message->kind == VXC_KIND_PEER_IMAGE_BYTES) {
        on_bytes(f, &message->peer_image_bytes);
    }
}

/* ---- turns ---- */

static bool log_corrupt_chunk_and_allow_retry(struct vxc_fetch *f)
{
    const uint64_t offset = f->unpacker.position.offset;

    f->corrupt_count = offset == f->corrupt_offset ? f->corrupt_count + 1 : 1;
    f->corrupt_offset = offset;
    f->retries_total++;
    vxc_logger_event(f->options.logger, VXC_LOGGED_IMAGE_PIECE_REFUSED,
                     "peer=%" PRIu64 " offset=%" PRIu64 " why=\"%s\"", f->peer, offset,
                     f->thread_err.text);
    if (f->options.on_corrupt != NULL) {
        f->options.on_corrupt(f->options.data);
    }
    return f->corrupt_count < VXC_PEER_SNAPSHOT_REFUSALS_MAX;
}

static void on_unpacker_finished(struct vxc_fetch *f)
{
    const struct vxc_unpacker *r = &f->unpacker;

    stop_unpacker(f);
    if (r->is_position_lost) {
        vxc_unpacker_remove_files(f->directory);
    }
    if (r->is_position_lost || (r->is_stream_corrupt && log_corrupt_chunk_and_allow_retry(f))) {
        f->response_ms = f->progress_ms = now_ms(f);
        request_snapshot(f);
    } else if (f->thread_err.code != 0) {
        f->err = f->thread_err;
        fail(f);
    } else {
        f->state = VXC_FETCH_READY;
        f->logged_code = 0;
        vxc_logger_event(f->options.logger, VXC_LOGGED_IMAGE_FETCHED,
                         "peer=%" PRIu64 " index=%" PRIu64 " rows=%" PRIu64 " bytes=%" PRIu64
                         " resumed_at=%" PRIu64 " again=%" PRIu64 " ms=%" PRIu64,
                         f->peer, r->info.applied_index, vxc_snapshot_row_count(&r->info),
                         r->info.file_bytes, f->resumed_at, f->retries_total,
                         now_ms(f) - f->began_ms);
    }
}

static void check_timeouts(struct vxc_fetch *f)
{
    const uint64_t now = now_ms(f);
    const unsigned silence_ms =
        f->site_term != 0 ? VXC_SITE_SNAPSHOT_SILENCE_MS : VXC_PEER_SNAPSHOT_SILENCE_MS;

    if (f->state == VXC_FETCH_RECEIVING && f->is_backlogged) {
        f->response_ms = now; /* no request is in flight, so the peer's silence does not count */
        request_pieces(f);
        if (f->is_backlogged && now - f->requested_ms >= VXC_PEER_SNAPSHOT_RETRY_MS) {
            send_snapshot_request(f, f->snapshot_id,
                                  f->requested_end); /* so that the peer does not drop it as idle */
        }
    } else if (f->state == VXC_FETCH_RECEIVING && f->options.is_receiving != NULL &&
               f->options.is_receiving(f->options.data, f->peer)) {
        f->response_ms = f->requested_ms = now; /* a retry would fill the link with duplicates */
        f->activity++;
    } else if (now - f->response_ms >= silence_ms) {
        (void)vxc_error_set(&f->err, VXC_ETIMEOUT, "the peer did not respond for %u ms",
                            silence_ms);
        fail(f);
    } else if (f->site_term != 0 && f->state == VXC_FETCH_REQUESTING &&
               now - f->progress_ms >= VXC_SITE_SNAPSHOT_STALL_MS) {
        (void)vxc_error_set(&f->err, VXC_ETIMEOUT, "the peer made no progress for %u ms",
                            VXC_SITE_SNAPSHOT_STALL_MS);
        fail(f);
    } else if (now - f->requested_ms < VXC_PEER_SNAPSHOT_RETRY_MS) {
        return;
    } else if (f->state == VXC_FETCH_REQUESTING) {
        request_snapshot(f);
    } else {
        f->requested_end = 0;
        f->requested_ms = now;
        f->retries_total++;
        request_pieces(f);
    }
}

/* Removes the unused files of a previous run when they expire. Returns the ms until then. */
static uint64_t remove_expired_partial_download(struct vxc_fetch *f)
{
    if (f->leftovers_due_ms == 0) {
        return UINT64_MAX;
    }
    if (now_ms(f) < f->leftovers_due_ms) {
        return f->leftovers_due_ms - now_ms(f);
    }
    f->leftovers_due_ms = 0;
    vxc_unpacker_remove_files(f->directory);
    return UINT64_MAX;
}

uint64_t vxc_fetch_turn(struct vxc_fetch *f)
{
    if (f->unpacker.spool != NULL && f->finished) {
        on_unpacker_finished(f);
        return 0;
    }
    switch (f->state) {
    case VXC_FETCH_NONE:
        return remove_expired_partial_download(f);
    case VXC_FETCH_REQUESTING:
    case VXC_FETCH_RECEIVING:
        check_timeouts(f);
        return f->state == VXC_FETCH_RECEIVING && f->is_backlogged ? BACKLOG_POLL_MS : POLL_MS;
    case VXC_FETCH_VERIFYING:
        if (now_ms(f) - f->arrived_ms < f->unpacked_bytes / VERIFY_BYTES_PER_MS_MIN) {
            /* verification reports no progress, so assume some for a plausible duration */
            f->activity++;
        }
        return POLL_MS;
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
    const bool fetching = fetch->state == VXC_FETCH_RECEIVING;
    const bool has_all = fetch->state == VXC_FETCH_VERIFYING || fetch->state == VXC_FETCH_READY;

    *total = fetching || has_all ? fetch->state_bytes : 0;
    *done = *total;
    if (fetching && *total != 0) {
        *done = vxc_min_u64(*total - 1, fetch->unpacked_bytes);
    }
}

uint64_t vxc_fetch_state_bytes(const struct vxc_fetch *fetch)
{
    return fetch->state_bytes;
}

uint64_t vxc_fetch_progress_counter(const struct vxc_fetch *fetch)
{
    return fetch->activity;
}

const struct vxc_snapshot_metadata *vxc_fetch_metadata(const struct vxc_fetch *fetch)
{
    vxc_check(fetch->state == VXC_FETCH_READY);
    return &fetch->unpacker.info;
}

const struct vxc_error *vxc_fetch_error(const struct vxc_fetch *fetch)
{
    return &fetch->err;
}
