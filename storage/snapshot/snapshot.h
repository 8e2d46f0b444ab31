/* Image files: a whole state in one file (docs/reference/format.md). `vxc snapshot` saves, checks,
 * shows and restores them, and a node sends one to a member that is far behind.
 *
 * An image is a compact copy of the LMDB environment at one commit, cut into chunks that carry
 * their own CRC and are compressed each by itself. The header says whose state it is and at which
 * index. The trailer counts what there is, and has the SHA-256 of everything before it. Every byte
 * of the file is under some checksum: damage or a cut anywhere is VXC_ECORRUPT with the offset, and
 * a sound header of a newer version is VXC_EVERSION.
 *
 * A file is written as a part (atomic_file.h), flushed, read back and renamed, so a file with the final
 * name is always complete. Writing takes the memory of a few chunks.
 *
 * Everything here blocks, and belongs on a thread of its own in a running node. Messages name the
 * file. Errors beside those named: VXC_EIO, VXC_ENOMEM, VXC_ENOSPC, VXC_EREADONLY, VXC_ECANCELED
 * (the progress callback said so).
 */
#ifndef VXC_STORAGE_SNAPSHOT_SNAPSHOT_H
#define VXC_STORAGE_SNAPSHOT_SNAPSHOT_H

#include "base/bytes.h"
#include "base/error.h"
#include "storage/log/restore_entry.h"
#include "storage/snapshot/atomic_file.h"
#include "storage/state/row.h"
#include "storage/state/store/store.h"

#include <stdbool.h>
#include <stdint.h>

enum vxc_snapshot_codec {
    VXC_SNAPSHOT_CODEC_PLAIN = 0,
    VXC_SNAPSHOT_CODEC_LZ4 = 1,
    VXC_SNAPSHOT_CODEC_ZLIB = 2,
    VXC_SNAPSHOT_CODECS
};

#define VXC_SNAPSHOT_CLUSTER_ID_SIZE   16u
#define VXC_SNAPSHOT_SHA256_SIZE       32u
#define VXC_SNAPSHOT_CONFIGURATION_MAX 4096u /* bytes; 16 members take less than 600 */

/* What a file says of itself. Header fields are known once it is open, the others at its end. */
struct vxc_snapshot_metadata {
    /* header */
    uint16_t version;
    enum vxc_snapshot_codec compression;
    uint32_t chunk_size; /* bytes of state per chunk; the last one may hold less */
    uint8_t cluster_id[VXC_SNAPSHOT_CLUSTER_ID_SIZE];
    uint64_t node_id; /* who saved it */
    uint32_t origin;  /* of its data directory (vxc_snapshot_origin); 0 = not recorded */
    uint64_t applied_index;
    uint64_t applied_term;
    uint32_t applied_position; /* not 0: some commands of the entry behind are in it too */
    uint64_t cluster_time_ms;
    uint64_t digest;      /* total, as of vxc_store_digest() */
    uint64_t saved_at_us; /* wall clock; for people */
    uint64_t configuration_index;
    uint32_t configuration_size;
    uint8_t configuration[VXC_SNAPSHOT_CONFIGURATION_MAX]; /* engine's encoding */
    /* trailer */
    uint64_t chunks;
    uint64_t raw_bytes;  /* of the state */
    uint64_t file_bytes; /* of the whole file */
    struct vxc_snapshot_database {
        uint64_t rows;
        uint64_t bytes; /* of its pages */
    } databases[VXC_DB_COUNT];
    uint8_t sha256[VXC_SNAPSHOT_SHA256_SIZE];
};

/* "none", "lz4", "zlib". */
const char *vxc_snapshot_codec_name(enum vxc_snapshot_codec compression);
/* VXC_EINVAL for any other word. */
int vxc_snapshot_codec_parse(const char *text, enum vxc_snapshot_codec *compression);

