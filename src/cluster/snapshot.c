#include "cluster/snapshot.h"

#include "base/check.h"
#include "base/limits.h"
#include "base/memory.h"
#include "base/order.h"
#include "base/thread.h"
#include "cluster/pace.h"
#include "fsm/prefetch.h"
#include "storage/disk/disk.h"
#include "storage/disk/prefetch.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

enum {
    READ_AHEAD = 4 * 1024 * 1024, /* bytes behind what was asked for, brought to memory */
    LOOK_MS = 100,                /* between looks while something is under way */
    SPACE_WAIT_MS = 5000,         /* for room for the commit that an image needs */
};

enum state {
    NONE,
    COMMITTING, /* waits for the replica's commit */
    WRITING,    /* the thread runs */
    READY,
    FAILED, /* its owner has not been told yet */
};

struct snapshot {
    struct vxc_snapshots *all;
    uint64_t id;
    enum state state;
    const void *owner; /* NULL: given up, but the thread still runs */
    uint64_t index;    /* has to be in it */
    uint64_t asked_ms; /* when its owner last asked for it */
    uint64_t began_ms;
    uint64_t ready_ms;
    struct vxc_image_write_options write;
    uint64_t read_to; /* the end of the last read */
    uint64_t advised; /* the system was asked to bring the file to memory up to here */
    int fd;           /* READY, or once somebody reads along */
    /* of a save; its owner is the snapshots themselves: */
    char *target; /* NULL = it is none */
    vxc_snapshots_done_cb on_done;
    void *done_data;

    /* shared with the thread; what is not atomic is the thread's until `finished` */
    pthread_t thread;
    atomic_bool canceled;
    atomic_bool finished;
    atomic_uint step;
    _Atomic uint64_t done, total;
    _Atomic uint64_t stored; /* bytes of the file that can be read already */
    struct vxc_pace pace;
    int code;
    struct vxc_error err;
    struct vxc_image_info info;

    /* shared with the thread that closes a file nobody reads any more */
    pthread_t closer;
    bool closing; /* it was started and not joined */
    int closing_fd;
    atomic_bool closes_slowly; /* it was paced, and nothing waits for its disk space */
    atomic_bool closed;
};

struct vxc_snapshots {
    struct vxc_snapshots_options options;
    char *folder;
    char *path; /* of the image until it is ready; not of a save */
    uint64_t last_id;
    struct snapshot slots[VXC_SNAPSHOTS_MAX]; /* at most one is COMMITTING or WRITING */
};

static uint64_t now_ms(const struct vxc_snapshots *s)
{
    return vxc_clock_ms(s->options.clock);
}

/* ---- the folder ---- */

static int empty_folder(const struct vxc_snapshots *s, struct vxc_error *err)
{
    DIR *folder = opendir(s->folder);
    struct dirent *entry;
    int rv = 0;

    if (folder == NULL) {
        return errno == ENOENT ? 0
                               : vxc_error_set(err, vxc_error_from_errno(errno), "%s: open: %s",
                                               s->folder, strerror(errno));
    }
    while (rv == 0 && (entry = readdir(folder)) != NULL) {
        if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0 &&
            unlinkat(dirfd(folder), entry->d_name, 0) != 0) {
            rv = vxc_error_set(err, vxc_error_from_errno(errno), "%s/%s: remove: %s", s->folder,
                               entry->d_name, strerror(errno));
        }
    }
    (void)closedir(folder); /* was only read */
    return rv;
}

int vxc_snapshots_create(const struct vxc_snapshots_options *options, struct vxc_snapshots **out,
                         struct vxc_error *err)
{
    struct vxc_snapshots *s = vxc_calloc(1, sizeof *s);
    int rv;

    if (s == NULL) {
        return vxc_error_set(err, VXC_ENOMEM, "out of memory");
    }
    s->options = *options;
    for (size_t i = 0; i < VXC_SNAPSHOTS_MAX; i++) {
        s->slots[i].all = s;
        s->slots[i].fd = -1;
    }
    s->folder = vxc_strdup(options->folder);
    s->path = s->folder == NULL ? NULL : vxc_format("%s/image", s->folder);
    rv = s->path == NULL ? vxc_error_set(err, VXC_ENOMEM, "out of memory") : empty_folder(s, err);
    if (rv != 0) {
        vxc_snapshots_free(s);
        return rv;
    }
    *out = s;
    return 0;
}

