#include "cluster/fetch.h"

#include "base/check.h"
#include "base/limits.h"
#include "base/memory.h"
#include "base/order.h"
#include "base/site.h"
#include "base/thread.h"
#include "storage/disk/disk.h"
#include "storage/image/image_arrival.h"
#include "storage/image/image_folder.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    LOOK_MS = 50, /* between looks at the thread */
    /* Requested beyond what the thread has written back. It lasts a fast disk for LOOK_MS. */
    DIRTY_BYTES_MAX = 32 * VXC_MIB,
    VERIFY_BYTES_PER_MS_MIN = 8 * 1024, /* a slower verification is taken to hang */
};

struct vxc_fetch {
    struct vxc_fetch_options options;
    char *folder;
    char *part;        /* folder/image.part */
    char *origin_path; /* folder/image.source: whose it is */
    char *unpacked;    /* folder/state */

    enum vxc_fetch_state state;
    uint64_t peer;
    uint64_t index;     /* the image has to end there or later */
    uint64_t site_term; /* from a member of this site: the announced term; else 0 */
    uint64_t peer_progress, progress_ms; /* what a busy peer reported last, and since when */
    bool any_cluster;
    uint8_t cluster_id[VXC_IMAGE_CLUSTER_ID_SIZE];
    uint64_t began_ms;
    uint64_t heard_ms;   /* when the peer last said something about it */
    uint64_t arrived_ms; /* when the file was complete */
    uint64_t asked_ms;   /* when it was last asked without an answer since */

    uint64_t image; /* the peer's name for it */
    struct vxc_image_arrival arrival;
    uint64_t asked_to;    /* pieces up to here are asked for */
    bool throttled;       /* none is outstanding, because the thread is behind */
    uint64_t refused_at;  /* where damage was met last … */
    uint32_t refusals;    /* … and how often there */
    uint64_t again_total; /* pieces that were asked for again */
    uint64_t resumed_at;  /* bytes that a former life had got */
    uint64_t left_ms; /* when files of a former life go, if nobody wants them; 0 = there are none */

    struct vxc_error err;
    int told;          /* the failure that was logged last; 0 = none since an image was there … */
    uint64_t quiet_ms; /* … and until when the same one is not */
    struct vxc_image_info info;

    /* shared with the thread; what is neither locked nor atomic is its own until `finished` */
    pthread_t thread;
    bool running;
    pthread_mutex_t lock;
    pthread_cond_t more; /* bytes, or `canceled` */
    uint64_t arrived;    /* bytes of the file that can be read; under `lock` */
    bool canceled;       /* under `lock` */
    atomic_bool finished;
    _Atomic uint64_t activity;
    _Atomic uint64_t unpacked_bytes; /* of the file, including the chunk that is awaited */
    int part_fd;
    struct vxc_disk_trickle trickle;
    int code;
    struct vxc_error code_err;
};

static uint64_t now_ms(const struct vxc_fetch *f)
{
    return vxc_clock_ms(f->options.clock);
}

int vxc_fetch_create(const struct vxc_fetch_options *options, struct vxc_fetch **fetch,
                     struct vxc_error *err)
{
    struct vxc_fetch *f = vxc_calloc(1, sizeof *f);

    if (f == NULL) {
        return vxc_error_set(err, VXC_ENOMEM, "out of memory");
    }
    (void)pthread_mutex_init(&f->lock, NULL); /* with defaults neither fails */
    (void)pthread_cond_init(&f->more, NULL);
    f->options = *options;
    f->arrival.fd = -1;
    f->folder = vxc_strdup(options->folder);
    f->part = vxc_format("%s/image.part", options->folder);
    f->origin_path = vxc_format("%s/image.source", options->folder);
    f->unpacked = vxc_format("%s/state", options->folder);
    if (f->folder == NULL || f->part == NULL || f->origin_path == NULL || f->unpacked == NULL) {
        vxc_fetch_free(f);
        return vxc_error_set(err, VXC_ENOMEM, "out of memory");
    }
    if (access(f->part, F_OK) == 0) {
        f->left_ms = now_ms(f) + VXC_SNAPSHOT_IDLE_MS; /* the peer keeps its own no longer either */
    }
    *fetch = f;
    return 0;
}

static void leave(struct vxc_fetch *f);

