/* Snapshot files: a whole state in one file (docs/reference/format.md). `vxc snapshot` saves,
 * verifies, shows and restores them, and a node sends one to a member that is far behind.
 *
 * A snapshot is a compact copy of the LMDB environment at one commit, split into separately
 * compressed chunks, each with a CRC. The header identifies the cluster, the node and the index.
 * The trailer has the counts, and the SHA-256 of everything before it. Checksums cover every byte:
 * any corruption or truncation is VXC_ECORRUPT with the offset, and an intact header of a newer
 * version is VXC_EVERSION.
 *
 * A file is written to a temporary file (atomic_file.h), flushed, read back and renamed, so a file
 * with the final name is always complete. Writing needs memory for a few chunks.
 *
 * All functions block, so a running node calls them on a separate thread. Error messages name the
 * file. Besides the listed errors, any may return VXC_EIO, VXC_ENOMEM, VXC_ENOSPC, VXC_EREADONLY,
 * or VXC_ECANCELED from the progress callback.
 */
#ifndef VXC_STORAGE_SNAPSHOT_SNAPSHOT_H
#define VXC_STORAGE_SNAPSHOT_SNAPSHOT_H

#include "base/bytes.h"
#include "base/error.h"
#include "storage/log/restore_entry.h"
#include "storage/snapshot/atomic_file.h"
#include "storage/state/row.h"
#include "storage/state/store/store.h"

#include <stdint.h>

enum vxc_snapshot_codec : uint8_t {
    VXC_SNAPSHOT_CODEC_PLAIN = 0,
    VXC_SNAPSHOT_CODEC_LZ4 = 1,
    VXC_SNAPSHOT_CODEC_ZLIB = 2,
    VXC_SNAPSHOT_CODEC_COUNT
};

constexpr unsigned VXC_SNAPSHOT_CLUSTER_ID_SIZE = 16;
constexpr unsigned VXC_SNAPSHOT_SHA256_SIZE = 32;
constexpr unsigned VXC_SNAPSHOT_CONFIGURATION_MAX = 4096; /* bytes; 16 members take less than 600 */

/* A snapshot's header and trailer. The trailer's fields are known only once the end is read. */
struct vxc_snapshot_metadata {
    /* header */
    uint16_t version;
    enum vxc_snapshot_codec compression;
    uint32_t chunk_size; /* bytes of state per chunk; the last may be smaller */
    uint8_t cluster_id[VXC_SNAPSHOT_CLUSTER_ID_SIZE];
    uint64_t node_id; /* the node that saved it */
    /* identifies that node's data directory (vxc_snapshot_origin_from_incarnation); 0 = not
     * recorded */
    uint32_t origin;
    uint64_t applied_index;
    uint64_t applied_term;
    uint32_t applied_position; /* not 0: the next entry is partly applied */
    uint64_t cluster_time_ms;
    uint64_t digest;      /* the total from vxc_store_digest() */
    uint64_t saved_at_us; /* wall clock; for display only */
    uint64_t configuration_index;
    uint32_t configuration_size;
    uint8_t configuration[VXC_SNAPSHOT_CONFIGURATION_MAX]; /* in the Raft engine's encoding */
    /* trailer */
    uint64_t chunks;
    uint64_t raw_bytes; /* uncompressed size of the state */
    uint64_t file_bytes;
    struct vxc_snapshot_database_stats {
        uint64_t rows;
        uint64_t bytes; /* size of its pages */
    } databases[VXC_DB_COUNT];
    uint8_t sha256[VXC_SNAPSHOT_SHA256_SIZE];
};

/* Returns "none", "lz4" or "zlib". */
const char *vxc_snapshot_codec_name(enum vxc_snapshot_codec compression);
/* Parses a name from vxc_snapshot_codec_name(). VXC_EINVAL for any other text. */
[[nodiscard]] int vxc_snapshot_codec_parse(const char *text, enum vxc_snapshot_codec *compression);

/* The `origin` of snapshots saved from the data directory with this incarnation; never 0. */
static inline uint32_t vxc_snapshot_origin_from_incarnation(uint64_t incarnation)
{
    return (uint32_t)incarnation == 0 ? 1 : (uint32_t)incarnation;
}

/* The number of rows in all databases. */
uint64_t vxc_snapshot_row_count(const struct vxc_snapshot_metadata *info);

/* ---- progress ---- */

