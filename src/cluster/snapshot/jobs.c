#include "cluster/snapshot/jobs.h"

#include "base/limits.h"
#include "base/memory.h"
#include "base/minmax.h"
#include "base/system/thread.h"
#include "cluster/snapshot/throttle.h"
#include "fsm/prefetch.h"
#include "storage/snapshot/internal.h"
#include "storage/snapshot/spool.h"

#include <inttypes.h>
#include <pthread.h>
#include <stdatomic.h>
#include <string.h>

enum {
    COMMIT_POLL_MS = 5,   /* while a snapshot waits for its commit or for an earlier thread */
    SPACE_WAIT_MS = 5000, /* how long a snapshot waits for the disk space that its commit needs */
};

#define TEXT_SPACE_NEEDED                                                                          \
    "the writes since the start of the snapshot have filled the data disk; free disk space on "    \
    "the node, or retry under a lighter load"

enum job_state {
    QUEUED,
    COMMITTING,
    WRITING,
    READY,
    FAILED,  /* its owner has not received the error yet */
    DROPPED, /* freed once its thread has exited */
};

struct snapshot_job {
    struct snapshot_job *next;
    struct vxc_snapshot_jobs *jobs;
    struct vxc_snapshot_job_request request; /* its `path` points to `target` */
    char *target;
    uint64_t id;
    enum job_state state;
    uint64_t index; /* the snapshot must include this entry */
    uint64_t began_ms, ready_ms;
    uint64_t requested_ms, read_ms; /* the owner's last request, and its last read */
    uint64_t behind_ms;      /* total time that the reader has been over half a buffer behind */
    uint64_t first_headroom; /* disk headroom when the writer started */
    bool yields_space;       /* a save that was canceled to free disk space */
    struct vxc_error err;    /* valid in state FAILED */

    /* Shared with the thread. The thread frees the spool once the loop has closed it. */
    pthread_t thread;
    bool has_thread;
    struct vxc_spool *spool;
    atomic_bool is_canceled, is_written, has_exited;
    atomic_uint step;
    _Atomic uint64_t done, total;
    struct vxc_snapshot_throttle throttle;
    struct vxc_snapshot_write_options write;
    struct vxc_snapshot_metadata info;
    struct vxc_error write_err; /* valid once is_written */
};

struct vxc_snapshot_jobs {
    struct vxc_snapshot_jobs_options options;
    char *directory;
    struct vxc_replica *replica; /* replica, fsm and store are all set or all NULL */
    struct vxc_fsm *fsm;
    struct vxc_store *store;
    uint64_t last_id;
    struct snapshot_job *first; /* list in request order */
};

static uint64_t now_ms(const struct vxc_snapshot_jobs *jobs)
{
    return vxc_clock_ms(jobs->options.clock);
}

static void log_event(const struct snapshot_job *s, enum vxc_logged event)
{
    const bool is_ready = s->state == READY;

    vxc_logger_event(s->jobs->options.logger, event,
                     "id=%" PRIu64 " index=%" PRIu64 " ms=%" PRIu64 " bytes=%" PRIu64, s->id,
                     is_ready ? s->info.applied_index : s->index, now_ms(s->jobs) - s->began_ms,
                     is_ready ? s->info.file_bytes : 0);
}

/* ---- the thread ---- */

static bool on_progress(void *data, enum vxc_snapshot_step step, uint64_t done, uint64_t total)
{
    struct snapshot_job *s = data;

    atomic_store(&s->done, 0); /* reset first, so that a reader never sees `done` above `total` */
    atomic_store(&s->total, total);
    atomic_store(&s->step, (unsigned)step);
    atomic_store(&s->done, done);
    vxc_snapshot_throttle_pause(&s->throttle);
    return !atomic_load(&s->is_canceled);
}

static int write_to_spool(void *spool, const void *bytes, size_t size, struct vxc_error *err)
{
    return vxc_spool_put(spool, bytes, size, err);
}

/* Writes the snapshot, then waits to free the spool: freeing a spilled gigabyte takes a third of a
 * second, too long for the loop. */
