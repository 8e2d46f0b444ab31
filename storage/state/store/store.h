/* The store: the LMDB environment, with commits on the storage thread and reads on the loop thread.
 *
 * A commit is one batch of frozen rows (table.h), and yields the state after a whole log entry. One
 * LMDB transaction writes the rows in key order, together with that entry's index and term, the
 * cluster time and the committed configuration. The storage thread also maintains the digests (sums
 * of row checksums, modulo 2^64): each object's in its header row, and the state's in meta. The
 * flags are MDB_NOMETASYNC | MDB_NOTLS; the Raft log replays a commit that a power failure undoes.
 *
 * Reads see the last commit. A read transaction begins on demand and ends with the loop's turn
 * (vxc_store_end_reads), so it never pins pages for long.
 *
 * A commit that runs out of space (ENOSPC or MAP_FULL) keeps its frozen rows and is retried, with
 * `no_space` set in the stats. It is also retried while another process holds lock.mdb
 * (`locked_out`). Any other failure of a commit or flush is fatal.
 */
#ifndef VXC_STORAGE_STATE_STORE_STORE_H
#define VXC_STORAGE_STATE_STORE_STORE_H

#include "base/bytes.h"
#include "base/error.h"
#include "base/stats/latency.h"
#include "storage/state/row.h"

#include <stdint.h>

struct MDB_env;
struct vxc_store;
struct vxc_store_cursor;

/* Progress of a compaction. */
struct vxc_store_compaction {
    bool finished;
    uint64_t written_bytes; /* written so far */
    uint64_t before_bytes;  /* file size before the compaction */
    uint64_t after_bytes;   /* file size afterward; an estimate until finished */
};

struct vxc_store_options {
    uint64_t map_size;      /* bytes; 0 = VXC_LMDB_MAP_SIZE (64 GiB under the thread sanitizer) */
    uint64_t reserve_bytes; /* preallocated past the end of the file for deletes; 0 = none */
    uint64_t first_reserve_bytes; /* the reserve until vxc_store_grow_reserve(); 0 = all of it */
    /* limit on buffered modified pages; 0 = VXC_COMMIT_PAGES_BYTES_MAX */
    uint64_t buffer_bytes_max;
    bool read_only;       /* offline tools */
    bool synchronous;     /* commits run in the caller: tests, `--apply each`, the simulator */
    bool compact_at_open; /* compact a mostly free file when opening, however long it takes */
    /* Called on the loop thread with progress while opening, and after each compaction. May be
     * NULL. */
    void (*on_compact)(void *data, const struct vxc_store_compaction *progress);
    void *on_compact_data;
    struct MDB_env *env; /* if read_only: a verified environment to borrow; NULL = open one */
};

/* The metadata of a commit, written in the same LMDB transaction as its rows. */
struct vxc_store_meta {
    uint64_t applied_index; /* last whole entry in the state; 0 = empty */
    uint64_t applied_term;
    uint32_t applied_position; /* `--apply each` only: commands applied from the next entry */
    uint64_t cluster_time_ms;
    uint64_t configuration_index;
    struct vxc_slice configuration; /* in the engine's encoding; once loaded, owned by the store */
};

/* One row of a frozen batch. Borrowed from the table until the commit is collected.
 *
 * For objects (maps, sets, multimaps), a commit that changes an element must also change its
 * header. Deleting a header or changing its generation drops all earlier elements at once. Elements
 * whose generation differs from their header's are not written. A header's digest slot must be
 * zero; the storage thread fills it. Keys in `meta` that begin with "store." belong to the store.
 */
struct vxc_store_change {
    enum vxc_database db;
    struct vxc_slice key;
    struct vxc_slice value; /* body without checksum; ignored for a delete */
    bool deleted;
};

/* The version of the loaded LMDB: 931 is 0.9.31. Any thread. */
unsigned vxc_store_lmdb_version(void);
/* VXC_EUNSUPPORTED unless the store supports the loaded LMDB. Opening a store checks this too. */
[[nodiscard]] int vxc_store_check_lmdb_version(struct vxc_error *err);

/* Creates the directory if it is missing. VXC_ECORRUPT (truncated file, unreadable pages),
 * VXC_ENOSPC, VXC_EREADONLY, VXC_EVERSION (a newer format), VXC_ELOCKED (lock.mdb), VXC_EIO. */
[[nodiscard]] int vxc_store_open(const char *path, const struct vxc_store_options *options,
                                 struct vxc_store **store, struct vxc_error *err);
void vxc_store_close(struct vxc_store *store); /* waits for a running commit; accepts NULL */

/* Announces that the state in `path` will be closed, so that threads stop waiting for disk space to
 * write its lock file (lmdb/lock_guard.h). Any thread; harmless if it is not open. */
