#include "storage/snapshot/unpacker.h"

#include "base/check.h"
#include "base/crc.h"
#include "base/limits.h"
#include "base/minmax.h"
#include "storage/disk/disk.h"
#include "storage/disk/page_cache.h"
#include "storage/snapshot/internal.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* Layout of the position record, image.source. The snapshot's header follows it. */
enum {
    VERSION = 2,
    AT_VERSION = 8,
    AT_CRC = 12,
    AT_PEER = 16,
    AT_SNAPSHOT_ID = 24,
    AT_OFFSET = 32,
    AT_CHUNKS = 40,
    AT_STATE_BYTES = 48,
    AT_STATE_CRC = 56,
    AT_HEADER = 64,
};

static const uint8_t MAGIC[8] VXC_NONSTRING = "VXCPART\n";

struct unpack_job {
    struct vxc_unpacker *unpacker;
    struct vxc_snapshot_reader reader;
    uint64_t read_offset; /* next offset to read from the spool */
    int state_fd, record_fd;
};

static const char *path_of(const char *directory, const char *name, char path[PATH_MAX])
{
    (void)snprintf(path, PATH_MAX, "%s/%s", directory, name);
    return path;
}

[[nodiscard]] static int io_error(const struct vxc_unpacker *r, const char *action,
                                  struct vxc_error *err)
{
    return vxc_error_set(err, errno == EFBIG ? VXC_ENOSPC : vxc_error_from_errno(errno),
                         "%s: cannot %s the received snapshot: %s", r->directory, action,
                         strerror(errno));
}

/* ---- the position record ---- */

void vxc_unpacker_load_resume_position(struct vxc_unpacker *r)
{
    uint8_t bytes[AT_HEADER + VXC_SNAPSHOT_HEADER_SIZE_MIN + VXC_SNAPSHOT_CONFIGURATION_MAX];
    char path[PATH_MAX];
    const int fd = open(path_of(r->directory, "image.source", path), O_RDONLY | O_CLOEXEC);
    const ssize_t size = fd < 0 ? -1 : read(fd, bytes, sizeof bytes);

    if (fd >= 0) {
        (void)close(fd);
    }
    r->position = (struct vxc_unpacker_position){0};
    r->info = (struct vxc_snapshot_metadata){0};
    if (size < AT_HEADER + VXC_SNAPSHOT_HEADER_SIZE_MIN ||
        memcmp(bytes, MAGIC, sizeof MAGIC) != 0 || vxc_load_u16(bytes + AT_VERSION) != VERSION ||
        vxc_load_u32(bytes + AT_CRC) != vxc_crc32(0, bytes + AT_PEER, AT_HEADER - AT_PEER) ||
        vxc_snapshot_header_decode(bytes + AT_HEADER, (uint32_t)size - AT_HEADER, &r->info, NULL) !=
            0) {
        return;
    }
    r->position =
        (struct vxc_unpacker_position){.peer = vxc_load_u64(bytes + AT_PEER),
                                       .snapshot_id = vxc_load_u64(bytes + AT_SNAPSHOT_ID),
                                       .offset = vxc_load_u64(bytes + AT_OFFSET),
                                       .crc = vxc_load_u32(bytes + AT_STATE_CRC)};
    r->info.chunks = vxc_load_u64(bytes + AT_CHUNKS);
    r->info.raw_bytes = vxc_load_u64(bytes + AT_STATE_BYTES);
}

[[nodiscard]] static int save_header_for_resume(const struct unpack_job *w, struct vxc_error *err)
{
    struct vxc_buffer header = {0};
    int rv = 0;

    if (vxc_snapshot_header_encode(&w->reader.info, &header) != 0) {
        rv = vxc_error_set(err, VXC_ENOMEM, "out of memory");
    } else if (vxc_disk_write(w->record_fd, AT_HEADER, header.data, header.size) != 0) {
        rv = io_error(w->unpacker, "write", err);
    }
    vxc_buffer_free(&header);
    return rv;
}

/* Writes the position, then releases the spool up to it. The sender may discard released bytes, so
 * the order matters. */
