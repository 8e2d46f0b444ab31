#include "storage/state/store/internal.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/check.h"
#include "base/memory.h"
#include "base/minmax.h"
#include "storage/disk/disk.h"
#include "storage/state/lmdb/pages.h"
#include "storage/state/verify.h"

/* The thread sanitizer leaves too little address space for the usual map. */
#if defined(__SANITIZE_THREAD__)
#define MAP_SIZE_DEFAULT (64ull << 30)
#elif defined(__has_feature)
#if __has_feature(thread_sanitizer)
#define MAP_SIZE_DEFAULT (64ull << 30)
#endif
#endif
#ifndef MAP_SIZE_DEFAULT
#define MAP_SIZE_DEFAULT VXC_LMDB_MAP_SIZE
#endif

[[nodiscard]] static int translate_lmdb_error(int rc)
{
    switch (rc) {
    case MDB_NOTFOUND:
        return VXC_ENOTFOUND;
    case MDB_MAP_FULL:
        return VXC_ENOSPC;
    case MDB_CORRUPTED:
    case MDB_PAGE_NOTFOUND:
    case MDB_INVALID:
        return VXC_ECORRUPT;
    case VXC_LMDB_LOCK_INCOMPATIBLE:
        return VXC_ELOCKED;
    case MDB_VERSION_MISMATCH:
        return VXC_EVERSION;
    default:
        return rc > 0 ? vxc_error_from_errno(rc) : VXC_EIO;
    }
}

int vxc_store_set_error(const struct vxc_store *store, struct vxc_error *err, int rc,
                        const char *operation)
{
    return vxc_error_set(err, translate_lmdb_error(rc), "%s/data.mdb: %s: %s", store->path,
                         operation, vxc_lmdb_strerror(rc));
}

/* ---- environment and databases ---- */

[[nodiscard]] static int open_env(struct vxc_store *store, const char *path, uint64_t map_size,
                                  struct vxc_error *err)
{
    /* cache.c enables read-ahead while the file fits in memory. */
    const unsigned flags =
        MDB_NOTLS | MDB_NORDAHEAD | (store->options.read_only ? MDB_RDONLY : MDB_NOMETASYNC);
    int rc = vxc_lmdb_open(path, flags, map_size, &store->env, &store->env_pid);

    if (rc != 0) {
        return vxc_store_set_error(store, err, rc, "open");
    }
    store->page_size = vxc_lmdb_page_size(store->env);
    return 0;
}

[[nodiscard]] static int open_databases(struct vxc_store *store, struct vxc_error *err)
{
    bool read_only = store->options.read_only;
    MDB_txn *txn;
    int rc = vxc_lmdb_begin(store->env, read_only ? MDB_RDONLY : 0, &txn);

    if (rc != 0) {
        return vxc_store_set_error(store, err, rc, "begin a transaction");
    }
    for (int db = 0; db < VXC_DB_COUNT; db++) {
        const char *name = vxc_database_name((enum vxc_database)db);

        rc = mdb_dbi_open(txn, name, read_only ? 0 : MDB_CREATE, &store->dbis[db]);
        if (rc == MDB_NOTFOUND) {
            continue; /* only when read-only: the file is older than this database */
        }
        if (rc != 0) {
            mdb_txn_abort(txn);
            return vxc_store_set_error(store, err, rc, name);
        }
        store->db_known[db] = true;
    }
    rc = mdb_txn_commit(txn);
    return rc == 0 ? 0 : vxc_store_set_error(store, err, rc, "open the databases");
}

void vxc_store_close_env(struct vxc_store *store)
{
    if (store->env != NULL) {
        vxc_store_cancel_space_waits(store->path);
    }
    vxc_store_free_cursors(store);
    vxc_read_ahead_deinit(&store->read_ahead);
    vxc_read_ahead_deinit(&store->writer.read_ahead);
    if (store->reader != NULL) {
        mdb_txn_abort(store->reader);
        store->reader = NULL;
        store->reading = false;
    }
    if (store->env != NULL) {
        if (store->options.env == NULL) {
            vxc_lmdb_close(store->env, store->env_pid);
        }
        vxc_store_remove_sigbus_guard(store->path);
        store->env = NULL;
    }
}

/* ---- files ---- */

[[nodiscard]] static int file_error(struct vxc_error *err, const char *operation, const char *path)
{
    return vxc_error_set(err, vxc_error_from_errno(errno), "%s: %s: %s", path, operation,
                         strerror(errno));
}

[[nodiscard]] static int sync_directory(const char *path, struct vxc_error *err)
{
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int rv = 0;

    if (fd < 0) {
        return file_error(err, "open", path);
    }
    if (fsync(fd) != 0) {
        rv = file_error(err, "flush", path);
    }
    (void)close(fd); /* nothing was written through it */
    return rv;
}

