#include "node/backup/make.h"

#include "base/clock.h"
#include "base/error.h"
#include "base/memory.h"
#include "storage/image/aside.h"
#include "storage/image/image.h"

#include <string.h>

enum {
    LOOK_MS = 50,          /* between questions whether the image is ready */
    READ_SIZE = 64 * 1024, /* bytes at a time: a turn of the node stays short for its clients */
    RENEW_MS = VXC_BACKUP_BUSY_MS / 3,
};

struct work {
    struct vxc_backup_job *make;
    struct vxc_local_client *client;
    bool is_in_directory;             /* the last step wrote to the backup directory */
    uint64_t renewed_ms;              /* when the others were last told */
    struct vxc_snapshot_record image; /* its sha256 is the next: */
    uint8_t sha256[VXC_IMAGE_SHA256_SIZE];
};

/* That others do not know of it costs a backup too many at the most. */
static void tell_others(struct work *w)
{
    const uint64_t now_ms = vxc_clock_now_ms();

    if (w->make->is_primary && (w->renewed_ms == 0 || now_ms - w->renewed_ms >= RENEW_MS)) {
        w->renewed_ms = now_ms;
        (void)vxc_backup_record_set_busy(w->client, true, NULL);
    }
}

/* ---- the image ---- */

static int ask_image(struct work *w, const struct vxc_request *request, struct vxc_error *err)
{
    const struct vxc_reply *reply;
    int rv = vxc_local_client_await(w->client, vxc_local_client_request(w->client, request), &reply,
                                    err);

    if (rv != 0) {
        return rv;
    }
    if (vxc_snapshot_record_read(reply->value, &w->image) != 0 ||
        (w->image.ready && w->image.sha256.size != sizeof w->sha256)) {
        rv = vxc_error_set(err, VXC_EPROTO, "invalid response to the snapshot request");
    } else if (w->image.ready) {
        memcpy(w->sha256, w->image.sha256.data, sizeof w->sha256);
    }
    return rv;
}

/* The image lies on the disk of the data until the folder has it; that disk must not get full. */
static int check_data(const struct work *w, uint64_t bytes, struct vxc_error *err)
{
    return vxc_backup_dir_check_room(w->make->data, bytes, vxc_backup_dir_reserve(w->make->data),
                                     "the temporary snapshot of a backup", err);
}

static int wait_for_image(struct work *w, struct vxc_error *err)
{
    struct vxc_request request = vxc_request(VXC_CALL_SNAPSHOT_BEGIN);
    int rv = check_data(w, w->make->needed_bytes, err);

    request.what = (int)VXC_IMAGE_LZ4;
    rv = rv != 0 ? rv : ask_image(w, &request, err);
    request = vxc_request(VXC_CALL_SNAPSHOT_GET);
    while (rv == 0 && !w->image.ready) {
        vxc_backup_link_sleep(w->make->link, LOOK_MS);
        tell_others(w);
        request.id = w->image.id;
        rv = ask_image(w, &request, err);
        rv = rv != 0 ? rv : check_data(w, 0, err);
    }
    return rv;
}

/* ---- the file ---- */

static int read_piece(struct work *w, uint64_t at, const struct vxc_reply **reply,
                      struct vxc_error *err)
{
    struct vxc_request request = vxc_request(VXC_CALL_SNAPSHOT_READ);
    const uint64_t left = w->image.file_bytes - at;
    int rv;

    request.id = w->image.id;
    request.number = (int64_t)at;
    request.limit_bytes = left < READ_SIZE ? (uint32_t)left : READ_SIZE;
    rv = vxc_local_client_await(w->client, vxc_local_client_request(w->client, &request), reply,
                                err);
    if (rv == 0 && (*reply)->value.size != request.limit_bytes) {
        rv = vxc_error_set(err, VXC_EPROTO, "reading the snapshot returned %zu bytes instead of %u",
                           (*reply)->value.size, request.limit_bytes);
    }
    return rv;
}

static int copy(struct work *w, struct vxc_aside *aside, struct vxc_error *err)
{
    const struct vxc_backup_job *m = w->make;
    int rv = 0;

    for (uint64_t at = 0; rv == 0 && at < w->image.file_bytes;) {
        const struct vxc_reply *reply;

        tell_others(w);
        rv = read_piece(w, at, &reply, err);
        if (rv == 0) {
            vxc_backup_report_ask(m->report);
            rv = vxc_aside_write(aside, at, reply->value.data, reply->value.size, err);
            vxc_backup_report_answer(m->report);
            at += reply->value.size;
        }
    }
    return rv;
}

