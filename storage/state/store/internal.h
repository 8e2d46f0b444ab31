/* Inside the store: what its parts share. store.c opens, describes and closes; read.c serves
 * the loop thread; writer.c is the storage thread and its job slot; commit.c is what
 * one commit does to LMDB. Nobody else includes this, or lmdb.h. */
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

/* Rows of the store itself in `meta`; all other rows there belong to src/fsm. */
#define VXC_STORE_KEY_PREFIX        "store."
#define VXC_STORE_KEY_FORMAT        "store.format"
#define VXC_STORE_KEY_COMMIT        "store.commit"
#define VXC_STORE_KEY_CONFIGURATION "store.configuration"
#define VXC_STORE_FORMAT_MAGIC      "VXCSTATE"
#define VXC_STORE_FORMAT_VERSION    1u

enum {
    VXC_STORE_FORMAT_SIZE = 8 + 4,             /* magic, version */
    VXC_STORE_COMMIT_SIZE = 8 + 8 + 4 + 8 * 4, /* see vxc_store_meta_encode */
    VXC_STORE_GARBAGE_KEY_SIZE = 1 + 8 + 8,    /* database, object id, generation */
};

/* The two sums that a commit moves: `total` is replicated and compared between nodes, `local`
 * covers what differs between them (meta and garbage, less the row that holds the sums). */
struct vxc_store_sums {
    uint64_t total;
    uint64_t local;
};

struct vxc_store_job {
    struct vxc_store_changes changes;
    bool sorted;                /* once, for all retries */
    struct vxc_store_meta meta; /* its configuration lies in the buffer below */
    struct vxc_buffer configuration;
};

/* What large values have cost since the last compaction (holes.c). */
struct vxc_store_holes {
    uint64_t steps;         /* free pages that LMDB has passed for them */
    uint64_t values, pages; /* of those that are not yet in `steps` */
    uint64_t from_ms;       /* nothing is counted before */
};

/* State of the storage thread; nobody else touches it while the thread runs. */
struct vxc_store_writer {
    struct vxc_store_sums sums;  /* of the last LMDB commit */
    uint64_t applied_index;      /* of the last LMDB commit */
    uint64_t readers_checked_us; /* when dead readers were last looked for */
    uint64_t advised_ms;         /* when the map last got its advice */
    uint64_t undropped_txnid;    /* the first whose freed pages may still be cached */
    uint64_t kept_bytes;         /* of page buffers that LMDB keeps, at the most */
    uint64_t much_ms;            /* when a transaction last left much */
    uint64_t paused_us;          /* by the running commit */
    bool garbage_left;
    uint64_t file_bytes; /* before the last commit that was tried */
    bool pages_released; /* for the commit that has no space: nothing more is to be gained */
    /* The last commit replaced many pages. LMDB reuses them only after one more, so an empty commit
     * precedes the next: the file then holds two versions of the state at most, not three. */
    bool freed_much;
    uint64_t live_bytes; /* of pages that the last LMDB commit uses */
    /* of compactions (compact.c), ms by the clock of this machine */
    uint64_t free_since_ms; /* when most of the file was first found free; 0 = it is not */
    uint64_t waits_since_ms;
    uint64_t compact_from_ms; /* none before */
    uint64_t compact_pause_ms;
    bool compacts_first; /* the pending commit has asked for this one */
    struct vxc_store_holes holes;
    struct vxc_read_ahead read_ahead; /* for reclaiming */
};

/* A smaller copy of the file waits for the loop thread to put it in its place. */
enum vxc_store_swap { VXC_SWAP_NONE, VXC_SWAP_DUE, VXC_SWAP_DONE, VXC_SWAP_FAILED };

