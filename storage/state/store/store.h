/* The store: the LMDB environment, commits on the storage thread, reads on the loop thread.
 *
 * A commit is a whole generation of frozen rows (table.h), always the state after a whole entry of
 * the log. One LMDB transaction writes it, sorted by key, together with that entry's index and
 * term, the cluster time and the committed configuration. The storage thread also keeps the
 * digests: of each object in its header row, of all in meta (the sum of row checksums, modulo
 * 2^64). Flags: MDB_NOMETASYNC | MDB_NOTLS; the log replays what a power cut undoes.
 *
 * Reads see the last commit. A read transaction begins when it is needed and ends with the turn of
 * the loop (vxc_store_end_reads), so it never pins pages for long.
 *
 * A commit without space (ENOSPC or MAP_FULL) keeps its frozen rows and is tried again; `no_space`
 * in the stats says so meanwhile. The storage thread also retries while another process holds
 * lock.mdb (`locked_out`). Any other failure of a commit or flush ends the process.
 */
#ifndef VXC_STORAGE_STATE_STORE_STORE_H
#define VXC_STORAGE_STATE_STORE_STORE_H

#include "base/bytes.h"
#include "base/error.h"
#include "base/stats/latency.h"
#include "storage/state/row.h"

#include <stdbool.h>
#include <stdint.h>

struct MDB_env;
struct vxc_store;
struct vxc_store_cursor;

/* How far the copying of a state has come whose file is to become smaller. */
struct vxc_store_compaction {
    bool finished;
    uint64_t done;   /* bytes written */
    uint64_t before; /* bytes of the file … */
    uint64_t after;  /* … and what it will have, about */
};

struct vxc_store_options {
    uint64_t map_size;      /* bytes; 0 = VXC_LMDB_MAP_SIZE (64 GiB under the thread sanitizer) */
    uint64_t reserve_bytes; /* preallocated behind the file for deletes; 0 = none */
    uint64_t first_reserve_bytes; /* of those, until vxc_store_grow_reserve(); 0 = all at once */
    uint64_t buffer_bytes_max;    /* of modified pages; 0 = VXC_COMMIT_PAGES_BYTES_MAX */
    bool read_only;               /* offline tools */
    bool synchronous; /* commits run in the caller: tests, `--apply each`, the simulator */
    bool compacts; /* opening makes a file smaller of which most is free, if that takes a while */
    /* Told meanwhile, and each time that a file has become smaller; loop thread. NULL: nobody. */
    void (*on_compact)(void *data, const struct vxc_store_compaction *news);
    void *data_of_compact;
    struct MDB_env *env; /* read-only: an open, verified environment to borrow; NULL = open one */
};

/* What a commit says of itself, in one LMDB transaction with its rows. */
struct vxc_store_meta {
    uint64_t applied_index; /* last whole entry in the state; 0 = empty */
    uint64_t applied_term;
    uint32_t applied_position; /* `--apply each` only: commands of entry applied_index + 1 done */
    uint64_t cluster_time_ms;
    uint64_t configuration_index;
    struct vxc_slice configuration; /* engine's encoding; after load owned by the store */
};

/* One row of a frozen generation. Borrowed from the table until the commit is collected.
 *
 * Rows of objects (maps, sets, multimaps): whoever changes an element changes its header in the
 * same commit. A header whose generation differs from the stored one, or that is deleted, drops all
 * earlier elements of the object at once; elements of another generation than their header's are
 * not written. A header comes with its digest slot zero: the storage thread fills it. Keys of
 * `meta` that begin with "store." belong to the store. */
struct vxc_store_change {
    enum vxc_database db;
    struct vxc_slice key;
    struct vxc_slice value; /* body without checksum; ignored for a delete */
    bool deleted;
};

/* Of the LMDB that is linked: 931 is 0.9.31. Any thread. */
unsigned vxc_store_lmdb_version(void);
/* VXC_EUNSUPPORTED unless the store works with that release. Opening a store checks this too. */
int vxc_store_check_lmdb(struct vxc_error *err);