void vxc_fetch_free(struct vxc_fetch *f)
{
    if (f == NULL) {
        return;
    }
    if (f->state == VXC_FETCH_READY || f->state == VXC_FETCH_FAILED) {
        vxc_fetch_end(f);
    } else if (f->state != VXC_FETCH_NONE) {
        leave(f);
    }
    vxc_free(f->folder);
    vxc_free(f->part);
    vxc_free(f->origin_path);
    vxc_free(f->unpacked);
    (void)pthread_cond_destroy(&f->more);
    (void)pthread_mutex_destroy(&f->lock);
    vxc_free(f);
}

/* ---- its end ---- */

static void remove_files(const struct vxc_fetch *f)
{
    if (f->site_term != 0 && f->left_ms != 0) {
        return; /* the transfer from the primary that a restart interrupted may still resume */
    }
    vxc_image_remove_folder(
        f->unpacked); /* all of it as far as it goes; a start removes the rest */
    (void)unlink(f->origin_path);
    (void)unlink(f->part);
    (void)rmdir(f->folder);
}

static void join(struct vxc_fetch *f)
{
    if (f->running) {
        (void)pthread_join(f->thread, NULL); /* fails for no thread of ours */
        f->running = false;
    }
}

/* Tells the thread how much of the file there is, or that no more comes. */
static void tell_thread(struct vxc_fetch *f, uint64_t arrived, bool canceled)
{
    (void)pthread_mutex_lock(&f->lock);
    f->arrived = arrived;
    f->canceled = canceled;
    (void)pthread_cond_signal(&f->more);
    (void)pthread_mutex_unlock(&f->lock);
}

static void stop(struct vxc_fetch *f)
{
    tell_thread(f, 0, true);
    join(f);
    vxc_image_arrival_end(&f->arrival);
}

static void fail(struct vxc_fetch *f)
{
    const bool is_routine =
        f->site_term != 0 && f->state == VXC_FETCH_ASKING && f->err.code == VXC_ENOTFOUND;

    f->state = VXC_FETCH_FAILED;
    stop(f);
    remove_files(f);
    if (!is_routine && (f->err.code != f->told || now_ms(f) >= f->quiet_ms)) {
        vxc_logger_event(f->options.logger, VXC_LOGGED_IMAGE_FETCH_FAILED,
                         "peer=%" PRIu64 " why=\"%s\"", f->peer, f->err.text);
        f->told = f->err.code;
        f->quiet_ms = now_ms(f) + VXC_PEER_REFUSAL_LOG_MS;
    }
}

/* The node ends in the middle: what has arrived stays for its next life. */
static void leave(struct vxc_fetch *f)
{
    stop(f);
    vxc_image_remove_folder(f->unpacked);
    (void)rmdir(f->folder); /* if nothing has arrived */
}

void vxc_fetch_end(struct vxc_fetch *f)
{
    stop(f);
    remove_files(f);
    f->state = VXC_FETCH_NONE;
    f->peer = 0;
}

/* ---- asking ---- */

static void ask_for_image(struct vxc_fetch *f)
{
    struct vxc_message m = {.kind = VXC_KIND_PEER_IMAGE_WANT};

    m.peer_image_want.index = f->index;
    (void)f->options.send(f->options.data, f->peer, &m); /* it is sent again until it is heard */
    f->asked_ms = now_ms(f);
}

/* The thread writes back one new byte for each that it unpacks. A resumed transfer must not wait
 * until it has unpacked the old ones, because the peer drops a snapshot that nobody reads. */
static uint64_t write_back_offset(const struct vxc_fetch *f)
{
    return f->resumed_at + f->unpacked_bytes;
}

static bool may_ask(const struct vxc_fetch *f)
{
    return f->asked_to < write_back_offset(f) + DIRTY_BYTES_MAX;
}

static void ask_for_pieces(struct vxc_fetch *f)
{
    const uint64_t window = (uint64_t)VXC_PEER_IMAGE_INFLIGHT * VXC_PEER_IMAGE_READ_SIZE;
    const uint64_t next = vxc_image_arrival_next(&f->arrival);

    f->throttled = false;
    if (f->asked_to < next) {
        f->asked_to = next;
    }
    while (f->asked_to < f->arrival.file_bytes && f->asked_to < next + window && may_ask(f)) {
        uint64_t left = f->arrival.file_bytes - f->asked_to;
        uint32_t size = left < VXC_PEER_IMAGE_READ_SIZE ? (uint32_t)left : VXC_PEER_IMAGE_READ_SIZE;
        struct vxc_message m = {.kind = VXC_KIND_PEER_IMAGE_READ};

        m.peer_image_read.image = f->image;
        m.peer_image_read.offset = f->asked_to;
        m.peer_image_read.size = size;
        if (f->options.send(f->options.data, f->peer, &m) != 0) {
            return; /* asked again in a while */
        }
        f->asked_to += size;
        f->asked_ms = now_ms(f);
    }
    f->throttled = f->asked_to == next;
}