static void *run_writer(void *data)
{
    struct snapshot_job *s = data;
    const struct vxc_snapshot_progress progress = {.data = s, .on_progress = on_progress};
    struct vxc_store *store = s->jobs->store;
    struct vxc_error *err = &s->write_err;

    (void)pthread_setname_np(pthread_self(), "vxc-snapshot");
    vxc_thread_lower_priority();
    err->code =
        s->spool == NULL
            ? vxc_snapshot_write(store, s->target, &s->write, &progress, &s->info, err)
            : vxc_snapshot_stream(store, (struct vxc_snapshot_sink){s->spool, write_to_spool},
                                  &s->write, &progress, &s->info, err);
    atomic_store(&s->is_written, true);
    if (s->spool != NULL) {
        (void)vxc_spool_wait_for_offset(s->spool, UINT64_MAX);
        vxc_spool_free(s->spool, &s->throttle.pauses);
    }
    atomic_store(&s->has_exited, true);
    return NULL;
}

/* ---- completion and teardown ---- */

static void stop(struct snapshot_job *s, enum job_state state)
{
    if (s->state == WRITING) {
        vxc_snapshot_throttle_end(&s->throttle);
    }
    if (!atomic_exchange(&s->is_canceled, true) && s->spool != NULL) {
        vxc_spool_close(s->spool);
    }
    s->state = state;
}

static void join_writer(struct snapshot_job *s)
{
    if (s->has_thread) {
        vxc_snapshot_throttle_end(&s->throttle);
        (void)pthread_join(s->thread, NULL); /* cannot fail for our own thread */
        s->has_thread = false;
    }
}

/* Logs and reports the outcome in s->err. */
static void finish(struct snapshot_job *s)
{
    if (s->err.code != 0) {
        vxc_logger_event(s->jobs->options.logger, VXC_LOGGED_SNAPSHOT_FAILED,
                         "id=%" PRIu64 " why=\"%s\"", s->id, s->err.text);
        stop(s, FAILED);
    } else {
        s->state = READY;
        s->read_ms = s->ready_ms = now_ms(s->jobs);
        vxc_snapshot_throttle_on_fully_written(&s->throttle);
        log_event(s, s->target != NULL ? VXC_LOGGED_SNAPSHOT_SAVED : VXC_LOGGED_SNAPSHOT_READY);
    }
    if (s->target != NULL) {
        s->state = DROPPED;
        s->request.on_done(s->request.data, s->err.code, &s->info, &s->err);
    }
}

static void fail(struct snapshot_job *s, int code, const char *text)
{
    (void)vxc_error_set(&s->err, code, "%s", text);
    finish(s);
}

static void collect_result(struct snapshot_job *s)
{
    const struct vxc_snapshot_jobs_options *options = &s->jobs->options;

    if (s->state == WRITING && atomic_load(&s->is_written)) {
        s->err = s->write_err;
        if (s->err.code == VXC_ECANCELED && s->yields_space) {
            (void)vxc_error_set(&s->err, VXC_ENOSPC, TEXT_SPACE_NEEDED);
        }
        if (s->err.code == VXC_ECORRUPT && options->on_corrupt != NULL) {
            options->on_corrupt(options->data);
        }
        finish(s);
    }
}

static void free_dropped_jobs(struct vxc_snapshot_jobs *jobs, bool waits)
{
    for (struct snapshot_job **link = &jobs->first; *link != NULL;) {
        struct snapshot_job *s = *link;

        if (s->has_thread && (waits || atomic_load(&s->has_exited))) {
            join_writer(s);
        }
        if (s->state == DROPPED && !s->has_thread) {
            *link = s->next;
            vxc_free(s->target);
            vxc_free(s);
        } else {
            link = &s->next;
        }
    }
}

void vxc_snapshot_jobs_cancel_save(struct vxc_snapshot_jobs *jobs)
{
    struct snapshot_job *s = jobs == NULL ? NULL : jobs->first;

    while (s != NULL && (s->target == NULL || s->state == DROPPED)) {
        s = s->next;
    }
    if (s != NULL && s->state == WRITING) {
        atomic_store(&s->is_canceled, true);
        join_writer(s); /* it may have completed the file */
        collect_result(s);
    } else if (s != NULL) {
        fail(s, VXC_ECANCELED, "the node is shutting down");
    }
}

void vxc_snapshot_jobs_set_state(struct vxc_snapshot_jobs *jobs, struct vxc_replica *replica,
                                 struct vxc_fsm *fsm, struct vxc_store *store)
{
    vxc_snapshot_jobs_cancel_save(jobs);
    for (struct snapshot_job *s = jobs->first; s != NULL; s = s->next) {
        stop(s, DROPPED);
    }
    free_dropped_jobs(jobs, true);
    jobs->replica = replica;
    jobs->fsm = fsm;
    jobs->store = store;
}