/* The thread that observes a long commit (watch.c). */
struct vxc_store_watch {
    pthread_t thread;
    bool joinable; /* loop thread only */
    atomic_bool running, stopping;
    atomic_int tid;              /* of the storage thread */
    atomic_uint_least64_t steps; /* times that it saw progress */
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
    int env_pid;                 /* the process id by which LMDB knows us; see lmdb/env.c */
    uint64_t page_size;          /* bytes */
    struct vxc_mapped_file file; /* data.mdb and LMDB's whole map */
    MDB_dbi dbis[VXC_DB_COUNT];
    bool db_known[VXC_DB_COUNT]; /* false only for a read-only state without that database */

    /* loop thread: reads */
    MDB_txn *reader; /* begun once, then reset and renewed */
    bool reading;
    struct vxc_store_cursor *idle_cursors;
    struct vxc_read_ahead read_ahead; /* of all cursors: a long scan opens one in each turn */
    uint64_t marked_page;             /* see vxc_store_mark_used() */
    struct vxc_store_meta meta; /* of the last collected commit; configuration in the buffer */
    struct vxc_buffer configuration;
    uint64_t digest;
    struct vxc_store_free_pages free_pages;
    struct vxc_store_space last_space;

    /* loop thread: written without the mutex, so kept apart from the flags under it, which the
     * compiler may read in one wide load together with their neighbours */
    bool thread_started;
    pthread_t thread;

    atomic_bool writing; /* this store holds LMDB's writer mutex */
    atomic_bool expects_large_commit;
    atomic_bool marks_reads;        /* the map has MADV_RANDOM (cache.c) */
    atomic_bool reserve_lent;       /* to a compaction */
    _Atomic uint64_t claimed_bytes; /* see vxc_store_set_claimed(); UINT64_MAX = not set */
    struct vxc_store_writer writer;
    struct vxc_store_watch watch;
    atomic_uint_least64_t paced_until_us; /* monotonic; 0 = the commit is not paced */

    pthread_mutex_t gate; /* held by a commit; whoever holds it knows that none comes in between */

    /* shared, under the mutex */
    pthread_mutex_t mutex;
    pthread_cond_t work; /* to the storage thread: a job or closing */
    pthread_cond_t done; /* to waiters: a job has ended */
    bool closing;
    bool abandoned;      /* a commit that meets no space is not tried again */
    bool commit_pending; /* given, not yet in LMDB */
    bool commit_done;    /* in LMDB, not yet collected */
    bool hurried;        /* clients wait for the pending commit */
    bool awaits_retry;   /* the pending commit has met no space, and no try is running */
    bool sync_pending;
    bool compacting;
    bool reclaiming;  /* the storage thread deletes garbage outside of commits, or copies */
    unsigned waiters; /* threads that wait for a commit or a sync */
    enum vxc_store_swap swap;
    bool renewal_due;             /* the loop thread is asked to close and open the environment */
    bool trim_due;                /* that is done: free memory goes back to the system */
    uint64_t digest_done;         /* total after the commit that is done */
    atomic_bool reserve_is_whole; /* not only its first part is preallocated */
    bool reserve_due;             /* that is new, and the storage thread has yet to act on it */
    uint64_t allocated_bytes;     /* of the file, with the reserve behind its end; 0 = unknown */
    atomic_uint copies;           /* copy.h: those that pin a commit */
    struct vxc_store_job job;
    struct vxc_store_stats stats;
    int event_fd;
};

/* Translates an LMDB code into err, with the path and what was being done. */
int vxc_store_fail(const struct vxc_store *store, struct vxc_error *err, int rc, const char *doing);

/* ---- LMDB's environment with its databases (store.c) ---- */

/* Opens the environment of a state that is there, and its databases. */
int vxc_store_open_env(struct vxc_store *store, struct vxc_error *err);
void vxc_store_close_env(struct vxc_store *store);

/* ---- memory that LMDB keeps (renew.c) ---- */