[[nodiscard]] static int sync_parent(const char *path, struct vxc_error *err)
{
    const char *slash = strrchr(path, '/');
    char *parent = slash == NULL   ? vxc_strdup(".")
                   : slash == path ? vxc_strdup("/")
                                   : vxc_strndup(path, (size_t)(slash - path));
    int rv;

    if (parent == NULL) {
        return vxc_error_set(err, VXC_ENOMEM, "out of memory");
    }
    rv = sync_directory(parent, err);
    vxc_free(parent);
    return rv;
}

/* Removes the remains of an interrupted creation. */
static void remove_state_directory(const char *path)
{
    static const char *const files[] = {"data.mdb", "lock.mdb"};
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    if (fd >= 0) {
        for (size_t i = 0; i < sizeof files / sizeof files[0]; i++) {
            (void)unlinkat(fd, files[i], 0); /* a failure shows up in mkdir or rename */
        }
        (void)close(fd);
        (void)rmdir(path);
    }
}

/* LMDB overwrites its first two pages with each commit, and the lock file with each read. */
static void disable_cow(const char *path)
{
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    if (fd >= 0) {
        vxc_disk_disable_cow(fd);
        (void)close(fd); /* nothing was written through it */
    }
}

/* Creates the directory `path` with an empty, durable state. */
[[nodiscard]] static int write_empty_state(struct vxc_store *store, const char *path,
                                           struct vxc_error *err)
{
    int rv;
    int rc;

    if (mkdir(path, 0700) != 0) {
        return file_error(err, "create directory", path);
    }
    disable_cow(path);
    rv = open_env(store, path, store->options.map_size, err);
    if (rv == 0) {
        rv = open_databases(store, err);
    }
    if (rv == 0) {
        rc = vxc_store_commit_initial_rows(store);
        rc = rc == 0 ? mdb_env_sync(store->env, 1) : rc;
        if (rc != 0) {
            rv = vxc_store_set_error(store, err, rc, "write the initial rows");
        }
    }
    vxc_store_close_env(store);
    return rv == 0 ? sync_directory(path, err) : rv;
}

/* Creates the state atomically, under a temporary name. An empty file or one without meta pages is
 * therefore corrupt. */
[[nodiscard]] static int create_state(struct vxc_store *store, struct vxc_error *err)
{
    char *temporary_path = vxc_format("%s.new", store->path);
    int rv;

    if (temporary_path == NULL) {
        return vxc_error_set(err, VXC_ENOMEM, "out of memory");
    }
    remove_state_directory(temporary_path);
    rv = write_empty_state(store, temporary_path, err);
    if (rv == 0 && rename(temporary_path, store->path) != 0) {
        rv = file_error(err, "rename", temporary_path);
    }
    if (rv != 0) {
        remove_state_directory(temporary_path);
    } else {
        rv = sync_parent(store->path, err);
    }
    vxc_free(temporary_path);
    return rv;
}

[[nodiscard]] static int extend_file(const char *file, const struct vxc_pages_meta *meta,
                                     struct vxc_error *err)
{
    if (truncate(file, (off_t)((meta->last_page + 1) * meta->page_size)) != 0) {
        return file_error(err, "extend", file);
    }
    return 0;
}

/* Checks the file before LMDB maps it, because reading past its end would crash the process. */
[[nodiscard]] static int check_data_file(struct vxc_store *store, struct vxc_error *err)
{
    struct vxc_verify_report report;
    struct vxc_pages_meta meta;
    char *file = vxc_format("%s/data.mdb", store->path);
    int fd;
    int rv;

    if (file == NULL) {
        return vxc_error_set(err, VXC_ENOMEM, "out of memory");
    }
    fd = open(file, (store->options.read_only ? O_RDONLY : O_RDWR) | O_CLOEXEC);
    if (fd < 0) {
        rv = file_error(err, "open", file);
    } else {
        rv = vxc_pages_read_meta(fd, file, &meta, err);
        (void)close(fd);
    }
    if (rv == 0 && !vxc_pages_all_in_file(&meta)) {
        rv = vxc_verify_state(store->path, &report, err);
        if (rv == 0 && !store->options.read_only) {
            rv = extend_file(file, &meta, err);
        }
    }
    vxc_free(file);
    return rv;
}

/* A reader may follow a symbolic link, because it never replaces the file. */
static bool is_readable_file(const struct vxc_store *store)
{
    char *file = store->options.read_only ? vxc_format("%s/data.mdb", store->path) : NULL;
    struct stat status;
    const bool is_file = file != NULL && stat(file, &status) == 0 && S_ISREG(status.st_mode);

    vxc_free(file);
    return is_file;
}