/* Creates the folder when absent. VXC_ECORRUPT (size against the meta page, unreadable pages),
 * VXC_ENOSPC, VXC_EREADONLY, VXC_EVERSION (a newer format), VXC_ELOCKED (lock.mdb), VXC_EIO. */
int vxc_store_open(const char *path, const struct vxc_store_options *options,
                   struct vxc_store **store, struct vxc_error *err);
void vxc_store_close(struct vxc_store *store); /* waits for a running commit; NULL is fine */

/* The state in folder `path` is to be closed soon: from now on nobody waits for room to note in the
 * lock file who reads (lmdb/lock_guard.c). Any thread; harmless when it is not open. */
void vxc_store_wait_no_more(const char *path);

/* Meta of the last commit (zeros when there was none). */
const struct vxc_store_meta *vxc_store_meta(const struct vxc_store *store);
uint64_t vxc_store_digest(const struct vxc_store *store); /* total, at meta.applied_index */

/* Reads of the last commit on the loop thread. Slices are borrowed until vxc_store_end_reads() or
 * the next collected commit. The checksum is verified: VXC_ECORRUPT names database and key. */
int vxc_store_get(struct vxc_store *store, enum vxc_database db, struct vxc_slice key,
                  struct vxc_slice *body, struct vxc_error *err);
void vxc_store_end_reads(struct vxc_store *store);

/* Ordered walk: first row ≥ from whose key begins with prefix. Valid until end_reads. */
int vxc_store_cursor_open(struct vxc_store *store, enum vxc_database db, struct vxc_slice prefix,
                          struct vxc_slice from, struct vxc_store_cursor **cursor,
                          struct vxc_error *err);
/* 0 with a row, VXC_ENOTFOUND at the end of the prefix, VXC_ECORRUPT. */
int vxc_store_cursor_next(struct vxc_store_cursor *cursor, struct vxc_slice *key,
                          struct vxc_slice *body, struct vxc_error *err);
void vxc_store_cursor_close(struct vxc_store_cursor *cursor);

/* The changes of a commit, one per row. The storage thread calls sort once, and then get for the
 * positions in the order of database and key. It asks for one change at a time, so that a commit
 * needs little memory of its own. The key of a change may be in `buffer`. */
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

/* Readable when a commit or sync is done; collect() then returns true, once per commit. A
 * synchronous store that met no space tries the commit again in each collect(). */
int vxc_store_fd(const struct vxc_store *store);
bool vxc_store_collect(struct vxc_store *store);
/* Blocks until the running commit and sync, if any, are done (collect still returns true for it).
 */
void vxc_store_wait(struct vxc_store *store);
/* The same for a commit that its owner will not live to collect: one that meets no space is dropped
 * (its rows are in the log) instead of tried again. The store is no longer busy then. */
void vxc_store_abandon(struct vxc_store *store);

/* A number that changes whenever a commit or a sync finishes or is retried. */
uint64_t vxc_store_progress(struct vxc_store *store);
/* Until no commit or sync is pending, that number also changes while one of them advances, however
 * slowly. This takes a thread, so it is for those that have already run for a while. */
void vxc_store_watch(struct vxc_store *store);

/* With true, the commit that is started next spreads its writes over at most
 * VXC_COMMIT_PACE_MS_MAX, so that they do not delay the Raft log. False ends that, as does hurrying
 * the commit or waiting for it. A synchronous store is never paced. */
void vxc_store_pace(struct vxc_store *store, bool paced);

/* While true, LMDB keeps its page buffers: releasing them blocks the loop, and the next commit
 * would need them again. */
void vxc_store_expect_large_commit(struct vxc_store *store, bool expected);

/* Clients are waiting for the running commit: it should not pause or wait for a compaction. */
void vxc_store_hurry(struct vxc_store *store);

/* Takes back a commit that has met no space, if it is between two tries; never blocks. The store is
 * no longer busy then, and reports no space until the next commit succeeds. */
bool vxc_store_withdraw(struct vxc_store *store);

/* mdb_env_sync(force): on return everything committed survives a power cut. Runs as a job of the
 * storage thread; the index it covers is in stats.synced_index after collect. */
void vxc_store_sync(struct vxc_store *store);