void vxc_store_cancel_space_waits(const char *path);

/* Meta of the last commit (zeros when there was none). */
const struct vxc_store_meta *vxc_store_meta(const struct vxc_store *store);
/* the state digest at meta.applied_index */
uint64_t vxc_store_digest(const struct vxc_store *store);

/* Reads a row of the last commit, on the loop thread. Slices are borrowed until
 * vxc_store_end_reads() or the next collected commit. A checksum mismatch is VXC_ECORRUPT, naming
 * the database and key. */
[[nodiscard]] int vxc_store_get(struct vxc_store *store, enum vxc_database db, struct vxc_slice key,
                                struct vxc_slice *body, struct vxc_error *err);
void vxc_store_end_reads(struct vxc_store *store);

/* The two halves of vxc_store_get(). Finding a row takes the same time whatever its size, but only
 * the size and address of `stored` may be used before the verification, which reads all of it. */
[[nodiscard]] int vxc_store_find(struct vxc_store *store, enum vxc_database db,
                                 struct vxc_slice key, struct vxc_slice *stored,
                                 struct vxc_error *err);
[[nodiscard]] int vxc_store_verify_row(struct vxc_store *store, enum vxc_database db,
                                       struct vxc_slice key, struct vxc_slice stored,
                                       struct vxc_slice *body, struct vxc_error *err);

/* Opens a cursor at the first key >= `from` that begins with `prefix`. Valid until
 * vxc_store_end_reads(). */
[[nodiscard]] int vxc_store_cursor_open(struct vxc_store *store, enum vxc_database db,
                                        struct vxc_slice prefix, struct vxc_slice from,
                                        struct vxc_store_cursor **cursor, struct vxc_error *err);
/* 0 with a row, VXC_ENOTFOUND at the end of the prefix, VXC_ECORRUPT. */
[[nodiscard]] int vxc_store_cursor_next(struct vxc_store_cursor *cursor, struct vxc_slice *key,
                                        struct vxc_slice *body, struct vxc_error *err);
/* The same without the verification, like vxc_store_find(). */
[[nodiscard]] int vxc_store_cursor_find_next(struct vxc_store_cursor *cursor, struct vxc_slice *key,
                                             struct vxc_slice *stored, struct vxc_error *err);
void vxc_store_cursor_close(struct vxc_store_cursor *cursor);

/* The changes of a commit, one per row. The storage thread calls `sort` once, and then `get` for
 * the positions in the order of database and key. It requests one change at a time, so a commit
 * needs little extra memory. The key of a change may be in `buffer`. */
struct vxc_store_changes {
    size_t count;
    void *data; /* borrowed until the commit is collected */
    void (*sort)(void *data);
    struct vxc_store_change (*get)(void *data, size_t at, struct vxc_row_key *buffer);
};

/* Starts a commit. At most one at a time. */
void vxc_store_commit(struct vxc_store *store, const struct vxc_store_changes *changes,
                      const struct vxc_store_meta *meta);

/* True from the start of a commit until it is collected. */
bool vxc_store_busy(const struct vxc_store *store);

/* The fd becomes readable when a commit or sync finishes; vxc_store_collect_finished_commit() then
 * returns true, once per commit. A synchronous store that is out of space retries its commit in
 * each collect. */
int vxc_store_completion_fd(const struct vxc_store *store);
bool vxc_store_collect_finished_commit(struct vxc_store *store);
/* Blocks until any running commit and sync have finished. The commit must still be collected. */
void vxc_store_wait(struct vxc_store *store);
/* Waits for a commit that will never be collected. If it runs out of space, it is dropped instead
 * of retried; its rows are in the Raft log. Afterward the store is not busy. */
void vxc_store_abandon_commit(struct vxc_store *store);

/* A number that changes whenever a commit or a sync finishes or is retried. */
uint64_t vxc_store_progress_counter(struct vxc_store *store);
/* Makes vxc_store_progress_counter() also change while a commit or sync advances, however slowly,
 * until none is pending. This starts a thread, so use it only for a long-running job. */
void vxc_store_start_progress_monitor(struct vxc_store *store);

/* With true, the commit that is started next spreads its writes over at most
 * VXC_COMMIT_PACE_MS_MAX, so that they do not delay the Raft log. Pacing ends with false,
 * vxc_store_expedite_commit() or vxc_store_wait(). A synchronous store is never paced. */
void vxc_store_set_commit_pacing(struct vxc_store *store, bool paced);

/* While true, LMDB keeps its page buffers: releasing them blocks the loop, and the next commit
 * would need them again. */
