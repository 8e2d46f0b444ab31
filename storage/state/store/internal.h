/* Declarations shared by the parts of the store. store.c opens and closes it, read.c serves the
 * loop thread, writer.c runs the storage thread, and commit.c writes one LMDB transaction.
 */
#ifndef VXC_STORAGE_STATE_STORE_INTERNAL_H
#define VXC_STORAGE_STATE_STORE_INTERNAL_H

#include <lmdb.h>
#include <pthread.h>
#include <stdatomic.h>

#include "storage/state/lmdb/env.h"
#include "storage/state/lmdb/lock_guard.h"
#include "storage/state/lmdb/readers.h"
#include "storage/state/lmdb/usage.h"
#include "storage/state/read_ahead.h"
#include "storage/state/store/store.h"

/* The store's own rows in `meta`; all other rows there belong to src/fsm. */
#define VXC_STORE_KEY_PREFIX        "store."
#define VXC_STORE_KEY_FORMAT        "store.format"
#define VXC_STORE_KEY_COMMIT        "store.commit"
#define VXC_STORE_KEY_CONFIGURATION "store.configuration"
#define VXC_STORE_FORMAT_MAGIC      "VXCSTATE"
constexpr unsigned VXC_STORE_FORMAT_VERSION = 1;

enum {
    VXC_STORE_FORMAT_SIZE = 8 + 4,             /* magic, version */
    VXC_STORE_COMMIT_SIZE = 8 + 8 + 4 + 8 * 4, /* see vxc_store_encode_commit_row() */
    VXC_STORE_GARBAGE_KEY_SIZE = 1 + 8 + 8,    /* database, object id, generation */
};

/* The checksum sums that a commit updates. `total` is the state digest, which is compared between
 * nodes. `local` covers node-specific rows: meta and garbage, except the row that holds the
 * sums. */
struct vxc_store_checksum_sums {
    uint64_t total;
    uint64_t local;
};

struct vxc_store_job {
    struct vxc_store_changes changes;
    bool sorted;                /* sorted once for all retries */
    struct vxc_store_meta meta; /* its configuration points into the buffer below */
    struct vxc_buffer configuration;
};

/* The cost of finding free pages for large values since the last compaction (fragmentation.c). */
struct vxc_store_fragmentation_cost {
    uint64_t search_steps;  /* free pages that LMDB has skipped */
    uint64_t values, pages; /* large values not yet counted in `search_steps` */
    uint64_t resume_at_ms;  /* counting is suspended until this time */
};

/* State private to the storage thread while that thread runs. */
struct vxc_store_writer {
    struct vxc_store_checksum_sums sums; /* as of the last LMDB commit */
    uint64_t applied_index;              /* as of the last LMDB commit */
    uint64_t readers_checked_us;         /* time of the last check for dead readers */
    uint64_t advised_ms;                 /* time of the last madvise() of the map */
    uint64_t undropped_txnid; /* first transaction whose freed pages may still be cached */
    uint64_t kept_bytes;      /* upper bound on the memory of LMDB's page buffers */
    uint64_t large_txn_at_ms; /* when a transaction last needed VXC_STORE_RETAINED_BYTES */
    uint64_t paused_us;       /* total pauses of the running commit */
    bool garbage_left;
    uint64_t file_bytes; /* file size before the last commit attempt */
    bool pages_released; /* the failing commit has already made all possible pages reusable */
    /* The last commit replaced many pages. LMDB reuses them only after one more commit, so an empty
     * one precedes the next. The file then holds at most two versions of the state, not three. */
    bool freed_many_pages;
    uint64_t live_bytes; /* size of the pages that the last LMDB commit uses */
    /* compaction (compact.c); local clock */
    uint64_t free_since_ms; /* since when the file has been mostly free; 0 = it is not */
    uint64_t waiting_since_ms;
    uint64_t compact_not_before_ms; /* earliest time for the next compaction */
    uint64_t compact_pause_ms;
    bool is_compacting_for_commit; /* the pending commit requested the running compaction */
    struct vxc_store_fragmentation_cost fragmentation;
    struct vxc_read_ahead read_ahead; /* for deleting the rows of cleared objects */
};

/* The state of a request to the loop thread to replace data.mdb with the compacted copy. */
enum vxc_store_file_swap_state { VXC_SWAP_NONE, VXC_SWAP_DUE, VXC_SWAP_DONE, VXC_SWAP_FAILED };