/* ---- the thread ---- */

static bool on_progress(void *data, enum vxc_image_step step, uint64_t done, uint64_t total)
{
    struct snapshot *s = data;

    atomic_store(&s->done, 0); /* so that a look in between sees no more than all of it */
    atomic_store(&s->total, total);
    atomic_store(&s->step, (unsigned)step);
    atomic_store(&s->done, done);
    vxc_pace_pause(&s->pace);
    return !atomic_load(&s->canceled);
}

static void *write_image(void *data)
{
    struct snapshot *s = data;
    const struct vxc_image_progress progress = {.data = s, .on_progress = on_progress};

    (void)pthread_setname_np(pthread_self(), "vxc-snapshot"); /* for people who look at threads */
    vxc_thread_stand_back();                                  /* clients come first */
    s->code = vxc_image_write(s->all->options.store, s->target != NULL ? s->target : s->all->path,
                              &s->write, &progress, &s->info, &s->err);
    atomic_store(&s->finished, true);
    return NULL;
}

static void end_save(struct snapshot *s);

static void fail(struct snapshot *s, int code, const char *text)
{
    s->state = FAILED;
    s->code = vxc_error_set(&s->err, code, "%s", text);
    if (s->target != NULL) {
        end_save(s);
    }
}

static void start_writing(struct snapshot *s)
{
    int rc;

    if (s->target == NULL && mkdir(s->all->folder, 0700) != 0 && errno != EEXIST) {
        s->state = FAILED;
        s->code = vxc_error_set(&s->err, vxc_error_from_errno(errno), "%s: create: %s",
                                s->all->folder, strerror(errno));
        return;
    }
    s->write.passing = s->target == NULL;
    s->write.stored = &s->stored;
    s->write.node_id = s->all->options.node_id;
    s->write.origin = s->all->options.origin;
    s->write.saved_at_us = s->all->options.clock->wall_us(s->all->options.clock->data);
    rc = vxc_thread_create(&s->thread, write_image, s);
    if (rc != 0) {
        fail(s, vxc_error_from_errno(rc), "cannot start a thread for the snapshot");
        return;
    }
    s->state = WRITING;
}

/* ---- closing ---- */

static void *close_file(void *data)
{
    struct snapshot *s = data;

    (void)pthread_setname_np(pthread_self(), "vxc-snapshot");
    vxc_thread_stand_back();
    vxc_disk_release(s->closing_fd, &s->closes_slowly);
    atomic_store(&s->closed, true);
    return NULL;
}

static void join_closer(struct snapshot *s)
{
    if (s->closing) {
        atomic_store(&s->closes_slowly, false);
        (void)pthread_join(s->closer, NULL); /* fails for no thread of ours */
        s->closing = false;
    }
}

/* The file has no name any more, so closing it frees its room; for a gigabyte that takes a third of
 * a second, which the loop cannot spare. */
static void give_room_back(struct snapshot *s)
{
    if (s->fd < 0) {
        return;
    }
    join_closer(s); /* the one before ended long ago: no image was begun beside it */
    s->closing_fd = s->fd;
    s->fd = -1;
    atomic_store(&s->closed, false);
    atomic_store(&s->closes_slowly, atomic_load(&s->pace.pauses));
    s->closing = vxc_thread_create(&s->closer, close_file, s) == 0;
    if (!s->closing) {
        (void)close(s->closing_fd); /* only read from */
    }
}

/* A new image is written only after the disk space of dropped ones has been released. */
static bool is_room_back(struct vxc_snapshots *all)
{
    for (struct snapshot *s = all->slots; s < all->slots + VXC_SNAPSHOTS_MAX; s++) {
        if (s->closing && !atomic_load(&s->closed)) {
            atomic_store(&s->closes_slowly, false);
            return false;
        }
        join_closer(s);
    }
    return true;
}

/* ---- its end ---- */

static void tell(struct snapshot *s, enum vxc_logged what)
{
    vxc_logger_event(s->all->options.logger, what,
                     "id=%" PRIu64 " index=%" PRIu64 " ms=%" PRIu64 " bytes=%" PRIu64, s->id,
                     s->state == READY ? s->info.applied_index : s->index,
                     now_ms(s->all) - s->began_ms, s->state == READY ? s->info.file_bytes : 0);
}