void vxc_fetch_begin(struct vxc_fetch *f, uint64_t peer, uint64_t index, uint64_t term,
                     const uint8_t *cluster_id)
{
    if (f->state != VXC_FETCH_NONE) {
        vxc_fetch_end(f);
    }
    f->state = VXC_FETCH_ASKING;
    f->peer = peer;
    f->index = index;
    f->site_term = term;
    f->any_cluster = cluster_id == NULL;
    if (cluster_id != NULL) {
        memcpy(f->cluster_id, cluster_id, sizeof f->cluster_id);
    }
    f->began_ms = f->heard_ms = f->progress_ms = now_ms(f);
    f->again_total = 0;
    f->err = (struct vxc_error){0};
    if (f->told == 0 || now_ms(f) >= f->quiet_ms) {
        vxc_logger_event(f->options.logger, VXC_LOGGED_IMAGE_WANTED,
                         "peer=%" PRIu64 " index=%" PRIu64, peer, index);
    }
    ask_for_image(f);
}

/* ---- what the peer says ---- */

/* The file of this very image that a former life has begun, or a new one. */
static int open_arrival(struct vxc_fetch *f, const struct vxc_msg_peer_image *image)
{
    const struct vxc_image_origin origin = {.peer = f->peer,
                                            .image = image->image,
                                            .file_bytes = image->file_bytes,
                                            .index = image->index};
    int rv;

    if (vxc_image_origin_is(f->origin_path, &origin) &&
        vxc_image_arrival_resume(f->part, image->file_bytes, &f->arrival, &f->err) == 0) {
        return 0;
    }
    f->err = (struct vxc_error){0};
    (void)unlink(f->origin_path); /* first: a file never has the note of another one beside it */
    rv = vxc_image_arrival_begin(f->part, image->file_bytes, &f->arrival, &f->err);
    return rv != 0 ? rv : vxc_image_origin_write(f->origin_path, &origin, &f->err);
}

static int begin_to_fetch(struct vxc_fetch *f, const struct vxc_msg_peer_image *image)
{
    stop(f); /* of another image */
    if (mkdir(f->folder, 0700) != 0 && errno != EEXIST) {
        return vxc_error_set(&f->err, vxc_error_from_errno(errno), "%s: create: %s", f->folder,
                             strerror(errno));
    }
    f->image = image->image;
    f->asked_to = 0;
    f->refused_at = UINT64_MAX;
    f->refusals = 0;
    f->resumed_at = 0;
    f->unpacked_bytes = 0;
    f->left_ms = 0;
    return open_arrival(f, image);
}

/* A member of this site may have applied entries that a failover has discarded. */
static int check_term(struct vxc_fetch *f, uint64_t term)
{
    if (f->site_term != 0 && (term < f->site_term || !vxc_terms_share_epoch(term, f->site_term))) {
        return vxc_error_set(&f->err, VXC_ENOTFOUND,
                             "the snapshot ends in term %" PRIu64
                             ", but the primary announced term %" PRIu64,
                             term, f->site_term);
    }
    return 0;
}

static void on_image(struct vxc_fetch *f, const struct vxc_msg_peer_image *image)
{
    const bool fetching = f->state == VXC_FETCH_FETCHING;

    if (image->term != 0 || image->image == 0 || image->index < f->index ||
        (fetching && image->image == f->image) || (!fetching && f->state != VXC_FETCH_ASKING)) {
        return; /* an announcement to the engine, or nothing new */
    }
    if (check_term(f, image->index_term) != 0 || begin_to_fetch(f, image) != 0) {
        fail(f);
        return;
    }
    f->state = VXC_FETCH_FETCHING;
    vxc_logger_event(f->options.logger, VXC_LOGGED_IMAGE_FETCH_BEGUN,
                     "peer=%" PRIu64 " image=%" PRIu64 " index=%" PRIu64 " bytes=%" PRIu64, f->peer,
                     f->image, image->index, image->file_bytes);
    if (!f->arrival.again) {
        ask_for_pieces(f);
    }
}

