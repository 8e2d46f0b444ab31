#include "storage/snapshot/read.h"

#include "base/memory.h"
#include "storage/disk/disk.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    CANCEL_POLL_MS = 100,     /* while a stream has no data */
    PIPE_BYTES = 1024 * 1024, /* lets the writer run ahead; the unprivileged maximum */
};

int vxc_snapshot_report_progress(const struct vxc_snapshot_progress *progress,
                                 enum vxc_snapshot_step step, uint64_t done, uint64_t total,
                                 struct vxc_error *err)
{
    if (progress != NULL && progress->on_progress != NULL &&
        !progress->on_progress(progress->data, step, done, total)) {
        return vxc_error_set(err, VXC_ECANCELED, "canceled");
    }
    return 0;
}

/* read(), except that it fails with ECANCELED if the progress callback cancels the wait. */
static ssize_t read_stream(const struct vxc_snapshot_reader *r, void *out, size_t size)
{
    struct pollfd stream = {.fd = r->fd, .events = POLLIN};
    int ready;

    while ((ready = poll(&stream, 1, CANCEL_POLL_MS)) == 0 || (ready < 0 && errno == EINTR)) {
        if (vxc_snapshot_report_progress(r->progress, VXC_SNAPSHOT_EXTRACTING, r->offset, 0,
                                         NULL) != 0) {
            errno = ECANCELED;
            return -1;
        }
    }
    return ready < 0 ? -1 : read(r->fd, out, size);
}

static ssize_t read_some(const struct vxc_snapshot_reader *r, void *out, size_t size)
{
    ssize_t n;

    if (r->fd < 0) {
        return (ssize_t)r->input.read(r->input.data, out, size);
    }
    n = r->is_stream ? read_stream(r, out, size) : pread(r->fd, out, size, (off_t)r->offset);
    if (n > 0) {
        vxc_disk_drop_cache_behind(r->fd, r->offset, r->offset + (uint64_t)n);
    }
    return n;
}

[[nodiscard]] static int read_failed(const struct vxc_snapshot_reader *r, struct vxc_error *err)
{
    return errno == ECANCELED
               ? vxc_error_set(err, VXC_ECANCELED, "canceled")
               : vxc_error_set(err, vxc_error_from_errno(errno), "offset %" PRIu64 ": read: %s",
                               r->offset, strerror(errno));
}

/* Reads exactly `size` bytes and advances the offset. A premature end is VXC_ECORRUPT. */
[[nodiscard]] static int read_exact(struct vxc_snapshot_reader *r, void *out, size_t size,
                                    struct vxc_error *err)
{
    uint8_t *p = out;

    while (size > 0) {
        ssize_t n = read_some(r, p, size);

        if (n < 0 && errno == EINTR) {
            continue;
        }
        if (n < 0) {
            return read_failed(r, err);
        }
        if (n == 0) {
            return vxc_error_set(err, VXC_ECORRUPT, "offset %" PRIu64 ": unexpected end of file",
                                 r->offset);
        }
        p += n;
        size -= (size_t)n;
        r->offset += (uint64_t)n;
    }
    return 0;
}

[[nodiscard]] static int update_sha(struct vxc_snapshot_reader *r, const void *bytes, size_t size,
                                    struct vxc_error *err)
{
    return r->sha == NULL || EVP_DigestUpdate(r->sha, bytes, size) == 1
               ? 0
               : vxc_error_set(err, VXC_ENOMEM, "SHA-256 failed");
}

[[nodiscard]] static int read_header(struct vxc_snapshot_reader *r, struct vxc_error *err)
{
    uint8_t prefix[VXC_SNAPSHOT_PREFIX_SIZE];
    uint8_t *bytes;
    uint32_t size;
    int rv;

    r->sha = EVP_MD_CTX_new();
    if (r->sha == NULL || EVP_DigestInit_ex(r->sha, EVP_sha256(), NULL) != 1) {
        return vxc_error_set(err, VXC_ENOMEM, "out of memory");
    }
    rv = read_exact(r, prefix, sizeof prefix, err);
    rv = rv != 0 ? rv : vxc_snapshot_header_size(prefix, &size, err);
    if (rv != 0) {
        return rv;
    }
    bytes = vxc_malloc(size);
    if (bytes == NULL) {
        return vxc_error_set(err, VXC_ENOMEM, "out of memory");
    }
    memcpy(bytes, prefix, sizeof prefix);
    rv = read_exact(r, bytes + sizeof prefix, size - sizeof prefix, err);
    rv = rv != 0 ? rv : vxc_snapshot_header_decode(bytes, size, &r->info, err);
    rv = rv != 0 ? rv : update_sha(r, bytes, size, err);
    vxc_free(bytes);
    return rv;
}

