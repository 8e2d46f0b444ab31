#include "node/backup/make.h"

#include "base/error.h"
#include "base/memory.h"
#include "base/system/clock.h"
#include "node/data/snapshot_download.h"
#include "storage/snapshot/atomic_file.h"
#include "storage/snapshot/snapshot.h"

enum {
    RENEW_MS = VXC_BACKUP_BUSY_MS / 3,
    CHECK_BYTES = 4 * 1024 * 1024, /* bytes between free space checks on the data disk */
};

struct backup_attempt {
    struct vxc_backup_job *job;
    struct vxc_backup_record *made;
    struct vxc_local_client *client;
    bool updates_record;
    uint64_t renewed_ms; /* when the replicated "backup in progress" flag was last renewed */
    struct vxc_snapshot_download download;
    char *path;
    struct vxc_atomic_file file;
    uint64_t reserve_bytes; /* space that must stay free for the node's data */
    struct vxc_error
        space_error; /* set once the directory is full; further bytes are only counted */
};

/* A failure is ignored: at worst, another member makes a redundant backup. */
static void renew_in_progress_flag(struct backup_attempt *w)
{
    const uint64_t now_ms = vxc_clock_now_ms();

    if (w->updates_record && (w->renewed_ms == 0 || now_ms - w->renewed_ms >= RENEW_MS)) {
        w->renewed_ms = now_ms;
        (void)vxc_backup_record_set_in_progress(w->client, true, NULL);
    }
}

/* Chooses an unused file name. A name can repeat if the clock was set back, or if another cluster
 * was restored from the same snapshot. */
static void choose_name(const struct vxc_backup_job *m, struct vxc_backup_record *made,
                        char name[VXC_BACKUP_NAME_MAX])
{
    vxc_backup_dir_format_name(m->directory, made->unix_ms, made->index, name);
    while (vxc_backup_dir_has_file(m->directory, name)) {
        made->unix_ms += 1000;
        vxc_backup_dir_format_name(m->directory, made->unix_ms, made->index, name);
    }
}

[[nodiscard]] static int check_space(const struct backup_attempt *w, uint64_t bytes,
                                     struct vxc_error *err)
{
    return vxc_backup_dir_check_space(w->job->directory->path, bytes, w->reserve_bytes, "a backup",
                                      err);
}

/* ---- the download ---- */

static int call_node(void *data, const struct vxc_request *request, struct vxc_bytes *value,
                     struct vxc_error *err)
{
    struct backup_attempt *w = data;
    const struct vxc_reply *reply;
    const int rv = vxc_local_client_await(
        w->client, vxc_local_client_add_stale_ok(w->client, request), &reply, err);

    if (rv == 0) {
        *value = reply->value;
    }
    return rv;
}

[[nodiscard]] static int open_file(struct backup_attempt *w, struct vxc_error *err)
{
    char name[VXC_BACKUP_NAME_MAX];

    w->made->index = w->download.snapshot.index;
    choose_name(w->job, w->made, name);
    w->path = vxc_format("%s/%s", w->job->directory->path, name);
    return w->path == NULL ? vxc_error_set(err, VXC_ENOMEM, "out of memory")
                           : vxc_atomic_file_open(&w->file, w->path, err);
}

/* A full directory does not end the download: retention needs the exact size to decide what to
 * remove. */
static int on_data(void *data, const void *bytes, size_t size, struct vxc_error *err)
{
    struct backup_attempt *w = data;
    const uint64_t offset = w->download.offset;
    int rv = 0;

    if (w->space_error.code != 0) {
        return 0;
    }
    vxc_backup_report_begin_io(w->job->report);
    if (w->reserve_bytes != 0 &&
        (offset == 0 || offset / CHECK_BYTES != (offset + size) / CHECK_BYTES)) {
        rv = check_space(w, size, err);
    }
    rv = rv != 0 || offset != 0 ? rv : open_file(w, err);
    rv = rv != 0 ? rv : vxc_atomic_file_write(&w->file, bytes, size, err);
    if (rv == VXC_ENOSPC) {
        w->space_error = *err;
        vxc_atomic_file_close(&w->file);
        rv = 0;
    }
    vxc_backup_report_end_io(w->job->report);
    return rv;
}