[[nodiscard]] static int check_or_create_state(struct vxc_store *store, struct vxc_error *err)
{
    int rv = is_readable_file(store) ? 0 : vxc_verify_state_exists(store->path, err);

    if (rv == VXC_ENOTFOUND && !store->options.read_only) {
        rv = create_state(store, err);
    }
    return rv == 0 ? check_data_file(store, err) : rv;
}

/* ---- open and close ---- */

[[nodiscard]] static int init_synchronization(struct vxc_store *store, struct vxc_error *err)
{
    store->event_fd = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
    if (store->event_fd < 0) {
        return vxc_error_set(err, vxc_error_from_errno(errno), "eventfd: %s", strerror(errno));
    }
    /* These cannot fail on Linux with these arguments. */
    (void)pthread_mutex_init(&store->mutex, NULL);
    (void)pthread_mutex_init(&store->commit_mutex, NULL);
    (void)pthread_cond_init(&store->work, NULL);
    (void)pthread_cond_init(&store->done, NULL);
    return 0;
}

static void set_close_on_exec(MDB_env *env)
{
    int fd;

    if (mdb_env_get_fd(env, &fd) == 0) {
        int flags = fcntl(fd, F_GETFD);

        if (flags >= 0) {
            /* LMDB sets close-on-exec only on its other files */
            (void)fcntl(fd, F_SETFD, flags | FD_CLOEXEC);
        }
    }
}

static bool has_garbage(struct vxc_store *store)
{
    MDB_stat info;

    return store->db_known[VXC_DB_GARBAGE] &&
           mdb_stat(store->reader, store->dbis[VXC_DB_GARBAGE], &info) == 0 && info.ms_entries > 0;
}

int vxc_store_open_env(struct vxc_store *store, struct vxc_error *err)
{
    int rv = 0;

    if (store->options.env != NULL) {
        store->env = store->options.env;
        store->page_size = vxc_lmdb_page_size(store->env);
    } else {
        rv = open_env(store, store->path, store->options.map_size, err);
    }
    if (rv == 0) {
        vxc_store_add_sigbus_guard(store->path);
        set_close_on_exec(store->env);
        rv = open_databases(store, err);
    }
    /* The reader keeps its slot, so later reads on the loop thread need no mutex. */
    rv = rv != 0 ? rv : vxc_store_begin_read(store, err);
    if (rv == 0) {
        vxc_store_init_page_caching(store);
    }
    vxc_store_end_reads(store);
    return rv;
}

[[nodiscard]] static int load_state_and_start_thread(struct vxc_store *store, struct vxc_error *err)
{
    int rv = vxc_store_check_lmdb_version(err);

    rv = rv != 0 || store->options.env != NULL ? rv : check_or_create_state(store, err);
    rv = rv != 0 ? rv : vxc_store_open_env(store, err);
    if (rv == 0) {
        rv = vxc_store_load_meta(store, &store->writer.sums, err);
    }
    if (rv != 0) {
        return rv;
    }
    store->digest = store->writer.sums.total;
    store->writer.applied_index = store->meta.applied_index;
    store->writer.garbage_left = has_garbage(store);
    store->writer.live_bytes = vxc_store_live_bytes(store, store->reader);
    store->writer.freed_many_pages =
        vxc_store_file_bytes(store) >= store->writer.live_bytes + VXC_COMMIT_PAGES_BYTES_MIN;
    store->stats.live_bytes = store->writer.live_bytes;
    store->stats.garbage_left = store->writer.garbage_left;
    if (!store->options.read_only) {
        /* only for a writer: an offline tool keeps reading the commit that it opened */
        vxc_store_end_reads(store);
        vxc_store_remove_partial_copy(store);
    }
    vxc_store_detect_full_reserve(store);
    if (store->options.compact_at_open) {
        rv = vxc_store_compact_at_open(store, err);
    }
    if (rv != 0) {
        return rv;
    }
    vxc_store_restore_released_reserve(store);
    store->allocated_bytes = vxc_store_top_up_reserve(store, store->allocated_bytes);
    return vxc_store_writer_start(store, err);
}

/* Strips trailing slashes, because suffixes are appended to the path. */
static char *copy_path(const char *path)
{
    size_t size = strlen(path);

    while (size > 1 && path[size - 1] == '/') {
        size--;
    }
    return vxc_strndup(path, size);
}

int vxc_store_open(const char *path, const struct vxc_store_options *options,
                   struct vxc_store **store, struct vxc_error *err)
{
    struct vxc_store *s = vxc_calloc(1, sizeof *s);
    int rv;

