/* Reads a snapshot sequentially, chunk by chunk, and checks every CRC and size, the order of the
 * chunks, the SHA-256, and that no data follows. It allocates two chunks, whose size is covered by
 * the header's CRC.
 *
 * Call vxc_snapshot_reader_next() until it returns VXC_ENOTFOUND. Only then is the file known to be
 * intact.
 */
#ifndef VXC_STORAGE_SNAPSHOT_READ_H
#define VXC_STORAGE_SNAPSHOT_READ_H

#include "storage/snapshot/format.h"
#include "storage/snapshot/snapshot.h"

#include <openssl/evp.h>

/* A callback that supplies the bytes, instead of a file. */
struct vxc_snapshot_reader_input {
    void *data;
    /* Waits for data and reads up to `size` bytes. Returns their number, or 0 at the end. */
    size_t (*read)(void *data, void *out, size_t size);
};

struct vxc_snapshot_reader {
    const char *path; /* borrowed; for messages */
    int fd;           /* owned */
    bool is_stream;
    const struct vxc_snapshot_progress *progress; /* borrowed; can cancel the wait for a stream */
    uint64_t file_size;                           /* 0 = unknown */
    uint64_t offset;                              /* of the next byte to read */
    int end_code; /* VXC_ENOTFOUND after a valid trailer, or the first failure */
    struct vxc_snapshot_metadata info;      /* the counts are final only at the end */
    EVP_MD_CTX *sha;                        /* NULL = the SHA-256 is not checked */
    struct vxc_snapshot_reader_input input; /* used if `fd` is -1 */
    uint8_t *stored;
    uint8_t *raw;
};

/* Opens the file and checks its header. VXC_ENOTFOUND, VXC_ECORRUPT, VXC_EVERSION. */
[[nodiscard]] int vxc_snapshot_reader_open(const char *path, struct vxc_snapshot_reader *reader,
                                           struct vxc_error *err);
/* Like vxc_snapshot_reader_open(), but also accepts a FIFO, and "-" for standard input. */
[[nodiscard]] int
vxc_snapshot_reader_open_file_or_pipe(const char *path,
                                      const struct vxc_snapshot_progress *progress,
                                      struct vxc_snapshot_reader *reader, struct vxc_error *err);
/* Opens a reader on `fd`, and takes ownership of it even on failure. */
[[nodiscard]] int vxc_snapshot_reader_open_fd(int fd, const char *path,
                                              struct vxc_snapshot_reader *reader,
                                              struct vxc_error *err);
/* Opens a reader on `input`. If `resume` is set, the input continues with the chunk at `offset`,
 * and *resume has the header and the counts so far. */
[[nodiscard]] int vxc_snapshot_reader_open_callback(const struct vxc_snapshot_reader_input *input,
                                                    const struct vxc_snapshot_metadata *resume,
                                                    uint64_t offset,
                                                    struct vxc_snapshot_reader *reader,
                                                    struct vxc_error *err);
/* Returns the next chunk of the state, borrowed until the next call; VXC_ENOTFOUND after a valid
 * trailer. */
[[nodiscard]] int vxc_snapshot_reader_next(struct vxc_snapshot_reader *reader,
                                           struct vxc_slice *raw, struct vxc_error *err);
void vxc_snapshot_reader_close(struct vxc_snapshot_reader *reader);

/* Calls the progress callback, if any. VXC_ECANCELED if it returns false. */
[[nodiscard]] int vxc_snapshot_report_progress(const struct vxc_snapshot_progress *progress,
                                               enum vxc_snapshot_step step, uint64_t done,
                                               uint64_t total, struct vxc_error *err);

#endif
