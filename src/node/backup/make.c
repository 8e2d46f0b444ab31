#include "node/backup/make.h"

#include "base/error.h"
#include "base/memory.h"
#include "base/system/clock.h"
#include "node/data/download.h"
#include "storage/snapshot/atomic_file.h"
#include "storage/snapshot/snapshot.h"

enum {
    RENEW_MS = VXC_BACKUP_BUSY_MS / 3,
    CHECK_BYTES = 4 * 1024 * 1024, /* bytes between free space checks on the data disk */
};

struct work {
    struct vxc_backup_job *make;
    struct vxc_backup_record *made;
    struct vxc_local_client *client;
    bool keeps_record;
    uint64_t renewed_ms; /* when the busy flag was last renewed */
    struct vxc_download download;
    char *path;
    struct vxc_atomic_file aside;
    uint64_t stay_free;    /* space that must stay free for the node's data */
    struct vxc_error full; /* set once the directory is full; further bytes are only counted */
};

/* A failure is ignored: at worst, another member makes a redundant backup. */
static void tell_others(struct work *w)
{
    const uint64_t now_ms = vxc_clock_now_ms();

    if (w->keeps_record && (w->renewed_ms == 0 || now_ms - w->renewed_ms >= RENEW_MS)) {
        w->renewed_ms = now_ms;
        (void)vxc_backup_record_set_busy(w->client, true, NULL);
    }
}

/* A clock that was set back can repeat a name, and so can another restore of the same snapshot. */
static void choose_name(const struct vxc_backup_job *m, struct vxc_backup_record *made,
                        char name[VXC_BACKUP_NAME_MAX])
{
    vxc_backup_dir_write_name(m->folder, made->unix_ms, made->index, name);
    while (vxc_backup_dir_has(m->folder, name)) {
        made->unix_ms += 1000;
        vxc_backup_dir_write_name(m->folder, made->unix_ms, made->index, name);
    }
}

static int check_space(const struct work *w, uint64_t bytes, struct vxc_error *err)
{
    return vxc_backup_dir_check_room(w->make->folder->path, bytes, w->stay_free, "a backup", err);
}

/* ---- the download ---- */

static int call(void *data, const struct vxc_request *request, struct vxc_bytes *value,
                struct vxc_error *err)
{
    struct work *w = data;
    const struct vxc_reply *reply;
    const int rv = vxc_local_client_await(w->client, vxc_local_client_request(w->client, request),
                                          &reply, err);

    if (rv == 0) {
        *value = reply->value;
    }
    return rv;
}

static int open_file(struct work *w, struct vxc_error *err)
{
    char name[VXC_BACKUP_NAME_MAX];

    w->made->index = w->download.snapshot.index;
    choose_name(w->make, w->made, name);
    w->path = vxc_format("%s/%s", w->make->folder->path, name);
    return w->path == NULL ? vxc_error_set(err, VXC_ENOMEM, "out of memory")
                           : vxc_atomic_file_open(&w->aside, w->path, err);
}

/* A full directory does not end the download: retention needs the exact size to decide what to
 * remove. */
static int put(void *data, const void *bytes, size_t size, struct vxc_error *err)
{
    struct work *w = data;
    const uint64_t offset = w->download.offset;
    int rv = 0;

    if (w->full.code != 0) {
        return 0;
    }
    vxc_backup_report_ask(w->make->report);
    if (w->stay_free != 0 &&
        (offset == 0 || offset / CHECK_BYTES != (offset + size) / CHECK_BYTES)) {
        rv = check_space(w, size, err);
    }
    rv = rv != 0 || offset != 0 ? rv : open_file(w, err);
    rv = rv != 0 ? rv : vxc_atomic_file_write(&w->aside, bytes, size, err);
    if (rv == VXC_ENOSPC) {
        w->full = *err;
        vxc_atomic_file_close(&w->aside);
        rv = 0;
    }
    vxc_backup_report_answer(w->make->report);
    return rv;
}

static int on_pause(void *data, unsigned ms, struct vxc_error *err)
{
    struct work *w = data;

    (void)err; /* the next call fails if the link is canceled */
    if (ms != 0) {
        vxc_backup_link_sleep(w->make->link, ms);
    }
    tell_others(w);
    return 0;
}

/* ---- publishing ---- */

static int publish(struct work *w, struct vxc_error *err)
{
    const struct vxc_snapshot_progress progress = vxc_backup_report_progress(w->make->report);
    int rv;

    w->made->bytes = w->make->needed_bytes = w->download.offset;
    if (w->full.code != 0) {
        *err = w->full;
        (void)check_space(w, w->made->bytes, err); /* for a message with the sizes */
        return VXC_ENOSPC;
    }
    rv = vxc_snapshot_publish(&w->aside, w->download.sha256, &progress, err);
    if (rv == VXC_ECORRUPT) {
        vxc_backup_link_record_corruption(w->make->link);
    }
    return rv;
}

static int make_file(struct work *w, struct vxc_error *err)
{
    const struct vxc_clock *clock = vxc_clock_system();
    struct vxc_backup_job *m = w->make;
    int rv;

    w->made->unix_ms = clock->wall_us(clock->data) / 1000;
    w->made->node_id = m->node_id;
    w->download = (struct vxc_download){.data = w, .call = call, .put = put, .pause = on_pause};
    tell_others(w);
    rv = vxc_download_run(&w->download, VXC_SNAPSHOT_CODEC_LZ4, err);
    vxc_backup_report_ask(m->report);
    if (rv == 0 && (rv = publish(w, err)) == VXC_ENOSPC) {
        m->space_bytes = m->needed_bytes + w->stay_free;
    }
    vxc_atomic_file_close(&w->aside);
    vxc_backup_report_answer(m->report);
    vxc_free(w->path);
    return rv;
}

int vxc_backup_make(struct vxc_backup_job *make, struct vxc_backup_record *made,
                    struct vxc_error *err)
{
    struct work w = {.make = make, .made = made, .aside = {.fd = -1}};
    int rv;

    vxc_backup_report_ask(make->report);
    if (vxc_backup_dir_is_beside(make->folder->path, make->data)) {
        w.stay_free = vxc_backup_dir_reserve(make->data);
    }
    rv = check_space(&w, make->needed_bytes, err); /* fail early if it cannot fit */
    vxc_backup_report_answer(make->report);
    make->space_bytes = rv == VXC_ENOSPC ? make->needed_bytes + w.stay_free : 0;
    rv = rv != 0 ? rv : vxc_backup_record_open(make->link, &w.client, &w.keeps_record, err);
    if (rv != 0) {
        return rv;
    }
    w.keeps_record = w.keeps_record && make->is_primary;
    rv = make_file(&w, err);
    if (w.keeps_record && !atomic_load(&make->link->canceled)) {
        if (rv == 0) {
            (void)vxc_backup_record_write(w.client, make->folder->history->cluster_id, made,
                                          NULL); /* on failure, the file itself is the record */
        }
        (void)vxc_backup_record_set_busy(w.client, false, NULL); /* on failure, the flag expires */
    }
    vxc_local_client_close(w.client);
    return rv;
}