/* Deletes up to VXC_RECLAIM_ROWS_PER_COMMIT rows of cleared objects; true when more are left. The
 * storage thread does this by itself; only for synchronous stores with no commit outstanding. */
bool vxc_store_reclaim(struct vxc_store *store);

struct vxc_store_stats {
    uint64_t commits_total;
    uint64_t rows_total; /* written or deleted */
    uint64_t commit_us_last;
    uint64_t commit_us_max;
    struct vxc_latency commits;
    uint64_t synced_index;      /* applied index covered by the last sync */
    uint64_t kept_bytes;        /* of page buffers that LMDB keeps in memory, at the most */
    uint64_t file_bytes;        /* up to the last page that was ever used */
    uint64_t live_bytes;        /* of it, in pages that are in use … */
    uint64_t free_bytes;        /* … and in pages that wait for rows to come */
    uint64_t compactions_total; /* times that the file was made smaller */
    uint64_t pinned_bytes;      /* held back by the oldest foreign reader */
    int pinned_by_pid;          /* 0 = nobody */
    bool no_space;              /* the last try of a commit met ENOSPC or MAP_FULL */
    uint64_t lacks_total;       /* tries that did */
    bool locked_out;            /* the last try found lock.mdb held by another process */
    uint64_t renewals_total;    /* times that memory of large commits was given back */
    bool garbage_left;          /* rows of cleared objects still wait for deletion */
};
void vxc_store_stats(struct vxc_store *store, struct vxc_store_stats *stats);
/* live_bytes alone. */
uint64_t vxc_store_size(struct vxc_store *store);

/* Bytes in an LMDB page of this state: 4 to 32 KiB, fixed when its file was first created. */
uint64_t vxc_store_page_size(const struct vxc_store *store);

/* Disk space, in bytes. */
struct vxc_store_space {
    uint64_t page_size;    /* of LMDB */
    uint64_t disk_free;    /* of the file system */
    uint64_t map_free;     /* behind the last page, in LMDB's map; at least 1, or 0 = unlimited */
    uint64_t preallocated; /* behind the last page that was ever used */
    uint64_t reserve;      /* what deletes need at this size of the state */
    uint64_t live;         /* in pages that are in use */
    bool has_garbage;      /* rows of cleared objects are still part of `live` */
    bool compacting;       /* the other figures may date from before the compaction */
    /* All 0 while the file system and the map have VXC_DISK_PLENTY_BYTES free: */
    uint64_t reusable;   /* in free pages that no reader pins */
    uint64_t contiguous; /* in the longest run of those */
    uint64_t pinned;     /* in the other free pages, if a snapshot is the oldest reader */
};
/* False for a store without a reserve, and on a file system that does not report its size. */
bool vxc_store_space(struct vxc_store *store, struct vxc_store_space *space);
/* Sets the free bytes of the file system that the state must leave to others. A compaction waits
 * while that claim would take most of the space it frees. Until this is called, the store assumes
 * the claim of a Raft log with two segments. */
void vxc_store_set_claimed(struct vxc_store *store, uint64_t bytes);
/* Preallocates the whole reserve from now on, in the background. */
void vxc_store_grow_reserve(struct vxc_store *store);

/* What has to be looked at often: cheaper than all stats. */
struct vxc_store_condition {
    bool no_space;
    uint64_t lacks_total;
    int thread_id; /* of the thread that commits; 0 = not started */
    /* the other process that reads the oldest state */
    struct vxc_store_reader {
        int pid;        /* as it knows itself; 0 = nobody reads */
        uint64_t txnid; /* of the state that it reads: another one means that it has gone on */
    } reader;
};
void vxc_store_condition(struct vxc_store *store, struct vxc_store_condition *condition);
/* The other process whose mutex in lock.mdb can block a commit, by its thread id in its own PID
 * namespace; 0 = none. */
int vxc_store_lock_holder(const struct vxc_store *store);
/* A reader says which process it is in its own container; this is the one that it is here, 0 = not
 * to be seen from here. */
int vxc_store_reader_process(const struct vxc_store *store, int pid);

#endif