[[nodiscard]] static int save_resume_position(const struct unpack_job *w, struct vxc_error *err)
{
    struct vxc_unpacker *r = w->unpacker;
    uint8_t bytes[AT_HEADER] = {0};

    r->position.offset = w->read_offset;
    memcpy(bytes, MAGIC, sizeof MAGIC);
    vxc_store_u16(bytes + AT_VERSION, VERSION);
    vxc_store_u64(bytes + AT_PEER, r->position.peer);
    vxc_store_u64(bytes + AT_SNAPSHOT_ID, r->position.snapshot_id);
    vxc_store_u64(bytes + AT_OFFSET, r->position.offset);
    vxc_store_u64(bytes + AT_CHUNKS, w->reader.info.chunks);
    vxc_store_u64(bytes + AT_STATE_BYTES, w->reader.info.raw_bytes);
    vxc_store_u32(bytes + AT_STATE_CRC, r->position.crc);
    vxc_store_u32(bytes + AT_CRC, vxc_crc32(0, bytes + AT_PEER, AT_HEADER - AT_PEER));
    if (vxc_disk_write(w->record_fd, 0, bytes, sizeof bytes) != 0) {
        return io_error(r, "write", err);
    }
    vxc_spool_discard_before(r->spool, r->position.offset);
    return 0;
}

/* ---- unpacking ---- */

static size_t read_spool(void *data, void *out, size_t size)
{
    struct unpack_job *w = data;
    struct vxc_spool *spool = w->unpacker->spool;

    size = (size_t)vxc_min_u64(size, vxc_spool_wait_for_offset(spool, w->read_offset + 1) -
                                         w->read_offset);
    /* cannot fail, since this spool is only in memory */
    (void)vxc_spool_get(spool, w->read_offset, out, size, NULL);
    w->read_offset += size;
    return size;
}