/* The open file is all that is needed: without a name it cannot outlive the node. */
static void take_file(struct snapshot *s)
{
    if (s->fd < 0) {
        s->fd = open(s->all->path, O_RDWR | O_CLOEXEC);
    }
    if (s->fd < 0) {
        s->state = FAILED;
        s->code = vxc_error_set(&s->err, vxc_error_from_errno(errno), "%s: open: %s", s->all->path,
                                strerror(errno));
    } else {
        s->state = READY;
        vxc_pace_note_written(&s->pace);
        s->asked_ms = s->ready_ms = now_ms(s->all);
        tell(s, VXC_LOGGED_SNAPSHOT_READY);
    }
}

/* A save is over: its owner hears, and nothing is left of it but the file. */
static void end_save(struct snapshot *s)
{
    char *target = s->target;

    if (s->code == 0) {
        s->state = READY;
        tell(s, VXC_LOGGED_SNAPSHOT_SAVED);
    } else {
        vxc_logger_event(s->all->options.logger, VXC_LOGGED_SNAPSHOT_FAILED,
                         "id=%" PRIu64 " why=\"%s\"", s->id, s->err.text);
    }
    s->state = NONE;
    s->owner = NULL;
    s->target = NULL;
    s->on_done(s->done_data, s->code, &s->info, &s->err);
    vxc_free(target);
}

static void collect(struct snapshot *s)
{
    if (s->state != WRITING || !atomic_load(&s->finished)) {
        return;
    }
    (void)pthread_join(s->thread, NULL); /* fails for no thread of ours */
    if (s->code == VXC_ECORRUPT && s->all->options.on_corrupt != NULL) {
        s->all->options.on_corrupt(s->all->options.data);
    }
    if (s->target != NULL) {
        end_save(s);
        return;
    }
    if (s->owner == NULL) {
        s->state = NONE;
        s->fd = open(s->all->path, O_RDWR | O_CLOEXEC); /* absent unless it was finished */
    } else if (s->code != 0) {
        s->state = FAILED;
        vxc_logger_event(s->all->options.logger, VXC_LOGGED_SNAPSHOT_FAILED,
                         "id=%" PRIu64 " why=\"%s\"", s->id, s->err.text);
    } else {
        take_file(s);
    }
    (void)unlink(s->all->path); /* a name that stays is removed by the next start */
    if (s->owner == NULL) {
        give_room_back(s);
    }
}

/* Nobody wants it any more. */
static void drop(struct snapshot *s)
{
    s->owner = NULL;
    give_room_back(s);
    if (s->state == WRITING) {
        vxc_pace_end(&s->pace);
        atomic_store(&s->canceled, true); /* collect() finds its end */
        collect(s);
        return;
    }
    s->state = NONE;
}

void vxc_snapshots_set_store(struct vxc_snapshots *all, struct vxc_store *store)
{
    vxc_snapshots_cancel(all);
    for (struct snapshot *s = all->slots; s < all->slots + VXC_SNAPSHOTS_MAX; s++) {
        drop(s);
        if (s->state == WRITING) {
            (void)pthread_join(s->thread, NULL); /* it was told */
            (void)unlink(all->path);
            s->state = NONE;
        }
    }
    all->options.store = store;
}

void vxc_snapshots_free(struct vxc_snapshots *all)
{
    if (all == NULL) {
        return;
    }
    vxc_snapshots_set_store(all, NULL);
    for (size_t i = 0; i < VXC_SNAPSHOTS_MAX; i++) {
        join_closer(&all->slots[i]);
    }
    if (all->folder != NULL) {
        (void)rmdir(all->folder); /* absent, or not empty: the next start empties it */
    }
    vxc_free(all->path);
    vxc_free(all->folder);
    vxc_free(all);
}

/* The one that is being made, or NULL. */
static struct snapshot *in_progress(struct vxc_snapshots *all)
{
    for (struct snapshot *s = all->slots; s < all->slots + VXC_SNAPSHOTS_MAX; s++) {
        if (s->state == COMMITTING || s->state == WRITING) {
            return s;
        }
    }
    return NULL;
}

void vxc_snapshots_cancel(struct vxc_snapshots *all)
{
    struct snapshot *s = all == NULL ? NULL : in_progress(all);

    if (s == NULL || s->target == NULL) {
        return;
    }
    if (s->state == WRITING) {
        vxc_pace_end(&s->pace);
        atomic_store(&s->canceled, true);
        (void)pthread_join(s->thread,
                           NULL); /* it looks at every chunk; it may have got to its end */
        end_save(s);
    } else {
        fail(s, VXC_ECANCELED, "the node is shutting down");
    }
}