/* Notes that a transaction has written about so many pages. Storage thread. */
void vxc_store_note_pages(struct vxc_store *store, uint64_t pages);
/* Is it time to give back what large transactions took? Storage thread. */
bool vxc_store_wants_renewal(const struct vxc_store *store);
/* Storage thread, with the mutex held, which it releases while it unmaps the state. */
void vxc_store_request_renewal(struct vxc_store *store);
/* Closes and opens the environment when that was asked for and nothing is in the way. Loop thread,
 * with the mutex held. */
void vxc_store_renew(struct vxc_store *store);
bool vxc_store_keeps_much(const struct vxc_store *store);

/* The reader of another process that holds back most; pid 0 = there is none. */
struct vxc_store_reader vxc_store_oldest_reader(const struct vxc_store *store);

/* ---- disk space (space.c) ---- */

/* Notes whether an earlier run has grown the reserve. */
void vxc_store_resume_reserve(struct vxc_store *store);
/* Preallocates as much of the reserve as the disk has space for. Takes and returns the value of
 * allocated_bytes. Storage thread, or before there is one. */
uint64_t vxc_store_top_up(const struct vxc_store *store, uint64_t allocated);
/* Bytes that must become free on the file system before the state file may grow. */
uint64_t vxc_store_unmet_claim(const struct vxc_store *store);
/* Bytes that are allocated behind the last page. */
uint64_t vxc_store_reserve_on_disk(const struct vxc_store *store);
/* Releases them for a compaction, and allocates the reserve again, if it was lent, for the file
 * that is then in use. Same thread, without the mutex. */
bool vxc_store_lend_reserve(struct vxc_store *store);
void vxc_store_regain_reserve(struct vxc_store *store);
/* Whether commits have to wait for a long reader, so that they leave half of the reserve. Storage
 * thread, without the mutex. */
bool vxc_store_awaits_reader(struct vxc_store *store);

/* ---- files that have become smaller (compact.c) ---- */

/* Bytes of the pages that are in use, as the transaction sees them. */
uint64_t vxc_store_measure(const struct vxc_store *store, MDB_txn *txn);
/* Bytes up to the last page that was ever used. */
uint64_t vxc_store_file_bytes(const struct vxc_store *store);
/* Removes a copy that nobody finished. */
void vxc_store_drop_compact(const struct vxc_store *store);
/* Before there are threads: makes the file smaller when most of it is free. Fails only when the
 * state cannot be opened again. */
int vxc_store_compact_at_open(struct vxc_store *store, struct vxc_error *err);
/* The same on the storage thread, with the mutex held, which it lets go while it copies. */
bool vxc_store_wants_compaction(struct vxc_store *store, bool idle);
void vxc_store_compact(struct vxc_store *store);
/* The same in front of the pending commit, which waits for as long as no client does. */
void vxc_store_compact_first(struct vxc_store *store);
/* Calls that if the commit would search too long for free pages (holes.c). */
void vxc_store_close_holes(struct vxc_store *store);
/* Loop thread, while the environment is closed. False: the old file is still there. */
bool vxc_store_swap_files(struct vxc_store *store);
void vxc_store_tell_compact(const struct vxc_store *store, const struct vxc_store_compaction *news);

/* For tests: called at each step that a crash could follow. NULL: nobody looks. */
extern void (*vxc_store_compact_watch)(const char *step);

/* ---- meta rows (meta.c) ---- */

/* Value of a row as it lies in LMDB: checksum, then body. VXC_ENOTFOUND, VXC_ECORRUPT with database
 * and key. */
int vxc_store_row_decode(enum vxc_database db, struct vxc_slice key, MDB_val value,
                         struct vxc_slice *body, struct vxc_error *err);
void vxc_store_commit_encode(const struct vxc_store_meta *meta, const struct vxc_store_sums *sums,
                             uint8_t out[VXC_STORE_COMMIT_SIZE]);
/* VXC_ECORRUPT when the size is wrong. Leaves the configuration alone. */
int vxc_store_commit_decode(struct vxc_slice body, struct vxc_store_meta *meta,
                            struct vxc_store_sums *sums, struct vxc_error *err);