/* The thread that observes a long commit (progress_monitor.c). */
struct vxc_store_progress_monitor {
    pthread_t thread;
    bool joinable; /* loop thread only */
    atomic_bool running, stopping;
    atomic_int tid;                       /* of the storage thread */
    atomic_uint_least64_t progress_count; /* how often the storage thread was seen to advance */
};

/* The free list as of one commit and one oldest reader (space.c). */
struct vxc_store_free_pages {
    uint64_t txnid, oldest;
    uint64_t reusable, contiguous; /* bytes */
    uint64_t seen_txnid;           /* the last commit when vxc_store_space() was last called */
};

struct vxc_store {
    struct vxc_store_options options;
    char *path;
    MDB_env *env;
    int env_pid;                 /* our id in LMDB's reader table; see lmdb/env.c */
    uint64_t page_size;          /* bytes */
    struct vxc_mapped_file file; /* data.mdb and LMDB's whole map */
    MDB_dbi dbis[VXC_DB_COUNT];
    bool db_known[VXC_DB_COUNT]; /* false only for a read-only state without that database */

    /* loop thread: reads */
    MDB_txn *reader; /* begun once, then reset and renewed */
    bool reading;
    struct vxc_store_cursor *idle_cursors;
    struct vxc_read_ahead read_ahead; /* shared by all cursors: a long scan opens one per turn */
    uint64_t last_touched_page; /* the page that vxc_store_touch_cached_pages() touched last */
    struct vxc_store_meta meta; /* of the last collected commit; configuration in the buffer */
    struct vxc_buffer configuration;
    uint64_t digest;
    struct vxc_store_free_pages free_pages;
    struct vxc_store_space last_space;

    /* Written by the loop thread without the mutex. Kept away from the flags under the mutex,
     * because the compiler may load those together with their neighbors. */
    bool thread_started;
    pthread_t thread;

    atomic_bool writing; /* this store holds LMDB's writer mutex */
    atomic_bool expects_large_commit;
    atomic_bool has_random_advice; /* the map has MADV_RANDOM (cache.c) */
    atomic_bool reserve_released;  /* a compaction is using the reserve's space */
    _Atomic uint64_t
        keep_free_bytes; /* see vxc_store_set_keep_free_bytes(); UINT64_MAX = not set */
    struct vxc_store_writer writer;
    struct vxc_store_progress_monitor watch;
    atomic_uint_least64_t paced_until_us; /* monotonic; 0 = the commit is not paced */

    pthread_mutex_t
        commit_mutex; /* held during a commit; other threads take it to exclude commits */

    /* shared; protected by the mutex */
    pthread_mutex_t mutex;
    pthread_cond_t work; /* wakes the storage thread for a job or for closing */
    pthread_cond_t done; /* wakes waiters when a job has finished */
    bool closing;
    bool abandoned;           /* do not retry a commit that runs out of space */
    bool commit_pending;      /* submitted, not yet in LMDB */
    bool commit_done;         /* in LMDB, not yet collected */
    bool has_waiting_clients; /* clients wait for the pending commit */
    bool awaits_retry;        /* the pending commit has failed, and no attempt is running */
    bool sync_pending;
    bool compacting;
    bool env_in_use;  /* the storage thread is using the environment outside a commit */
    unsigned waiters; /* threads that wait for a commit or a sync */
    enum vxc_store_file_swap_state swap;
    bool reopen_due;           /* the loop thread should reopen the environment */
    bool trim_due;             /* after reopening, free memory should be returned to the system */
    uint64_t committed_digest; /* the state digest after the finished commit */
    atomic_bool wants_full_reserve; /* preallocate the whole reserve, not just its first part */
    bool reserve_due;               /* the storage thread has yet to grow the reserve */
    uint64_t allocated_bytes;       /* the file plus the reserve past its end; 0 = unknown */
    atomic_uint copies;             /* number of copies (copy.h) that pin a commit */
    struct vxc_store_job job;
    struct vxc_store_stats stats;
    int event_fd;
};

/* Translates an LMDB code into `err`, naming the path and the operation. */
[[nodiscard]] int vxc_store_set_error(const struct vxc_store *store, struct vxc_error *err, int rc,
                                      const char *operation);

/* ---- the LMDB environment (store.c) ---- */

/* Opens the environment and the databases of an existing state. */
[[nodiscard]] int vxc_store_open_env(struct vxc_store *store, struct vxc_error *err);
void vxc_store_close_env(struct vxc_store *store);