[[nodiscard]] static int allocate_buffers(struct vxc_snapshot_reader *r, struct vxc_error *err)
{
    r->stored = vxc_malloc(vxc_snapshot_stored_size_max(&r->info));
    r->raw = vxc_malloc(r->info.chunk_size);
    return r->stored == NULL || r->raw == NULL ? vxc_error_set(err, VXC_ENOMEM, "out of memory")
                                               : 0;
}

[[nodiscard]] static int start_reading(struct vxc_snapshot_reader *reader, struct vxc_error *err)
{
    const char *path = reader->path;
    const int fd = reader->fd;
    struct stat status;
    int rv = 0;

    if (fstat(fd, &status) != 0) {
        rv = vxc_error_set(err, vxc_error_from_errno(errno), "%s", strerror(errno));
    } else if (!S_ISREG(status.st_mode) && !reader->is_stream) {
        rv = vxc_error_set(err, VXC_EINVAL, "not a regular file");
    } else {
        reader->file_size = S_ISREG(status.st_mode) ? (uint64_t)status.st_size : 0;
        rv = read_header(reader, err);
    }
    rv = rv != 0 ? rv : allocate_buffers(reader, err);
    if (rv != 0) {
        vxc_snapshot_reader_close(reader);
        (void)vxc_error_prefix(err, "%s", path);
    }
    return rv;
}

int vxc_snapshot_reader_open_callback(const struct vxc_snapshot_reader_input *input,
                                      const struct vxc_snapshot_metadata *resume, uint64_t offset,
                                      struct vxc_snapshot_reader *reader, struct vxc_error *err)
{
    int rv = 0;

    *reader = (struct vxc_snapshot_reader){
        .path = "the received snapshot", .fd = -1, .offset = offset, .input = *input};
    if (resume != NULL) {
        reader->info = *resume;
    } else {
        rv = read_header(reader, err);
    }
    rv = rv != 0 ? rv : allocate_buffers(reader, err);
    if (rv != 0) {
        vxc_snapshot_reader_close(reader);
    }
    return rv;
}

int vxc_snapshot_reader_open_fd(int fd, const char *path, struct vxc_snapshot_reader *reader,
                                struct vxc_error *err)
{
    *reader = (struct vxc_snapshot_reader){.path = path, .fd = fd};
    return start_reading(reader, err);
}

int vxc_snapshot_reader_open(const char *path, struct vxc_snapshot_reader *reader,
                             struct vxc_error *err)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK); /* do not block on a FIFO */

    if (fd < 0) {
        return vxc_error_set(err, errno == ENOENT ? VXC_ENOTFOUND : vxc_error_from_errno(errno),
                             "%s: %s", path, strerror(errno));
    }
    (void)posix_fadvise(fd, 0, 0, POSIX_FADV_SEQUENTIAL); /* a hint */
    return vxc_snapshot_reader_open_fd(fd, path, reader, err);
}

int vxc_snapshot_reader_open_file_or_pipe(const char *path,
                                          const struct vxc_snapshot_progress *progress,
                                          struct vxc_snapshot_reader *reader, struct vxc_error *err)
{
    const bool is_stdin = strcmp(path, "-") == 0;
    const char *name = is_stdin ? VXC_SNAPSHOT_STDIN_NAME : path;
    struct stat status;
    int fd;

    if (!is_stdin && (stat(path, &status) != 0 || !S_ISFIFO(status.st_mode))) {
        return vxc_snapshot_reader_open(path, reader, err);
    }
    fd = is_stdin ? fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 0)
                  /* O_NONBLOCK, so that the wait for the FIFO's writer happens in poll() and can be
                   * canceled */
                  : open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0) {
        return vxc_error_set(err, vxc_error_from_errno(errno), "%s: %s", name, strerror(errno));
    }
    (void)fcntl(fd, F_SETPIPE_SZ, PIPE_BYTES); /* only for speed */
    *reader = (struct vxc_snapshot_reader){
        .path = name, .fd = fd, .is_stream = true, .progress = progress};
    return start_reading(reader, err);
}

void vxc_snapshot_reader_close(struct vxc_snapshot_reader *reader)
{
    if (reader->fd >= 0) {
        (void)close(reader->fd);
    }
    EVP_MD_CTX_free(reader->sha);
    vxc_free(reader->stored);
    vxc_free(reader->raw);
    *reader = (struct vxc_snapshot_reader){.fd = -1};
}

/* ---- chunks ---- */

[[nodiscard]] static int read_chunk(struct vxc_snapshot_reader *r, const uint8_t *magic,
                                    struct vxc_slice *raw, struct vxc_error *err)
{
    const uint64_t at = r->offset - 4;
    uint8_t head[VXC_SNAPSHOT_CHUNK_HEAD_SIZE];
    struct vxc_snapshot_chunk chunk;
    int rv;