int vxc_store_format_check(struct vxc_slice body, struct vxc_error *err);

/* ---- verifying an open state (verify.c) ---- */

struct vxc_pages_copy;
struct vxc_verify_walk;

/* Verifies the pinned commit of `copy` in file order, which prepares that copy. */
int vxc_verify_for_copy(struct vxc_mapped_file file, struct vxc_pages_copy *copy,
                        struct vxc_error *err);

/* Takes over the read transaction, also when it returns NULL for lack of memory. */
struct vxc_verify_walk *vxc_verify_walk_begin(const struct vxc_store *store, MDB_txn *txn);
/* Checks the rows in about the first `bytes` of LMDB's compact copy, and the digests after the last
 * row. VXC_ECORRUPT. */
int vxc_verify_walk_to(struct vxc_verify_walk *walk, uint64_t bytes, struct vxc_error *err);
/* NULL is fine. */
void vxc_verify_walk_end(struct vxc_verify_walk *walk);

/* ---- reads (read.c) ---- */

int vxc_store_begin_read(struct vxc_store *store, struct vxc_error *err);
/* Reads format, commit and configuration through the reader into store->meta and *sums. */
int vxc_store_load_meta(struct vxc_store *store, struct vxc_store_sums *sums,
                        struct vxc_error *err);
void vxc_store_free_cursors(struct vxc_store *store);

/* ---- the page cache (cache.c) ---- */

/* Sets `file` and the read-ahead for a new environment. The reader must be active. */
void vxc_store_open_cache(struct vxc_store *store);
/* Storage thread: follows changes of the file size and of the available memory. */
void vxc_store_update_advice(struct vxc_store *store);
/* Storage thread: drops the pages that earlier commits have freed. Call it before a commit, when
 * the loop thread no longer reads them. */
void vxc_store_drop_freed(struct vxc_store *store);
/* Loop thread: a request has read this value from the map. */
void vxc_store_mark_used(struct vxc_store *store, MDB_val value);

/* ---- one commit (commit.c); return LMDB codes ---- */

/* Sorts the job's changes, unless that is done. */
void vxc_store_prepare_job(struct vxc_store_job *job);
/* Writes the job's rows and meta, and reclaims some garbage, in one LMDB transaction. */
int vxc_store_commit_job(struct vxc_store *store, struct vxc_store_job *job);
/* Only reclaims. */
int vxc_store_commit_reclaim(struct vxc_store *store);
/* The rows of an empty state. */
int vxc_store_commit_birth(struct vxc_store *store);

/* ---- early writes of a large transaction (spill.c) ---- */

/* Pages between two spills of a transaction that has modified about `pages`. */
uint64_t vxc_store_spill_interval(const struct vxc_store *store, uint64_t pages);
/* Writes the transaction's modified pages, about `pages`, to the disk in small steps and releases
 * their buffers. Invalidates values that were read from it. Returns LMDB codes. */
int vxc_store_spill(struct vxc_store *store, MDB_txn *txn, uint64_t pages);

/* ---- paced commits (pace.c) ---- */

/* Whether the running commit should pause while it writes so many pages. */
bool vxc_store_is_paced(const struct vxc_store *store, uint64_t pages);
/* Writes the file's modified pages, about `pages`, to the disk. Returns 0 or an errno value. */
int vxc_store_write_out(struct vxc_store *store, int fd, uint64_t pages);

/* ---- observing a long commit (watch.c) ---- */

void vxc_store_watch_stop(struct vxc_store *store);

/* ---- the storage thread (writer.c) ---- */

int vxc_store_writer_start(struct vxc_store *store, struct vxc_error *err);
void vxc_store_writer_stop(struct vxc_store *store);
/* Storage thread: makes the loop thread collect, and waits for a signal, at most so long. */
void vxc_store_wake_loop(struct vxc_store *store, uint64_t ms);

#endif