/* ---- reopening to release LMDB's page buffers (renew.c) ---- */

/* Records that a transaction has written about `pages` pages. Storage thread. */
void vxc_store_record_written_pages(struct vxc_store *store, uint64_t pages);
/* Whether the buffers of large transactions should be released now. Storage thread. */
bool vxc_store_wants_reopen(const struct vxc_store *store);
/* Asks the loop thread to reopen the environment. Storage thread, with the mutex held, which it
 * releases while it unmaps the state. */
void vxc_store_request_reopen(struct vxc_store *store);
/* Reopens the environment if that was requested and it is not in use. Loop thread, with the mutex
 * held. */
void vxc_store_reopen_if_due(struct vxc_store *store);
bool vxc_store_has_large_buffers(const struct vxc_store *store);

/* The oldest reader in another process; pid 0 = none. */
struct vxc_store_reader vxc_store_oldest_reader(const struct vxc_store *store);

/* ---- disk space (space.c) ---- */

/* Selects the whole reserve instead of first_reserve_bytes if the file, including its preallocated
 * space, is already as large as the whole reserve. */
void vxc_store_detect_full_reserve(struct vxc_store *store);
/* Preallocates as much of the reserve as the disk has space for. Takes and returns the value of
 * allocated_bytes. Storage thread, or before it starts. */
uint64_t vxc_store_top_up_reserve(const struct vxc_store *store, uint64_t allocated);
/* Bytes that must become free on the file system before the state file may grow. */
uint64_t vxc_store_free_space_shortfall(const struct vxc_store *store);
/* Bytes that are allocated past the last page. */
uint64_t vxc_store_reserve_on_disk(const struct vxc_store *store);
/* The first function releases the reserve's disk space for a compaction. The second preallocates a
 * released reserve again, for the file then in use. Call both on the same thread, without the
 * mutex. */
bool vxc_store_release_reserve_for_copy(struct vxc_store *store);
void vxc_store_restore_released_reserve(struct vxc_store *store);
/* Whether commits must wait for a long-running reader, to preserve half of the reserve. Storage
 * thread, without the mutex. */
bool vxc_store_must_wait_for_reader(struct vxc_store *store);

/* ---- compaction (compact.c) ---- */

/* Bytes of the pages that are in use, as the transaction sees them. */
uint64_t vxc_store_live_bytes(const struct vxc_store *store, MDB_txn *txn);
/* Bytes up to the last page that was ever used. */
uint64_t vxc_store_file_bytes(const struct vxc_store *store);
void vxc_store_remove_partial_copy(const struct vxc_store *store);
/* Compacts a mostly free file before the storage thread starts. Fails only if the state cannot be
 * reopened. */
[[nodiscard]] int vxc_store_compact_at_open(struct vxc_store *store, struct vxc_error *err);
/* Both run on the storage thread with the mutex held, which is released during the copy. */
bool vxc_store_wants_compaction(struct vxc_store *store, bool idle);
void vxc_store_compact(struct vxc_store *store);
/* Compacts before the pending commit. The copy is canceled if clients wait too long. Called like
 * vxc_store_compact(). */
void vxc_store_compact_before_commit(struct vxc_store *store);
/* Compacts first if the pending commit would search too long for free pages (fragmentation.c). */
void vxc_store_compact_if_fragmented(struct vxc_store *store);
/* Replaces data.mdb with the copy; false if the old file remains. Loop thread, with the environment
 * closed. */
bool vxc_store_swap_files(struct vxc_store *store);
void vxc_store_report_compaction(const struct vxc_store *store,
                                 const struct vxc_store_compaction *progress);

/* For tests: called at each possible crash point, unless NULL. */
extern void (*vxc_store_compact_test_hook)(const char *step);

/* ---- meta rows (meta.c) ---- */

/* Verifies the checksum of a stored value and returns its body. VXC_ECORRUPT names the database and
 * key. */
[[nodiscard]] int vxc_store_row_decode(enum vxc_database db, struct vxc_slice key, MDB_val value,
                                       struct vxc_slice *body, struct vxc_error *err);
void vxc_store_encode_commit_row(const struct vxc_store_meta *meta,
                                 const struct vxc_store_checksum_sums *sums,
                                 uint8_t out[VXC_STORE_COMMIT_SIZE]);