/* The origin of images that are saved from the data directory of this incarnation; never 0. */
static inline uint32_t vxc_snapshot_origin(uint64_t incarnation)
{
    return (uint32_t)incarnation == 0 ? 1 : (uint32_t)incarnation;
}

/* Of all databases. */
uint64_t vxc_snapshot_rows(const struct vxc_snapshot_metadata *info);

/* ---- progress ---- */

enum vxc_snapshot_step {
    VXC_SNAPSHOT_STARTING,   /* nothing is written yet */
    VXC_SNAPSHOT_WRITING,    /* the state into the image */
    VXC_SNAPSHOT_CHECKING,   /* reading an image */
    VXC_SNAPSHOT_EXTRACTING, /* reading an image and writing the state */
    VXC_SNAPSHOT_WALKING,    /* all rows of an extracted state */
    VXC_SNAPSHOT_FETCHING,   /* an image from a node; not done here */
};

/* Bytes done of a total, from time to time and at the end of each step; called on the caller's
 * thread. False ends the work with VXC_ECANCELED. NULL wherever nobody wants to know. */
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

/* Takes the bytes of a snapshot in order. An error ends the work. */
struct vxc_snapshot_sink {
    void *data;
    int (*put)(void *data, const void *bytes, size_t size, struct vxc_error *err);
};

/* Streams the last commit of an open store, which stays pinned until this returns. May be called on
 * any thread beside the store's commits. The header fields and `databases` of *info are final
 * before the first put, and the others on success. */
int vxc_snapshot_stream(struct vxc_store *store, struct vxc_snapshot_sink sink,
                        const struct vxc_snapshot_write_options *options,
                        const struct vxc_snapshot_progress *progress,
                        struct vxc_snapshot_metadata *info, struct vxc_error *err);

/* Flushes a part that holds a snapshot, reads it back, and publishes it if it is intact and has
 * this SHA-256. VXC_ECORRUPT. */
int vxc_snapshot_publish(struct vxc_atomic_file *aside,
                         const uint8_t sha256[VXC_SNAPSHOT_SHA256_SIZE],
                         const struct vxc_snapshot_progress *progress, struct vxc_error *err);

/* Both, for the file `path`, which is replaced. `info` may be NULL. VXC_ELOCKED: another process
 * writes this file; VXC_EINVAL: the path cannot be a file. */
int vxc_snapshot_write(struct vxc_store *store, const char *path,
                       const struct vxc_snapshot_write_options *options,
                       const struct vxc_snapshot_progress *progress,
                       struct vxc_snapshot_metadata *info, struct vxc_error *err);

/* ---- looking ---- */

/* Reads all of the file and checks every checksum, sizes and the end. VXC_ENOTFOUND for no file. */
int vxc_snapshot_inspect(const char *path, const struct vxc_snapshot_progress *progress,
                         struct vxc_snapshot_metadata *info, struct vxc_error *err);

/* The same for a part that is still open, but without the SHA-256: its writer has just computed or
 * checked that, and the CRCs cover the way to the disk. */
int vxc_snapshot_inspect_aside(const struct vxc_atomic_file *aside,
                               const struct vxc_snapshot_progress *progress,
                               struct vxc_snapshot_metadata *info, struct vxc_error *err);

/* Reads the two ends of the file alone: what it says of itself, and that nothing was cut off. As
 * cheap for a large file as for a small one. VXC_ENOTFOUND, VXC_ECORRUPT, VXC_EVERSION. */
int vxc_snapshot_read_summary(const char *path, struct vxc_snapshot_metadata *info,
                              struct vxc_error *err);

/* The functions below also accept a FIFO as `path`, and "-" for standard input. */
#define VXC_SNAPSHOT_STDIN_NAME "standard input"

/* As vxc_snapshot_inspect(), and then unpacks it in `scratch` (NULL: $TMPDIR or /tmp), walks all rows,
 * and compares digests and counts. Needs room for the whole state there, given back before it
 * returns. */