    memcpy(head, magic, 4);
    rv = read_exact(r, head + 4, sizeof head - 4, err);
    rv = rv != 0 ? rv : vxc_snapshot_chunk_decode(head, at, &r->info, r->info.chunks, &chunk, err);
    rv = rv != 0 ? rv : read_exact(r, r->stored, chunk.stored_size, err);
    rv = rv != 0 ? rv : vxc_snapshot_chunk_check(&chunk, head, r->stored, at, err);
    rv = rv != 0 ? rv : update_sha(r, head, sizeof head, err);
    rv = rv != 0 ? rv : update_sha(r, r->stored, chunk.stored_size, err);
    if (rv == 0 && chunk.is_compressed) {
        rv = vxc_snapshot_chunk_decompress(r->info.compression, &chunk, r->stored, r->raw, at, err);
    }
    if (rv == 0) {
        *raw = vxc_slice(chunk.is_compressed ? r->raw : r->stored, chunk.raw_size);
        r->info.chunks++;
        r->info.raw_bytes += chunk.raw_size;
    }
    return rv;
}

[[nodiscard]] static int verify_trailer_and_end_of_file(struct vxc_snapshot_reader *r,
                                                        const uint8_t *bytes, uint32_t size,
                                                        uint64_t at, struct vxc_error *err)
{
    const size_t tail = VXC_SNAPSHOT_SHA256_SIZE + 4;
    uint8_t sha256[VXC_SNAPSHOT_SHA256_SIZE];
    uint8_t more;
    ssize_t more_size;
    int rv = vxc_snapshot_trailer_decode(bytes, size, at, &r->info, err);

    rv = rv != 0 ? rv : update_sha(r, bytes, size - tail, err);
    if (rv != 0) {
        return rv;
    }
    if (r->sha != NULL && EVP_DigestFinal_ex(r->sha, sha256, NULL) != 1) {
        return vxc_error_set(err, VXC_ENOMEM, "SHA-256 failed");
    }
    if (r->sha != NULL && memcmp(sha256, r->info.sha256, sizeof sha256) != 0) {
        return vxc_error_set(err, VXC_ECORRUPT, "offset %" PRIu64 ": SHA-256 checksum mismatch",
                             at + size - tail);
    }
    more_size = read_some(r, &more, 1);
    if (more_size < 0) {
        return read_failed(r, err);
    }
    if (more_size > 0) {
        return vxc_error_set(err, VXC_ECORRUPT,
                             "offset %" PRIu64 ": unexpected data after the end of the snapshot",
                             r->offset);
    }
    return VXC_ENOTFOUND;
}

[[nodiscard]] static int read_trailer(struct vxc_snapshot_reader *r, const uint8_t *magic,
                                      struct vxc_error *err)
{
    const uint64_t at = r->offset - 4;
    uint8_t *bytes = vxc_malloc(VXC_SNAPSHOT_TRAILER_SIZE_MAX);
    uint32_t size;
    int rv;

    if (bytes == NULL) {
        return vxc_error_set(err, VXC_ENOMEM, "out of memory");
    }
    memcpy(bytes, magic, 4);
    rv = read_exact(r, bytes + 4, VXC_SNAPSHOT_TRAILER_HEAD_SIZE - 4, err);
    rv = rv != 0 ? rv : vxc_snapshot_trailer_size(bytes, at, &size, err);
    if (rv == 0) {
        rv = read_exact(r, bytes + VXC_SNAPSHOT_TRAILER_HEAD_SIZE,
                        size - VXC_SNAPSHOT_TRAILER_HEAD_SIZE, err);
    }
    rv = rv != 0 ? rv : verify_trailer_and_end_of_file(r, bytes, size, at, err);
    vxc_free(bytes);
    return rv;
}

int vxc_snapshot_reader_next(struct vxc_snapshot_reader *reader, struct vxc_slice *raw,
                             struct vxc_error *err)
{
    uint8_t magic[4];
    enum vxc_snapshot_section section;
    int rv;

    if (reader->end_code != 0) {
        return reader->end_code;
    }
    rv = read_exact(reader, magic, sizeof magic, err);
    rv = rv != 0 ? rv : vxc_snapshot_section_of(magic, reader->offset - 4, &section, err);
    if (rv == 0) {
        rv = section == VXC_SNAPSHOT_SECTION_CHUNK ? read_chunk(reader, magic, raw, err)
                                                   : read_trailer(reader, magic, err);
    }
    reader->end_code = rv;
    if (rv != 0 && rv != VXC_ENOTFOUND) {
        (void)vxc_error_prefix(err, "%s", reader->path);
    }
    return rv;
}