/* ---- admission ---- */

/* Would another image of this size leave as much again free? */
static bool has_space_beside(const struct snapshot *s)
{
    struct statvfs fs;

    return s->state != READY || (fstatvfs(s->fd, &fs) == 0 &&
                                 (uint64_t)fs.f_bavail * fs.f_frsize / 2 >= s->info.file_bytes);
}

/* A slot for a new snapshot of `owner`, or NULL if it has to wait. When slots or disk space have
 * run out, a reader that has stalled loses its image. */
static struct snapshot *admit(struct vxc_snapshots *all, const void *owner)
{
    const uint64_t now = now_ms(all);
    struct snapshot *unused = NULL;
    struct snapshot *idlest = NULL;
    bool has_space = true;

    for (struct snapshot *s = all->slots; s < all->slots + VXC_SNAPSHOTS_MAX; s++) {
        collect(s);
        if (s->state == NONE) {
            unused = unused == NULL ? s : unused;
            continue;
        }
        if (s->state == COMMITTING || s->state == WRITING || s->owner == owner ||
            (s->state == READY && now - s->ready_ms < VXC_SNAPSHOT_EXCLUSIVE_MS)) {
            return NULL;
        }
        has_space = has_space && has_space_beside(s);
        idlest = idlest == NULL || s->asked_ms < idlest->asked_ms ? s : idlest;
    }
    if (unused != NULL && has_space) {
        return unused;
    }
    if (idlest == NULL || now - idlest->asked_ms < VXC_SNAPSHOT_STALLED_MS) {
        return NULL;
    }
    tell(idlest, VXC_LOGGED_SNAPSHOT_FORGOTTEN);
    drop(idlest);
    return idlest;
}

/* ---- what callers ask ---- */

/* On success it is the one in progress. */
static int begin(struct vxc_snapshots *all, const void *owner, uint8_t compression,
                 const uint8_t *cluster_id, struct vxc_error *err)
{
    struct snapshot *s;

    if (compression >= VXC_IMAGE_COMPRESSIONS) {
        return vxc_error_set(err, VXC_EINVAL, "unknown snapshot compression method %u",
                             compression);
    }
    if (all->options.store == NULL) {
        return vxc_error_set(err, VXC_EBUSY, "this node has no state to save yet; retry later");
    }
    s = admit(all, owner);
    if (s == NULL) {
        vxc_snapshots_hurry(all);
        return vxc_error_set(err, VXC_EBUSY, "another snapshot is being saved; retry later");
    }
    s->state = COMMITTING;
    s->owner = owner;
    s->asked_ms = s->began_ms = now_ms(s->all);
    s->write =
        (struct vxc_image_write_options){.compression = (enum vxc_image_compression)compression};
    memcpy(s->write.cluster_id, cluster_id, sizeof s->write.cluster_id);
    s->index = UINT64_MAX;
    s->read_to = s->advised = 0;
    vxc_pace_init(&s->pace);
    s->code = 0;
    s->err = (struct vxc_error){0};
    atomic_store(&s->canceled, false);
    atomic_store(&s->finished, false);
    atomic_store(&s->step, (unsigned)VXC_IMAGE_BEGINNING);
    atomic_store(&s->done, 0);
    atomic_store(&s->total, 0);
    atomic_store(&s->stored, 0);
    s->id = ++all->last_id;
    return 0;
}

int vxc_snapshots_begin(struct vxc_snapshots *all, const void *owner, uint8_t compression,
                        const uint8_t *cluster_id, uint64_t *id, struct vxc_error *err)
{
    int rv = all == NULL ? vxc_error_set(err, VXC_EUNSUPPORTED,
                                         "this node does not support saving snapshots")
                         : begin(all, owner, compression, cluster_id, err);

    if (rv == 0) {
        *id = all->last_id;
    }
    return rv;
}

int vxc_snapshots_save(struct vxc_snapshots *all, const char *path, uint8_t compression,
                       const uint8_t *cluster_id, void *data, vxc_snapshots_done_cb on_done,
                       struct vxc_error *err)
{
    char *target = vxc_strdup(path);
    int rv = target == NULL ? vxc_error_set(err, VXC_ENOMEM, "out of memory")
                            : begin(all, all, compression, cluster_id, err);
    struct snapshot *s;