int vxc_snapshot_jobs_create(const struct vxc_snapshot_jobs_options *options,
                             struct vxc_snapshot_jobs **out, struct vxc_error *err)
{
    struct vxc_snapshot_jobs *jobs = vxc_calloc(1, sizeof *jobs);
    char *directory = vxc_strdup(options->directory);

    if (jobs == NULL || directory == NULL) {
        vxc_free(jobs);
        vxc_free(directory);
        return vxc_error_set(err, VXC_ENOMEM, "out of memory");
    }
    *jobs = (struct vxc_snapshot_jobs){.options = *options, .directory = directory};
    vxc_snapshot_remove_directory(directory);
    *out = jobs;
    return 0;
}

void vxc_snapshot_jobs_free(struct vxc_snapshot_jobs *jobs)
{
    if (jobs != NULL) {
        vxc_snapshot_jobs_set_state(jobs, NULL, NULL, NULL);
        vxc_snapshot_remove_directory(jobs->directory);
        vxc_free(jobs->directory);
        vxc_free(jobs);
    }
}

/* ---- starting a snapshot ---- */

static uint64_t disk_headroom_bytes(const struct vxc_snapshot_jobs *jobs)
{
    struct vxc_replica_status status;

    vxc_replica_status(jobs->replica, &status);
    return status.headroom_bytes;
}

/* Whether `queued` may start, given the snapshots ahead of it; NULL means a new one that is
 * buffered on disk. If slots or disk space have run out, drops the snapshot of a stalled reader. */
static bool can_start_job(struct vxc_snapshot_jobs *jobs, const struct snapshot_job *queued)
{
    const uint64_t now = now_ms(jobs);
    struct snapshot_job *idlest = NULL;
    uint64_t staged_bytes = 0;
    unsigned count = 0;

    for (struct snapshot_job *s = jobs->first; s != queued; s = s->next) {
        collect_result(s);
        if (s->state == FAILED || s->state == DROPPED) {
            continue;
        }
        if (s->behind_ms + (s->state == READY ? now - s->ready_ms : 0) <
            VXC_SNAPSHOT_EXCLUSIVE_MS) {
            return false;
        }
        staged_bytes = vxc_max_u64(staged_bytes, vxc_spool_range(s->spool).spilled_bytes);
        idlest = idlest == NULL || s->read_ms < idlest->read_ms ? s : idlest;
        count++;
    }
    /* Only streamed snapshots are queued. One that is buffered on disk needs twice its size in free
     * space. */
    if (count < VXC_SNAPSHOTS_MAX &&
        (queued != NULL || staged_bytes <= disk_headroom_bytes(jobs) / 2)) {
        return true;
    }
    if (idlest == NULL || now - idlest->read_ms < VXC_SNAPSHOT_STALLED_MS) {
        return false;
    }
    log_event(idlest, VXC_LOGGED_SNAPSHOT_FORGOTTEN);
    stop(idlest, DROPPED);
    return true;
}

static struct snapshot_job *find_by_owner(struct vxc_snapshot_jobs *jobs, const void *owner)
{
    struct snapshot_job *s = jobs == NULL || owner == NULL ? NULL : jobs->first;

    while (s != NULL && (s->state == DROPPED || s->request.owner != owner)) {
        s = s->next;
    }
    return s;
}

[[nodiscard]] static int check_request(struct vxc_snapshot_jobs *jobs,
                                       const struct vxc_snapshot_job_request *request,
                                       struct vxc_error *err)
{
    if (jobs == NULL) {
        return vxc_error_set(err, VXC_EUNSUPPORTED, "this node does not support saving snapshots");
    }
    if (request->compression >= VXC_SNAPSHOT_CODEC_COUNT) {
        return vxc_error_set(err, VXC_EINVAL, "unknown snapshot compression method %u",
                             request->compression);
    }
    if (jobs->store == NULL) {
        return vxc_error_set(err, VXC_EBUSY, "this node has no state to save yet; retry later");
    }
    if (find_by_owner(jobs, request->owner) != NULL ||
        (!request->is_streamed && !can_start_job(jobs, NULL))) {
        vxc_snapshot_jobs_unthrottle(jobs);
        return vxc_error_set(err, VXC_EBUSY, "another snapshot is being saved; retry later");
    }
    return 0;
}

int vxc_snapshot_jobs_begin(struct vxc_snapshot_jobs *jobs,
                            const struct vxc_snapshot_job_request *request, uint64_t *id,
                            struct vxc_error *err)
{
    const int rv = check_request(jobs, request, err);
    struct snapshot_job **link;
    struct snapshot_job *s;

