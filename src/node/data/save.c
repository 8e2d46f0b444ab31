/* Saves snapshots on request of the embedding program. */
#include "base/memory.h"
#include "base/system/path.h"
#include "node/node_internal.h"

#include <poll.h>
#include <string.h>

struct save_arguments {
    struct vxc_node *node;
    struct vxc_snapshot_job_request request;
    struct vxc_error *err;
    int code;
};

/* Runs on the driver thread. */
static void begin_save(void *data)
{
    struct save_arguments *o = data;
    struct vxc_node *n = o->node;
    uint64_t id;

    if (n->state == VXC_STATE_STOPPED) {
        o->code = vxc_error_set(o->err, VXC_ECLOSED, "the node has been stopped");
        return;
    }
    if (!vxc_node_has_replica(n)) {
        o->code = vxc_error_set(o->err, VXC_EBUSY, "the state of this node is being repaired");
        return;
    }
    o->code = vxc_snapshot_jobs_begin(n->snapshots, &o->request, &id, o->err);
    vxc_loop_wake(n->loop);
}

[[nodiscard]] static int submit_save(struct vxc_node *n, const char *path, int compression,
                                     void *data, vxc_snapshot_save_done_cb on_done,
                                     struct vxc_error *err)
{
    struct save_arguments o = {
        .node = n,
        .request = {.compression = (uint8_t)compression, .on_done = on_done, .data = data},
        .err = err};
    char *absolute;

    if (!vxc_node_is_started(n) || path == NULL || path[0] == '\0') {
        return vxc_error_set(err, VXC_EINVAL,
                             vxc_node_is_started(n) ? "a snapshot needs a path"
                                                    : "the node is not started");
    }
    if (compression < 0 || compression >= VXC_SNAPSHOT_CODEC_COUNT) {
        return vxc_error_set(err, VXC_EINVAL, "unknown compression type %d", compression);
    }
    o.request.path = absolute = vxc_path_absolute(path); /* the save outlasts this call */
    if (absolute == NULL) {
        return vxc_error_set(err, VXC_ENOMEM, "out of memory");
    }
    vxc_mailbox_call(n->mailbox, begin_save, &o);
    vxc_free(absolute);
    return o.code;
}

static void fill_info(const struct vxc_snapshot_metadata *metadata, struct vxc_snapshot_info *info)
{
    *info = (struct vxc_snapshot_info){
        .node_id = metadata->node_id,
        .index = metadata->applied_index,
        .term = metadata->applied_term,
        .cluster_time_ms = metadata->cluster_time_ms,
        .rows = vxc_snapshot_row_count(metadata),
        .file_bytes = metadata->file_bytes,
    };
    memcpy(info->cluster_id, metadata->cluster_id, sizeof info->cluster_id);
    memcpy(info->sha256, metadata->sha256, sizeof info->sha256);
}

/* ---- asynchronous save ---- */

struct save_callback {
    void *data;
    vxc_snapshot_cb on_done;
};

static void on_async_save_done(void *data, int code, const struct vxc_snapshot_metadata *metadata,
                               const struct vxc_error *err)
{
    struct save_callback *p = data;
    struct vxc_snapshot_info info;

    if (code == 0) {
        fill_info(metadata, &info);
    }
    p->on_done(p->data, code, code == 0 ? &info : NULL, code == 0 ? "" : err->text);
    vxc_free(p);
}

int vxc_node_snapshot_begin(struct vxc_node *n, const char *path, int compression, void *data,
                            vxc_snapshot_cb on_done, struct vxc_error *err)
{
    struct save_callback *p = vxc_malloc(sizeof *p);
    int rv;

    if (p == NULL) {
        return vxc_error_set(err, VXC_ENOMEM, "out of memory");
    }
    *p = (struct save_callback){.data = data, .on_done = on_done};
    rv = submit_save(n, path, compression, p, on_async_save_done, err);
    if (rv != 0) {
        vxc_free(p);
    }
    return rv;
}

/* ---- blocking save ---- */

struct save_waiter {
    pthread_mutex_t lock;
    pthread_cond_t changed;
    bool done;
    int code;
    struct vxc_snapshot_info info;
    struct vxc_error err;
};

static void on_blocking_save_done(void *data, int code,
                                  const struct vxc_snapshot_metadata *metadata,
                                  const struct vxc_error *err)
{
    struct save_waiter *w = data;

    (void)pthread_mutex_lock(&w->lock);
    w->code = code;
    if (code == 0) {
        fill_info(metadata, &w->info);
    } else {
        w->err = *err;
    }
    w->done = true;
    (void)pthread_cond_signal(&w->changed);
    (void)pthread_mutex_unlock(&w->lock);
}

/* Used when another thread drives the node. */
static void wait_for_driver(struct save_waiter *w)
{
    (void)pthread_mutex_lock(&w->lock);
    while (!w->done) {
        (void)pthread_cond_wait(&w->changed, &w->lock);
    }
    (void)pthread_mutex_unlock(&w->lock);
}

/* Used when no other thread drives the node. Stopping the node cancels the save, so the loop
 * terminates. */
static void drive_until_done(struct vxc_node *n, struct save_waiter *w)
{
    while (!w->done) {
        struct pollfd fd = {.fd = vxc_node_fd(n), .events = POLLIN};

        (void)poll(&fd, 1, vxc_node_timeout_ms(n)); /* an early dispatch does no harm */
        (void)vxc_node_dispatch(n);
    }
}

int vxc_node_snapshot(struct vxc_node *n, const char *path, int compression,
                      struct vxc_snapshot_info *info, struct vxc_error *err)
{
    struct save_waiter w = {.done = false};
    bool driven = vxc_mailbox_has_driver(n->mailbox);
    int rv;

    if (n->dispatching || vxc_mailbox_is_driver(n->mailbox)) {
        return vxc_error_set(err, VXC_EINVAL, "cannot wait for a snapshot inside a callback");
    }
    (void)pthread_mutex_init(&w.lock, NULL); /* cannot fail on Linux */
    (void)pthread_cond_init(&w.changed, NULL);
    rv = submit_save(n, path, compression, &w, on_blocking_save_done, err);
    if (rv == 0) {
        if (driven) {
            wait_for_driver(&w);
        } else {
            drive_until_done(n, &w);
        }
        rv = w.code;
        if (rv != 0 && err != NULL) {
            *err = w.err;
        } else if (rv == 0 && info != NULL) {
            *info = w.info;
        }
    }
    (void)pthread_cond_destroy(&w.changed); /* no thread waits */
    (void)pthread_mutex_destroy(&w.lock);
    return rv;
}