/* VXC_ECORRUPT if the body is too short. Does not set the configuration. */
[[nodiscard]] int vxc_store_decode_commit_row(struct vxc_slice body, struct vxc_store_meta *meta,
                                              struct vxc_store_checksum_sums *sums,
                                              struct vxc_error *err);
[[nodiscard]] int vxc_store_format_check(struct vxc_slice body, struct vxc_error *err);

/* ---- verifying an open state (verify.c) ---- */

struct vxc_pages_copy;
struct vxc_verify_walk;

/* Verifies the pinned commit of `copy` in file order, which prepares that copy. */
[[nodiscard]] int vxc_verify_for_copy(struct vxc_mapped_file file, struct vxc_pages_copy *copy,
                                      struct vxc_error *err);

/* Takes ownership of the read transaction, even if it returns NULL (out of memory). */
struct vxc_verify_walk *vxc_verify_walk_begin(const struct vxc_store *store, MDB_txn *txn);
/* Checks the rows in about the first `bytes` of LMDB's compact copy, and the digests after the last
 * row. VXC_ECORRUPT. */
[[nodiscard]] int vxc_verify_walk_advance_to(struct vxc_verify_walk *walk, uint64_t bytes,
                                             struct vxc_error *err);
/* Accepts NULL. */
void vxc_verify_walk_end(struct vxc_verify_walk *walk);

/* ---- reads (read.c) ---- */

[[nodiscard]] int vxc_store_begin_read(struct vxc_store *store, struct vxc_error *err);
/* Reads format, commit and configuration through the reader into store->meta and *sums. */
[[nodiscard]] int vxc_store_load_meta(struct vxc_store *store, struct vxc_store_checksum_sums *sums,
                                      struct vxc_error *err);
void vxc_store_free_cursors(struct vxc_store *store);

/* ---- the page cache (cache.c) ---- */

/* Sets `file` and the read-ahead for a new environment. The reader must be active. */
void vxc_store_init_page_caching(struct vxc_store *store);
/* Storage thread: adapts the madvise() mode of the map to the file size and the available
 * memory. */
void vxc_store_update_madvise(struct vxc_store *store);
/* Storage thread: drops the pages that earlier commits have freed. Call it before a commit, when
 * the loop thread no longer reads them. */
void vxc_store_drop_freed_pages(struct vxc_store *store);
/* Loop thread: rereads a value through the file descriptor, so that the kernel counts its pages as
 * recently used (see cache.c). */
void vxc_store_touch_cached_pages(struct vxc_store *store, MDB_val value);

/* ---- one commit (commit.c); these return LMDB codes ---- */

/* Sorts the job's changes, unless they are already sorted. */
void vxc_store_sort_job_changes(struct vxc_store_job *job);
/* Writes the job's rows and meta, and reclaims some garbage, in one LMDB transaction. */
[[nodiscard]] int vxc_store_commit_job(struct vxc_store *store, struct vxc_store_job *job);
[[nodiscard]] int vxc_store_commit_garbage_deletion(struct vxc_store *store);
[[nodiscard]] int vxc_store_commit_initial_rows(struct vxc_store *store);

/* ---- early writes of a large transaction (spill.c) ---- */

/* Pages between two spills of a transaction that has modified about `pages`. */
uint64_t vxc_store_spill_interval(const struct vxc_store *store, uint64_t pages);
/* Writes the transaction's modified pages, about `pages`, to the disk in small steps and releases
 * their buffers. Invalidates values that were read from it. Returns LMDB codes. */
[[nodiscard]] int vxc_store_spill(struct vxc_store *store, MDB_txn *txn, uint64_t pages);

/* ---- paced commits (pace.c) ---- */

/* Whether the running commit should pause while it writes `pages` pages. */
bool vxc_store_is_paced(const struct vxc_store *store, uint64_t pages);
/* Writes the file's modified pages, about `pages`, to the disk. Returns 0 or an errno value. */
[[nodiscard]] int vxc_store_write_back_paced(struct vxc_store *store, int fd, uint64_t pages);

/* ---- observing a long commit (progress_monitor.c) ---- */

void vxc_store_stop_progress_monitor(struct vxc_store *store);

/* ---- the storage thread (writer.c) ---- */

[[nodiscard]] int vxc_store_writer_start(struct vxc_store *store, struct vxc_error *err);
void vxc_store_writer_stop(struct vxc_store *store);
/* Storage thread: wakes the loop thread, then waits up to `ms` for a signal. */
void vxc_store_wake_loop(struct vxc_store *store, uint64_t ms);

#endif