static int on_pause(void *data, unsigned ms, struct vxc_error *err)
{
    struct backup_attempt *w = data;

    (void)err; /* no error here: if the node is stopping, the next request fails */
    if (ms != 0) {
        vxc_backup_node_link_sleep(w->job->link, ms);
    }
    renew_in_progress_flag(w);
    return 0;
}

/* ---- publishing ---- */

[[nodiscard]] static int verify_and_publish_file(struct backup_attempt *w, struct vxc_error *err)
{
    const struct vxc_snapshot_progress progress =
        vxc_backup_report_progress_callback(w->job->report);
    int rv;

    w->made->bytes = w->job->needed_bytes = w->download.offset;
    if (w->space_error.code != 0) {
        *err = w->space_error;
        (void)check_space(w, w->made->bytes, err); /* for a message with the sizes */
        return VXC_ENOSPC;
    }
    rv = vxc_snapshot_verify_and_publish(&w->file, w->download.sha256, &progress, err);
    if (rv == VXC_ECORRUPT) {
        vxc_backup_node_link_record_corruption(w->job->link);
    }
    return rv;
}

[[nodiscard]] static int make_file(struct backup_attempt *w, struct vxc_error *err)
{
    const struct vxc_clock *clock = vxc_clock_system();
    struct vxc_backup_job *m = w->job;
    int rv;

    w->made->unix_ms = clock->wall_us(clock->data) / 1000;
    w->made->node_id = m->node_id;
    w->download = (struct vxc_snapshot_download){
        .data = w, .call = call_node, .put = on_data, .pause = on_pause};
    renew_in_progress_flag(w);
    rv = vxc_snapshot_download_run(&w->download, VXC_SNAPSHOT_CODEC_LZ4, err);
    vxc_backup_report_begin_io(m->report);
    if (rv == 0 && (rv = verify_and_publish_file(w, err)) == VXC_ENOSPC) {
        m->space_bytes = m->needed_bytes + w->reserve_bytes;
    }
    vxc_atomic_file_close(&w->file);
    vxc_backup_report_end_io(m->report);
    vxc_free(w->path);
    return rv;
}

int vxc_backup_make(struct vxc_backup_job *job, struct vxc_backup_record *made,
                    struct vxc_error *err)
{
    struct backup_attempt w = {.job = job, .made = made, .file = {.fd = -1}};
    int rv;

    vxc_backup_report_begin_io(job->report);
    if (vxc_backup_dir_shares_file_system(job->directory->path, job->data_dir)) {
        w.reserve_bytes = vxc_backup_dir_reserve_bytes(job->data_dir);
    }
    rv = check_space(&w, job->needed_bytes, err); /* fail early if it cannot fit */
    vxc_backup_report_end_io(job->report);
    job->space_bytes = rv == VXC_ENOSPC ? job->needed_bytes + w.reserve_bytes : 0;
    rv = rv != 0 ? rv : vxc_backup_record_open(job->link, &w.client, &w.updates_record, err);
    if (rv != 0) {
        return rv;
    }
    w.updates_record = w.updates_record && job->is_primary;
    rv = make_file(&w, err);
    if (w.updates_record && !atomic_load(&job->link->canceled)) {
        if (rv == 0) {
            /* a failure is harmless: a directory scan also finds the backup */
            (void)vxc_backup_record_write(w.client, job->directory->history->cluster_id, made,
                                          NULL);
        }
        (void)vxc_backup_record_set_in_progress(w.client, false,
                                                NULL); /* on failure, the flag expires */
    }
    vxc_local_client_close(w.client);
    return rv;
}