    if (rv != 0) {
        return rv;
    }
    s = vxc_calloc(1, sizeof *s);
    if (s == NULL || (request->path != NULL && (s->target = vxc_strdup(request->path)) == NULL)) {
        vxc_free(s);
        return vxc_error_set(err, VXC_ENOMEM, "out of memory");
    }
    s->jobs = jobs;
    s->request = *request;
    s->request.path = s->target;
    s->state = request->is_streamed ? QUEUED : COMMITTING;
    s->index = vxc_replica_request_commit(jobs->replica); /* covers all acknowledged writes */
    s->requested_ms = s->began_ms = now_ms(jobs);
    vxc_snapshot_throttle_init(&s->throttle);
    for (link = &jobs->first; *link != NULL; link = &(*link)->next) {
    }
    *link = s;
    *id = s->id = ++jobs->last_id;
    return 0;
}

/* ---- turns ---- */

[[nodiscard]] static int create_spool(struct snapshot_job *s)
{
    s->spool = vxc_spool_create(0);
    if (s->spool == NULL) {
        return vxc_error_set(&s->err, VXC_ENOMEM, "out of memory");
    }
    return s->request.is_streamed ? 0
                                  : vxc_spool_spill_to_file(s->spool, s->jobs->directory, &s->err);
}

static void start_writing(struct snapshot_job *s)
{
    const struct vxc_snapshot_jobs_options *options = &s->jobs->options;
    int rv = s->target != NULL ? 0 : create_spool(s);

    s->write = (struct vxc_snapshot_write_options){
        .compression = (enum vxc_snapshot_codec)s->request.compression,
        .node_id = options->node_id,
        .origin = options->origin,
        .saved_at_us = options->clock->wall_us(options->clock->data)};
    memcpy(s->write.cluster_id, vxc_fsm_cluster_id(s->jobs->fsm), sizeof s->write.cluster_id);
    if (rv == 0 && (rv = vxc_thread_create(&s->thread, run_writer, s)) != 0) {
        (void)vxc_error_set(&s->err, vxc_error_from_errno(rv),
                            "cannot start a thread for the snapshot");
    }
    if (rv != 0) {
        vxc_spool_free(s->spool, NULL);
        s->spool = NULL;
        finish(s);
        return;
    }
    s->has_thread = true;
    s->state = WRITING;
    s->read_ms = now_ms(s->jobs);
    s->first_headroom = disk_headroom_bytes(s->jobs);
}

/* Whether the snapshots that have ended have released their disk space and their commits. */
static bool have_ended_jobs_exited(struct vxc_snapshot_jobs *jobs)
{
    bool are_released = true;

    for (struct snapshot_job *s = jobs->first; s != NULL; s = s->next) {
        if (s->has_thread && (s->state == FAILED || s->state == DROPPED)) {
            vxc_snapshot_throttle_end(&s->throttle);
            are_released = false;
        }
    }
    return are_released;
}

static void start_writing_once_committed(struct snapshot_job *s)
{
    const int rv = vxc_replica_commit_status(s->jobs->replica, s->index);

    if (rv == 0 && have_ended_jobs_exited(s->jobs) &&
        !vxc_replica_must_abort_snapshots(s->jobs->replica)) {
        start_writing(s);
    } else if (rv == VXC_ENOSPC && now_ms(s->jobs) - s->began_ms > SPACE_WAIT_MS) {
        fail(s, rv, "not enough disk space to commit the state for the snapshot");
    }
}

/* Decides whether to wait, spill or abort, after a streamed snapshot's reader has been behind for
 * another `ms`. */