void vxc_store_expect_large_commit(struct vxc_store *store, bool expected);

/* Clients are waiting for the running commit: it should not pause or wait for a compaction. */
void vxc_store_expedite_commit(struct vxc_store *store);

/* Withdraws a failed commit that is waiting for a retry; never blocks. The store is then not busy,
 * but reports no space until the next commit succeeds. */
bool vxc_store_withdraw_failed_commit(struct vxc_store *store);

/* Makes all finished commits durable (mdb_env_sync), as a job of the storage thread. When it
 * completes, stats.synced_index has the index that it covers. */
void vxc_store_sync(struct vxc_store *store);

/* Deletes up to VXC_RECLAIM_ROWS_PER_COMMIT rows of cleared objects, and returns true if more are
 * left. Only for a synchronous store without a pending commit; a storage thread does this
 * itself. */
bool vxc_store_delete_garbage_rows(struct vxc_store *store);

struct vxc_store_stats {
    uint64_t commits_total;
    uint64_t rows_total; /* rows written or deleted */
    uint64_t commit_us_last;
    uint64_t commit_us_max;
    struct vxc_latency commits;
    uint64_t synced_index; /* applied index covered by the last sync */
    uint64_t kept_bytes;   /* upper bound on the memory of LMDB's page buffers */
    uint64_t file_bytes;   /* up to the last page that was ever used */
    uint64_t live_bytes;   /* the part of the file in used pages */
    uint64_t free_bytes;   /* the part of the file in free pages */
    uint64_t compactions_total;
    uint64_t pinned_bytes;   /* pinned by the oldest reader in another process */
    int pinned_by_pid;       /* 0 = none */
    bool no_space;           /* the last commit attempt failed with ENOSPC or MAP_FULL */
    uint64_t no_space_total; /* commit attempts that ran out of space */
    bool locked_out;         /* the last attempt found lock.mdb held by another process */
    uint64_t reopens_total;  /* times that the environment was reopened */
    bool garbage_left;       /* rows of cleared objects await deletion */
};
void vxc_store_stats(struct vxc_store *store, struct vxc_store_stats *stats);
/* Returns stats.live_bytes. */
uint64_t vxc_store_size(struct vxc_store *store);

/* Bytes in an LMDB page of this state: 4 to 32 KiB, fixed when its file was first created. */
uint64_t vxc_store_page_size(const struct vxc_store *store);

/* Disk space, in bytes. */
struct vxc_store_space {
    uint64_t page_size;    /* LMDB's page size */
    uint64_t disk_free;    /* free on the file system */
    uint64_t map_free;     /* left in LMDB's map; at least 1, or 0 = unlimited */
    uint64_t preallocated; /* past the last page that was ever used */
    uint64_t reserve;      /* what deletes need for a state of this size */
    uint64_t live;         /* in pages that are in use */
    bool has_garbage;      /* rows of cleared objects are still part of `live` */
    bool compacting;       /* the other fields may predate the compaction */
    /* The rest are 0 while the file system and the map have VXC_DISK_PLENTY_BYTES free. */
    uint64_t reusable;   /* in free pages that no reader pins */
    uint64_t contiguous; /* in the longest run of reusable pages */
    uint64_t pinned;     /* in the other free pages, if a snapshot is the oldest reader */
};
/* False for a store without a reserve, and on a file system that does not report its size. */
bool vxc_store_space(struct vxc_store *store, struct vxc_store_space *space);
/* Sets the bytes of the file system that the state must leave free, mainly for the Raft log. A
 * compaction waits while most of the space that it frees would be needed for that. The default
 * suits a Raft log with two segments. */
void vxc_store_set_keep_free_bytes(struct vxc_store *store, uint64_t bytes);
/* Preallocates the whole reserve from now on, in the background. */
void vxc_store_grow_reserve(struct vxc_store *store);

/* A subset of the stats that is cheap enough to poll often. */
struct vxc_store_health {
    bool no_space;
    uint64_t no_space_total;
    int thread_id; /* the storage thread; 0 = not started */
    /* the other process that reads the oldest state */
    struct vxc_store_reader {
        int pid;        /* in the reader's own PID namespace; 0 = no reader */
        uint64_t txnid; /* the commit that it reads; changes when it advances */
    } reader;
};
void vxc_store_health(struct vxc_store *store, struct vxc_store_health *health);
/* The other process whose mutex in lock.mdb can block a commit, by its thread id in its own PID
 * namespace; 0 = none. */
int vxc_store_lock_holder(const struct vxc_store *store);
/* Translates a reader's pid from its own PID namespace to ours; 0 = not visible. */
int vxc_store_translate_reader_pid(const struct vxc_store *store, int pid);

#endif