int vxc_snapshot_verify(const char *path, const char *scratch,
                        const struct vxc_snapshot_progress *progress,
                        struct vxc_snapshot_metadata *info, struct vxc_error *err);

/* Writes data.mdb into `folder`, which is made when absent and must be empty: VXC_EEXISTS. On
 * failure the folder is as before. */
int vxc_snapshot_extract(const char *path, const char *folder,
                         const struct vxc_snapshot_progress *progress,
                         struct vxc_snapshot_metadata *info, struct vxc_error *err);

/* Checks, without changing anything, that an extract or a restore could use `folder`. VXC_EEXISTS:
 * it is not empty; VXC_ENOTFOUND: its parent is missing; VXC_EREADONLY. */
int vxc_snapshot_check_target(const char *folder, struct vxc_error *err);

/* An image unpacked into a temporary file (scratch.h), its rows verified and open for reading. */
struct vxc_snapshot_state {
    struct vxc_snapshot_metadata info;
    struct vxc_store *store; /* read-only; owned by the view */
};
int vxc_snapshot_state_open(const char *path, const char *scratch,
                            const struct vxc_snapshot_progress *progress,
                            struct vxc_snapshot_state *view, struct vxc_error *err);
void vxc_snapshot_state_close(struct vxc_snapshot_state *view); /* a zeroed one is fine */

/* Calls `each` with the header row's body of every map, set or multimap of a store, by id; a code
 * other than 0 ends it. Skips the elements: as cheap as there are objects. */
int vxc_snapshot_each_object(struct vxc_store *store, enum vxc_database db, void *data,
                             int (*each)(void *data, uint64_t object_id, struct vxc_slice body),
                             struct vxc_error *err);

/* ---- comparing ---- */

/* Rows of one object, or of a whole database that has no objects (object_id 0, no headers). An
 * element counts as the same when its key and its body are, also after a clear. */
struct vxc_snapshot_difference {
    enum vxc_database db;
    uint64_t object_id;
    struct vxc_slice before_header; /* body; data == NULL: the object is not in the first image */
    struct vxc_slice after_header;  /* not in the second */
    uint64_t added, removed, changed;
};

/* Calls on_difference for what differs, in order of database and object; slices are borrowed during
 * the call. Local rows (meta, garbage) are not compared. */
int vxc_snapshot_diff(struct vxc_store *before, struct vxc_store *after, void *data,
                      void (*on_difference)(void *data, const struct vxc_snapshot_difference *),
                      struct vxc_error *err);

/* ---- restoring ---- */

/* What only upper layers know how to do to a state that begins a new life. */
struct vxc_snapshot_restore_hooks {
    void *data;
    /* Changes the open state (synchronous) and commits: its configuration, applied index and term
     * afterwards become the log's base. info is the image's. */
    int (*edit)(void *data, struct vxc_store *store, const struct vxc_snapshot_metadata *info,
                struct vxc_error *err);
    /* Puts the file `node` of the new data directory into an empty folder. */
    int (*identify)(void *data, const char *folder, struct vxc_error *err);
    /* How the log begins behind this base; NULL = empty. `token` is set when it is taken. */
    int (*begin)(void *data, const struct vxc_log_base *base, struct vxc_restore_entry **beginning,
                 struct vxc_error *err);
};

struct vxc_snapshot_reader; /* read.h */

/* Makes the data directory of a new node: state, log and vote, and last the file `node`, without
 * which no vxcd starts there. `reader` is borrowed, and has read only the header. `folder` must be
 * absent or empty: VXC_EEXISTS. On failure what was made is removed. If root restores into the
 * directory of another user, that user owns the files. */
int vxc_snapshot_restore(struct vxc_snapshot_reader *reader, const char *folder, uint64_t node_id,
                         const struct vxc_snapshot_restore_hooks *hooks,
                         const struct vxc_snapshot_progress *progress, struct vxc_error *err);

#endif