    if (rv != 0) {
        vxc_free(target);
        return rv;
    }
    s = in_progress(all);
    vxc_check(s != NULL);
    s->target = target;
    s->on_done = on_done;
    s->done_data = data;
    return 0;
}

void vxc_snapshots_await(struct vxc_snapshots *all, uint64_t index)
{
    struct snapshot *s = in_progress(all);

    vxc_check(s != NULL && s->state == COMMITTING);
    s->index = index;
}

static void turn(struct snapshot *s, struct vxc_replica *replica)
{
    collect(s);
    if (s->owner != NULL && s->target == NULL &&
        now_ms(s->all) - s->asked_ms > VXC_SNAPSHOT_IDLE_MS) {
        tell(s, VXC_LOGGED_SNAPSHOT_FORGOTTEN);
        drop(s);
    }
    if (s->state == COMMITTING) {
        int rv = vxc_replica_asked_commit(replica, s->index);

        if (rv == 0 && is_room_back(s->all)) {
            start_writing(s);
        } else if (rv == VXC_ENOSPC && now_ms(s->all) - s->began_ms > SPACE_WAIT_MS) {
            fail(s, rv, "not enough disk space to commit the state for the snapshot");
        }
    }
}

uint64_t vxc_snapshots_turn(struct vxc_snapshots *all, struct vxc_replica *replica)
{
    uint64_t wait_ms = UINT64_MAX;

    for (struct snapshot *s = all->slots; s < all->slots + VXC_SNAPSHOTS_MAX; s++) {
        if (s->state != NONE) {
            turn(s, replica);
            wait_ms = LOOK_MS;
        }
    }
    return wait_ms;
}

void vxc_snapshots_pace(struct vxc_snapshots *all, const struct vxc_fsm *fsm, uint64_t log_bytes)
{
    struct vxc_store *store = all->options.store;

    for (struct snapshot *s = all->slots; s < all->slots + VXC_SNAPSHOTS_MAX; s++) {
        struct vxc_store_space space;
        struct vxc_store_stats stats;

        if ((s->state == WRITING || s->state == READY) && vxc_pace_is_due(&s->pace, now_ms(all))) {
            const struct vxc_pace_load load = {vxc_fsm_work(fsm), vxc_fsm_stalls(fsm),
                                               vxc_fsm_stalled_us(fsm)};

            vxc_store_stats(store, &stats);
            vxc_pace_look(&s->pace, now_ms(all), load, &stats, log_bytes,
                          vxc_store_space(store, &space) ? space.disk_free : UINT64_MAX);
        }
    }
}

void vxc_snapshots_hurry(struct vxc_snapshots *all)
{
    for (struct snapshot *s = all->slots; s < all->slots + VXC_SNAPSHOTS_MAX; s++) {
        vxc_pace_end(&s->pace);
    }
}

/* An owner has at most one. */
static struct snapshot *of_owner(struct vxc_snapshots *all, const void *owner)
{
    for (size_t i = 0; all != NULL && i < VXC_SNAPSHOTS_MAX; i++) {
        if (all->slots[i].state != NONE && all->slots[i].owner == owner) {
            return &all->slots[i];
        }
    }
    return NULL;
}

/* NULL: VXC_ENOTFOUND. */
static struct snapshot *find(struct vxc_snapshots *all, const void *owner, uint64_t id,
                             struct vxc_error *err)
{
    struct snapshot *s = of_owner(all, owner);

    if (s == NULL || s->id != id) {
        (void)vxc_error_set(err, VXC_ENOTFOUND,
                            "snapshot %" PRIu64
                            " is not available on this connection: it expired unread, its "
                            "connection was closed, or the node restarted; save a new snapshot",
                            id);
        return NULL;
    }
    s->asked_ms = now_ms(all);
    collect(s);
    return s;
}

/* Of the file, that can be read by now. */
static uint64_t file_bytes(const struct snapshot *s)
{
    return s->state == READY     ? s->info.file_bytes
           : s->state == WRITING ? atomic_load(&s->stored)
                                 : 0;
}