/* What the header says decides whether it is worth while to fetch the rest. */
static int check_header(struct vxc_fetch *f)
{
    const struct vxc_image_info *info = &f->arrival.info;

    if (!f->any_cluster && memcmp(info->cluster_id, f->cluster_id, sizeof f->cluster_id) != 0) {
        return vxc_error_set(&f->err, VXC_EFOREIGN, "the snapshot belongs to a different cluster");
    }
    if (info->applied_index < f->index || info->applied_term == 0 ||
        info->configuration_size == 0 || info->configuration_index > info->applied_index) {
        return vxc_error_set(&f->err, VXC_ECORRUPT,
                             "the snapshot ends at entry %" PRIu64 ", but entry %" PRIu64
                             " or later is required",
                             info->applied_index, f->index);
    }
    return check_term(f, info->applied_term);
}

/* Damage is asked for again, but not for ever in one place. */
static void refuse(struct vxc_fetch *f, int code)
{
    f->refusals = f->arrival.good == f->refused_at ? f->refusals + 1 : 1;
    f->refused_at = f->arrival.good;
    vxc_logger_event(f->options.logger, VXC_LOGGED_IMAGE_PIECE_REFUSED,
                     "peer=%" PRIu64 " offset=%" PRIu64 " why=\"%s\"", f->peer, f->arrival.good,
                     f->err.text);
    if (code == VXC_ECORRUPT && f->options.on_corrupt != NULL) {
        f->options.on_corrupt(f->options.data);
    }
    if (code != VXC_ECORRUPT || f->refusals >= VXC_PEER_IMAGE_REFUSALS_MAX) {
        fail(f);
        return;
    }
    f->asked_to = f->arrival.good;
    f->again_total++;
    ask_for_pieces(f);
}

static void go_on_unpacking(struct vxc_fetch *f);

/* A part of a turn: the file of a former life is looked through. */
static void look_again(struct vxc_fetch *f)
{
    if (vxc_image_arrival_look(&f->arrival, &f->err) != 0 ||
        (!f->arrival.again && f->arrival.good > 0 && check_header(f) != 0)) {
        fail(f);
        return;
    }
    if (f->arrival.again) {
        return;
    }
    f->resumed_at = f->arrival.good;
    f->heard_ms = f->asked_ms = now_ms(f); /* nothing was asked meanwhile */
    vxc_logger_event(f->options.logger, VXC_LOGGED_IMAGE_FETCH_RESUMED,
                     "peer=%" PRIu64 " image=%" PRIu64 " at=%" PRIu64 " bytes=%" PRIu64, f->peer,
                     f->image, f->resumed_at, f->arrival.file_bytes);
    go_on_unpacking(f);
    if (f->state == VXC_FETCH_FETCHING) {
        ask_for_pieces(f);
    }
}

static void on_piece(struct vxc_fetch *f, struct vxc_slice piece)
{
    const bool had_header = f->arrival.good > 0;
    int rv = vxc_image_arrival_take(&f->arrival, piece, &f->err);

    if (rv != 0) {
        refuse(f, rv);
        return;
    }
    if (!had_header && f->arrival.good > 0 && check_header(f) != 0) {
        fail(f);
        return;
    }
    go_on_unpacking(f);
    if (f->state == VXC_FETCH_FETCHING) {
        f->asked_ms = now_ms(f); /* the rest is on its way */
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
        return; /* busy: it is being made */
    }
    if (f->state != VXC_FETCH_FETCHING || bytes->image != f->image || f->arrival.again) {
        return;
    }
    if (bytes->code == VXC_EBUSY) {
        return; /* asked again in a while */
    }
    if (bytes->code != 0) {
        (void)vxc_error_set(
            &f->err, VXC_ENOTFOUND, "the snapshot is no longer available from the peer: %s",
            bytes->code >= INT32_MIN && bytes->code < 0 ? vxc_strerror((int)bytes->code)
                                                        : "unknown error");
        fail(f);
        return;
    }
    if (bytes->offset == vxc_image_arrival_next(&f->arrival) && bytes->bytes.size != 0) {
        on_piece(f, bytes->bytes);
    } /* else it was asked for twice, or before damage was met */
}