/* All of it is on the disk, is whole, and is what the node has. */
static int check(const struct work *w, struct vxc_aside *aside, struct vxc_error *err)
{
    const struct vxc_image_progress progress = vxc_backup_report_progress(w->make->report);
    struct vxc_image_info *info = vxc_malloc(sizeof *info); /* too large for a stack of ours */
    int rv = info == NULL ? vxc_error_set(err, VXC_ENOMEM, "out of memory")
                          : vxc_aside_flush(aside, err);

    rv = rv != 0 ? rv : vxc_image_inspect(aside->part, &progress, info, err);
    if (rv == 0 && memcmp(info->sha256, w->sha256, sizeof info->sha256) != 0) {
        rv = vxc_error_set(err, VXC_ECORRUPT,
                           "%s: verification failed: the file differs from the node's snapshot",
                           aside->part);
    }
    if (rv == VXC_ECORRUPT) {
        vxc_backup_link_record_corruption(w->make->link);
    }
    vxc_free(info);
    return rv;
}

static int write_file(struct work *w, const char *path, struct vxc_error *err)
{
    const struct vxc_backup_job *m = w->make;
    const uint64_t stay_free =
        vxc_backup_dir_is_beside(m->folder->path, m->data) ? vxc_backup_dir_reserve(m->data) : 0;
    struct vxc_aside aside = {.fd = -1};
    int rv;

    vxc_backup_report_ask(m->report);
    rv =
        vxc_backup_dir_check_room(m->folder->path, w->image.file_bytes, stay_free, "a backup", err);
    rv = rv != 0 ? rv : vxc_aside_open(&aside, path, false, err);
    vxc_backup_report_answer(m->report);
    rv = rv != 0 ? rv : copy(w, &aside, err);
    vxc_backup_report_ask(m->report);
    rv = rv != 0 ? rv : check(w, &aside, err);
    rv = rv != 0 ? rv : vxc_aside_publish(&aside, err);
    vxc_aside_close(&aside);
    vxc_backup_report_answer(m->report);
    return rv;
}

/* ---- all of it ---- */

/* A clock that was set back can repeat a name, and so can another restore of the same snapshot. */
static void choose_name(const struct vxc_backup_job *m, struct vxc_backup_record *made,
                        char name[VXC_BACKUP_NAME_MAX])
{
    vxc_backup_report_ask(m->report);
    vxc_backup_dir_write_name(m->folder, made->unix_ms, made->index, name);
    while (vxc_backup_dir_has(m->folder, name)) {
        made->unix_ms += 1000;
        vxc_backup_dir_write_name(m->folder, made->unix_ms, made->index, name);
    }
    vxc_backup_report_answer(m->report);
}

static int make_file(struct work *w, struct vxc_backup_record *made, struct vxc_error *err)
{
    const struct vxc_clock *clock = vxc_clock_system();
    char name[VXC_BACKUP_NAME_MAX];
    char *path;
    int rv;

    made->unix_ms = clock->wall_us(clock->data) / 1000;
    tell_others(w);
    rv = wait_for_image(w, err);
    if (rv != 0) {
        return rv;
    }
    made->bytes = w->make->needed_bytes = w->image.file_bytes;
    made->index = w->image.index;
    made->node_id = w->make->node_id;
    choose_name(w->make, made, name);
    path = vxc_format("%s/%s", w->make->folder->path, name);
    rv = path == NULL ? vxc_error_set(err, VXC_ENOMEM, "out of memory") : write_file(w, path, err);
    w->is_in_directory = true;
    vxc_free(path);
    return rv;
}

static uint64_t space_needed(const struct vxc_backup_job *m, bool failed_in_directory)
{
    bool is_beside;

    vxc_backup_report_ask(m->report);
    is_beside = vxc_backup_dir_is_beside(m->folder->path, m->data);
    vxc_backup_report_answer(m->report);
    if (is_beside) { /* the image and its copy */
        return 2 * m->needed_bytes + vxc_backup_dir_reserve(m->data);
    }
    return failed_in_directory ? m->needed_bytes : 0;
}

int vxc_backup_make(struct vxc_backup_job *make, struct vxc_backup_record *made,
                    struct vxc_error *err)
{
    struct work w = {.make = make};
    int rv;

    /* what is sure to fail is not begun */
    vxc_backup_report_ask(make->report);
    rv = vxc_backup_dir_check_room(make->folder->path, make->needed_bytes, 0, "a backup", err);
    vxc_backup_report_answer(make->report);
    make->space_bytes = rv == VXC_ENOSPC ? space_needed(make, true) : 0;
    rv = rv != 0 ? rv : vxc_backup_record_open(make->link, &w.client, err);
    if (rv != 0) {
        return rv;
    }
    rv = make_file(&w, made, err);
    if (make->is_primary && !atomic_load(&make->link->canceled)) {
        if (rv == 0) {
            (void)vxc_backup_record_write(w.client, make->folder->history->cluster_id, made,
                                          NULL); /* the file says it */
        }
        (void)vxc_backup_record_set_busy(w.client, false, NULL); /* else it is over by itself */
    }
    vxc_local_client_close(w.client);
    make->space_bytes = rv == VXC_ENOSPC ? space_needed(make, w.is_in_directory) : 0;
    return rv;
}
