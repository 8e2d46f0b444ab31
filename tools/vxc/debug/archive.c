/* Writes a gzip-compressed tar archive of small files. */
#include "tools/vxc/debug/debug.h"

#include "base/memory.h"

#include <errno.h>
#include <time.h>
#include <unistd.h>
#include <zlib.h>

enum { BLOCK_SIZE = 512 }; /* bytes in a tar block */

struct vxc_archive {
    gzFile file;
    char directory[64];
    int error; /* errno of the first write that failed */
};

/* The POSIX.1-1988 (ustar) header: strings and octal numbers at fixed offsets. */
struct tar_header {
    char name[100], mode[8], uid[8], gid[8], size[12], mtime[12], checksum[8], type;
    char link[100], magic[6], version[2], user[32], group[32], major[8], minor[8], prefix[155];
    char rest[12];
};
static_assert(sizeof(struct tar_header) == BLOCK_SIZE, "a header is a block");

struct vxc_archive *vxc_archive_begin(int fd, const char *directory)
{
    struct vxc_archive *archive = vxc_calloc(1, sizeof *archive);
    gzFile file = archive == NULL ? NULL : gzdopen(fd, "wb");

    if (file == NULL) {
        (void)close(fd); /* nothing was written */
        vxc_free(archive);
        return NULL;
    }
    archive->file = file;
    (void)snprintf(archive->directory, sizeof archive->directory, "%s", directory);
    return archive;
}

static void write_bytes(struct vxc_archive *archive, const void *bytes, size_t size)
{
    if (archive->error == 0 && size > 0 && gzwrite(archive->file, bytes, (unsigned)size) <= 0) {
        archive->error = errno != 0 ? errno : EIO;
    }
}

void vxc_archive_add(struct vxc_archive *archive, const char *name, struct vxc_slice bytes)
{
    static const char zeros[BLOCK_SIZE];
    struct tar_header h = {.type = '0', .magic = "ustar", .version = {'0', '0'}};
    unsigned sum = 0;

    (void)snprintf(h.name, sizeof h.name, "%s/%s", archive->directory, name);
    (void)snprintf(h.mode, sizeof h.mode, "%07o", 0600u);
    (void)snprintf(h.uid, sizeof h.uid, "%07o", 0u);
    (void)snprintf(h.gid, sizeof h.gid, "%07o", 0u);
    (void)snprintf(h.size, sizeof h.size, "%011llo", (unsigned long long)bytes.size);
    (void)snprintf(h.mtime, sizeof h.mtime, "%011llo", (unsigned long long)time(NULL));
    /* the tar checksum treats its own field as spaces */
    memset(h.checksum, ' ', sizeof h.checksum);
    for (size_t i = 0; i < sizeof h; i++) {
        sum += ((const unsigned char *)&h)[i];
    }
    (void)snprintf(h.checksum, sizeof h.checksum, "%06o", sum);
    write_bytes(archive, &h, sizeof h);
    write_bytes(archive, bytes.data, bytes.size);
    write_bytes(archive, zeros, (BLOCK_SIZE - bytes.size % BLOCK_SIZE) % BLOCK_SIZE);
}

int vxc_archive_end(struct vxc_archive *archive)
{
    static const char zeros[2 * BLOCK_SIZE]; /* end-of-archive marker */
    int error;

    write_bytes(archive, zeros, sizeof zeros);
    errno = 0;
    if (gzclose(archive->file) != Z_OK && archive->error == 0) {
        archive->error = errno != 0 ? errno : EIO;
    }
    error = archive->error;
    vxc_free(archive);
    return error;
}
