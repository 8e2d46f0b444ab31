/* Reads a snapshot's metadata from its header and trailer, without reading the chunks. */
#include "base/memory.h"
#include "storage/disk/disk.h"
#include "storage/snapshot/read.h"

#include <errno.h>
#include <string.h>

/* Reads the trailer. The reader has already checked the header. */
[[nodiscard]] static int read_trailer(struct vxc_snapshot_reader *r, struct vxc_error *err)
{
    const uint64_t left = r->file_size - r->offset;
    const uint32_t size =
        left < VXC_SNAPSHOT_TRAILER_SIZE_MAX ? (uint32_t)left : VXC_SNAPSHOT_TRAILER_SIZE_MAX;
    uint8_t *bytes = vxc_malloc(VXC_SNAPSHOT_TRAILER_SIZE_MAX);
    int rv;

    if (bytes == NULL) {
        return vxc_error_set(err, VXC_ENOMEM, "out of memory");
    }
    rv = vxc_disk_read(r->fd, r->file_size - size, bytes, size);
    rv = rv != 0 ? vxc_error_set(err, rv, "read: %s", strerror(errno))
                 : vxc_snapshot_trailer_find(bytes, size, r->file_size - size, &r->info, err);
    vxc_free(bytes);
    return rv;
}

int vxc_snapshot_read_summary(const char *path, struct vxc_snapshot_metadata *info,
                              struct vxc_error *err)
{
    struct vxc_snapshot_reader reader;
    int rv = vxc_snapshot_reader_open(path, &reader, err);

    if (rv != 0) {
        return rv;
    }
    rv = read_trailer(&reader, err);
    if (rv == 0) {
        *info = reader.info;
    } else {
        (void)vxc_error_prefix(err, "%s", path);
    }
    vxc_snapshot_reader_close(&reader);
    return rv;
}