void vxc_fetch_on_message(struct vxc_fetch *f, uint64_t peer, const struct vxc_message *message)
{
    if (f->state == VXC_FETCH_NONE || peer != f->peer) {
        return;
    }
    if (message->kind == VXC_KIND_PEER_IMAGE_WANT || message->kind == VXC_KIND_PEER_IMAGE_READ) {
        return; /* a request of its own says nothing about ours */
    }
    f->heard_ms = now_ms(f);
    f->activity += f->site_term == 0 || f->state != VXC_FETCH_ASKING;
    if (message->kind == VXC_KIND_PEER_IMAGE) {
        on_image(f, &message->peer_image);
    } else if (message->kind == VXC_KIND_PEER_IMAGE_BYTES) {
        on_bytes(f, &message->peer_image_bytes);
    }
}

/* ---- the thread ---- */

static bool on_progress(void *data, enum vxc_image_step step, uint64_t done, uint64_t total)
{
    struct vxc_fetch *f = data;
    bool canceled;

    (void)done;
    (void)total;
    f->activity += step != VXC_IMAGE_WALKING; /* a verification that hangs is polled too */
    (void)pthread_mutex_lock(&f->lock);
    canceled = f->canceled;
    (void)pthread_mutex_unlock(&f->lock);
    return !canceled;
}

static bool await(void *data, uint64_t size)
{
    struct vxc_fetch *f = data;
    uint64_t end;
    bool canceled;

    f->unpacked_bytes = size;
    (void)pthread_mutex_lock(&f->lock);
    while (!f->canceled && f->arrived < size) {
        (void)pthread_cond_wait(&f->more, &f->lock);
    }
    canceled = f->canceled;
    end = vxc_min_u64(f->arrived, write_back_offset(f));
    (void)pthread_mutex_unlock(&f->lock);
    /* Not the last page: the loop appends to it, and could have to wait for its write. A failure
     * matters only if data is lost, which the checksums detect. */
    (void)vxc_disk_trickle(&f->trickle, f->part_fd, end - end % VXC_LOG_BLOCK_SIZE);
    return !canceled;
}

static void *unpack_and_walk(void *data)
{
    struct vxc_fetch *f = data;
    const struct vxc_image_progress progress = {
        .data = f, .on_progress = on_progress, .await = await};

    (void)pthread_setname_np(pthread_self(), "vxc-fetch"); /* for people who look at threads */
    vxc_thread_stand_back();                               /* votes and heartbeats come first */
    f->part_fd = open(f->part, O_RDWR | O_CLOEXEC);
    f->trickle = vxc_disk_trickle_temporary();
    f->code = vxc_image_extract(f->part, f->unpacked, &progress, &f->info, &f->code_err);
    if (f->code == 0) {
        f->code = vxc_image_check_state(f->unpacked, &f->info, &progress, &f->code_err);
    }
    if (on_progress(f, VXC_IMAGE_WALKING, 0, 0)) {
        (void)unlink(f->origin_path);
        (void)unlink(f->part); /* here: the loop cannot spare the time that a large file takes */
    }
    if (f->part_fd >= 0) {
        vxc_disk_release(f->part_fd, NULL);
    }
    atomic_store(&f->finished, true);
    return NULL;
}

static void begin_to_unpack(struct vxc_fetch *f)
{
    int rc;

    vxc_image_remove_folder(f->unpacked); /* of a fetch before */
    f->code_err = (struct vxc_error){0};
    atomic_store(&f->finished, false);
    rc = vxc_thread_create(&f->thread, unpack_and_walk, f);
    if (rc != 0) {
        (void)vxc_error_set(&f->err, vxc_error_from_errno(rc),
                            "cannot start a thread to unpack the snapshot");
        fail(f);
        return;
    }
    f->running = true;
}

/* The thread unpacks what there is while the rest arrives. */
static void go_on_unpacking(struct vxc_fetch *f)
{
    if (f->arrival.good == 0) {
        return; /* it begins by the header */
    }
    tell_thread(f, f->arrival.good, false);
    if (f->arrival.ended) {
        vxc_image_arrival_end(&f->arrival);
        f->state = VXC_FETCH_CHECKING;
        f->arrived_ms = now_ms(f);
    }
    if (!f->running) {
        begin_to_unpack(f);
    }
}