enum vxc_snapshot_step {
    VXC_SNAPSHOT_STARTING,       /* nothing is written yet */
    VXC_SNAPSHOT_WRITING,        /* writing the state into the snapshot */
    VXC_SNAPSHOT_CHECKING,       /* reading and verifying checksums */
    VXC_SNAPSHOT_EXTRACTING,     /* reading a snapshot and writing the state */
    VXC_SNAPSHOT_VERIFYING_ROWS, /* verifying all rows of an extracted state */
    VXC_SNAPSHOT_DOWNLOADING,    /* from a node; reported only by callers */
};

/* Progress callback, called on the caller's thread periodically and at the end of each step. `done`
 * and `total` are bytes. Returning false cancels with VXC_ECANCELED. A `progress` argument may
 * always be NULL. */
struct vxc_snapshot_progress {
    void *data;
    bool (*on_progress)(void *data, enum vxc_snapshot_step step, uint64_t done, uint64_t total);
};

/* ---- saving ---- */

struct vxc_snapshot_write_options {
    enum vxc_snapshot_codec compression;
    uint8_t cluster_id[VXC_SNAPSHOT_CLUSTER_ID_SIZE];
    uint64_t node_id;
    uint32_t origin;
    uint64_t saved_at_us;
    uint32_t chunk_size; /* 0 = VXC_SNAPSHOT_CHUNK_SIZE; small in tests */
};

/* Receives the bytes of a snapshot in order. An error aborts the snapshot. */
struct vxc_snapshot_sink {
    void *data;
    int (*put)(void *data, const void *bytes, size_t size, struct vxc_error *err);
};

/* Streams the last commit of an open store, which stays pinned until this returns. May be called on
 * any thread, concurrently with the store's commits. The header fields and `databases` of *info are
 * final before the first put, and the others on success. */
[[nodiscard]] int vxc_snapshot_stream(struct vxc_store *store, struct vxc_snapshot_sink sink,
                                      const struct vxc_snapshot_write_options *options,
                                      const struct vxc_snapshot_progress *progress,
                                      struct vxc_snapshot_metadata *info, struct vxc_error *err);

/* Flushes a snapshot's temporary file, reads it back, and publishes it if it is intact and has this
 * SHA-256. VXC_ECORRUPT. */
[[nodiscard]] int vxc_snapshot_verify_and_publish(struct vxc_atomic_file *file,
                                                  const uint8_t sha256[VXC_SNAPSHOT_SHA256_SIZE],
                                                  const struct vxc_snapshot_progress *progress,
                                                  struct vxc_error *err);

/* Streams a snapshot to the file `path` and publishes it, replacing any old file. `info` may be
 * NULL. VXC_ELOCKED: another process is writing this file; VXC_EINVAL: the path cannot be a
 * file. */
[[nodiscard]] int vxc_snapshot_write(struct vxc_store *store, const char *path,
                                     const struct vxc_snapshot_write_options *options,
                                     const struct vxc_snapshot_progress *progress,
                                     struct vxc_snapshot_metadata *info, struct vxc_error *err);

/* ---- reading ---- */

/* Reads the whole file and checks all checksums and sizes. VXC_ENOTFOUND if it does not exist. */
[[nodiscard]] int vxc_snapshot_inspect(const char *path,
                                       const struct vxc_snapshot_progress *progress,
                                       struct vxc_snapshot_metadata *info, struct vxc_error *err);

/* Like vxc_snapshot_inspect(), for an open, unpublished file. Skips the SHA-256, which the writer
 * has just computed or checked; the CRCs detect write errors. */
[[nodiscard]] int vxc_snapshot_inspect_unpublished(const struct vxc_atomic_file *file,
                                                   const struct vxc_snapshot_progress *progress,
                                                   struct vxc_snapshot_metadata *info,
                                                   struct vxc_error *err);

/* Reads only the header and the trailer, which also detects truncation. The cost does not depend on
 * the file's size. VXC_ENOTFOUND, VXC_ECORRUPT, VXC_EVERSION. */
[[nodiscard]] int vxc_snapshot_read_summary(const char *path, struct vxc_snapshot_metadata *info,
                                            struct vxc_error *err);

/* The functions below also accept a FIFO as `path`, and "-" for standard input. */
#define VXC_SNAPSHOT_STDIN_NAME "standard input"

/* Like vxc_snapshot_inspect(), but also unpacks the state in `scratch` (NULL: $TMPDIR or /tmp),
 * verifies all rows, and compares digests and counts. Temporarily needs space there for the whole
 * state. */
