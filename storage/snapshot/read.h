/* Reads an image file from its beginning to its end, chunk by chunk, and checks all of it on the
 * way: every CRC, every size, the order of chunks, the SHA-256 and that nothing follows. Memory:
 * two chunks, of a size that the header's checksum vouches for.
 *
 *     vxc_snapshot_reader_open() → vxc_snapshot_reader_next() until VXC_ENOTFOUND → …_close()
 *
 * Only then, and not before, is the file known to be whole.
 */
#ifndef VXC_STORAGE_SNAPSHOT_READ_H
#define VXC_STORAGE_SNAPSHOT_READ_H

#include "storage/snapshot/format.h"
#include "storage/snapshot/snapshot.h"

#include <openssl/evp.h>

/* A stream in place of a file. */
struct vxc_snapshot_read_input {
    void *data;
    /* Waits for at least one of `size` bytes, and returns their number; 0 = the end. */
    size_t (*read)(void *data, void *out, size_t size);
};

struct vxc_snapshot_reader {
    const char *path; /* borrowed; for messages */
    int fd;           /* owned */
    bool is_stream;
    const struct vxc_snapshot_progress *progress; /* borrowed; can cancel the wait for a stream */
    uint64_t file_size;                           /* 0 = unknown */
    uint64_t offset;                              /* of what is read next */
    int ended; /* VXC_ENOTFOUND behind a good trailer, or the first failure */
    struct vxc_snapshot_metadata info;    /* trailer fields count up and are final at the end */
    EVP_MD_CTX *sha;                      /* NULL = it is not checked */
    struct vxc_snapshot_read_input input; /* used if `fd` is -1 */
    uint8_t *stored;
    uint8_t *raw;
};

/* Opens and checks the header. VXC_ENOTFOUND, VXC_ECORRUPT, VXC_EVERSION. */
int vxc_snapshot_reader_open(const char *path, struct vxc_snapshot_reader *reader,
                             struct vxc_error *err);
/* The same, but also accepts a FIFO, and "-" for standard input. Those are read once, in order. */
int vxc_snapshot_reader_open_input(const char *path, const struct vxc_snapshot_progress *progress,
                                   struct vxc_snapshot_reader *reader, struct vxc_error *err);
/* The same for an open descriptor, which the reader owns from now on, also when this fails. */
int vxc_snapshot_reader_begin(int fd, const char *path, struct vxc_snapshot_reader *reader,
                              struct vxc_error *err);
/* The same for a stream. With `before`, the stream continues at the chunk at `offset`, and *before
 * has the header and the counts so far. */
int vxc_snapshot_reader_attach(const struct vxc_snapshot_read_input *input,
                               const struct vxc_snapshot_metadata *before, uint64_t offset,
                               struct vxc_snapshot_reader *reader, struct vxc_error *err);
/* The next piece of the state, borrowed until the next call; VXC_ENOTFOUND behind a good trailer.
 */
int vxc_snapshot_reader_next(struct vxc_snapshot_reader *reader, struct vxc_slice *raw,
                             struct vxc_error *err);
void vxc_snapshot_reader_close(struct vxc_snapshot_reader *reader);

/* Reports the progress. VXC_ECANCELED: the caller wants the work to end. */
int vxc_snapshot_report_progress(const struct vxc_snapshot_progress *progress,
                                 enum vxc_snapshot_step step, uint64_t done, uint64_t total,
                                 struct vxc_error *err);

#endif