[[nodiscard]] static int open_files(struct unpack_job *w, struct vxc_error *err)
{
    const struct vxc_unpacker *r = w->unpacker;
    char path[PATH_MAX];

    if (r->position.offset == 0) {
        vxc_unpacker_remove_files(r->directory);
    }
    if (mkdir(r->directory, 0700) != 0 && errno != EEXIST) {
        return io_error(r, "create a directory for", err);
    }
    w->state_fd =
        open(path_of(r->directory, "image.part", path), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (w->state_fd >= 0) {
        w->record_fd =
            open(path_of(r->directory, "image.source", path), O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    }
    return w->record_fd < 0 ? io_error(r, "create a file for", err) : 0;
}

/* Checks the partial state against the recorded CRC, because a power failure can lose any part of
 * it. */
[[nodiscard]] static int verify_partial_state_crc(const struct unpack_job *w, struct vxc_error *err)
{
    struct vxc_unpacker *r = w->unpacker;
    const uint64_t end = r->info.raw_bytes;
    uint32_t crc = 0;
    uint64_t at = 0;
    int rv = 0;

    while (rv == 0 && at < end) {
        const size_t size = (size_t)vxc_min_u64(r->info.chunk_size, end - at);

        if (vxc_disk_read(w->state_fd, at, w->reader.raw, size) != 0) {
            break;
        }
        crc = vxc_crc32(crc, w->reader.raw, size);
        vxc_disk_drop_cache_behind(w->state_fd, at, at + size);
        at += size;
        rv = vxc_snapshot_report_progress(&r->progress, VXC_SNAPSHOT_CHECKING, at, end, err);
    }
    r->is_position_lost = rv == 0 && (at < end || crc != r->position.crc);
    return r->is_position_lost
               ? vxc_error_set(err, VXC_EIO, "%s: the partial state has changed", r->directory)
               : rv;
}

[[nodiscard]] static int unpack_chunks(struct unpack_job *w, struct vxc_error *err)
{
    struct vxc_unpacker *r = w->unpacker;
    const uint64_t spare_bytes = vxc_page_cache_measure().spare_bytes;
    uint64_t at = w->reader.info.raw_bytes;
    struct vxc_disk_writeback_progress trickle = {at, at};
    struct vxc_slice raw;
    int rv;

    for (; (rv = vxc_snapshot_reader_next(&w->reader, &raw, err)) == 0; at += raw.size) {
        if (vxc_disk_write(w->state_fd, at, raw.data, raw.size) != 0 ||
            vxc_disk_trickle_writeback(&trickle, w->state_fd, at + raw.size) != 0) {
            return io_error(r, "write", err);
        }
        if (at > spare_bytes) {
            vxc_disk_drop_cache_behind(w->state_fd, at, at + raw.size);
        }
        r->position.crc = vxc_crc32(r->position.crc, raw.data, raw.size);
        rv = save_resume_position(w, err);
        rv = rv != 0 ? rv
                     : vxc_snapshot_report_progress(&r->progress, VXC_SNAPSHOT_EXTRACTING,
                                                    at + raw.size, 0, err);
        if (rv != 0) {
            return rv;
        }
    }
    r->is_stream_corrupt = rv == VXC_ECORRUPT;
    return rv == VXC_ENOTFOUND ? 0 : rv;
}

[[nodiscard]] static int unpack(struct unpack_job *w, struct vxc_error *err)
{
    struct vxc_unpacker *r = w->unpacker;
    const bool is_resuming = r->position.offset != 0;
    const struct vxc_snapshot_reader_input input = {.data = w, .read = read_spool};
    int rv = vxc_snapshot_reader_open_callback(&input, is_resuming ? &r->info : NULL,
                                               r->position.offset, &w->reader, err);

    if (rv != 0) {
        r->is_stream_corrupt = rv == VXC_ECORRUPT;
        return rv;
    }
    rv = r->check_header(r->progress.data, &w->reader.info, err);
    if (rv == 0 && w->reader.info.chunk_size > VXC_SNAPSHOT_BUFFER_BYTES / 2) {
        rv = vxc_error_set(err, VXC_ETOOBIG, "the chunks of the snapshot are too large");
    }
    rv = rv != 0       ? rv
         : is_resuming ? verify_partial_state_crc(w, err)
                       : save_header_for_resume(w, err);
    rv = rv != 0 ? rv : unpack_chunks(w, err);
    r->info = w->reader.info;
    vxc_snapshot_reader_close(&w->reader);
    return rv;
}

[[nodiscard]] static int move_unpacked_state_into_place(const struct unpack_job *w,
                                                        const char *state, struct vxc_error *err)
{
    const struct vxc_unpacker *r = w->unpacker;
    char path[PATH_MAX];
    int directory;
    int rv = fsync(w->state_fd) != 0 ? io_error(r, "flush", err) : 0;

    /* if this fails, the next start removes it */
    (void)unlink(path_of(r->directory, "image.source", path));
    if (rv != 0 || vxc_disk_open_directory(state, true, &directory) != 0) {
        return rv != 0 ? rv : io_error(r, "create a directory for", err);
    }
    path_of(r->directory, "image.part", path);
    if (renameat(AT_FDCWD, path, directory, "data.mdb") != 0 ||
        vxc_disk_sync_directory(directory) != 0) {
        rv = io_error(r, "rename", err);
    }
    (void)close(directory);
    return rv;
}

int vxc_unpacker_run(struct vxc_unpacker *r, struct vxc_error *err)
{
    struct unpack_job w = {
        .unpacker = r, .read_offset = r->position.offset, .state_fd = -1, .record_fd = -1};
    char state[PATH_MAX];
    int rv = open_files(&w, err);

    r->is_stream_corrupt = r->is_position_lost = false;
    rv = rv != 0 ? rv : unpack(&w, err);
    rv = rv != 0 ? rv
                 : move_unpacked_state_into_place(&w, path_of(r->directory, "state", state), err);
    if (w.state_fd >= 0) {
        (void)close(w.state_fd); /* flushed, or verified before it is reused */
    }
    if (w.record_fd >= 0) {
        (void)close(w.record_fd);
    }
    return rv != 0 ? rv : vxc_snapshot_verify_state(state, &r->info, &r->progress, err);
}

void vxc_unpacker_remove_files(const char *directory)
{
    char path[PATH_MAX];

    /* remove the resume position first, so that it never outlives the state */
    (void)unlink(path_of(directory, "image.source", path));
    vxc_snapshot_remove_directory(path_of(directory, "state", path));
    vxc_snapshot_remove_directory(directory);
}