    if (s == NULL) {
        return vxc_error_set(err, VXC_ENOMEM, "out of memory");
    }
    s->options = *options;
    atomic_init(&s->keep_free_bytes, UINT64_MAX);
    if (s->options.map_size == 0) {
        s->options.map_size = MAP_SIZE_DEFAULT;
    }
    if (options->buffer_bytes_max == 0 || options->buffer_bytes_max > VXC_COMMIT_PAGES_BYTES_MAX) {
        s->options.buffer_bytes_max = VXC_COMMIT_PAGES_BYTES_MAX;
    }
    rv = init_synchronization(s, err);
    if (rv != 0) {
        vxc_free(s);
        return rv;
    }
    s->path = copy_path(path);
    rv = s->path == NULL ? vxc_error_set(err, VXC_ENOMEM, "out of memory")
                         : load_state_and_start_thread(s, err);
    if (rv != 0) {
        vxc_store_close(s);
        return rv;
    }
    *store = s;
    return 0;
}

void vxc_store_close(struct vxc_store *store)
{
    if (store == NULL) {
        return;
    }
    vxc_store_writer_stop(store);
    vxc_store_close_env(store);
    vxc_buffer_free(&store->configuration);
    vxc_buffer_free(&store->job.configuration);
    (void)pthread_cond_destroy(&store->work);
    (void)pthread_cond_destroy(&store->done);
    (void)pthread_mutex_destroy(&store->commit_mutex);
    (void)pthread_mutex_destroy(&store->mutex);
    (void)close(store->event_fd);
    vxc_free(store->path);
    vxc_free(store);
}

/* ---- inspection ---- */

const struct vxc_store_meta *vxc_store_meta(const struct vxc_store *store)
{
    return &store->meta;
}

uint64_t vxc_store_digest(const struct vxc_store *store)
{
    return store->digest;
}

uint64_t vxc_store_size(struct vxc_store *store)
{
    uint64_t bytes;

    (void)pthread_mutex_lock(&store->mutex);
    bytes = store->stats.live_bytes;
    (void)pthread_mutex_unlock(&store->mutex);
    return bytes;
}

uint64_t vxc_store_page_size(const struct vxc_store *store)
{
    return store->page_size;
}

/* Counts the pages freed from transaction `txnid` on. */
static uint64_t pinned_pages(struct vxc_store *store, uint64_t txnid)
{
    bool was_reading = store->reading;
    uint64_t pages = 0;

    if (vxc_store_begin_read(store, NULL) != 0) {
        return 0;
    }
    (void)vxc_lmdb_count_free(store->reader, txnid, &pages); /* only a statistic */
    if (!was_reading) {
        vxc_store_end_reads(store); /* otherwise this read would pin pages */
    }
    return pages;
}

struct vxc_store_reader vxc_store_oldest_reader(const struct vxc_store *store)
{
    const struct vxc_lmdb_readers readers = vxc_lmdb_readers(store->env, store->env_pid);

    return (struct vxc_store_reader){.pid = readers.other_pid,
                                     .txnid = readers.other_pid != 0 ? readers.other_txnid : 0};
}

int vxc_store_translate_reader_pid(const struct vxc_store *store, int pid)
{
    return vxc_lmdb_lock_translate_reader_pid(store->path, pid);
}

int vxc_store_lock_holder(const struct vxc_store *store)
{
    const struct vxc_lmdb_lock *lock = vxc_lmdb_lock_of(store->env);
    const int writer = vxc_lmdb_lock_holder(lock, VXC_LMDB_WRITER_MUTEX);

    if (atomic_load(&store->writing)) {
        return 0;
    }
    return writer != 0 ? writer : vxc_lmdb_lock_holder(lock, VXC_LMDB_READER_MUTEX);
}

void vxc_store_health(struct vxc_store *store, struct vxc_store_health *health)
{
    health->thread_id = atomic_load(&store->watch.tid);
    health->reader = vxc_store_oldest_reader(store);
    (void)pthread_mutex_lock(&store->mutex);
    health->no_space = store->stats.no_space;
    health->no_space_total = store->stats.no_space_total;
    (void)pthread_mutex_unlock(&store->mutex);
}

void vxc_store_stats(struct vxc_store *store, struct vxc_store_stats *stats)
{
    const struct vxc_store_reader oldest = vxc_store_oldest_reader(store);

    (void)pthread_mutex_lock(&store->mutex);
    *stats = store->stats;
    (void)pthread_mutex_unlock(&store->mutex);
    stats->file_bytes = vxc_store_file_bytes(store);
    stats->free_bytes = stats->file_bytes - vxc_min_u64(stats->live_bytes, stats->file_bytes);
    stats->pinned_by_pid = 0;
    stats->pinned_bytes = 0;
    if (oldest.pid != 0) {
        stats->pinned_bytes = pinned_pages(store, oldest.txnid + 1) * store->page_size;
        stats->pinned_by_pid = stats->pinned_bytes != 0 ? oldest.pid : 0;
    }
}