[[nodiscard]] int vxc_snapshot_verify(const char *path, const char *scratch,
                                      const struct vxc_snapshot_progress *progress,
                                      struct vxc_snapshot_metadata *info, struct vxc_error *err);

/* Writes data.mdb into `directory`, which is created if absent and must be empty (VXC_EEXISTS). A
 * failure leaves the directory unchanged. */
[[nodiscard]] int vxc_snapshot_extract(const char *path, const char *directory,
                                       const struct vxc_snapshot_progress *progress,
                                       struct vxc_snapshot_metadata *info, struct vxc_error *err);

/* Checks, without changing anything, that an extract or a restore could use `directory`.
 * VXC_EEXISTS: it is not empty; VXC_ENOTFOUND: its parent is missing; VXC_EREADONLY. */
[[nodiscard]] int vxc_snapshot_check_output_directory(const char *directory, struct vxc_error *err);

/* A snapshot unpacked into a temporary file (scratch.h), verified and open for reading. */
struct vxc_snapshot_unpacked {
    struct vxc_snapshot_metadata info;
    struct vxc_store *store; /* read-only; owned */
};
[[nodiscard]] int vxc_snapshot_unpacked_open(const char *path, const char *scratch,
                                             const struct vxc_snapshot_progress *progress,
                                             struct vxc_snapshot_unpacked *unpacked,
                                             struct vxc_error *err);
void vxc_snapshot_unpacked_close(
    struct vxc_snapshot_unpacked *unpacked); /* accepts a zeroed struct */

/* Calls `each` with the header row's body of every map, set or multimap in `db`, in id order, until
 * it returns nonzero. Elements are skipped, so the cost depends only on the number of objects. */
[[nodiscard]] int
vxc_snapshot_each_object(struct vxc_store *store, enum vxc_database db, void *data,
                         int (*each)(void *data, uint64_t object_id, struct vxc_slice body),
                         struct vxc_error *err);

/* ---- comparing ---- */

/* The differences in one object, or in a whole database without objects (object_id 0, no headers).
 * Elements with equal keys and bodies are equal, even after a clear. */
struct vxc_snapshot_difference {
    enum vxc_database db;
    uint64_t object_id;
    struct vxc_slice before_header; /* row body; data is NULL if absent from `before` */
    struct vxc_slice after_header;  /* row body; data is NULL if absent from `after` */
    uint64_t added, removed, changed;
};

/* Calls on_difference for each difference, in order of database and object; slices are borrowed
 * during the call. Local rows (meta, garbage) are not compared. */
[[nodiscard]] int vxc_snapshot_diff(struct vxc_store *before, struct vxc_store *after, void *data,
                                    void (*on_difference)(void *data,
                                                          const struct vxc_snapshot_difference *),
                                    struct vxc_error *err);

/* ---- restoring ---- */

/* The steps of a restore that upper layers implement. */
struct vxc_snapshot_restore_hooks {
    void *data;
    /* Modifies and commits the open, synchronous store. Its configuration, applied index and term
     * then become the log's base. `info` is the snapshot's metadata. */
    int (*edit_state)(void *data, struct vxc_store *store, const struct vxc_snapshot_metadata *info,
                      struct vxc_error *err);
    /* Writes the new data directory's identity file, `node`, into the empty `directory`. */
    int (*write_identity)(void *data, const char *directory, struct vxc_error *err);
    /* Supplies the log's first entry after `base`. If this hook is NULL, the log is empty. The
     * restore sets the entry's `token`. */
    int (*make_restore_entry)(void *data, const struct vxc_log_base *base,
                              struct vxc_restore_entry **restore_entry, struct vxc_error *err);
};

struct vxc_snapshot_reader; /* read.h */

/* Creates a new node's data directory: state, log, vote, and last the file `node`, without which
 * vxcd does not start. `reader` is borrowed, and has read only the header. `directory` must be
 * absent or empty (VXC_EEXISTS). A failure removes what was created. If root restores into another
 * user's directory, that user owns the files. */
[[nodiscard]] int vxc_snapshot_restore(struct vxc_snapshot_reader *reader, const char *directory,
                                       uint64_t node_id,
                                       const struct vxc_snapshot_restore_hooks *hooks,
                                       const struct vxc_snapshot_progress *progress,
                                       struct vxc_error *err);

#endif