/* The file while it is written has another name, and is the same file when it is ready. */
static int open_part(struct snapshot *s, struct vxc_error *err)
{
    char *part = vxc_format("%s" VXC_IMAGE_PART_SUFFIX, s->all->path);
    int rv = 0;

    if (part == NULL) {
        return vxc_error_set(err, VXC_ENOMEM, "out of memory");
    }
    s->fd = open(part, O_RDWR | O_CLOEXEC);
    if (s->fd < 0 && errno == ENOENT) {
        s->fd = open(s->all->path, O_RDWR | O_CLOEXEC); /* it became ready just now */
    }
    if (s->fd < 0) {
        rv = vxc_error_set(err, vxc_error_from_errno(errno), "%s: open: %s", part, strerror(errno));
    }
    vxc_free(part);
    return rv;
}

int vxc_snapshots_look(struct vxc_snapshots *all, const void *owner, uint64_t id,
                       struct vxc_snapshot_view *view, struct vxc_error *err)
{
    struct snapshot *s = find(all, owner, id, err);

    if (s == NULL) {
        return VXC_ENOTFOUND;
    }
    if (s->state == FAILED) {
        *err = s->err;
        drop(s);
        return s->code;
    }
    *view = (struct vxc_snapshot_view){.id = s->id,
                                       .step = (uint8_t)atomic_load(&s->step),
                                       .is_paced = atomic_load(&s->pace.pauses),
                                       .done = atomic_load(&s->done),
                                       .total = atomic_load(&s->total),
                                       .file_bytes = file_bytes(s),
                                       .image = s->state == READY ? &s->info : NULL};
    return 0;
}

/* A large file does not stay in the page cache, even while it is being written. */
static void read_ahead(struct snapshot *s, uint64_t offset)
{
    const uint64_t end = vxc_min_u64(offset + READ_AHEAD, file_bytes(s));

    if (offset < s->read_to || offset > s->advised) {
        s->advised = offset;
    }
    if (end >= s->advised + VXC_PREFETCH_REQUEST_BYTES_MAX) {
        vxc_prefetch_file(s->fd, s->advised, end - s->advised);
        s->advised = end;
    }
    s->read_to = offset;
}

/* A read on the loop's own thread: at most 1 MiB of a file that was read a moment ago, so it comes
 * from memory; what follows it is brought there meanwhile. What a client does not take is bounded
 * as all replies of its connection are. */
int vxc_snapshots_read(struct vxc_snapshots *all, const void *owner, uint64_t id, uint64_t offset,
                       uint32_t size, struct vxc_buffer *out, struct vxc_error *err)
{
    struct snapshot *s = find(all, owner, id, err);
    uint64_t left;

    if (s == NULL) {
        return VXC_ENOTFOUND;
    }
    if (s->state == FAILED || offset > file_bytes(s) ||
        (s->state != READY && offset == file_bytes(s))) {
        return vxc_error_set(err, VXC_EBUSY, "this part of the snapshot has not been written yet");
    }
    if (size == 0 || size > VXC_SNAPSHOT_READ_SIZE_MAX) {
        return vxc_error_set(err, VXC_EINVAL,
                             "invalid snapshot read size of %" PRIu32 " bytes; expected 1 to %u",
                             size, VXC_SNAPSHOT_READ_SIZE_MAX);
    }
    vxc_buffer_clear(out);
    left = file_bytes(s) - offset;
    if (left == 0) {
        return 0;
    }
    size = size > left ? (uint32_t)left : size;
    if (s->fd < 0) {
        const int rv = open_part(s, err);

        if (rv != 0) {
            return rv;
        }
    }
    if (vxc_buffer_reserve(out, size) != 0) {
        return vxc_error_set(err, VXC_ENOMEM, "out of memory");
    }
    if (vxc_disk_read(s->fd, offset, out->data, size) != 0) {
        return vxc_error_set(err, VXC_EIO, "%s: read: %s", s->all->path, strerror(errno));
    }
    out->size = size;
    read_ahead(s, offset + size);
    vxc_disk_drop_behind(s->fd, offset, offset + size);
    return 0;
}

bool vxc_snapshots_end(struct vxc_snapshots *all, const void *owner, uint64_t id)
{
    struct snapshot *s = of_owner(all, owner);

    if (s == NULL || s->id != id) {
        return false;
    }
    drop(s);
    return true;
}

void vxc_snapshots_forget(struct vxc_snapshots *all, const void *owner)
{
    struct snapshot *s = of_owner(all, owner);

    if (s != NULL) {
        drop(s);
    }
}