static void handle_slow_reader(struct snapshot_job *s, uint64_t ms,
                               const struct vxc_spool_range *range,
                               const struct vxc_store_stats *stats,
                               const struct vxc_store_space *space)
{
    const uint64_t done = vxc_max_u64(atomic_load(&s->done), 1);
    const uint64_t left = atomic_load(&s->total) - vxc_min_u64(done, atomic_load(&s->total));
    struct vxc_snapshot_slow_reader_disk_usage cost = {
        .spilled_bytes = range->spilled_bytes,
        .remaining_bytes = (uint64_t)((double)range->end / (double)done * (double)left),
        .headroom_bytes = disk_headroom_bytes(s->jobs),
        .reserve_bytes = space->reserve};
    struct vxc_error ignored;

    /* Take the smaller of two estimates (unusable free pages, and disk space lost since the start),
     * because each also includes other causes. */
    cost.pinned_bytes =
        vxc_min_u64(stats->free_bytes - vxc_min_u64(stats->free_bytes, space->reusable),
                    s->first_headroom - vxc_min_u64(s->first_headroom, cost.headroom_bytes) +
                        space->reserve - vxc_min_u64(space->reserve, space->preallocated));
    s->behind_ms += ms;
    switch (vxc_snapshot_throttle_slow_reader_action(&s->throttle, &cost)) {
    case VXC_SNAPSHOT_THROTTLE_WAIT:
        break;
    case VXC_SNAPSHOT_THROTTLE_SPILL:
        if (!range->is_spilling) {
            /* on failure, keep waiting */
            (void)vxc_spool_spill_to_file(s->spool, s->jobs->directory, &ignored);
        }
        break;
    case VXC_SNAPSHOT_THROTTLE_ABORT:
        fail(s, VXC_ENOSPC,
             "the snapshot is read too slowly, and the writes since its start would fill the data "
             "disk; use a faster destination, or free disk space on the node");
        break;
    }
}

static void update_throttle(struct snapshot_job *s, uint64_t log_bytes)
{
    const struct vxc_snapshot_jobs *jobs = s->jobs;
    const struct vxc_snapshot_throttle_load load = {vxc_fsm_work_done(jobs->fsm),
                                                    vxc_fsm_disk_stall_count(jobs->fsm),
                                                    vxc_fsm_disk_stall_us(jobs->fsm)};
    const uint64_t ms =
        s->throttle.first_file_bytes == 0 ? 0 : now_ms(jobs) - s->throttle.updated_ms;
    struct vxc_store_space space = {.disk_free = UINT64_MAX};
    struct vxc_store_stats stats;

    (void)vxc_store_space(jobs->store, &space); /* unknown space is unlimited */
    vxc_store_stats(jobs->store, &stats);
    vxc_snapshot_throttle_update(&s->throttle, now_ms(jobs), load, &stats, log_bytes,
                                 space.disk_free);
    if (s->state == WRITING && s->request.is_streamed) {
        const struct vxc_spool_range range = vxc_spool_range(s->spool);

        if (range.end - range.begin > VXC_SNAPSHOT_BUFFER_BYTES / 2) {
            handle_slow_reader(s, ms, &range, &stats, &space);
        }
    }
}

/* Aborts a snapshot whose pinned pages are needed for writes. A save reports its outcome only after
 * its thread has exited, because that may still complete the file. */
static void abort_job_to_free_space(struct snapshot_job *s)
{
    if (s->target == NULL) {
        fail(s, VXC_ENOSPC, TEXT_SPACE_NEEDED);
        return;
    }
    s->yields_space = true;
    vxc_snapshot_throttle_end(&s->throttle);
    atomic_store(&s->is_canceled, true);
}

static void advance_job(struct snapshot_job *s, uint64_t log_bytes)
{
    const uint64_t now = now_ms(s->jobs);

    collect_result(s);
    if (s->state != DROPPED && s->target == NULL && now - s->requested_ms > VXC_SNAPSHOT_IDLE_MS) {
        log_event(s, VXC_LOGGED_SNAPSHOT_FORGOTTEN);
        stop(s, DROPPED);
    }
    if (s->state == QUEUED && can_start_job(s->jobs, s)) {
        s->state = COMMITTING;
    }
    if (s->state == COMMITTING) {
        start_writing_once_committed(s);
    }
    if ((s->state == WRITING || s->state == READY) &&
        vxc_snapshot_throttle_needs_update(&s->throttle, now)) {
        update_throttle(s, log_bytes);
    }
    if (s->state == WRITING && vxc_replica_must_abort_snapshots(s->jobs->replica)) {
        abort_job_to_free_space(s);
    }
}

uint64_t vxc_snapshot_jobs_turn(struct vxc_snapshot_jobs *jobs, uint64_t log_bytes)
{
    uint64_t wait_ms = UINT64_MAX;

    free_dropped_jobs(jobs, false);
    for (struct snapshot_job *s = jobs->first; s != NULL; s = s->next) {
        advance_job(s, log_bytes);
        wait_ms = vxc_min_u64(wait_ms, s->state == COMMITTING ? COMMIT_POLL_MS
                                                              : VXC_SNAPSHOT_THROTTLE_UPDATE_MS);
        if (s->state == QUEUED) {
            vxc_snapshot_jobs_unthrottle(jobs);
        }
    }
    return wait_ms;
}