static void collect(struct vxc_fetch *f)
{
    if (!atomic_load(&f->finished)) {
        return;
    }
    join(f);
    if (f->code != 0) {
        f->err = f->code_err;
        f->err.code = f->code;
        fail(f);
        return;
    }
    f->state = VXC_FETCH_READY;
    f->told = 0;
    vxc_logger_event(f->options.logger, VXC_LOGGED_IMAGE_FETCHED,
                     "peer=%" PRIu64 " index=%" PRIu64 " rows=%" PRIu64 " bytes=%" PRIu64
                     " resumed_at=%" PRIu64 " again=%" PRIu64 " ms=%" PRIu64,
                     f->peer, f->info.applied_index, vxc_image_rows(&f->info), f->info.file_bytes,
                     f->resumed_at, f->again_total, now_ms(f) - f->began_ms);
}

/* ---- turns ---- */

static void judge_silence(struct vxc_fetch *f)
{
    const uint64_t now = now_ms(f);
    const unsigned silence_ms =
        f->site_term != 0 ? VXC_SITE_IMAGE_SILENCE_MS : VXC_PEER_IMAGE_SILENCE_MS;

    if (f->state == VXC_FETCH_FETCHING && f->throttled) {
        f->heard_ms = now; /* the peer has nothing to answer */
        ask_for_pieces(f);
    } else if (f->state == VXC_FETCH_FETCHING && f->options.is_receiving != NULL &&
               f->options.is_receiving(f->options.data, f->peer)) {
        f->heard_ms = f->asked_ms = now; /* asking again would fill the link with duplicates */
        f->activity++;
    } else if (now - f->heard_ms >= silence_ms) {
        (void)vxc_error_set(&f->err, VXC_ETIMEOUT, "the peer did not respond for %u ms",
                            silence_ms);
        fail(f);
    } else if (f->site_term != 0 && f->state == VXC_FETCH_ASKING &&
               now - f->progress_ms >= VXC_SITE_IMAGE_STALL_MS) {
        (void)vxc_error_set(&f->err, VXC_ETIMEOUT, "the peer made no progress for %u ms",
                            VXC_SITE_IMAGE_STALL_MS);
        fail(f);
    } else if (now - f->asked_ms < VXC_PEER_IMAGE_RETRY_MS) {
        return;
    } else if (f->state == VXC_FETCH_ASKING) {
        ask_for_image(f);
    } else {
        f->asked_to = vxc_image_arrival_next(&f->arrival);
        f->asked_ms = now;
        f->again_total++;
        ask_for_pieces(f);
    }
}

/* Nobody has wanted what a former life has left: its room is given back. */
static uint64_t judge_leftovers(struct vxc_fetch *f)
{
    if (f->left_ms == 0) {
        return UINT64_MAX;
    }
    if (now_ms(f) < f->left_ms) {
        return f->left_ms - now_ms(f);
    }
    f->left_ms = 0;
    remove_files(f);
    return UINT64_MAX;
}

uint64_t vxc_fetch_turn(struct vxc_fetch *f)
{
    switch (f->state) {
    case VXC_FETCH_NONE:
        return judge_leftovers(f);
    case VXC_FETCH_ASKING:
    case VXC_FETCH_FETCHING:
        if (f->arrival.again) {
            look_again(f);
            return 0;
        }
        judge_silence(f);
        if (f->state == VXC_FETCH_FETCHING && f->running) {
            collect(f); /* it ends early by a failure alone */
        }
        return LOOK_MS;
    case VXC_FETCH_CHECKING:
        if (now_ms(f) - f->arrived_ms < f->arrival.info.raw_bytes / VERIFY_BYTES_PER_MS_MIN) {
            f->activity++; /* the verification process reports no progress */
        }
        collect(f);
        return f->state == VXC_FETCH_CHECKING ? LOOK_MS : 0;
    default:
        return UINT64_MAX;
    }
}

/* ---- looking ---- */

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

    *total = fetching || all ? fetch->arrival.file_bytes : 0;
    *done = fetching ? fetch->arrival.good : all ? *total : 0;
}

uint64_t vxc_fetch_activity(const struct vxc_fetch *fetch)
{
    return fetch->activity;
}

const struct vxc_image_info *vxc_fetch_info(const struct vxc_fetch *fetch)
{
    vxc_check(fetch->state == VXC_FETCH_READY);
    return &fetch->info;
}

const struct vxc_error *vxc_fetch_error(const struct vxc_fetch *fetch)
{
    return &fetch->err;
}