void vxc_snapshot_jobs_unthrottle(struct vxc_snapshot_jobs *jobs)
{
    for (struct snapshot_job *s = jobs->first; s != NULL && s->state != QUEUED; s = s->next) {
        vxc_snapshot_throttle_end(&s->throttle);
    }
}

/* ---- the owner's requests ---- */

int vxc_snapshot_jobs_poll(struct vxc_snapshot_jobs *jobs, const void *owner, uint64_t id,
                           struct vxc_snapshot_job_status *view, struct vxc_error *err)
{
    struct vxc_spool_range range = {0};
    struct snapshot_job *s = find_by_owner(jobs, owner);

    if (s == NULL || s->id != id) {
        (void)vxc_error_set(err, VXC_ENOTFOUND,
                            "snapshot %" PRIu64
                            " is not available on this connection: it expired unread, its "
                            "connection was closed, or the node restarted; save a new snapshot",
                            id);
        return VXC_ENOTFOUND;
    }
    s->requested_ms = now_ms(jobs);
    collect_result(s);
    if (s->state == FAILED) {
        *err = s->err;
        stop(s, DROPPED);
        return err->code;
    }
    if (s->spool != NULL) {
        range = vxc_spool_range(s->spool);
    }
    *view = (struct vxc_snapshot_job_status){.id = s->id,
                                             .step = (uint8_t)atomic_load(&s->step),
                                             .is_throttled = atomic_load(&s->throttle.pauses),
                                             .is_ready = s->state == READY,
                                             .done = atomic_load(&s->done),
                                             .total = atomic_load(&s->total),
                                             .first_offset = range.begin,
                                             .file_bytes = range.end,
                                             .metadata = range.end > 0 ? &s->info : NULL};
    return 0;
}

int vxc_snapshot_jobs_read(struct vxc_snapshot_jobs *jobs, const void *owner, uint64_t id,
                           uint64_t offset, uint32_t size, struct vxc_buffer *out,
                           struct vxc_error *err)
{
    struct vxc_snapshot_job_status view;
    struct snapshot_job *s = find_by_owner(jobs, owner);
    int rv = vxc_snapshot_jobs_poll(jobs, owner, id, &view, err);

    if (rv != 0) {
        return rv;
    }
    if (offset > view.file_bytes || (!view.is_ready && offset == view.file_bytes)) {
        return vxc_error_set(err, VXC_EBUSY, "this part of the snapshot has not been written yet");
    }
    if (size == 0 || size > VXC_SNAPSHOT_READ_SIZE_MAX) {
        return vxc_error_set(err, VXC_EINVAL,
                             "invalid snapshot read size of %" PRIu32 " bytes; expected 1 to %u",
                             size, VXC_SNAPSHOT_READ_SIZE_MAX);
    }
    if (offset < view.first_offset) {
        return vxc_error_set(err, VXC_EINVAL,
                             "the bytes before offset %" PRIu64
                             " have been discarded; read a streamed snapshot in order",
                             view.first_offset);
    }
    size = (uint32_t)vxc_min_u64(size, view.file_bytes - offset);
    vxc_buffer_clear(out);
    if (vxc_buffer_reserve(out, size) != 0) {
        return vxc_error_set(err, VXC_ENOMEM, "out of memory");
    }
    s->read_ms = s->requested_ms;
    rv = vxc_spool_get(s->spool, offset, out->data, size, err);
    out->size = rv == 0 ? size : 0;
    return rv;
}

void vxc_snapshot_jobs_discard_bytes_before(struct vxc_snapshot_jobs *jobs, const void *owner,
                                            uint64_t offset)
{
    const struct snapshot_job *s = find_by_owner(jobs, owner);

    if (s != NULL && s->request.is_streamed && (s->state == WRITING || s->state == READY)) {
        vxc_spool_discard_before(s->spool, offset);
    }
}

bool vxc_snapshot_jobs_drop(struct vxc_snapshot_jobs *jobs, const void *owner, uint64_t id)
{
    const struct snapshot_job *s = find_by_owner(jobs, owner);

    if (s == NULL || s->id != id) {
        return false;
    }
    vxc_snapshot_jobs_drop_for_owner(jobs, owner);
    return true;
}

void vxc_snapshot_jobs_drop_for_owner(struct vxc_snapshot_jobs *jobs, const void *owner)
{
    struct snapshot_job *s = find_by_owner(jobs, owner);

    if (s != NULL) {
        stop(s, DROPPED);
    }
}
